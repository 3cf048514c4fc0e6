// For every state found, in the order in which it was found: its fingerprint and the number of the
// state it was found from. That is enough to rebuild a shortest run to it (expand along the chain
// and follow the fingerprints), it takes 12 bytes per state, and it is only ever appended to.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <vector>

#include "sim/base/assert.h"
#include "sim/search/space.h"
#include "sim/search/spill_file.h"

namespace slotlab::sim {

// A state's number: its place in the log.
using StateId = std::uint32_t;
inline constexpr StateId kNoState = std::numeric_limits<StateId>::max();
inline constexpr std::uint64_t kStatesMax = kNoState;  // that a search can number

class ParentLog {
 public:
  std::uint64_t size() const { return size_; }
  void append(const Fingerprint& fingerprint, StateId parent) {
    const std::size_t at = size_ % kSegment;
    if (at == 0) add_segment();
    Segment& segment = *segments_.back();
    segment.fingerprint[at] = fingerprint;
    segment.parent[at] = parent;
    ++size_;
  }
  Fingerprint fingerprint(std::uint64_t place) const {
    const std::uint64_t at = place % kSegment;
    if (place >= spilled_) return segments_[place / kSegment]->fingerprint[at];
    Fingerprint found = 0;
    file_->read(places_[place / kSegment] + at * sizeof(found), &found, sizeof(found));
    return found;
  }
  StateId parent(std::uint64_t place) const {
    if (place < spilled_) {
      StateId parent = 0;
      file_->read(
          places_[place / kSegment] + offsetof(Segment, parent) + place % kSegment * sizeof(parent),
          &parent, sizeof(parent));
      return parent;
    }
    return segments_[place / kSegment]->parent[place % kSegment];
  }
  std::uint64_t bytes() const { return (segments_.size() - places_.size()) * sizeof(Segment); }
  // Moves all whole segments before `end` to `file`, which must outlive the log. What lies there is
  // read one state at a time.
  void spill(SpillFile& file, std::uint64_t end) {
    file_ = &file;
    for (; spilled_ + kSegment <= end; spilled_ += kSegment) {
      auto& segment = segments_[spilled_ / kSegment];
      places_.push_back(file.append(segment.get(), sizeof(Segment)));
      segment.reset();
    }
  }

 private:
  static constexpr std::size_t kSegment = 4096;
  struct Segment {
    Fingerprint fingerprint[kSegment];
    StateId parent[kSegment];
  };
  void add_segment() {
    // Left uninitialised: a search of ten states should not touch a segment's every page.
    segments_.push_back(std::make_unique_for_overwrite<Segment>());
  }

  std::uint64_t size_ = 0;
  std::uint64_t spilled_ = 0;  // so many of the first are in the file
  const SpillFile* file_ = nullptr;
  std::vector<std::uint64_t> places_;  // in the file, by segment
  std::vector<std::unique_ptr<Segment>> segments_;
};

}  // namespace slotlab::sim
