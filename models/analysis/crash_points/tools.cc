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
std::optional<sim::Action> next_of(const sim::World& world, sim::ActorId who) {
  const std::vector<sim::Action> possible = world.possible();
  const auto next = std::ranges::find_if(possible, [&](sim::Action action) {
    return action.kind() == sim::ActionKind::step && action.a() == index(who);
  });
  return next == possible.end() ? std::nullopt : std::optional(*next);
}

scenario::StepSpec spec_of(const oper::Step& step) {
  scenario::StepSpec out;
  out.label.value = step.label;
  out.to.value = step.target_name;
  out.reaction = step.reaction;
  if (step.move) {
    out.move = {.slot = {.value = step.move->slot, .at = {}},
                .from = out.to,
                .to = {.value = step.move->to_name, .at = {}},
                .replace = step.move->replace};
    return out;
  }
  scenario::CommandSpec send;
  send.typed.value = step.typed;
  for (const std::string& word : step.words) {
    send.words.push_back({.kind = scenario::CommandWord::Kind::plain, .text = word});
  }
  const auto slot = step.words.size() > 2 ? protocol::read_slot(step.words[2]) : std::nullopt;
  if (slot) send.slots.push_back({*slot, *slot});
  out.send = std::move(send);
  return out;
}

constexpr int kAskedMax = 10'000;  // Limits the queries that a tool may send while planning.

}  // namespace

oper::Flavour flavour_of(const std::string& dialect) {
  if (dialect.starts_with("redis-3.0")) return oper::Flavour::redis_trib_3_0;
  if (dialect.starts_with("valkey")) return oper::Flavour::valkey_cli_8_0;
  return oper::Flavour::redis_cli_7_0;
}

std::string tool_version(const std::string& dialect) {
  static constexpr const char* kVersions[] = {"3.0", "7.0", "8.0"};
  return kVersions[static_cast<std::size_t>(flavour_of(dialect))];
}

std::string scenario_of_tool(const std::string& name, const std::string& dialect) {
  const auto which = std::ranges::find(kKnownTools, name) - kKnownTools.begin();
  static constexpr const char* kPrograms[] = {"redis-trib.rb", "redis-cli --cluster",
                                              "valkey-cli --cluster"};
  const auto flavour = static_cast<std::size_t>(flavour_of(dialect));
  return fmt::format(
      "title: {0} {1}\ndescription: Cluster state after the tool is killed.\ndialect: {2}\n"
      "{3}tool: {1} {4}, fair: true}}\ncheck: {{always: [slot-has-owner]}}\nexpect: {{slot-has-owner: holds}}\n",
      kPrograms[flavour], name, dialect, kClusters[which], tool_version(dialect));
}

void write_steps_out(scenario::Scenario& scenario, const std::string& dialect, std::size_t which) {
  scenario::OperatorSpec& spec = scenario.operators[which];
  const scenario::Built built = scenario::build(scenario, {.dialect = dialect});
  const sim::ActorId who = built.cast->operators[which];
  sim::World world(built.system);
  const auto tool = [&]() -> const oper::Operator& {
    return dynamic_cast<const oper::Operator&>(world.actor(who));
  };
  // No other actor takes steps here, so a tool that waits for one would poll forever.
  for (int asked = 0; !tool().state().planned && asked < kAskedMax; ++asked) {
    const auto next = next_of(world, who);
    if (!next) break;
    world.take(*next);
  }
  const bool ends = spec.tool->kind != oper::ToolKind::controller;
  if (!ends || !tool().state().planned || !tool().working()) {
    throw InputError(fmt::format("crash-points: '{}' {}, expected a fixed sequence of steps",
                                 scenario.file,
                                 ends ? "has a tool that plans no steps or waits for another actor"
                                      : "has a controller, which replans at each step"));
  }
  for (const oper::Step& step : tool().procedure().steps) spec.steps.push_back(spec_of(step));
  spec.tool.reset();
}

}  // namespace slotlab::cli
