// Entry point of the model checker. It explores a Space breadth-first, so the first counterexample
// found is a shortest one. Verdicts, counts, depth and reported runs do not depend on the number of
// threads.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/property/severity.h"
#include "sim/search/options.h"
#include "sim/search/run_path.h"
#include "sim/search/space.h"

namespace slotlab::sim {

// `bounded` means no violation within a delay bound (sim/bounded). explore() never returns it.
enum class Verdict : std::uint8_t { holds, violated, inconclusive, bounded };

enum class SearchStage : std::uint8_t { exhaustive, level, walk };

struct PropertyResult {
  std::string name;
  Modality modality = Modality::always;
  Verdict verdict = Verdict::inconclusive;
  // The number of states that decide the verdict:
  //   always             states in which P is false
  //   sometimes          states in which P is true
  //   eventually_always  states in which P is false that are terminal or on a fair cycle
  //   leads_to           states with P and not Q from which a fair run can avoid Q forever
  std::uint64_t states = 0;
  std::optional<std::uint32_t> depth = {};  // depth of the nearest such state
  // A shortest counterexample (always) or witness (sometimes). For liveness properties, a lasso
  // with a shortest stem, or a finite run that ends in a terminal state.
  std::optional<Run> run = {};
  std::string explanation;  // one sentence, may be empty
  // For any other stage, `run` need not be shortest, `depth` is the length of its stem and `states`
  // is not counted.
  SearchStage found_by = SearchStage::exhaustive;
  // Of the counterexample; explore() leaves it unset. If it is set, the run of an invariant may
  // continue past the first violation, which is at `depth`, to show the consequences.
  std::optional<Severity> severity = {};

  // What explore() sends to other ranks; see sim/parallel/wire.h.
  auto members() { return std::tie(verdict, states, depth, run, explanation); }
};

struct ExploreResult {
  bool complete = false;  // all reachable states within the model's bounds were explored
  std::optional<StopCause> stopped_by;  // set exactly if the search is incomplete
  std::uint64_t states = 0;             // distinct
  std::uint64_t transitions = 0;        // enabled actions, summed over all expanded states
  std::uint32_t depth = 0;              // steps to the farthest state
  std::uint32_t rounds = 1;
  double seconds = 0;
  double cpu_seconds = 0;
  std::uint64_t peak_memory_bytes = 0;  // of the whole process
  std::uint64_t frontier_size = 0;      // states found but not expanded
  // Estimated number of undiscovered states, extrapolated from the sizes of the last levels. Unset
  // if the search is complete or the levels are not shrinking.
  std::optional<std::uint64_t> estimated_states_left;
  std::uint64_t visited_bytes = 0;  // size of the visited set
  // Peak combined size of the visited set, parent log and frontier. With several processes, the
  // maximum over all processes.
  std::uint64_t states_bytes = 0;
  std::uint64_t tables_bytes = 0;    // transition cache; each process has a full copy
  std::uint64_t sent_bytes = 0;      // between processes
  double collision_probability = 0;  // upper bound for an undetected fingerprint collision
  std::vector<PropertyResult> properties;
  std::vector<Bound> bounds;
  std::string omission;  // see Space::describe_omission(); the verdicts ignore it
  std::vector<Space::Statistic> statistics;
};

// Explores `space` and checks all its properties.
// ERRORS: throws std::invalid_argument if an option is out of range.
ExploreResult explore(Space& space, const ExploreOptions& options);

}  // namespace slotlab::sim
