// The latest messages of a replication stream.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <tuple>
#include <vector>

#include "models/protocol/replication.h"

namespace slotlab::protocol {

// A sequence whose copies share their older entries, so that copying, comparing and encoding take
// constant time. A search can then afford a command that is repeated without limit. The older
// entries are compared and encoded by a 128-bit hash, which is computed when it is first needed.
class Backlog {
 public:
  std::size_t size() const { return older_count_ + recent_.size(); }
  bool empty() const { return recent_.empty(); }
  const StreamEntry& back() const;  // REQUIRES: !empty()
  // Returns the last `count` entries, oldest first. REQUIRES: count <= size()
  std::vector<StreamEntry> read_last(std::size_t count) const;

  void push_back(StreamEntry entry);
  void keep_last(std::size_t count);  // REQUIRES: count <= size()

  void encode(sim::Encoder& out) const;
  bool operator==(const Backlog& other) const;

 private:
  struct Block;

  std::shared_ptr<const Block> older_;
  std::uint32_t older_count_ = 0;
  std::vector<StreamEntry> recent_;  // empty only if the whole backlog is
};

}  // namespace slotlab::protocol
