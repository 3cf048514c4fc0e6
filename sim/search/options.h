// Search options: threads, budget and limits.
//
// Results are deterministic, except for the point at which a budget stops the search. Properties
// that are undecided at that point are inconclusive.
#pragma once

#include <cstdint>
#include <functional>

#include "sim/parallel/budget.h"

namespace slotlab::sim {

class Communicator;  // sim/parallel/communicator.h

struct ExplorationProgress {
  std::uint64_t states = 0;
  std::uint32_t depth = 0;
  std::uint64_t frontier = 0;  // unexpanded states of the current level
  std::uint64_t memory_bytes = 0;
  double seconds = 0;
  std::uint32_t round = 1;
};

struct ExploreOptions {
  unsigned threads = 1;  // 1..64
  // The search is single-threaded until the frontier has this many states. Below that, the overhead
  // of more threads outweighs the gain.
  std::uint64_t parallel_threshold = 4096;
  Budget budget = {};
  std::uint32_t max_depth = UINT32_MAX;  // states at this depth are not expanded
  // Checked every 4096 expansions, so the search may exceed it slightly.
  std::uint64_t max_states = UINT64_MAX;
  // Stop at the end of a level once every always property is violated and every sometimes property
  // is reached. Has no effect if there are no such properties or liveness must be checked.
  bool stop_when_decided = false;
  // Connects the single-threaded processes of a distributed search. Null for a single process.
  Communicator* communicator = nullptr;
  // Called about twice a second from the calling thread.
  std::function<void(const ExplorationProgress&)> progress = nullptr;
};

}  // namespace slotlab::sim
