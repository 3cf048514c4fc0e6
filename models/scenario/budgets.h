// The limits on those steps of a node that could otherwise repeat forever, and the assumptions that
// these limits add to a verdict.
#pragma once

#include <optional>
#include <vector>

#include "models/scenario/assumptions.h"
#include "sim/system/system.h"

namespace slotlab::node {
struct NodeSettings;
}

namespace slotlab::scenario {

inline constexpr const char* kElectionBudgetName = "election";

// Returns the step budgets of a scenario, and stores their indices in `settings`.
std::vector<sim::StepBudget> make_budgets(const Scenario& scenario, node::NodeSettings& settings);

// Returns nullopt for a budget that enables a fault, and so excludes no run without faults.
// assumptions() includes the result for each budget.
std::optional<Assumption> describe_budget(const sim::StepBudget& budget);

}  // namespace slotlab::scenario
