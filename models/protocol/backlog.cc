#include "models/protocol/backlog.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <string>
#include <utility>

#include <atomic>
#include "sim/base/assert.h"

namespace slotlab::protocol {

struct Backlog::Block {
  explicit Block(Backlog older) : entries(std::move(older)) {}

  const Backlog entries;
  // Threads may compute it at the same time, with the same result. `low` is 0 until then.
  mutable std::atomic<std::uint64_t> low = 0, high = 0;
};

void Backlog::encode(sim::Encoder& out) const {
  if (older_ && older_->low == 0) {
    const std::string bytes = sim::canonical_bytes(older_->entries);
    const XXH128_hash_t hash = XXH3_128bits(bytes.data(), bytes.size());
    older_->high = hash.high64;
    older_->low = hash.low64;
  }
  const auto hash =
      older_ ? std::vector<std::uint64_t>{older_->low, older_->high} : std::vector<std::uint64_t>();
  sim::encode(out, std::tie(older_count_, hash, recent_));
}

bool Backlog::operator==(const Backlog& other) const {
  if (older_ == other.older_) return recent_ == other.recent_;
  return sim::canonical_bytes(*this) == sim::canonical_bytes(other);
}

const StreamEntry& Backlog::back() const {
  SIM_ASSERT(!empty());
  return recent_.back();
}

std::vector<StreamEntry> Backlog::read_last(std::size_t count) const {
  SIM_ASSERT(count <= size());
  std::vector<StreamEntry> entries(recent_.rbegin(), recent_.rend());
  for (const Backlog* part = this; entries.size() < count;) {
    part = &part->older_->entries;
    entries.insert(entries.end(), part->recent_.rbegin(), part->recent_.rend());
  }
  entries.resize(count);
  std::ranges::reverse(entries);
  return entries;
}

void Backlog::push_back(StreamEntry entry) {
  constexpr std::uint32_t kBlockLength = 16;
  if (recent_.size() == kBlockLength) {
    older_ = std::make_shared<const Block>(std::exchange(*this, {}));
    older_count_ = older_->entries.older_count_ + kBlockLength;
    recent_.reserve(kBlockLength);
  }
  recent_.push_back(std::move(entry));
}

void Backlog::keep_last(std::size_t count) {
  std::vector<StreamEntry> entries = read_last(count);
  *this = {};
  for (StreamEntry& entry : entries) push_back(std::move(entry));
}

}  // namespace slotlab::protocol
