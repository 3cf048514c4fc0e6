#include "tools/analysis/fuzz/server/scope.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "models/scenario/server_options.h"

namespace slotlab::fuzz::server {
namespace {

// Adds the assumptions of a scenario from a file. Each has an identifier and a text.
void add_file_assumptions(const CampaignOptions& options, std::vector<scenario::Assumption>& list) {
  list.push_back(
      {"model-settings-ignored", "the model's rules and bounds do not apply to random runs"});
  const bool has_keys = std::ranges::any_of(
      options.scenario->nodes, [](const scenario::NodeSpec& node) { return !node.keys.empty(); });
  const std::vector<std::string> checks = list_checks(*options.scenario, /*is_generated=*/false);
  if (contains(checks, properties::kNoKeyLoss) && has_keys)
    list.push_back({"untracked-keys", "no-key-loss covers only the initial keys"});
  if (contains(checks, properties::kNoKeyLoss) && !has_keys)
    list.push_back({"no-keys", "no-key-loss covers only the initial keys, and there are none"});
  if (options.scenario->script && !contains(checks, properties::kNoLostWrites))
    list.push_back({"untracked-writes", "no-lost-writes is not checked"});
  if (options.scenario->clients.sessions.empty() && contains(checks, properties::kLinearizable)) {
    list.push_back({"no-clients", "no clients exist"});
  }
  const auto used =  // a node with a dialect runs the binary of that name
      scenario::list_binary_names(scenario::replace_dialects_with_binaries(*options.scenario));
  for (const auto& [name, binary] : options.binaries) {
    if (name.empty() || contains(used, name, &Sourced<std::string>::value)) continue;
    list.push_back({"unused-" + name, "NO NODE RUNS the binary " + name});
  }
  for (const std::string& check : options.scenario->skipped_checks) {
    list.push_back({"skipped-" + check, check + " skipped by the scenario"});
  }
}

}  // namespace

std::vector<std::string> list_checks(const scenario::Scenario& scenario, bool is_generated) {
  const std::vector<std::string> defaults =
      properties::list_default_checks(properties::kServerFuzz);
  std::set<std::string> checks(defaults.begin(), defaults.end());
  for (const scenario::CheckSpec& check : scenario.checks) checks.insert(check.name());
  if (is_generated) checks.insert({properties::kNoOpenSlots, properties::kWorkloadValues});
  for (const scenario::ScriptStep& step : scenario::script_steps(scenario)) {
    const auto* send = std::get_if<scenario::SendAction>(&step.action);
    const bool is_log = std::holds_alternative<scenario::LogAction>(step.action);
    if (is_log || (send != nullptr && send->assertion)) checks.insert(properties::kScriptAssertion);
    if (std::holds_alternative<scenario::CliAction>(step.action)) {
      checks.insert(properties::kNoOpenSlots);  // a tool must close the slots that it opens
    }
    if (std::holds_alternative<scenario::WorkloadAction>(step.action)) {
      checks.insert(properties::kWorkloadValues);
    }
  }
  for (const std::string& check : scenario.skipped_checks) checks.erase(check);
  return {checks.begin(), checks.end()};
}

std::vector<scenario::Assumption> list_assumptions(const CampaignOptions& options) {
  std::vector<scenario::Assumption> list = {
      {"sampled-runs", "sampled runs (not exhaustive)"},
      {"simulated-host", "simulated network and disk, no thread races, computing takes no time"},
      {"sampled-states", "no property is evaluated between two steps"}};
  if (options.fail_on != sim::Severity::transient) {
    list.push_back(
        {"outages-ignored", "an outage that ends is reported only with --fail-on transient"});
  }
  if (options.scenario) {
    add_file_assumptions(options, list);
  } else if (options.binaries.at("").cli_path.empty()) {  // "" names the default binary
    list.push_back({"no-cli", "no fix or del-node, because there is no CLI beside the server"});
  }
  if (!options.old_binaries.empty()) {
    list.push_back({"old-failures",
                    "a failure of the old binary in the same scenario hides new "
                    "ones of its check"});
  }
  return list;
}

}  // namespace slotlab::fuzz::server
