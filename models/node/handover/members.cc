// The terms and members of shards, and the roles that follow from them.
#include <fmt/format.h>

#include <algorithm>

#include "models/node/failover/cluster_state.h"
#include "models/node/failover/manual.h"
#include "models/node/failover/replica_migration.h"
#include "models/node/handover/shard.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/replies.h"
#include "models/node/serving/keyspace.h"

namespace slotlab::node::handover {
namespace {

// The first update of a term has all slots, because a partial resync has no snapshot.
void start_term(Context& context, protocol::Term term) {
  own(context).terms[own(context).shard] = term;
  const SlotSet all = make_set(0, context.slot_classes());
  replicate(context, all);
  for (const SlotClass slot : to_list(all)) {
    if (keeps_keys(context.state, slot) || find_active_job(context, make_set(slot))) continue;
    delete_keys_in_slot(context, slot, Trigger::record);
  }
}

// A failover can undo the removal of a member. The operator must then see it, to forget it again.
void list_members(Context& context) {
  for (const NodeId id : own(context).roster) {
    if (context.find(id) != nullptr) continue;
    context.config().nodes[id].shard = own(context).shard;
    save(context);
  }
}

void follow_master(Context& context, NodeId master) {
  const bool was_master = !context.my_record().replica;
  set_my_master(context, {.master = master, .close_slots = false, .trigger = Trigger::successor});
  // The successor can fail before this node has synced with it.
  if (was_master) context.memory().data_too_old = false;
}

std::string format_omission(std::string_view change) {
  return fmt::format("{} is not modelled in the dialect handover", change);
}

}  // namespace

NodeId find_master(const NodeState& state, ShardId shard) {
  if (shard == kNoShard) return kNoNode;
  const protocol::Term* term = find_or_null(state.config.handover->terms, shard);
  return term && state.config.nodes.contains(term->master) ? term->master : kNoNode;
}

bool is_master(const NodeState& state) {
  return find_master(state, state.config.handover->shard) == state.config.me;
}

bool merge_terms(Context& context, const protocol::Terms& terms) {
  HandoverState& mine = own(context);
  const protocol::Term old_term = mine.terms.at(mine.shard);
  for (const auto& [shard, term] : terms) {
    if (mine.terms.contains(shard) && term <= mine.terms.at(shard)) continue;
    mine.terms[shard] = term;
    // A member can be promoted, stop and be forgotten before its term arrives. The node table needs
    // it again, or its replicas could not replace it.
    context.config().nodes[term.master].shard = shard;
    context.config().current_epoch = std::max(context.config().current_epoch, term.epoch);
    save(context);
  }
  return mine.terms.at(mine.shard) != old_term;
}

bool accept_sync(Context& context, NodeId replica, const HandoverGossip& gossip) {
  if (is_known_node(context.state, replica)) receive_gossip(context, replica, gossip);
  if (own(context).roster.contains(replica)) return is_master(context.state);
  omit_change(context, "the return of a forgotten member");
  return false;
}

std::optional<Reply> forget_member(Context& context, NodeId node) {
  if (node == context.me() || node == context.my_record().master) return std::nullopt;
  const NodeRecord* record = context.find(node);
  if (record != nullptr && !is_failing(*record)) {
    return omit_change(context, "CLUSTER FORGET of a node that is not flagged as failing");
  }
  if (record != nullptr && find_master(context.state, record->shard) == node) {
    return omit_change(context, "CLUSTER FORGET of a master that has not been replaced");
  }
  if (own(context).roster.erase(node) == 0) return std::nullopt;
  if (context.memory().manual.replica == node) reset_manual_failover(context);
  save(context);
  if (is_master(context.state)) replicate(context, {});
  // The member may have been promoted, and others may have synced from it since they acknowledged.
  for (PendingSetslot& pending : context.memory().pending) pending.offset = context.memory().offset;
  return record == nullptr ? std::optional(Reply::ok()) : std::nullopt;
}

Reply omit_change(Context& context, std::string_view change) {
  own(context).omission = format_omission(change);
  return unmodelled_err(own(context).omission);
}

std::string describe_omission(const NodeState& state, const NodeSettings& settings) {
  if (!state.config.handover) return {};
  if (replica_migration_targets(state, settings).empty()) return state.config.handover->omission;
  return format_omission("automatic replica migration") + "; set 'allow-replica-migration: false'";
}

void record_role_change(Context& context) {
  const NodeRecord& me = context.my_record();
  const protocol::Term term{.epoch = me.config_epoch, .master = context.me()};
  if (!me.replica && term > own(context).terms.at(own(context).shard)) start_term(context, term);
  if (is_master(context.state)) list_members(context);
}

void derive_roles(Context& context) {
  for (auto& [id, node] : context.config().nodes) {
    const NodeId master = find_master(context.state, node.shard);
    if (master == kNoNode) continue;
    if (id == master) {
      set_node_as_master(context, id);
      node.config_epoch = own(context).terms.at(node.shard).epoch;
    } else if (node.master != master) {
      if (id == context.me()) follow_master(context, master);
      node.replica = true;
      record_master(context, id, master);
      save(context);
    }
  }
}

}  // namespace slotlab::node::handover
