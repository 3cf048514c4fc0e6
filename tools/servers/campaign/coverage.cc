#include "tools/servers/campaign/coverage.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <set>

#include "models/operator/operator.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/involvement.h"
#include "models/scenario/requests.h"
#include "models/scenario/server_options.h"
#include "sim/base/quantities.h"
#include "tools/check/target/target.h"
#include "tools/cluster/run/scenario_faults.h"

namespace slotlab::run {
namespace {

std::string describe_ignored_features(const scenario::Scenario& scenario) {
  using enum scenario::Feature;
  const scenario::Feature honoured[] = {server_options, binaries, clients, power_loss,
                                        fault_groups};
  std::vector<sim::FaultKind> faults = cluster::ProcessCluster::list_fault_kinds();
  using enum sim::FaultKind;
  faults.insert(faults.end(), {abort, failover, out_of_memory});  // ScenarioFaults applies these.
  const std::vector<std::string> ignored = scenario::list_unhonoured(scenario, honoured, faults);
  if (ignored.empty()) return "";
  return fmt::format("runs on binaries ignore the scenario's {}", fmt::join(ignored, ", "));
}

std::string describe_goal(const Goal& goal) {
  static const std::map<Goal::Kind, const char*> kPhrases = {
      {Goal::script_completed, "completed the script"},
      {Goal::any_step_completed, "completed any step of the script"},
      {Goal::step_completed, "completed {}"},
      {Goal::step_well_formed, "sent a valid command in {}"},
      {Goal::migration_completed, "completed a step of kind {}"},
      {Goal::operator_finished, "finished the steps of {}"},
      {Goal::slot_moved, "moved the slot in step {}"},
      {Goal::nodes_joined, "joined the nodes in step {}"},
      {Goal::fault_injected, "injected the {}"},
      {Goal::goal_evaluated, "evaluated {}"},
      {Goal::state_reached, "reached the goal '{}'"}};
  return fmt::format(fmt::runtime(kPhrases.at(goal.kind)), goal.subject);
}

// Returns the goals that apply to both generated and hand-written scenarios.
std::vector<Goal> list_common_goals(const scenario::Scenario& scenario) {
  std::vector<Goal> goals;
  if (scenario.script) goals.push_back({Goal::script_completed});
  // If a scenario has no script and names its own properties, they alone define its success, as in
  // `slotlab check`. Its steps then need not take effect.
  const bool defines_own_success = !scenario.script && !scenario::has_default_checks(scenario);
  for (const scenario::OperatorSpec& spec : scenario.operators) {
    if (!scenario.has_check(properties::kCommandRefused))
      goals.push_back({Goal::operator_finished, spec.name.value});
    for (const oper::PlanStep& step : spec.steps) {
      if (const auto goal = find_effect_goal(step); goal && !defines_own_success)
        goals.push_back(*goal);
    }
  }
  for (const scenario::FaultSpec& rule : list_fault_rules(scenario))
    goals.push_back({Goal::fault_injected, scenario::format_fault_name(rule)});
  return goals;
}

// A step must succeed in some run. If its errors are ignored, it must at least be a valid command.
// Only the first missed goal is reported, so these weaker goals follow the others.
void add_script_goals(const std::vector<scenario::Step>& steps, std::vector<Goal>& goals) {
  bool only_sleeps = true;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (!steps[i].is_optional) goals.push_back({Goal::step_completed, name_step(i)});
    if (!std::holds_alternative<scenario::AdvanceAction>(steps[i].action)) only_sleeps = false;
  }
  if (!only_sleeps) goals.push_back({Goal::any_step_completed});
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (steps[i].is_optional) goals.push_back({Goal::step_well_formed, name_step(i)});
  }
}

// Some run must reach each `sometimes` property, and none may if the scenario calls it unreachable.
std::string find_reachability_gap(const scenario::Scenario& scenario, const std::string& dialect,
                                  const std::set<Goal>& achieved) {
  for (const scenario::CheckSpec& check : scenario.checks) {
    if (check.modality != sim::Modality::sometimes) continue;
    const Goal evaluated{Goal::goal_evaluated, check.name()};
    if (!achieved.contains(evaluated)) return "no run " + describe_goal(evaluated);
    const Goal goal{Goal::state_reached, check.name()};
    const bool is_wanted =
        find_expectation(scenario, check, dialect) != scenario::Expectation::unreachable;
    if (achieved.contains(goal) == is_wanted) continue;
    if (is_wanted) return "no run " + describe_goal(goal);
    return "a run " + describe_goal(goal) + ", which should be unreachable";
  }
  return "";
}

std::string find_missed_goal(const std::vector<Goal>& goals, const CampaignResult& result) {
  for (const Goal& goal : goals) {
    if (!result.achieved.contains(goal)) return "no run " + describe_goal(goal);
  }
  return "";
}

// A generated step may fail, but one of many migrations of a kind must succeed.
std::string find_gap_of_generator(const CampaignOptions& options, const CampaignResult& result) {
  constexpr std::uint64_t kManyAttempts = 20;
  std::vector<Goal> goals = list_common_goals(options.make_scenario(options.seed));
  for (const char* kind : {kAtomicMigration, kManualMigration}) {
    if (find_or_default(result.operations, kind) >= kManyAttempts)
      goals.push_back({Goal::migration_completed, kind});
  }
  return find_missed_goal(goals, result);
}

std::string find_gap_of_file(const CampaignOptions& options, const CampaignResult& result) {
  const scenario::Scenario& scenario = *options.scenario;
  if (std::string ignored = describe_ignored_features(scenario); !ignored.empty()) return ignored;
  std::vector<Goal> goals = list_common_goals(scenario);
  if (scenario.script) add_script_goals(scenario.script->steps, goals);
  if (std::string missed = find_missed_goal(goals, result); !missed.empty()) return missed;
  if (const std::uint64_t runs = result.runs_with_failed_step; runs > 0)
    return fmt::format("a step of the script fails in {} of {}", runs,
                       format_count(result.runs, "run"));
  if (!options.checks_goals) return "";
  const std::string& dialect = options.binaries.at("").dialect;  // "" names the default binary.
  return find_reachability_gap(scenario, dialect, result.achieved);
}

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

std::string find_coverage_gap(const CampaignOptions& options, const CampaignResult& result) {
  if (result.runs == 0) return "no run with random timing was completed";
  const std::string gap = options.is_from_file() ? find_gap_of_file(options, result)
                                                 : find_gap_of_generator(options, result);
  if (!gap.empty() || result.runs_without_verdict == 0) return gap;
  return fmt::format("a check has no result in {} of {}", result.runs_without_verdict,
                     format_count(result.runs, "run"));
}

std::vector<std::string> list_checks(const scenario::Scenario& scenario, bool is_generated) {
  const std::vector<std::string> defaults =
      properties::list_default_checks(properties::kServerFuzz);
  std::set<std::string> checks(defaults.begin(), defaults.end());
  for (const scenario::CheckSpec& check : scenario.checks) checks.insert(check.name());
  if (is_generated) checks.insert({properties::kNoOpenSlots, properties::kWorkloadValues});
  for (const scenario::Step& step : scenario::script_steps(scenario)) {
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
  return list;
}

}  // namespace slotlab::run
