// Checks every permutation of an operator's steps against the scenario's properties and faults, and
// derives the ordering constraints that separate safe from unsafe orders.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "models/properties/cluster_summary.h"
#include "tools/analysis/check/target.h"
#include "tools/analysis/context.h"

namespace slotlab::crash_points {

// Requires one step to precede another. Both are identified by their labels.
struct OrderConstraint {
  std::string before, after;
};

// An order is blocked if it violates no property, but has a step that no run completes.
// Under a delay bound, `safe` means that there is no violation within that bound.
enum class OrderSafety : std::uint8_t { safe, unsafe, unknown, blocked };

struct OrderResult {
  std::vector<std::string> steps;  // Labels, in execution order.
  OrderSafety safety = OrderSafety::unknown;
  std::vector<sim::Verdict> verdicts;  // Indexed like Scenario::checks.
  // The severity of the worst violation. Set only under a delay bound, where the search does not
  // compute the end states below.
  std::optional<sim::Severity> severity;
  std::uint64_t states = 0;
  bool complete = false;  // If false, a limit stopped the search and there are no end states.
  std::set<properties::ClusterSummary> end_states;              // Reachable without faults.
  std::set<properties::ClusterSummary> end_states_with_faults;  // With zero or more faults.
  std::string blocked_reason;                // "no run completes step 2", or empty.
  std::string unchecked;                     // What the search did not test, or empty.
  std::set<std::string> unreachable_faults;  // Faults that no run of this order injects.
};

struct OrderAnalysis {
  Status status = Status::inconclusive;     // Passed if all orders are decided, safe or not.
  std::optional<std::uint32_t> max_delays;  // From the options or the scenario.
  std::string coverage_gap;                 // What the orders leave untested, or empty.
  std::size_t order_count = 0;              // The number of orders that satisfy the constraints.
  std::vector<OrderResult> orders;          // Omits the orders that the budget cancelled.
  // The constraints that every safe order satisfies and some unsafe order does not. Empty if the
  // analysis is inconclusive or no order is safe.
  std::vector<OrderConstraint> necessary;
  // The necessary constraints that no unsafe order satisfies. Empty under a delay bound.
  std::vector<OrderConstraint> sufficient;
};

// Permutes the steps of the first operator with two or more steps. Without such an operator, uses
// the steps of the first operator's tool. The depth and state limits apply to each order.
// REQUIRES: `target` is a scenario, not a textbook model.
// ERRORS: throws InputError if there are no such steps, more than 10 steps or 5040 orders, or only
// `sometimes` properties, or if the constraints name an unknown step or form a cycle.
OrderAnalysis analyze_orders(const CheckTarget& target,
                             const std::vector<OrderConstraint>& constraints,
                             const SearchOptions& options, const AnalysisContext& context = {});

}  // namespace slotlab::crash_points
