#include "models/scenario/budgets.h"

#include <fmt/format.h>

#include "models/scenario/build_parts.h"
#include "sim/base/quantities.h"

namespace slotlab::scenario {
namespace {

constexpr const char* kImportBudgetName = "further import attempt";
constexpr unsigned kMaxImportAttempts = 3;
// configure_import_start() charges neither the first attempt nor the first retry.
constexpr unsigned kFreeImportAttempts = 2;

}  // namespace

// Nodes refer to the failover budgets by index, so these must come first and in this order.
std::vector<sim::StepBudget> make_budgets(const Scenario& scenario, node::NodeSettings& settings) {
  const ServerSpec& servers = scenario.servers;
  std::vector<sim::StepBudget> budgets;
  if (has_failure_detection(scenario) || sends_command(scenario, {"CLUSTER", "FAILOVER"})) {
    budgets = {{.name = "false suspicion", .max_count = servers.max_false_suspicions},
               {.name = kElectionBudgetName, .max_count = compute_max_elections(scenario)}};
  }
  if (servers.max_migrate_timeouts > 0) {
    settings.migrate_timeout_budget = static_cast<std::uint8_t>(budgets.size());
    budgets.push_back({.name = "MIGRATE timeout", .max_count = servers.max_migrate_timeouts});
  }
  if (scenario.has_replicas() && !settings.timed_guards &&
      sends_command(scenario, {"CLUSTER", "MIGRATION", "IMPORT"})) {
    settings.import_retry_budget = static_cast<std::uint8_t>(budgets.size());
    budgets.push_back(
        {.name = kImportBudgetName, .max_count = kMaxImportAttempts - kFreeImportAttempts});
  }
  return budgets;
}

std::optional<Assumption> describe_budget(const sim::StepBudget& budget) {
  if (budget.name == kElectionBudgetName) {
    return Assumption{"election-bound",
                      "at most " + format_count(budget.max_count, "election") + " per run"};
  }
  if (budget.name != kImportBudgetName) return std::nullopt;
  return Assumption{"import-bound", fmt::format("at most {} attempts of an atomic import",
                                                budget.max_count + kFreeImportAttempts)};
}

}  // namespace slotlab::scenario
