// Checks every permutation of an operator's steps against the scenario's properties and faults, and
// derives the ordering constraints that separate the failing orders from the others.
#pragma once

#include <string>
#include <vector>

#include "tools/check/question/check.h"

namespace slotlab::crash_points {

// Requires one step to precede another. Both are identified by their labels.
struct OrderConstraint {
  std::string before, after;
};

struct OrderResult {
  std::vector<std::string> steps;  // Labels, in execution order.
  CheckResult check = {};          // The answer of `check` for this order.
  bool is_blocked = false;         // The check is inconclusive, and no run completes some step.
  bool omits_fault = false;        // The order reverses the two steps between which a fault occurs.
};

struct OrderAnalysis {
  std::vector<OrderResult> orders;  // All that satisfy the given constraints; not empty.
  // For example "4 before 5", if every order with 5 before 4 fails and some other order does not.
  // Blocked orders are ignored. Empty if any other order is inconclusive.
  std::vector<OrderConstraint> necessary;
  std::vector<OrderConstraint> sufficient;        // Those of `necessary` that alone ensure PASS.
  std::vector<std::string> unchecked;             // What no order has tested.
  std::vector<scenario::Assumption> assumptions;  // Those of the orders without a failure.
};

// Permutes the steps of the first operator or its tool. The state limit applies to each order.
// `runs` is the number of timed runs: 0 for none, and nullopt for those of `check`.
// REQUIRES: `target` is a scenario, not a textbook model.
// ERRORS: throws InputError if there are fewer than 2 or more than 10 steps, or more than 5040
// orders, if the constraints name an unknown step or form a cycle, and as
// make_procedure_scenario().
OrderAnalysis analyze_orders(const CheckTarget& target,
                             const std::vector<OrderConstraint>& constraints,
                             const SearchOptions& options, std::optional<std::uint64_t> runs,
                             bool has_open_size, const AnalysisContext& context = {});

}  // namespace slotlab::crash_points
