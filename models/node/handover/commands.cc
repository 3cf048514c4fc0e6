// The commands whose meaning differs from Valkey 9.

#include <algorithm>

#include "models/node/failover/cluster_state.h"
#include "models/node/handover/shard.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/replies.h"
#include "models/node/serving/keyspace.h"

namespace slotlab::node::handover {
namespace {

constexpr std::size_t kMigrationArgs = 6;  // the five numbers of the record, and the target
constexpr int kMaxJobs = 200;              // their IDs would repeat at 256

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
  if (slot.is_promised) return "The source is handing the slot over; complete the migration";
  if (shard == slot.target || slot.target == kNoShard) return "";
  if (request.action == stable && is_forgotten(context.state, slot.target)) return "";
  return "The slot is migrating; complete that migration first";
}

Reply block_caller(Context& context, Purpose purpose, const SlotSet& slots,
                   std::uint64_t timeout_ms) {
  wait_for_shard(context, purpose, slots, timeout_ms, context.caller);
  context.reply_later = true;
  return Reply::nil();
}

// Takes the slots of a lost shard once no node can have, or still receive, a newer record of them.
Reply reassign_slots(Context& context, const SlotSet& slots) {
  if (context.in_exec) return err("ADDSLOTS cannot wait for the other nodes in a transaction");
  for (const auto& [shard, term] : own(context).terms) {
    const bool is_known = is_known_node(context.state, term.master);
    if (is_known || term.is_dissolved || is_forgotten(context.state, shard)) continue;
    return err("Meet or forget the master " + context.settings.directory[term.master].id +
               " first");
  }
  for (const SlotClass slot : to_list(slots))
    own(context).slots[slot].is_promised = !is_ours(context, slot);
  replicate(context, slots);
  ++own(context).attempts[context.me()];
  context.todo.broadcast = true;
  return block_caller(context, Purpose::reassign, slots, context.settings.node_timeout.us / 1000);
}

// Returns false if `node` is the master of no shard.
bool forget_terms(Context& context, NodeId node) {
  bool is_found = false;
  for (const auto& [shard, term] : own(context).terms) {
    if (term.master != node) continue;
    if (is_gone(context.state, shard, node)) own(context).forgotten[shard] = term;
    save(context);
    is_found = true;
  }
  return is_found;
}

std::optional<Reply> forget_member(Context& context, NodeId node) {
  if (node == context.me() || node == context.my_record().master) return std::nullopt;
  const NodeRecord* record = context.find(node);
  if (can_forget(context.state, node)) {
    const bool was_master = forget_terms(context, node);
    return record == nullptr && was_master ? std::optional(Reply::ok()) : std::nullopt;
  }
  if (!own(context).roster.contains(node)) {
    return err("Can't forget a master that has replicas, or is running and has slots or imports");
  }
  const bool is_former_id = context.actor_of(node) == context.actor_of(context.me());
  if (record != nullptr && !is_failing(*record) && !record->no_addr && !is_former_id) {
    return err("Can't forget a running member of my shard; shut it down or reset it first");
  }
  remove_member(context, node);
  return record == nullptr ? std::optional(Reply::ok()) : std::nullopt;
}

bool is_importing(Context& context) {
  const auto is_import = [](const Job& job) { return job.active() && job.is_import; };
  const auto has_source = [](const SlotState& slot) { return slot.source != kNoShard; };
  return std::ranges::any_of(context.state.jobs.list, is_import) ||
         std::ranges::any_of(own(context).slots, has_source);
}

// A master may leave its shard only if nothing depends on it.
bool can_leave_shard(Context& context) {
  if (!is_master(context.state)) return true;
  for (SlotClass slot = 0; slot < context.slot_classes(); ++slot) {
    if (is_ours(context, slot) || own(context).slots[slot].is_promised) return false;
    // No other node may have the record of its last handover yet.
    if (own(context).slots[slot].target != kNoShard) return false;
  }
  return own(context).roster.size() == 1 && !is_importing(context);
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
  if (request.action == node && !is_source) return Reply::ok();
  const std::string_view obstacle = check_setslot(context, request, shard);
  if (!obstacle.empty()) return err(obstacle);
  const bool hands_over = request.action == node && is_owner;
  if (hands_over && has_keys(context.state, request.slot)) return err("The slot still has keys");
  const bool opens = request.action == importing || request.action == migrating;
  if (opens && context.rule(Rule::setslot_waits_for_shard) &&
      !has_shard_reached(context.state, 0)) {
    return make_no_replicas_error();
  }
  // An earlier master may have handed the slot to the lost destination already.
  const bool cancels = is_owner && slot.target != kNoShard && shard != slot.target;
  if (cancels && context.rule(Rule::target_pinned)) return reassign_slots(context, slots);
  // Imported keys are from the shard of the record, whichever node the command names.
  const bool has_imported =
      slot.is_promised || (slot.source != kNoShard && has_keys(context.state, request.slot));
  if (request.action == importing) slot.source = has_imported ? slot.record.shard : shard;
  if (request.action == migrating) slot.target = shard;
  if (request.action == stable) slot = {.record = slot.record};
  context.todo.broadcast |= hands_over && lacks_promise(context.state, request.slot);
  replicate(context, slots);
  return block_caller(context, hands_over ? Purpose::hand_over : Purpose::setslot, slots,
                      request.timeout_ms);
}

Reply assign_slots(Context& context, const SlotSet& slots) {
  if (!is_master(context.state)) return err("Please use ADDSLOTS only with masters.");
  for (const SlotClass slot : to_list(slots)) {
    const ShardId owner = own(context).slots[slot].record.shard;
    if (is_forgotten(context.state, owner) || is_dissolved(context.state, owner)) continue;
    return err("The slot belongs to a shard; forget all of its nodes first");
  }
  const auto had_owner = [&](SlotClass slot) {
    return own(context).slots[slot].record.version > 0;
  };
  if (own(context).roster.size() > 1 || std::ranges::any_of(to_list(slots), had_owner))
    return reassign_slots(context, slots);
  for (const SlotClass slot : to_list(slots)) create_assignment(context, slot);
  return Reply::ok();
}

void append_migration(const NodeState& state, SlotClass slot, Args& args) {
  const SlotState& mine = state.config.handover->slots[slot];
  const auto& [version, is_handover, shard, origin] = mine.record;
  const std::size_t numbers[kMigrationArgs] = {
      version,        is_handover,         index(shard),
      origin.version, index(origin.shard), index(stays(state, mine) ? kNoShard : mine.target)};
  for (const std::size_t number : numbers) args.push_back(std::to_string(number));
}

Reply import_key(Context& context, Args args, Reply (*restore)(Context&, const Args&)) {
  const std::size_t first = args.size() - kMigrationArgs;
  const auto read = [&](std::size_t i) { return *read_number<std::uint32_t>(args[first + i]); };
  const auto read_shard = [&](std::size_t i) { return static_cast<ShardId>(read(i)); };
  const SlotRecord record{read(0), read(1) == 1, read_shard(2), {read(3), read_shard(4)}};
  const bool is_target = read_shard(5) == own(context).shard;
  args.resize(first);
  const SlotClass slot = *find_key_class(context.settings, args[1]);
  if (!merge_record(context, slot, record) || own(context).slots[slot].source == kNoShard ||
      (context.rule(Rule::target_pinned) && !is_target)) {
    return err("The slot is not migrating to this node");
  }
  own(context).slots[slot].source = record.shard;
  own(context).slots[slot].is_promised = true;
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
  if (subcommand.starts_with("cluster|delslots") || subcommand == "cluster|flushslots") {
    return err("A slot leaves its shard only by a migration");
  }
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
  if (subcommand == "cluster|failover" && !is_electable(context.state, context.settings)) {
    return err("The shard has not admitted this replica yet");
  }
  const bool replicates = subcommand == "cluster|replicate";
  if ((replicates || subcommand == "cluster|reset") && !can_leave_shard(context)) {
    return err("A master with slots, migrations or replicas can't leave its shard");
  }
  if (subcommand == "cluster|reset" && find_unused_shard(context) == kNoShard) {
    return err("this scenario has no further shard ID for a reset of this node");
  }
  if (!replicates) return std::nullopt;
  const NodeId master = context.settings.directory.by_id(args[2]);
  if (context.find(master) == nullptr || can_join(context, master)) return std::nullopt;
  return err("The node's shard is not known yet");
}

}  // namespace slotlab::node::handover
