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
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sim/search/flat_vector.h"
#include "sim/search/level_search.h"
#include "sim/search/packed_states.h"
#include "sim/search/communicator.h"
#include "sim/search/recent_set.h"
#include "sim/search/visited_set.h"

namespace slotlab::sim {

class Search final : public LevelSearch {
 public:
  // All arguments must outlive the search.
  Search(Space& space, const ExploreOptions& options, Ranks& ranks, Checkpoints& checkpoints,
         std::uint32_t round);

  // Call exactly one of the next three methods before run().
  void begin();  // REQUIRES: no other rank shares this Space
  // Resumes a checkpoint from the same round and settings, saved with any number of ranks.
  // ERRORS: throws InputError if the checkpoint is inconsistent.
  void restore(CheckpointReader& in);
  // Continues a serial search that stopped with needs_workers().
  void take_over(const Search& alone);

  // run(), save_checkpoint() and trace_parents() are collective: all ranks must call them.

  // Runs until the search is complete, hits a limit, or has enough work for more threads.
  void run();
  bool asks_for_help() const { return asks_for_help_; }
  // Writes the configured checkpoint file. On failure, returns false on rank 0.
  bool save_checkpoint();
  // Returns the fingerprints on the path from an initial state to `target`.
  std::vector<Fingerprint> chain(StateId target) const;

  std::uint64_t states() const { return states_; }
  std::uint64_t waiting() const { return states_ - first_; }  // found and not expanded
  // Totals over all ranks, valid after run().
  std::uint64_t visited_bytes() const { return visited_bytes_; }
  std::uint64_t spilled_bytes() const { return spilled_bytes_; }
  std::uint64_t sent_bytes() const { return sent_bytes_; }

 private:
  // A successor that may be new.
  struct Candidate {
    Fingerprint fingerprint;
    std::uint32_t parent = 0;  // index among this rank's states in the chunk
    std::uint32_t first_change = 0;  // index into successors_.changes
    std::uint32_t change_count = 0;
  };
  // Counters from the expansion of one state.
  struct Counted {
    std::uint32_t transitions = 0;
    std::uint32_t lookups = 0;
  };
  // Read position in a PackedQueue.
  struct Cursor {
    std::size_t block = 0;
    std::size_t first = 0;  // within the block
  };

  // The rank whose visited set is responsible for `fingerprint`.
  unsigned judge(const Fingerprint& fingerprint) const {
    return static_cast<unsigned>((fingerprint & UINT32_MAX) * ranks_.size() >> 32);
  }
  // The rank that stores and expands state `id`.
  unsigned keeper(std::uint64_t id) const {
    return static_cast<unsigned>(id / kStripe % ranks_.size());
  }
  bool mine(std::uint64_t id) const { return keeper(id) == ranks_.rank(); }
  // The number of local states with an ID below `id`. For a local state, this is its index in log_.
  std::uint64_t place(std::uint64_t id) const {
    const std::uint64_t all = kStripe * ranks_.size();
    const std::uint64_t before = kStripe * ranks_.rank();
    return id / all * kStripe + std::clamp(id % all, before, before + kStripe) - before;
  }
  // Converts an index in log_ to a state ID. The inverse of local_index().
  std::uint64_t number(std::uint64_t place) const {
    return (place / kStripe * ranks_.size() + ranks_.rank()) * kStripe + place % kStripe;
  }
  // Calls callback(owner, first, end) for each stripe in the ID range [first, end).
  template <class See>
  void each_stripe(std::uint64_t first, std::uint64_t end, const See& see) const {
    while (first != end) {
      const std::uint64_t next = std::min(end, (first / kStripe + 1) * kStripe);
      see(keeper(first), first, next);
      first = next;
    }
  }

  // Marks `fingerprint` as visited and returns true if it is new. REQUIRES: this rank owns it.
  bool visit(const Fingerprint& fingerprint) {
    if (!visited_.has_room()) visited_.grow();
    return visited_.insert(fingerprint);
  }
  bool spaces_agree() const;
  bool space_refutes();
  void note(const Fingerprint& fingerprint, StateId parent);
  bool begin_level();
  void search_level();
  Cursor load(const PackedQueue& queue, Cursor cursor, std::size_t count,
              std::vector<std::uint32_t>& states) const;

  // Between chunks; see search_limits.cc.
  const char* look_around();
  bool too_many_states() const;
  std::uint64_t memory_bytes() const;
  std::uint64_t memory_used() const;
  void spill();

  // The steps of one chunk, in order.
  std::uint64_t chunk_size() const;
  void search_chunk();
  std::vector<Heard> expand_chunk(const char* spent);
  std::uint64_t expand_waiting(bool again, bool& ends);
  void expand_one(std::uint32_t own, bool again);
  void cut_chunk(std::uint64_t end);
  void make_offers(const char* spent, bool ends, std::uint64_t reached);
  void accept(std::vector<Heard> offers);
  void number_children(const std::vector<std::string_view>& answers);
  void make_rows();
  void take_rows(const std::vector<std::string_view>& rows);

  Tallies everyones_tallies() const;
  void tell_states(CheckpointWriter* out) const;

  static constexpr std::uint64_t kStripe = 1024;
  // Number of expansions within a level between checks of ExploreOptions::max_states.
  static constexpr std::uint64_t kBoundEvery = 4096;

  Space& space_;
  Ranks& ranks_;
  Checkpoints& checkpoints_;
  const std::size_t width_;
  const bool keeps_space_;  // true on exactly one of the ranks that share a Space
  const unsigned sharers_;  // including this rank

  std::unique_ptr<SpillFile> spill_;  // declared first to outlive the log and the queues
  VisitedSet visited_;
  ParentLog log_;  // local states only
  PackedQueue current_;  // local states of the current level
  PackedQueue next_;
  Cursor cursor_;  // in current_
  std::uint64_t states_ = 0;
  std::uint64_t level_first_ = 0;
  std::uint64_t first_ = 0;  // ID of the next state to expand
  std::uint64_t level_end_ = 0;  // one past the last ID of this level
  std::uint64_t kept_by_spill_ = 0;  // bytes that the last spill could not move
  std::uint64_t visited_bytes_ = 0;
  std::uint64_t spilled_bytes_ = 0;
  std::uint64_t sent_bytes_ = 0;
  bool restored_ = false;
  bool tallies_of_all_ = false;  // run() has summed the hit counts of all ranks
  bool asks_for_help_ = false;

  // State of the current chunk.
  std::uint64_t chunk_end_ = 0;  // one past its last state
  unsigned growing_ = 1;  // threads whose visited sets grow at the same time
  bool save_next_ = false;       // a checkpoint is due
  Cursor after_;  // position in current_ after the chunk
  std::vector<std::uint32_t> own_states_;
  std::vector<Counted> counted_;
  std::vector<std::uint32_t> waiting_;  // indices of local states not expanded yet
  std::vector<std::string> missing_;
  Successors successors_;  // accumulates the changes of all candidates
  FlatVector<Candidate> candidates_;
  RecentSet recent_;
  FlatVector<std::uint32_t> fresh_;  // indices into candidates_
  std::vector<std::uint32_t> children_;  // number of new successors, by stripe
  // Send buffers, indexed by destination rank.
  std::vector<Letter> offers_, bits_, answers_, rows_;
};

}  // namespace slotlab::sim
