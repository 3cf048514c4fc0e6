#include "models/protocol/backlog.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <string>
#include <utility>

#include "sim/base/assert.h"

namespace slotlab::protocol {

const StreamEntry& Backlog::back() const {
  SIM_ASSERT(!empty());
  return recent_.back();
}

std::vector<StreamEntry> Backlog::read_last(std::size_t count) const {
  SIM_ASSERT(count <= size());
  std::vector<StreamEntry> entries(recent_.rbegin(), recent_.rend());
  for (const Block* block = older_.get(); entries.size() < count; block = block->previous.get()) {
    entries.insert(entries.end(), block->entries.rbegin(), block->entries.rend());
  }
  entries.resize(count);
  std::ranges::reverse(entries);
  return entries;
}

void Backlog::push_back(StreamEntry entry) {
  constexpr std::uint32_t kBlockLength = 16;
  if (recent_.size() == kBlockLength) {
    const std::string bytes = sim::canonical_bytes(*this);
    const XXH128_hash_t hash = XXH3_128bits(bytes.data(), bytes.size());
    older_hash_ = {hash.low64, hash.high64};
    older_count_ += kBlockLength;
    older_ = std::make_shared<const Block>(Block{older_, std::exchange(recent_, {})});
  }
  recent_.push_back(std::move(entry));
}

void Backlog::keep_last(std::size_t count) {
  std::vector<StreamEntry> entries = read_last(count);
  *this = {};
  for (StreamEntry& entry : entries) push_back(std::move(entry));
}

}  // namespace slotlab::protocol
