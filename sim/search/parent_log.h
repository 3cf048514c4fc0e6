// An append-only log of each state's fingerprint and parent ID, in discovery order, at 12 bytes per
// state. A shortest run to a state is reconstructed by expanding its ancestors again and matching
// the fingerprints.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <vector>

#include "sim/search/space.h"

namespace slotlab::sim {

// A state's index in discovery order.
using StateId = std::uint32_t;
inline constexpr StateId kNoState = std::numeric_limits<StateId>::max();
inline constexpr std::uint64_t kMaxStateCount = kNoState;  // limited by the range of StateId

class ParentLog {
 public:
  void append(Fingerprint fingerprint, StateId parent) {
    const std::size_t offset = size_ % kSegmentSize;
    // Left uninitialized, so that a small search touches only the pages that it uses.
    if (offset == 0) segments_.push_back(std::make_unique_for_overwrite<Segment>());
    Segment& segment = *segments_.back();
    segment.fingerprint[offset] = fingerprint;
    segment.parent[offset] = parent;
    ++size_;
  }
  Fingerprint fingerprint(std::uint64_t position) const {
    return segments_[position / kSegmentSize]->fingerprint[position % kSegmentSize];
  }
  StateId parent(std::uint64_t position) const {
    return segments_[position / kSegmentSize]->parent[position % kSegmentSize];
  }
  std::uint64_t bytes() const { return segments_.size() * sizeof(Segment); }

 private:
  static constexpr std::size_t kSegmentSize = 4096;
  struct Segment {
    Fingerprint fingerprint[kSegmentSize];
    StateId parent[kSegmentSize];
  };

  std::uint64_t size_ = 0;
  std::vector<std::unique_ptr<Segment>> segments_;
};

}  // namespace slotlab::sim
