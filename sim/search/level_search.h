// Bookkeeping for the breadth-first search (search.h): counters, property hits and progress.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "sim/os/stopwatch.h"
#include "sim/search/options.h"
#include "sim/search/parent_log.h"

namespace slotlab::sim {

class LevelSearch {
 public:
  bool complete() const { return !stopped_by_; }
  std::optional<StopCause> stopped_by() const { return stopped_by_; }
  std::uint64_t transitions() const { return transitions_; }
  std::uint64_t lookups() const { return lookups_; }  // see Successors
  std::uint32_t depth() const { return depth_; }
  std::optional<std::uint64_t> estimate_states_left() const;    // see ExploreResult
  std::uint64_t states_bytes() const { return states_bytes_; }  // see ExploreResult

  // The states that violate an always property or satisfy a sometimes property. Liveness properties
  // are not counted.
  struct HitCount {
    std::uint64_t states = 0;
    std::uint32_t depth = 0;   // depth of `first`
    StateId first = kNoState;  // the hit with the lowest ID, and therefore the lowest depth
  };
  using HitCounts = std::array<HitCount, kMaxProperties>;
  const HitCount& hit_count(std::size_t property) const { return hit_counts_[property]; }

 protected:
  LevelSearch(const Space& space, const ExploreOptions& options, std::uint32_t round);

  // Records the property hits of a newly discovered state.
  void count(PropertyBits bits, StateId id) {
    const PropertyBits hits = (~bits & always_) | (bits & sometimes_);
    if (hits != 0) count_hits(hits, id);
  }
  // Whether all verdicts are final, so that the search can stop early.
  bool is_decided(const HitCounts& hit_counts) const;
  bool is_progress_due() const;
  void report_progress(std::uint64_t states, std::uint64_t frontier, std::uint64_t memory_bytes);

  // Copies another search's counters. Only one rank may set `with_hits`, because hit counts are
  // summed over all ranks.
  void copy_counts(const LevelSearch& from, bool with_hits);

  const ExploreOptions& options_;
  const os::Stopwatch& stopwatch_;
  const Budget budget_;  // the overall budget minus a memory reserve
  const std::uint32_t round_;
  HitCounts hit_counts_{};
  std::uint64_t transitions_ = 0;
  std::uint64_t lookups_ = 0;
  std::uint64_t level_expanded_ = 0;  // states of this level already expanded
  std::uint32_t level_ = UINT32_MAX;  // level being expanded; UINT32_MAX before level 0
  std::uint32_t depth_ = 0;
  std::vector<std::uint64_t> level_sizes_;  // sizes of all levels started so far
  std::uint64_t states_bytes_ = 0;          // peak so far
  std::optional<StopCause> stopped_by_;

 private:
  void count_hits(PropertyBits hits, StateId id);

  PropertyBits always_ = 0;     // properties that are counted when false
  PropertyBits sometimes_ = 0;  // properties that are counted when true
  bool needs_whole_graph_ = false;
  double progress_at_ = 0;
};

}  // namespace slotlab::sim
