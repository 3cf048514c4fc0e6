// Builds the scenario of `slotlab check` without a file. With `--masters 4 --slots 0-99`,
// that is "Slots 0-99 move from A to B, on 4 masters and 4 replicas", with a crash of any node.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>

#include "models/protocol/dialect.h"
#include "models/protocol/rules.h"
#include "models/protocol/slot_ranges.h"
#include "models/scenario/load.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "tools/analysis/check/variation.h"

namespace slotlab {
namespace {

scenario::Scenario make_manual_migration(const Variation& variation) {
  const std::string slots = variation.slots.value_or("7");
  const auto range = protocol::parse_slot_range(slots);
  if (!range) {
    throw InputError("--slots: " + quote_input(slots) +
                     " is neither a slot nor a range such as 0-99; slots are from 0 to 16383");
  }
  const std::uint32_t masters = variation.masters.value_or(3);
  const std::uint32_t replicas = variation.replicas.value_or(1);
  const std::string cluster = fmt::format("dialect: {}\ncluster: {{masters: {}, replicas: {}}}\n",
                                          protocol::kDefaultDialect, masters, replicas);
  // Loads the cluster alone, with a dummy title, to find out which masters own the slots.
  std::vector<std::string> sources, others;
  for (const scenario::NodeSpec& node : scenario::load_text("title: t\n" + cluster, "").nodes) {
    if (node.replica_of) continue;
    const protocol::SlotRange owned = node.slots.front().value;
    (owned.overlaps(*range) ? sources : others).push_back(node.name.value);
  }
  if (others.empty()) {
    throw InputError("--slots: every master owns some of these slots, so none can receive them");
  }
  const std::string subject =
      range->first == range->last ? "Slot " + slots + " moves" : "Slots " + slots + " move";
  return scenario::load_text(
      fmt::format("title: {} from {} to {}, on {} and {}\n{}"
                  "operator: {{migrate: {}, to: {}}}\n"
                  "faults: [{{crash: any, restart: never}}]\n",
                  subject, fmt::join(sources, " and "), others.front(),
                  format_count(masters, "master"), format_count(masters * replicas, "replica"),
                  cluster, slots, others.front()),
      "the documented migration");
}

// Replaces the documented steps with one atomic migration from each source.
void use_atomic_migration(scenario::Scenario& scenario) {
  const std::string& name = scenario.dialects.front().value;
  const protocol::Dialect dialect = *protocol::find_dialect(name);
  const bool is_redis = dialect.descends_from(protocol::Release::redis_8);
  if (!is_redis && !dialect.descends_from(protocol::Release::valkey_9)) {
    throw InputError("--atomic: " + name +
                     " has no atomic migration; expected redis-8 or valkey-9");
  }
  oper::Plan& steps = scenario.operators.front().steps;
  std::map<std::pair<std::string, std::string>, protocol::SlotRanges> moves;  // by from, to
  for (const oper::Step& step : steps) {
    if (!step.move) continue;  // Only the MIGRATE steps are needed.
    const protocol::Slot slot = step.move->slot.value;
    moves[{step.move->from.value, step.move->to.value}].push_back({slot, slot});
  }
  steps.clear();
  for (const auto& [nodes, slots] : moves) {
    const auto& [from, to] = nodes;
    steps.push_back(oper::make_atomic_start(is_redis, slots, from, to));
    oper::Step& poll = steps.emplace_back(oper::make_command_step(to, {"CLUSTER", "NODES"}));
    poll.until = {.test = oper::Condition::Test::owner, .number = slots.back().last, .nodes = {to}};
    poll.error_policy.max_retries = 0;  // unlimited
    // In the handover proposal (slot_records) a migration may time out, so the poll must give up.
    if (dialect.has(protocol::Rule::slot_records)) poll.error_policy.max_retries = 1;
  }
  oper::number_steps(steps);
  scenario.title += ", by atomic migration";
}

}  // namespace

scenario::Scenario make_default_scenario(const Variation& variation, const std::string& dialect) {
  scenario::Scenario scenario = make_manual_migration(variation);
  require_dialect(dialect);  // throws if it is unknown
  scenario.dialects = {{dialect, {}}};
  if (variation.atomic) use_atomic_migration(scenario);
  return scenario;
}

}  // namespace slotlab
