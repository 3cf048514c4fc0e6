// Checks a scenario for every order of its initial config epochs and node ids. The epochs decide
// whether a destination bumps its epoch, and the ids decide which node wins an epoch collision.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/check/check.h"

namespace slotlab {

inline constexpr std::uint64_t kMaxInitialOrders = 1'000'000;  // fits 4 masters and 4 replicas

// Node names in ascending order.
struct InitialOrder {
  std::vector<std::pair<protocol::Epoch, std::string>> epochs;  // masters only
  std::vector<std::string> ids;
};

// One property over all orders. The order is treated like any other nondeterministic choice: one
// counterexample or witness decides the property, and `holds` needs a proof for every order.
struct PropertyOverOrders {
  sim::Verdict verdict = sim::Verdict::inconclusive;
  std::optional<sim::Verdict> expected;
  std::optional<sim::Severity> severity, expected_severity;  // `severity`: the worst of any order
  std::uint64_t orders = 0;  // the number of orders with this verdict
};

struct InitialOrdersResult {
  std::uint64_t orders = 0;
  std::uint64_t checked_orders = 0;  // less than `orders` if the budget was exhausted
  std::uint64_t searches = 0;        // one search can cover several orders
  bool permutes_epochs = true;       // false if the scenario's initial 'views' depend on the epochs
  std::vector<PropertyOverOrders> properties;
  Status status = Status::inconclusive;
  // The order to show in a report: the first with the worst result. Its target has no expectations.
  InitialOrder example_order;
  CheckTarget example_target;
  CheckResult example;
};

// Permutes the masters' epochs and all node ids, without prune_bystanders(). A search records which
// pairs of ids the nodes compare, and also covers every order that agrees on those pairs. If
// `property` is set, an order with a run for that property is preferred as the example.
// ERRORS: throws InputError for a textbook model, a step that contains a literal node id, more than
// kMaxInitialOrders orders, or MPI.
InitialOrdersResult check_initial_orders(const CheckTarget& target, const SearchOptions& options,
                                         std::optional<std::size_t> property = {},
                                         const AnalysisContext& context = {});

}  // namespace slotlab
