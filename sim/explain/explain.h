// Explains a property violation from the graph of all runs. An explanation contains:
//
//   counterexample      the given run, or the one with the fewest faults, then the fewest steps
//   point of no return  the first event after which no continuation is safe
//   deciding orderings  for each minimal fault set, the event orderings that hold in every
//                       violating run with those faults and in no safe run
//   unavoidable events  the events that occur in every run before a violation becomes inevitable
//   nearest safe run    a safe run that diverges at the point of no return
//
// The results are exact for the complete runs (see outcome.h) of the given graph, and therefore
// only within the bounds of the search.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/explain/orderings.h"

namespace slotlab::sim {

// The analysis of the runs that contain no faults other than `faults`.
struct FaultCase {
  std::vector<LabelId> faults;  // Sorted. Empty if the violation needs no fault.
  // These orderings hold in every violating run. If `exact`, their conjunction also holds in no
  // safe run; an empty list then means that all runs violate the property.
  std::vector<Ordering> orderings;
  bool exact = false;
  // Further orderings that hold in every violating run and bound when each fault occurs.
  std::vector<Ordering> fault_window;
  // Orderings that individually hold in every violating run and in no safe run.
  std::vector<Ordering> decisive;
};

struct Explanation {
  ViolationKind violation_kind = ViolationKind::permanent;
  // Edges of the counterexample, extended until the violation is inevitable and the predicate P is
  // false.
  std::vector<std::uint32_t> run;
  std::size_t given_length = 0;  // Length of the prefix of `run` supplied by the caller.
  // Number of events before the first state in which P is false.
  std::optional<std::size_t> first_violation;
  // Number of events after which no safe end is reachable; 0 if none is reachable initially.
  std::size_t point_of_no_return = 0;
  bool is_final = true;              // False if a further fault could still make the run safe.
  std::vector<LabelId> unavoidable;  // In the order of `run`.
  std::vector<FaultCase> cases;
  bool cases_complete = true;  // False if a limit truncated `cases` or their orderings.
  // Whether the cases together classify every run correctly, with any faults. nullopt if this was
  // not computed.
  std::optional<bool> exact;
  std::optional<std::vector<std::uint32_t>> safe_run;  // Edges; nullopt if no run is safe.
};

struct ExplainOptions {
  std::size_t property = 0;
  ViolationKind violation_kind = ViolationKind::permanent;
  std::optional<std::vector<std::uint32_t>> run = {};  // Edges from initial state 0.
  Budget budget = {};
};

// Returns nullopt if no run violates the property.
// REQUIRES: `options.run`, if set, is a path in the graph.
std::optional<Explanation> explain(const EventGraph& graph, const ExplainOptions& options);

}  // namespace slotlab::sim
