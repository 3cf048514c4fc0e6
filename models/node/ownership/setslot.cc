// The states of a slot on one master, and the forms of CLUSTER SETSLOT that change them. See the
// diagram in docs/tutorial/README.md#the-states-of-a-slot.
//
//   State          Form of SETSLOT            Next state
//   owner          MIGRATING other            migrating
//                  NODE other, without keys   not the owner
//   migrating      NODE other, without keys   not the owner
//                  NODE itself, without keys  owner
//                  STABLE                     owner
//   not the owner  IMPORTING other            importing
//                  NODE itself                owner, with the same config epoch
//   importing      NODE itself                owner, after the epoch bump in epochs.cc
//                  STABLE                     not the owner
//
// In any other case, these forms keep the state, or setslot_request.cc refuses them. A state
// consists of the slot's `owner`, `migrating_to` and `importing_from`. Other events can combine
// these in more ways: on Redis, a slot that is lost to a claim stays marked as migrating
// (update_slots.cc). The dialect `handover` has its own transitions.
#include "models/node/ownership/setslot.h"

#include <algorithm>
#include <cstdint>

#include "models/node/handover_hooks.h"
#include "models/node/heartbeat.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/replication.h"
#include "models/node/replies.h"
#include "models/protocol/rules.h"

namespace slotlab::node {
namespace {

void assign(Context& context, const SetslotRequest& request);
void close_import(Context& context, const SetslotRequest& request, bool is_new_owner);
Trigger get_setslot_trigger(const Context& context, Trigger on_master);

void execute(Context& context, const SetslotRequest& request) {
  const Trigger trigger = get_setslot_trigger(context, Trigger::command);
  using Action = SetslotRequest::Action;
  switch (request.action) {
    case Action::migrating:
      set_migrating(context, request.slot, request.node, trigger);
      break;
    case Action::importing:
      set_importing(context, request.slot, request.node, trigger);
      break;
    case Action::stable:
      context.command = "SETSLOT STABLE";
      set_migrating(context, request.slot, kNoNode, trigger);
      set_importing(context, request.slot, kNoNode, trigger);
      break;
    case Action::node:
      assign(context, request);
      break;
  }
  context.todo.save = context.todo.update_state = true;
}

// SETSLOT NODE. In some dialects, a master that gives away its last slot becomes a replica.
void assign(Context& context, const SetslotRequest& request) {
  const Trigger trigger = get_setslot_trigger(context, Trigger::setslot);
  if (!has_keys(context.state, request.slot))
    set_migrating(context, request.slot, kNoNode, trigger);
  const bool for_shard = context.rule(Rule::setslot_replicated_first);
  const NodeId holder = for_shard ? top_master(context.state, context.me()) : context.me();
  const bool was_held = context.config().owner[request.slot] == holder;
  set_owner(context, request.slot, request.node, trigger);
  if (context.rule(Rule::last_slot_demotes_source) && context.settings.allow_replica_migration &&
      was_held && request.node != holder && request.node != context.me() &&
      !owns_slots(context.state, holder)) {
    set_my_master(context, {.master = request.node, .trigger = Trigger::last_slot});
    context.todo.fsync = true;
  }
  close_import(context, request, /*is_new_owner=*/!was_held);
}

// Ends an import if the slot is assigned to this node or, in Valkey, to its master. The new owner
// bumps its config epoch, unless that is the greatest, so that its claim outranks the source's.
void close_import(Context& context, const SetslotRequest& request, bool is_new_owner) {
  const bool to_myself = request.node == context.me();
  const bool to_my_master =
      context.rule(Rule::setslot_replicated_first) && request.node == context.my_record().master;
  const Epoch epoch = context.my_record().config_epoch;
  if (context.config().importing_from[request.slot] == kNoNode) {
    if (to_myself && is_new_owner)
      context.record(Effect::keep_epoch, Trigger::not_importing, {.epoch = epoch});
    return;
  }
  if (!to_myself && !to_my_master) return;
  set_importing(context, request.slot, kNoNode, get_setslot_trigger(context, Trigger::setslot));
  if (!to_myself) return;
  if (context.rule(Rule::bump_on_import)) {
    bump_config_epoch_without_consensus(context, Trigger::import);
  } else {
    context.record(Effect::keep_epoch, {}, {.epoch = epoch});
  }
  if (context.rule(Rule::broadcast_after_import)) announce(context);
}

// A replica executes SETSLOT only as a part of its master's stream.
Trigger get_setslot_trigger(const Context& context, Trigger on_master) {
  return context.my_record().replica ? Trigger::replication : on_master;
}

bool awaits_replicas(const Context& context);
void replicate_first(Context& context, const Args& args, const SetslotRequest& request);

}  // namespace

Reply setslot(Context& context, const Args& args) {
  if (context.my_record().replica) {
    return err("Please use SETSLOT only with masters.");
  }
  SetslotRequest request;
  if (auto rejection = parse_setslot(context, args, request)) return *std::move(rejection);
  if (context.uses_handover()) return handover::set_slot(context, request);
  if (!awaits_replicas(context)) {
    execute(context, request);
    return Reply::ok();
  }
  if (!context.in_exec) {
    replicate_first(context, args, request);
    return Reply::nil();
  }
  // SOURCE: Valkey 9.1.0, execCommand, which asserts that no command has blocked its client.
  context.memory().has_aborted = true;
  return err(std::string("the server aborts: ") + kSetslotInTransaction);
}

Reply run_setslot_now(Context& context, const Args& args) {
  SetslotRequest request;
  if (auto rejection = parse_setslot(context, args, request)) return *std::move(rejection);
  execute(context, request);
  return Reply::ok();
}

Reply resume_setslot(Context& context, const Args& args) {
  if (context.my_record().replica) {
    return err("Please use SETSLOT only with masters.");
  }
  return run_setslot_now(context, args);
}

namespace {

// An attached replica counts only while the node table lists some replica of this master.
bool awaits_replicas(const Context& context) {
  return context.rule(Rule::setslot_replicated_first) &&
         count_setslot_replicas(context.state) > 0 &&
         count_known_replicas(context.state, context.me()) > 0;
}

// Valkey: replicates the command and blocks its client. resume_setslot() validates it again and
// executes it.
void replicate_first(Context& context, const Args& args, const SetslotRequest& request) {
  PendingSetslot pending{
      .args = args, .caller = context.caller, .timeout_ms = request.timeout_ms, .acknowledged = {}};
  pending.needed = static_cast<std::uint8_t>(count_setslot_replicas(context.state));
  protocol::ReplicatedCommand command;
  command.kind = protocol::ReplicatedCommand::Kind::setslot;
  command.args = args;
  propagate_command(context, std::move(command));
  pending.offset = context.memory().offset;
  add_pending(context, std::move(pending));
  context.reply_later = true;
  context.record(Effect::postpone, Trigger::replication, {.slot = request.slot});
}

}  // namespace

void add_pending(Context& context, PendingSetslot pending) {
  std::vector<PendingSetslot>& all = context.memory().pending;
  while (pending.timer < UINT8_MAX &&
         std::ranges::count(all, pending.timer, &PendingSetslot::timer) > 0) {
    ++pending.timer;
  }
  all.push_back(std::move(pending));
}

}  // namespace slotlab::node
