// A server replies OK to some commands before they have any effect. At the end of a run, the step
// that sent such a command fails unless the effect has occurred:
//   CLUSTER FAILOVER                                    the node was promoted
//   CLUSTER MEET ip port                                the node has learned of that peer
//   CLUSTER MIGRATESLOTS SLOTSRANGE slot ... (Valkey)   a node has gained the slot
//   CLUSTER MIGRATION IMPORT slot ... (Redis)           likewise
//   CLUSTER SETSLOT slot NODE id                        the shard of that node owns the slot
#include <fmt/format.h>

#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/analysis/fuzz/server/script_runner.h"

namespace slotlab::fuzz::server {

constexpr sim::Duration kMigrationPollInterval = sim::milliseconds(200);
constexpr sim::Duration kManualFailoverTimeout = sim::seconds(5);  // CLUSTER_MF_TIMEOUT
constexpr sim::Duration kOperationTimeout = sim::seconds(70);

void ScriptRunner::note_accepted_command(const Task& task, const std::string& node,
                                         const protocol::Args& args) {
  if (is_call_of(args, "CLUSTER FAILOVER")) operations_.push_back({&task, node});
  if (is_call_of(args, "CLUSTER MEET", /*min_operands=*/2) && !node.empty())
    meetings_.push_back({&task, node, args});  // no `node`: `--cluster call` sent it to all
  if (is_call_of(args, "CLUSTER MIGRATESLOTS", 2) ||
      is_call_of(args, "CLUSTER MIGRATION IMPORT", 1)) {
    if (const auto slot = protocol::parse_slot(args[3])) operations_.push_back({&task, node, slot});
  }
  const auto slot =
      is_call_of(args, "CLUSTER SETSLOT", 2) ? protocol::parse_slot(args[2]) : std::nullopt;
  if (!slot) return;
  // A script that takes over an interrupted migration must close the slot.
  context_.interrupted_slots = subtract_ranges(context_.interrupted_slots, {{*slot, *slot}});
  if (args.size() < 5 || !equals_ignore_case(args[3], "NODE")) return;
  if (const auto* named = context_.timeline.find_node(context_.timeline.find_name(args[4])))
    assignments_[*slot] = {&task, named->shard};
}

void ScriptRunner::await_operations() {
  const sim::Instant deadline = context_.cluster.now() + kOperationTimeout;
  for (const Operation& operation : operations_) {
    const scenario::ScriptStep& step = steps_[operation.task->index];
    if (step.background && step.ignores_errors) continue;  // nothing depends on its end
    while (!context_.must_stop() && is_pending(operation)) {
      if (context_.cluster.now() >= deadline) {
        context_.outcome.covered.erase(kScriptGoal);  // schedule_step() added it at the end
        break;
      }
      context_.advance(kMigrationPollInterval);
    }
  }
}

bool ScriptRunner::is_pending(const Operation& operation) const {
  if (has_taken_effect(operation)) return false;
  if (operation.slot) return find_migration(*operation.slot, "running").has_value();
  return context_.cluster.now() < operation.task->start + kManualFailoverTimeout;
}

void ScriptRunner::check_effects() {
  for (const auto& [slot, assignment] : assignments_) check_assignment(slot, assignment);
  for (const auto& [task, node, args] : meetings_) {
    if (!context_.timeline.has_met(node, args, task->start))
      note_error(*task, "MEET was accepted, but joined no node to " + node);
  }
  for (const Operation& operation : operations_) {
    const auto& [task, node, slot] = operation;
    if (has_taken_effect(operation)) {
      if (slot) context_.outcome.covered.insert(make_operation_goal("atomic-migration"));
      continue;
    }
    std::string error = "the failover was accepted, but did not happen";  // unless it has a slot
    if (slot) {
      // A cancellation is no failure. Valkey and Redis spell the state differently.
      if (find_migration(*slot, "cancelled") || find_migration(*slot, "canceled")) continue;
      error = "the migration was accepted, but did not complete" +
              find_migration(*slot, "failed").value_or("");
    }
    for (const Change& change : context_.timeline.changes()) {
      if (change.kind != Change::Kind::logged_error || change.time < task->start) continue;
      error += "; " + printable(context_.binding.replace_ids_with_names(describe_change(change)));
      break;  // the first error that any server has logged since is a hint at the reason
    }
    note_error(*task, error);
  }
}

bool ScriptRunner::has_taken_effect(const Operation& operation) const {
  return std::ranges::any_of(context_.timeline.changes(), [&](const Change& change) {
    if (change.time < operation.task->start) return false;
    if (operation.slot)
      return change.kind == Change::Kind::gain && contains_slot(change.slots, *operation.slot);
    return change.kind == Change::Kind::promotion &&
           (operation.node.empty() || change.node == operation.node);
  });
}

void ScriptRunner::check_assignment(protocol::Slot slot, const Assignment& assignment) {
  const auto is_later_move = [&](const Change& change) {
    return change.time >= assignment.task->start && change.kind == Change::Kind::gain &&
           change.shard != assignment.shard && contains_slot(change.slots, slot);
  };
  if (std::ranges::any_of(context_.timeline.changes(), is_later_move)) return;
  std::string owner;
  for (const Timeline::Node* node : context_.timeline.list_running()) {
    if (!cause::is_claimed(node->view, slot)) continue;
    if (node->shard == assignment.shard) return;
    owner = node->name;
  }
  if (owner.empty()) return;  // slot-has-owner reports that
  note_error(*assignment.task,
             fmt::format("SETSLOT NODE was accepted, but {} still owns slot {}", owner, slot));
}

std::optional<std::string> ScriptRunner::find_migration(protocol::Slot slot,
                                                        const char* state) const {
  const auto has_state = [&](const protocol::Reply& reply) {
    return oper::matches({oper::StepResult::Status::ok, oper::flatten_reply(reply)},
                         {oper::Condition::Test::migration, state, slot});
  };
  std::optional<std::string> errors;
  for (const std::string& node : context_.scenario.node_names()) {
    protocol::Args query = {"CLUSTER", "MIGRATION", "STATUS", "ALL"};
    if (context_.cluster.binary(node).product == "valkey") query = {"CLUSTER", "GETSLOTMIGRATIONS"};
    const auto reply = context_.cluster.query(node, query);
    if (!reply || !has_state(*reply)) continue;
    if (!errors) errors = "";
    const auto job = std::ranges::find_if(reply->items, has_state);
    if (job == reply->items.end()) continue;
    for (const char* field : {"message", "last_error"}) {  // Valkey's name, and Redis's
      const std::string& value = cluster::find_map_value(*job, field).text;
      if (!value.empty())
        *errors += fmt::format("; {} reports: {}", node, context_.summarize(value));
    }
  }
  return errors;
}

}  // namespace slotlab::fuzz::server
