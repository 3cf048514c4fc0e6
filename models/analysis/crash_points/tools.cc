#include "models/analysis/crash_points/tools.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "models/operator/operator.h"
#include "models/scenario/build.h"
#include "sim/system/world.h"

namespace slotlab::cli {

const std::vector<std::string> kKnownTools = {"reshard", "fix", "rebalance"};

namespace {

constexpr const char* kClusters[] = {
    // reshard: with three keys, either node can hold the majority, which determines how fix
    // behaves.
    "cluster:\n"
    "  A: {slots: [7, anchor], keys: {7: 3}}\n"
    "  B: {slots: [anchor]}\n"
    "  C: {slots: [anchor]}\n"
    "operator: {slot: 7, from: A, to: B, ",
    // fix: a migration of the same slot was interrupted halfway.
    "cluster:\n"
    "  A: {slots: [7, anchor], keys: {7: 1}}\n"
    "  B: {slots: [anchor], keys: {7: 1}}\n"
    "  C: {slots: [anchor]}\n"
    "views: {A: {migrating: {7: B}}, B: {importing: {7: A}}}\n"
    "operator: {slot: 7, ",
    // rebalance: one slot must move from A to B.
    "cluster:\n"
    "  A: {slots: [1, 2, 3], keys: {1: 1}}\n"
    "  B: {slots: [4]}\n"
    "operator: {"};

// Returns the operator's first enabled step, if any.
std::optional<sim::Action> find_next_step(const sim::World& world, sim::ActorId operator_id) {
  const std::vector<sim::Action> enabled = world.enabled_actions();
  const auto next = std::ranges::find_if(enabled, [&](sim::Action action) {
    return action.kind() == sim::ActionKind::step && action.a() == index(operator_id);
  });
  return next == enabled.end() ? std::nullopt : std::optional(*next);
}

constexpr int kMaxPlanningQueries =
    10'000;  // Limits the queries that a tool may send while planning.

}  // namespace

oper::ToolVersion select_tool_version(const std::string& dialect) {
  if (dialect.starts_with("redis-3.0")) return oper::ToolVersion::redis_trib_3_0;
  if (dialect.starts_with("valkey")) return oper::ToolVersion::valkey_cli_8_0;
  return oper::ToolVersion::redis_cli_7_0;
}

std::string format_tool_version(const std::string& dialect) {
  static constexpr const char* kVersions[] = {"3.0", "7.0", "8.0"};
  return kVersions[static_cast<std::size_t>(select_tool_version(dialect))];
}

std::string make_tool_scenario(const std::string& name, const std::string& dialect) {
  const auto tool_index = std::ranges::find(kKnownTools, name) - kKnownTools.begin();
  static constexpr const char* kPrograms[] = {"redis-trib.rb", "redis-cli --cluster",
                                              "valkey-cli --cluster"};
  const auto version = static_cast<std::size_t>(select_tool_version(dialect));
  return fmt::format(
      "title: {0} {1}\ndescription: Cluster state after the tool is killed.\ndialect: {2}\n"
      "{3}tool: {1} {4}, fair: true}}\ncheck: {{always: [slot-has-owner]}}\nexpect: "
      "{{slot-has-owner: holds}}\n",
      kPrograms[version], name, dialect, kClusters[tool_index], format_tool_version(dialect));
}

void expand_tool(scenario::Scenario& scenario, const std::string& dialect,
                 std::size_t operator_index) {
  scenario::OperatorSpec& spec = scenario.operators[operator_index];
  const scenario::CompiledScenario compiled = scenario::build(scenario, {.dialect = dialect});
  const sim::ActorId operator_id = compiled.roles->operators[operator_index];
  sim::World world(compiled.system);
  const auto tool = [&]() -> const oper::Operator& {
    return dynamic_cast<const oper::Operator&>(world.actor(operator_id));
  };
  // No other actor takes steps here, so a tool that waits for one would poll forever.
  for (int queries = 0; !tool().state().planned && queries < kMaxPlanningQueries; ++queries) {
    const auto next = find_next_step(world, operator_id);
    if (!next) break;
    world.take(*next);
  }
  const bool has_fixed_plan = spec.tool->kind != oper::ToolKind::controller;
  if (!has_fixed_plan || !tool().state().planned || !tool().is_running()) {
    throw InputError(
        fmt::format("crash-points: '{}' {}, expected a fixed sequence of steps", scenario.file,
                    has_fixed_plan ? "has a tool that plans no steps or waits for another actor"
                                   : "has a controller, which replans at each step"));
  }
  spec.steps = tool().plan();
  spec.tool.reset();
}

}  // namespace slotlab::cli
