// Parallel breadth-first search. A Search visits each state of a Space once and evaluates the
// properties on it. sim/explorer.h turns the results into verdicts and counterexamples. search.cc
// outlines the algorithm.
//
// States get IDs in discovery order: by level, then by first parent, then by action. This order,
// and therefore every result, is independent of the number of ranks.
//
// Each Search is one rank of a Communicator; a serial search is rank 0 of 1. The visited set is
// partitioned by fingerprint. The states are partitioned by ID into stripes, which are assigned
// round-robin; consecutive states share most of their successors. Separate processes fill their
// caches in the same order (Space::compute_missing), so that their interned IDs agree.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/parallel/communicator.h"
#include "sim/parallel/flat_vector.h"
#include "sim/search/options.h"
#include "sim/search/packed_states.h"
#include "sim/search/parent_log.h"
#include "sim/search/recent_set.h"
#include "sim/search/visited_set.h"

namespace slotlab::sim {

// The states that violate an always property or satisfy a sometimes property. Liveness properties
// are not counted.
struct HitCount {
  std::uint64_t states = 0;
  std::uint32_t depth = 0;   // depth of `first`
  StateId first = kNoState;  // the hit with the lowest ID, and therefore the lowest depth
};
using HitCounts = std::array<HitCount, kMaxProperties>;

class Search {
 public:
  // All arguments must outlive the search.
  Search(Space& space, const ExploreOptions& options, Communicator& communicator,
         std::uint32_t round);

  // Call exactly one of the next two methods before run().
  void begin();  // REQUIRES: no other rank shares this Space
  // Continues a serial search that stopped with needs_workers().
  void continue_from(const Search& serial);

  // run() and trace_parents() are collective: all ranks must call them.

  // Runs until the search is complete, hits a limit, or has enough work for more threads.
  void run();
  bool needs_workers() const { return needs_workers_; }
  // Returns the fingerprints on the path from an initial state to `target`.
  std::vector<Fingerprint> trace_parents(StateId target) const;

  std::uint64_t states() const { return states_; }
  std::uint64_t frontier_size() const { return states_ - first_; }  // found and not expanded
  // Totals over all ranks, valid after run().
  std::uint64_t visited_bytes() const { return visited_bytes_; }
  std::uint64_t sent_bytes() const { return sent_bytes_; }
  bool complete() const { return !stopped_by_; }
  std::optional<StopCause> stopped_by() const { return stopped_by_; }
  std::uint64_t transitions() const { return transitions_; }
  std::uint64_t lookups() const { return lookups_; }  // see Successors
  std::uint32_t depth() const { return depth_; }
  std::optional<std::uint64_t> estimate_states_left() const;    // see ExploreResult
  std::uint64_t states_bytes() const { return states_bytes_; }  // see ExploreResult
  const HitCount& hit_count(std::size_t property) const { return hit_counts_[property]; }

 private:
  // A successor that may be new.
  struct Candidate {
    Fingerprint fingerprint;
    std::uint32_t parent = 0;        // index among this rank's states in the chunk
    std::uint32_t first_change = 0;  // index into successors_.changes
    std::uint32_t change_count = 0;
  };
  // Counters from the expansion of one state.
  struct ExpansionCounts {
    std::uint32_t transitions = 0;
    std::uint32_t lookups = 0;
  };
  // Read position in a PackedQueue.
  struct Cursor {
    std::size_t block = 0;
    std::size_t first = 0;  // within the block
  };

  // The rank whose visited set is responsible for `fingerprint`.
  unsigned fingerprint_owner(Fingerprint fingerprint) const {
    return static_cast<unsigned>((fingerprint & UINT32_MAX) * communicator_.size() >> 32);
  }
  // The rank that stores and expands state `id`.
  unsigned state_owner(std::uint64_t id) const {
    return static_cast<unsigned>(id / kStripeSize % communicator_.size());
  }
  bool is_local(std::uint64_t id) const { return state_owner(id) == communicator_.rank(); }
  // The number of local states with an ID below `id`. For a local state, this is its index in log_.
  std::uint64_t local_index(std::uint64_t id) const {
    const std::uint64_t period = kStripeSize * communicator_.size();
    const std::uint64_t rank_offset = kStripeSize * communicator_.rank();
    return id / period * kStripeSize +
           std::clamp(id % period, rank_offset, rank_offset + kStripeSize) - rank_offset;
  }
  // Converts an index in log_ to a state ID. The inverse of local_index().
  std::uint64_t global_id(std::uint64_t log_index) const {
    return (log_index / kStripeSize * communicator_.size() + communicator_.rank()) * kStripeSize +
           log_index % kStripeSize;
  }
  // Calls callback(owner, first, end) for each stripe in the ID range [first, end).
  template <class Callback>
  void for_each_stripe(std::uint64_t first, std::uint64_t end, const Callback& callback) const {
    while (first != end) {
      const std::uint64_t next = std::min(end, (first / kStripeSize + 1) * kStripeSize);
      callback(state_owner(first), first, next);
      first = next;
    }
  }

  // Marks `fingerprint` as visited and returns true if it is new. REQUIRES: this rank owns it.
  bool visit(Fingerprint fingerprint) {
    if (!visited_.has_capacity()) visited_.grow();
    return visited_.insert(fingerprint);
  }
  // Records the property hits of a newly discovered state.
  void count(PropertyBits bits, StateId id) {
    const PropertyBits hits = (~bits & always_) | (bits & sometimes_);
    if (hits != 0) count_hits(hits, id);
  }
  void count_hits(PropertyBits hits, StateId id);
  // Whether all verdicts are final, so that the search can stop early.
  bool is_decided(const HitCounts& hit_counts) const;
  void register_state(Fingerprint fingerprint, StateId parent);
  bool begin_level();
  void search_level();
  Cursor load(const PackedQueue& queue, Cursor cursor, std::size_t count,
              std::vector<std::uint32_t>& states) const;

  // Between chunks; see search_limits.cc.
  std::optional<StopCause> check_limits();
  void report_progress();
  bool is_state_limit_reached() const;
  std::uint64_t memory_bytes() const;
  std::uint64_t memory_used() const;

  // The steps of one chunk, in order.
  std::uint64_t chunk_size() const;
  void search_chunk();
  std::vector<BufferReader> expand_chunk(std::optional<StopCause> stop_reason);
  std::uint64_t expand_pending(bool retry, bool& truncate);
  void expand_one(std::uint32_t local, bool retry);
  void truncate_chunk(std::uint64_t end);
  void build_queries(std::optional<StopCause> stop_reason, bool truncate, std::uint64_t reached);
  void process_queries(std::vector<BufferReader> queries);
  void process_replies(const std::vector<std::string_view>& replies);
  void build_rows();
  void store_rows(const std::vector<std::string_view>& rows);

  HitCounts reduce_counts() const;

  static constexpr std::uint64_t kStripeSize = 1024;
  // Number of expansions within a level between checks of ExploreOptions::max_states.
  static constexpr std::uint64_t kStateLimitInterval = 4096;

  Space& space_;
  Communicator& communicator_;
  const std::size_t width_;
  const unsigned ranks_in_process_;  // including this rank
  const ExploreOptions& options_;
  Budget budget_;  // the overall budget minus a memory reserve
  const std::uint32_t round_;
  const PropertyBits always_;     // properties that are counted when false
  const PropertyBits sometimes_;  // properties that are counted when true

  VisitedSet visited_;
  ParentLog log_;        // local states only
  PackedQueue current_;  // local states of the current level
  PackedQueue next_;
  Cursor cursor_;  // in current_
  std::uint64_t states_ = 0;
  std::uint64_t first_ = 0;      // ID of the next state to expand
  std::uint64_t level_end_ = 0;  // one past the last ID of this level
  std::uint64_t visited_bytes_ = 0;
  std::uint64_t sent_bytes_ = 0;
  bool needs_workers_ = false;
  HitCounts hit_counts_{};
  std::uint64_t transitions_ = 0;
  std::uint64_t lookups_ = 0;
  std::uint64_t level_expanded_ = 0;  // states of this level already expanded
  std::uint32_t level_ = UINT32_MAX;  // level being expanded; UINT32_MAX before level 0
  std::uint32_t depth_ = 0;
  std::vector<std::uint64_t> level_sizes_;  // sizes of all levels started so far
  std::uint64_t states_bytes_ = 0;          // peak so far
  std::optional<StopCause> stopped_by_;
  double progress_at_ = budget_.stopwatch.seconds();

  // State of the current chunk.
  std::uint64_t chunk_end_ = 0;  // one past its last state
  unsigned growing_ranks_ = 1;   // threads whose visited sets grow at the same time
  Cursor chunk_end_cursor_;      // position in current_ after the chunk
  std::vector<std::uint32_t> local_states_;
  std::vector<ExpansionCounts> expansion_counts_;
  std::vector<std::uint32_t> pending_;  // indices of local states not expanded yet
  std::vector<std::string> missing_;
  Successors successors_;  // accumulates the changes of all candidates
  FlatVector<Candidate> candidates_;
  RecentSet recent_;
  FlatVector<std::uint32_t> new_candidates_;  // indices into candidates_
  std::vector<std::uint32_t> new_counts_;     // number of new successors, by stripe
  // Send buffers, indexed by destination rank.
  std::vector<SendBuffer> queries_, bits_, replies_, rows_;
};

}  // namespace slotlab::sim
