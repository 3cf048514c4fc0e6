// Executes a `migrate` step of a script, with the six documented steps or as an atomic migration.
// The step names only slots and a destination; the source is the present owner of the first slot.
#include <fmt/format.h>

#include "models/operator/operator.h"
#include "tools/servers/run/script/script_runner.h"

namespace slotlab::run {
namespace {

// Shorter than the 60 s of redis-cli, because simulating a blocked node takes CPU time.
constexpr std::uint32_t kMigrateTimeoutMs = 12'000;
constexpr sim::Duration kMaxCommandPause = sim::microseconds(200);

std::optional<properties::LocalView> query_view(ServerContext& context, const std::string& node) {
  if (!context.is_node(node) || !context.is_up(node)) return std::nullopt;
  return context.cluster.snapshot_node(node).view;
}

oper::PlanStep make_atomic_step(const ServerContext& context, protocol::SlotRange slots,
                                const std::string& from, const std::string& to) {
  const bool is_redis = context.servers.binary(from).product != "valkey";
  return oper::make_atomic_start(is_redis, {slots}, from, to);
}

// SOURCE: Redis documentation, CLUSTER SETSLOT, "Redis Cluster live resharding explained".
oper::Plan make_documented_plan(const ServerContext& context,
                                const scenario::MigrateAction& migrate,
                                const properties::LocalView& view, const std::string& from,
                                const std::string& to) {
  const protocol::Slot slot = migrate.slots.first;
  oper::Plan plan = {oper::make_setslot_step(to, slot, "IMPORTING", from),
                     oper::make_setslot_step(from, slot, "MIGRATING", to),
                     oper::make_migrate_step(slot, from, to),
                     oper::make_setslot_step(to, slot, "NODE", to),
                     oper::make_setslot_step(from, slot, "NODE", to)};
  oper::PlanStep &move_keys = plan[2], &notify_source = plan[4];
  move_keys.move->timeout_ms = kMigrateTimeoutMs;
  // A source that has lost its last slot may already be a replica, which refuses SETSLOT.
  notify_source.ignored_errors = {"ERR Please use SETSLOT only with"};
  for (oper::PlanStep& step : plan) step.error_policy = oper::kStopOnFailure;
  if (migrate.last_step <= plan.size()) {  // omit step 6, which notifies the other masters
    plan.resize(migrate.last_step);
    return plan;
  }
  for (const std::string& name : context.scenario.node_names()) {
    const protocol::NodeLine* line = view.find_node(context.binding.find_node(name).id);
    if (line == nullptr || !line->master || name == from || name == to) continue;
    plan.push_back(oper::make_setslot_step(name, slot, "NODE", to));
    plan.back().error_policy = oper::kContinueOnFailure;
  }
  return plan;
}

// Returns the commands, or the reason why the migration cannot start. Changes nothing.
oper::ToolPlan plan_migration(ServerContext& context, const scenario::MigrateAction& migrate) {
  std::string to = migrate.to;
  std::optional<properties::LocalView> view = query_view(context, to);
  if (view && view->myself().replica) {  // after a failover, the slots go to its new master
    to = context.find_node_name(view->myself().master_id);
    view = query_view(context, to);
  }
  if (!view) return {{}, "the destination is unavailable"};
  const protocol::NodeLine* owner = view->find_owner(migrate.slots.first);
  const std::string from = owner == nullptr ? "" : context.find_node_name(owner->id);
  if (!context.is_node(from)) return {{}, to + " knows no owner of the slot"};
  if (from == to) return {{}, to + " already owns the slot"};
  oper::Plan plan;
  if (migrate.atomic) {
    plan = {make_atomic_step(context, migrate.slots, from, to)};
    plan.front().error_policy = oper::kStopOnFailure;
  } else {
    if (!context.is_up(from)) return {{}, "the source is unavailable"};
    for (const std::string& name : context.scenario.node_names()) {
      const std::optional<properties::LocalView> other = query_view(context, name);
      if (other && contains_slot(other->myself().open_slots(), migrate.slots.first))
        return {{}, "the slot is open on " + name};
    }
    plan = make_documented_plan(context, migrate, *view, from, to);
  }
  oper::number_steps(plan);
  return {std::move(plan), {}};
}

TimedStepResult end_migration(const ScriptStep& step, const scenario::MigrateAction& migrate,
                              const oper::Operator& actor) {
  const std::string reply = actor.is_aborted() ? "" : actor.format_error();
  TimedStepResult result{.error = actor.is_aborted() ? "a node did not reply" : reply,
                         .output = reply};
  const bool has_succeeded = result.error.empty();
  if (migrate.atomic) {  // it continues on the servers
    if (has_succeeded) step.script.effects.expect_migration(step, migrate.slots.first);
    return result;
  }
  step.script.manual_migrations.erase(migrate.slots.first);
  constexpr unsigned kClosingStep = 5;  // SETSLOT NODE on the source
  const bool has_closed_slot = has_succeeded && migrate.last_step >= kClosingStep;
  if (!has_closed_slot) step.script.interrupted_slots.push_back(migrate.slots);
  if (has_succeeded) result.achieved.insert({Goal::migration_completed, kManualMigration});
  return result;
}

}  // namespace

void execute(const ScriptStep& step, const scenario::MigrateAction& migrate,
             const ResultHandler& end) {
  const protocol::Slot slot = migrate.slots.first;
  // Two tools that move the same slot key by key would lose it through no fault of the servers.
  std::map<protocol::Slot, std::string>& running = step.script.manual_migrations;
  if (!migrate.atomic && running.contains(slot))
    return end(steps::make_impossible(running.at(slot) + " is migrating the slot"));
  oper::ToolPlan plan = plan_migration(step.context, migrate);
  if (!plan.error.empty()) return end(steps::make_impossible(plan.error));
  if (!migrate.atomic) running[slot] = step.name;
  step.count_operation(migrate.atomic ? kAtomicMigration : kManualMigration);
  oper::OperatorConfig config;
  config.binding = step.context.binding;
  auto owned = std::make_unique<oper::Operator>(std::move(plan.steps), std::move(config));
  const auto after_reply = [&step, &migrate, end, actor = owned.get()] {
    if (!actor->is_running()) end(end_migration(step, migrate, *actor));
  };
  ActorGroup::Members members;
  members[sim::kNoActor] = {step.name, std::move(owned)};  // it is not one of the scenario's actors
  // The name of the random stream omits the step number, which shrinking a script changes.
  const sim::Random random = step.context.make_random(fmt::format("{} {}", slot, migrate.to));
  step.script.operators.emplace_back(step.context, std::move(members), random, kMaxCommandPause,
                                     ActorGroup::Handlers{.after_reply = after_reply});
  step.script.operators.back().update();  // schedules the first command
}

}  // namespace slotlab::run
