// The commands whose meaning differs from Valkey 9.

#include <algorithm>

#include "models/node/failover/cluster_state.h"
#include "models/node/handover/shard.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/replies.h"
#include "models/node/serving/keyspace.h"
#include "sim/base/text.h"

namespace slotlab::node::handover {
namespace {

constexpr std::size_t kMigrationArgs = 3;  // the version and shard of the record, and the target
constexpr int kMaxJobs = 200;              // their IDs would repeat at 256
constexpr const char* kOnlyByMigration = "A slot leaves its shard only by a migration";

// Returns the reason for which a SETSLOT that names a node of `shard` is refused, or "".
std::string_view check_setslot(Context& context, const SetslotRequest& request, ShardId shard) {
  using enum SetslotRequest::Action;
  const SlotState& slot = own(context).slots[request.slot];
  if (context.in_exec) return "SETSLOT cannot wait for the shard in a transaction";
  if (request.action != stable && shard == kNoShard) return "The node's shard is not known yet";
  if (request.action == node) {
    return shard == slot.target ? "" : "The slot is not migrating to that node";
  }
  if (shard == own(context).shard) return "Target node is in my own shard";
  if (request.action == importing) return is_ours(context, request.slot) ? "I own the slot" : "";
  if (!context.rule(Rule::target_pinned)) return "";
  if (slot.source != kNoShard && has_keys(context.state, request.slot)) {
    return "Keys have been imported; complete the migration";
  }
  if (shard == slot.target || slot.target == kNoShard) return "";
  return "The slot is migrating; complete that migration first";
}

Reply block_caller(Context& context, Purpose purpose, const SlotSet& slots,
                   std::uint64_t timeout_ms) {
  wait_for_shard(context, purpose, slots, timeout_ms, context.caller);
  context.reply_later = true;
  return Reply::nil();
}

bool is_importing(Context& context) {
  const auto is_import = [](const Job& job) { return job.active() && job.is_import; };
  const auto has_source = [](const SlotState& slot) { return slot.source != kNoShard; };
  return std::ranges::any_of(context.state.jobs.list, is_import) ||
         std::ranges::any_of(own(context).slots, has_source);
}

// True if no node of the shard seems to be running.
bool seems_lost(const NodeState& state, ShardId shard) {
  return std::ranges::all_of(state.config.nodes, [&](const auto& entry) {
    return entry.second.shard != shard || is_failing(entry.second);
  });
}

}  // namespace

Reply set_slot(Context& context, const SetslotRequest& request) {
  using enum SetslotRequest::Action;
  SlotState& slot = own(context).slots[request.slot];
  const ShardId shard = request.action == stable ? kNoShard : context.find(request.node)->shard;
  const SlotSet slots = make_set(request.slot);
  const bool is_owner = is_ours(context, request.slot);
  if (request.action == node && !context.rule(Rule::source_hands_over)) {
    if (!is_owner && request.node == context.me()) create_record(context, request.slot, shard);
    return Reply::ok();
  }
  const bool is_source = slot.target != kNoShard || (is_owner && shard != own(context).shard);
  if (request.action == node && !is_source) {
    context.record(Effect::keep_owner, Trigger::record, {.slot = request.slot});
    return Reply::ok();
  }
  const std::string_view obstacle = check_setslot(context, request, shard);
  if (!obstacle.empty()) return err(obstacle);
  const bool hands_over = request.action == node && is_owner;
  if (hands_over && has_keys(context.state, request.slot)) return err("The slot still has keys");
  const bool opens = request.action == importing || request.action == migrating;
  if (opens && context.rule(Rule::setslot_waits_for_shard) &&
      !has_shard_reached(context.state, 0)) {
    return make_no_replicas_error();
  }
  // Imported keys are from the shard of the record, whichever node the command names.
  const bool has_imported = slot.source != kNoShard && has_keys(context.state, request.slot);
  if (request.action == importing) slot.source = has_imported ? slot.record.shard : shard;
  if (request.action == migrating) slot.target = shard;
  if (request.action == stable) slot = {.record = slot.record};
  replicate(context, slots);
  return block_caller(context, hands_over ? Purpose::hand_over : Purpose::setslot, slots,
                      request.timeout_ms);
}

Reply reject_slot_change(Context& context, const SlotSet& slots) {
  for (const SlotClass slot : to_list(slots)) {
    const ShardId shard = own(context).slots[slot].record.shard;
    if (shard == kNoShard || seems_lost(context.state, shard)) {
      return omit_change(context, "ADDSLOTS or DELSLOTS for a slot without a running shard");
    }
  }
  return err(kOnlyByMigration);
}

void append_migration(const NodeState& state, SlotClass slot, Args& args) {
  const SlotState& mine = state.config.handover->slots[slot];
  const ShardId target = mine.target == state.config.handover->shard ? kNoShard : mine.target;
  const std::size_t numbers[kMigrationArgs] = {mine.record.version, index(mine.record.shard),
                                               index(target)};
  for (const std::size_t number : numbers) args.push_back(std::to_string(number));
}

Reply import_key(Context& context, Args args, Reply (*restore)(Context&, const Args&)) {
  const std::size_t first = args.size() - kMigrationArgs;
  const auto read = [&](std::size_t i) { return *read_number<std::uint32_t>(args[first + i]); };
  const auto read_shard = [&](std::size_t i) { return static_cast<ShardId>(read(i)); };
  const SlotRecord record{read(0), read_shard(1)};
  const bool is_target = read_shard(2) == own(context).shard;
  args.resize(first);
  const SlotClass slot = *find_key_class(context.settings, args[1]);
  if (!merge_record(context, slot, record) || own(context).slots[slot].source == kNoShard ||
      (context.rule(Rule::target_pinned) && !is_target)) {
    return err("The slot is not migrating to this node");
  }
  own(context).slots[slot].source = record.shard;
  // The record precedes the keys of each MIGRATE in the stream.
  if (!is_waiting(context.state, Purpose::restore, slot)) replicate(context, make_set(slot));
  const Reply reply = restore(context, args);
  return reply.is_error() ? reply
                          : block_caller(context, Purpose::restore, make_set(slot), kWaitMs);
}

void finish_export(Context& context, const Migration& migration) {
  context.memory().redirect_offset = context.memory().offset;
  if (!migration.deleted_keys.empty()) own(context).slots[migration.slot].is_confirmed = true;
}

std::optional<Reply> intercept(Context& context, std::string_view subcommand, const Args& args) {
  if (context.in_exec) reconcile(context);  // an earlier command may have changed the role
  if (subcommand == "cluster|flushslots") return err(kOnlyByMigration);
  if ((subcommand == "flushall" || subcommand == "cluster|flushslot") && is_importing(context)) {
    return err("Can't flush keys while a slot is importing");
  }
  if (subcommand == "cluster|setslot" && !is_master(context.state)) {
    return err("This node is not the master of its shard");  // redis-cli ignores the usual error
  }
  if (subcommand == "cluster|migrateslots" && context.state.jobs.started_count >= kMaxJobs) {
    return unmodelled_err("further migrations of this node are not modelled");
  }
  if (subcommand == "cluster|forget") {
    return forget_member(context, context.settings.directory.by_id(args[2]));
  }
  if (subcommand == "cluster|meet" || subcommand == "cluster|replicate" ||
      subcommand == "cluster|reset") {
    return omit_change(context, to_upper(args[0] + " " + args[1]));
  }
  return std::nullopt;
}

}  // namespace slotlab::node::handover
