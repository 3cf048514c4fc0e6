#include "tools/check/crash_points/tools.h"

#include <fmt/format.h>

#include <map>
#include <utility>

#include "models/operator/operator.h"
#include "models/scenario/build.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/load.h"
#include "models/scenario/ranges.h"
#include "sim/base/ranges.h"
#include "sim/system/world.h"
#include "tools/check/counterexample/recovery.h"
#include "tools/check/target/variation.h"

namespace slotlab::crash_points {

namespace {

constexpr int kMaxPlanningQueries = 10'000;

// The default cluster of each tool. The slot "anchor" never moves, and {41432} hashes to slot 7.
const std::map<std::string, std::string> kToolScenarios = {
    // With three keys, either node can hold the majority, which determines what a later fix does.
    {"reshard", R"(cluster:
  A: {slots: [7, anchor], keys: {7: 3}}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
operator: {tool: reshard 7.0, slot: 7, from: A, to: B, fair: true})"},
    // A migration from A to B was interrupted after one of two keys.
    {"fix", R"(cluster:
  A: {slots: [7, anchor], keys: {7: ["k1{41432}"]}}
  B: {slots: [anchor], keys: {7: ["k2{41432}"]}}
  C: {slots: [anchor]}
views: {A: {migrating: {7: B}}, B: {importing: {7: A}}}
operator: {tool: fix 7.0, slot: 7, fair: true})"},
    // One slot must move from A to B.
    {"rebalance", R"(cluster:
  A: {slots: [1, 2, 3], keys: {1: 1}}
  B: {slots: [4]}
operator: {tool: rebalance 7.0, fair: true})"}};

void replace_tool_with_its_steps(scenario::Scenario& scenario, const std::string& dialect) {
  scenario::OperatorSpec& spec = scenario.operators.front();
  const CheckTarget compiled = make_target(scenario, dialect);
  const sim::ActorId operator_id = compiled.roles->operators.front();
  sim::World world(compiled.system);
  const auto tool = [&]() -> const oper::Operator& {
    return dynamic_cast<const oper::Operator&>(world.actor(operator_id));
  };
  // Run the tool until it has a plan. The loop is bounded because no other actor takes steps here,
  // so a tool that waits for one would poll forever.
  for (int queries = 0; !tool().state().planned && queries < kMaxPlanningQueries; ++queries) {
    const std::vector<sim::Action> actions = world.enabled_actions();
    const sim::Action* const next = find_first_if(actions, [&](sim::Action action) {
      return action.kind() == sim::ActionKind::step && action.actor() == operator_id;
    });
    if (!next) break;
    world.take(*next);
  }
  if (!tool().state().planned || !tool().is_running() ||
      tool().state().found_slots.size() > tool().state().begun_slots) {
    throw InputError(
        fmt::format("'{}' has a tool that plans no steps, plans several times or waits for another "
                    "actor, expected a fixed sequence of steps",
                    scenario.file));
  }
  spec.steps = tool().plan();
  spec.tool.reset();
  // A real slot needs many MIGRATE batches, so an aborted tool leaves keys at both ends. The few
  // keys of a scenario reach those states only with a batch size of one.
  for (oper::PlanStep& step : spec.steps) {
    if (step.move) step.move->batch = 1;
  }
}

}  // namespace

std::optional<scenario::Scenario> make_tool_scenario(const std::string& name,
                                                     const std::string& dialect) {
  if (!kToolScenarios.contains(name)) return std::nullopt;
  scenario::Scenario scenario = scenario::load_text("title: t\n" + kToolScenarios.at(name), name);
  scenario::ToolSpec& tool = *scenario.operators.front().tool;
  tool.version = select_tool_version(dialect);
  // Indexed by the values of oper::ToolVersion that select_tool_version() returns.
  static constexpr const char* kPrograms[] = {"redis-trib.rb", "redis-cli --cluster",
                                              "valkey-cli --cluster"};
  scenario.servers.failure_detection = false;  // keeps the searches exhaustive
  scenario.title = fmt::format("{} {}", kPrograms[static_cast<std::size_t>(tool.version)], name);
  scenario.dialects = {{dialect, {}}};
  scenario.checks = scenario::make_default_checks(scenario);
  return scenario;
}

scenario::Scenario make_procedure_scenario(const CheckTarget& target) {
  // The table has a column for each step that a tool plans, so a few of its slots must do.
  const auto& operators = target.scenario->operators;
  const bool selects_slots = !operators.empty() && operators.front().selects_slots();
  scenario::Scenario scenario = selects_slots ? *target.scenario : target.whole();
  scenario.timing = target.whole().timing;
  if (selects_slots) {
    if (!target.obstacle.empty()) throw InputError("crash-points: " + target.obstacle);
    for (const scenario::NodeSpec& node : target.whole().nodes) {
      for (const auto& keys : node.key_ranges) scenario::add_keys(scenario, keys);
    }
  }
  if (scenario.operators.empty()) {
    throw InputError(scenario.file, {1, 1},
                     "the scenario has no operator; add one with 'steps' or a 'tool'");
  }
  drop_expectations(scenario);
  scenario.dialects = {{target.dialect, {}}};
  if (scenario.operators.front().tool) replace_tool_with_its_steps(scenario, target.dialect);
  return scenario;
}

void add_repair(RepairKind kind, scenario::Scenario& scenario) {
  for (oper::PlanStep& step : scenario.operators.front().steps) {
    oper::OnNoReply& on_no_reply = step.error_policy.on_no_reply;
    if (on_no_reply == oper::OnNoReply::wait) on_no_reply = oper::OnNoReply::stop;
  }
  scenario::OperatorSpec repair =
      make_recovery(oper::ToolKind::fix, scenario.dialects.front().value);
  while (contains(scenario.operators, repair.name, &scenario::OperatorSpec::name) ||
         scenario.node(repair.name.value))
    repair.name.value += "-again";
  repair.fair = true;  // it does not idle forever between two commands
  repair.wait_for = scenario.operators.front().name;
  repair.tool->replace = kind == RepairKind::fix_replace;
  repair.tool->unreachable_masters = kind == RepairKind::fix_unreachable;
  scenario.operators.push_back(std::move(repair));
  scenario.title += ", followed by --cluster fix";
}

}  // namespace slotlab::crash_points
