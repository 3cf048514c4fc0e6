// An append-only log of each state's fingerprint and parent ID, in discovery order, at 12 bytes per
// state. A shortest run to a state is reconstructed by expanding its ancestors again and matching
// the fingerprints.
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

// A state's index in discovery order.
using StateId = std::uint32_t;
inline constexpr StateId kNoState = std::numeric_limits<StateId>::max();
inline constexpr std::uint64_t kMaxStateCount = kNoState;  // limited by the range of StateId

class ParentLog {
 public:
  std::uint64_t size() const { return size_; }
  void append(const Fingerprint& fingerprint, StateId parent) {
    const std::size_t offset = size_ % kSegmentSize;
    if (offset == 0) add_segment();
    Segment& segment = *segments_.back();
    segment.fingerprint[offset] = fingerprint;
    segment.parent[offset] = parent;
    ++size_;
  }
  Fingerprint fingerprint(std::uint64_t position) const {
    const std::uint64_t offset = position % kSegmentSize;
    if (position >= spilled_) return segments_[position / kSegmentSize]->fingerprint[offset];
    Fingerprint found = 0;
    file_->read(file_offsets_[position / kSegmentSize] + offset * sizeof(found), &found,
                sizeof(found));
    return found;
  }
  StateId parent(std::uint64_t position) const {
    if (position < spilled_) {
      StateId parent = 0;
      file_->read(file_offsets_[position / kSegmentSize] + offsetof(Segment, parent) +
                      position % kSegmentSize * sizeof(parent),
                  &parent, sizeof(parent));
      return parent;
    }
    return segments_[position / kSegmentSize]->parent[position % kSegmentSize];
  }
  std::uint64_t bytes() const {
    return (segments_.size() - file_offsets_.size()) * sizeof(Segment);
  }
  // Moves all complete segments before index `end` to `file`, which must outlive the log. Spilled
  // entries are read back individually.
  void spill(SpillFile& file, std::uint64_t end) {
    file_ = &file;
    for (; spilled_ + kSegmentSize <= end; spilled_ += kSegmentSize) {
      auto& segment = segments_[spilled_ / kSegmentSize];
      file_offsets_.push_back(file.append(segment.get(), sizeof(Segment)));
      segment.reset();
    }
  }

 private:
  static constexpr std::size_t kSegmentSize = 4096;
  struct Segment {
    Fingerprint fingerprint[kSegmentSize];
    StateId parent[kSegmentSize];
  };
  void add_segment() {
    // Left uninitialized, so that a small search touches only the pages that it uses.
    segments_.push_back(std::make_unique_for_overwrite<Segment>());
  }

  std::uint64_t size_ = 0;
  std::uint64_t spilled_ = 0;  // number of leading entries that are in the file
  const SpillFile* file_ = nullptr;
  std::vector<std::uint64_t> file_offsets_;  // indexed by spilled segment
  std::vector<std::unique_ptr<Segment>> segments_;
};

}  // namespace slotlab::sim
