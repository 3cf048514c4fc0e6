#include "tools/servers/run/script/script_effects.h"

#include <fmt/format.h>

#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/servers/run/script/script_runner.h"

namespace slotlab::run {
namespace {

constexpr sim::Duration kMigrationPollInterval = sim::milliseconds(200);
constexpr sim::Duration kManualFailoverTimeout = sim::seconds(5);  // CLUSTER_MF_TIMEOUT
constexpr sim::Duration kOperationTimeout = sim::seconds(70);

bool was_promoted_since(const ScriptStep& step,
                        const std::optional<std::string>& node) {  // unset: any
  return std::ranges::any_of(step.context.recorder.changes(), [&](const RecordedReason& change) {
    return change.time >= step.start && change.effect == Effect::promote &&
           (!node || change.node == *node);
  });
}

bool has_moved_since(const ScriptStep& step, protocol::Slot slot,
                     std::optional<unsigned> except_to_shard = {}) {
  return std::ranges::any_of(step.context.recorder.changes(), [&](const RecordedReason& change) {
    return change.time >= step.start && change.takes_slot(slot) &&
           change.trigger != Trigger::failover && change.shard != except_to_shard;
  });
}

using MigrationJobs = std::vector<std::pair<std::string, protocol::Reply>>;  // each with its node

// Returns each node's entry for the newest atomic migration of the slot, if that is in `state`.
MigrationJobs list_jobs(ServerContext& context, protocol::Slot slot, const char* state) {
  const oper::Condition condition{oper::Condition::Test::migration, state, slot};
  // Whether the slot's first job in `jobs`, which is a list or a single job, is in `state`.
  const auto has_state = [&](const protocol::Reply& jobs) {
    return oper::matches({oper::StepResult::Status::ok, oper::flatten_reply(jobs)}, condition);
  };
  MigrationJobs found;
  for (const std::string& node : context.scenario.node_names()) {
    protocol::Args query = {"CLUSTER", "MIGRATION", "STATUS", "ALL"};
    if (context.servers.binary(node).product == "valkey") query = {"CLUSTER", "GETSLOTMIGRATIONS"};
    const auto jobs = context.cluster.query(node, query);  // the newest comes first
    if (!jobs || !has_state(*jobs)) continue;  // An older job in that state does not count.
    if (const auto* job = find_first_if(jobs->items, has_state)) found.emplace_back(node, *job);
  }
  return found;
}

// The first error that any server has logged since the step began is a hint at why it has failed.
std::string describe_logged_error(const ScriptStep& step) {
  for (const RecordedReason& change : step.context.recorder.changes()) {
    const bool is_error = change.effect == Effect::abort_failover ||
                          change.effect == Effect::reject_key ||
                          (change.effect == Effect::log && change.trigger == Trigger::command);
    if (!is_error || change.time < step.start) continue;
    return "; " + printable(step.context.binding.replace_ids_with_names(describe_change(change)));
  }
  return "";
}

TimedStepResult check_migration(const ScriptStep& step, protocol::Slot slot) {
  if (has_moved_since(step, slot))
    return {.achieved = {{Goal::migration_completed, kAtomicMigration}}};
  for (const char* state : {"cancelled", "canceled"}) {            // Valkey's spelling, and Redis's
    if (!list_jobs(step.context, slot, state).empty()) return {};  // a cancellation is no failure
  }
  std::string error = "the migration was accepted, but did not complete";
  for (const auto& [node, job] : list_jobs(step.context, slot, "failed")) {
    for (const char* field : {"message", "last_error"}) {  // Valkey's name, and Redis's
      const std::string& text = cluster::find_map_value(job, field).text;
      if (!text.empty()) error += "; " + node + " reports: " + step.context.summarize(text);
    }
  }
  return {error + describe_logged_error(step)};
}

// The step has assigned the slot to `shard`. It fails if the old owner has kept the slot.
TimedStepResult check_assignment(const ScriptStep& step, protocol::Slot slot, unsigned shard) {
  const bool has_moved_to_other_shard = has_moved_since(step, slot, /*except_to_shard=*/shard);
  if (has_moved_to_other_shard) return {};  // That later move has overruled the assignment.
  std::string owner;
  for (const ReasonRecorder::Node* node : step.context.recorder.list_running()) {
    if (!is_claimed(node->view, slot)) continue;
    if (node->shard == shard) return {};
    owner = node->name;
  }
  if (owner.empty()) return {};  // slot-has-owner reports that
  return {fmt::format("SETSLOT NODE was accepted, but {} still owns slot {}", owner, slot)};
}

TimedStepResult check_meeting(const ScriptStep& step, const std::string& node,
                              const protocol::Args& meet) {
  if (step.context.recorder.has_met(node, meet, step.start)) return {};
  return {"MEET was accepted, but joined no node to " + node};
}

TimedStepResult check_failover(const ScriptStep& step, const std::optional<std::string>& node) {
  if (was_promoted_since(step, node)) return {};
  return {"the failover was accepted, but did not happen" + describe_logged_error(step)};
}

// Returns the slot that follows the words of `command` in `args`, if `args` begins with them.
std::optional<protocol::Slot> parse_slot_after(const protocol::Args& args, const char* command) {
  if (!is_call_of(args, command, /*min_operands=*/1)) return std::nullopt;
  return protocol::parse_slot(args[split(command, ' ').size()]);
}

}  // namespace

void ScriptEffects::expect_effect_of(const ScriptStep& step, const std::optional<std::string>& node,
                                     const protocol::Args& args) {
  if (is_call_of(args, "CLUSTER FAILOVER")) failovers_.emplace_back(&step, node);
  if (is_call_of(args, "CLUSTER MEET", 2) && node) meetings_.emplace_back(&step, *node, args);
  for (const char* command : {"CLUSTER MIGRATESLOTS SLOTSRANGE", "CLUSTER MIGRATION IMPORT"}) {
    if (const auto slot = parse_slot_after(args, command)) expect_migration(step, *slot);
  }
  const std::optional<protocol::Slot> slot = parse_slot_after(args, "CLUSTER SETSLOT");
  if (!slot || args.size() < 4) return;
  // An interrupted migration excuses an open slot, but not once the script has taken the slot over.
  step.script.interrupted_slots = subtract_ranges(step.script.interrupted_slots, {{*slot, *slot}});
  if (args.size() < 5 || !equals_ignore_case(args[3], "NODE")) return;
  if (const auto* named = context_.recorder.find_node(context_.recorder.find_name(args[4])))
    assignments_[*slot] = {&step, named->shard};
}

bool ScriptEffects::has_pending_effect() const {
  // The script neither waits for such a step nor needs it to succeed, so its effect is not awaited.
  const auto is_optional = [](const auto& spec) { return spec.background && spec.is_optional; };
  for (const auto& [step, node] : failovers_) {
    if (is_optional(step->spec) || was_promoted_since(*step, node)) continue;
    if (context_.cluster.now() < step->start + kManualFailoverTimeout) return true;
  }
  for (const auto& [step, slot] : migrations_) {
    if (is_optional(step->spec) || has_moved_since(*step, slot)) continue;
    if (!list_jobs(context_, slot, "running").empty()) return true;
  }
  return false;
}

bool ScriptEffects::await() {
  const sim::Instant deadline = context_.cluster.now() + kOperationTimeout;
  while (!context_.must_stop() && has_pending_effect()) {
    if (context_.cluster.now() >= deadline) return false;
    context_.advance(kMigrationPollInterval);
  }
  return true;
}

std::vector<std::pair<const ScriptStep*, TimedStepResult>> ScriptEffects::check() const {
  std::vector<std::pair<const ScriptStep*, TimedStepResult>> results;
  for (const auto& [slot, last] : assignments_)
    results.emplace_back(last.step, check_assignment(*last.step, slot, last.shard));
  for (const auto& [step, node, args] : meetings_)
    results.emplace_back(step, check_meeting(*step, node, args));
  for (const auto& [step, node] : failovers_)
    results.emplace_back(step, check_failover(*step, node));
  for (const auto& [step, slot] : migrations_)
    results.emplace_back(step, check_migration(*step, slot));
  return results;
}

}  // namespace slotlab::run
