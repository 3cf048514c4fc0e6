#include "tools/analysis/fuzz/server/coverage.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "models/operator/operator.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/involvement.h"
#include "models/scenario/requests.h"
#include "sim/base/quantities.h"
#include "tools/analysis/check/procedure_goals.h"
#include "tools/analysis/fuzz/server/random_faults.h"

namespace slotlab::fuzz::server {
namespace {

// Two kinds of step of an operator can do nothing without an error, so their effect is a goal:
//   {to: B, send: CLUSTER SETSLOT 7 NODE B, if: count is 0}   B, the destination, must get slot 7.
//   {to: A, send: CLUSTER MEET B}                             The handshake must succeed.
std::optional<Goal> find_effect_goal(const oper::Step& step) {
  if (!find_conditional_destination(step).empty()) return Goal{Goal::slot_moved, step.label.value};
  if (!step.send || scenario::find_command_action(*step.send) != "MEET") return std::nullopt;
  return Goal{Goal::nodes_joined, step.label.value};
}

bool has_joined_nodes(const ServerContext& context, const oper::Step& step) {
  const protocol::Args args = context.binding.resolve(step.send->args);
  return is_call_of(args, "CLUSTER MEET", /*min_operands=*/2) &&
         context.recorder.has_met(step.to.value, args);
}

// Whether the step's destination, or a node of its shard, has taken the slot during the run.
bool has_moved_slot(const ReasonRecorder& recorder, const oper::Step& step) {
  const ReasonRecorder::Node* const destination =
      recorder.find_node(find_conditional_destination(step));
  if (destination == nullptr) return false;
  const protocol::Slot slot = step.send->slots.front().first;
  // A step that returns the slot to its first owner needs no change.
  if (is_claimed(destination->first_view, slot)) return true;
  return std::ranges::any_of(recorder.changes(), [&](const RecordedReason& change) {
    return change.takes_slot(slot) &&
           (change.node == destination->name || change.shard == destination->shard);
  });
}

std::string describe_ignored_features(const scenario::Scenario& scenario) {
  using enum scenario::Feature;
  const scenario::Feature honoured[] = {server_options, binaries, clients, power_loss};
  std::vector<sim::FaultKind> faults = cluster::ProcessCluster::list_fault_kinds();
  faults.push_back(sim::FaultKind::abort);  // RandomFaults applies it to an operator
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
    for (const oper::Step& step : spec.steps) {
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
void add_script_goals(const std::vector<scenario::ScriptStep>& steps, std::vector<Goal>& goals) {
  bool only_sleeps = true;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (!steps[i].ignores_errors) goals.push_back({Goal::step_completed, name_step(i)});
    if (!std::holds_alternative<scenario::SleepAction>(steps[i].action)) only_sleeps = false;
  }
  if (!only_sleeps) goals.push_back({Goal::any_step_completed});
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (steps[i].ignores_errors) goals.push_back({Goal::step_well_formed, name_step(i)});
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

}  // namespace

RunOutcome judge_operators(const ServerContext& context, const ActorGroup& actors,
                           RunOutcome outcome) {
  for (const sim::ActorId id : context.compiled.roles->operators) {
    const auto& actor = dynamic_cast<const oper::Operator&>(actors.actor(id));
    const std::string& name = context.compiled.system->name(id);
    for (const oper::Step& step : actor.plan()) {
      const std::optional<Goal> goal = find_effect_goal(step);
      if (!goal) continue;
      const bool is_achieved = goal->kind == Goal::nodes_joined
                                   ? has_joined_nodes(context, step)
                                   : has_moved_slot(context.recorder, step);
      if (is_achieved) outcome.achieved.insert(*goal);
    }
    if (actor.is_done()) outcome.achieved.insert({Goal::operator_finished, name});
    if (actor.is_done() || actor.is_aborted()) continue;
    std::string text =
        name + (actor.is_running() ? " waits forever for a node or a condition" : " stopped");
    if (actor.phase() < actor.plan().size())  // The phase is the index of its current step.
      text += " at step " + actor.plan()[actor.phase()].label.value;
    if (actor.is_refused()) text += ": " + context.summarize(actor.format_error());
    outcome.errors.insert(text);
  }
  return outcome;
}

std::string find_coverage_gap(const CampaignOptions& options, const CampaignResult& result) {
  if (result.runs == 0) return "no run was completed";
  const std::string gap = options.is_from_file() ? find_gap_of_file(options, result)
                                                 : find_gap_of_generator(options, result);
  if (!gap.empty() || result.runs_without_verdict == 0) return gap;
  return fmt::format("a check has no result in {} of {}", result.runs_without_verdict,
                     format_count(result.runs, "run"));
}

}  // namespace slotlab::fuzz::server
