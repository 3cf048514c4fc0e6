// The terms and members of shards, and the roles that follow from them.
#include <fmt/format.h>

#include <algorithm>

#include "models/node/failover/cluster_state.h"
#include "models/node/failover/manual.h"
#include "models/node/handover/shard.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/serving/keyspace.h"

namespace slotlab::node::handover {
namespace {

// The first update of a term has all slots, because a partial resync has no snapshot.
void start_term(Context& context, protocol::Term term) {
  own(context).terms[own(context).shard] = term;
  const SlotSet all = make_set(0, context.slot_classes());
  for (const SlotClass slot : to_list(all)) {
    SlotState& mine = own(context).slots[slot];
    if (mine.is_promised || has_keys(context.state, slot)) continue;
    if (mine.has_orphans) mine = {.record = mine.record};
  }
  replicate(context, all);
  for (const SlotClass slot : to_list(all)) {
    if (keeps_keys(context.state, slot) || find_active_job(context, make_set(slot))) continue;
    delete_keys_in_slot(context, slot);
  }
}

// True if the node table lacks `master`, or has it in a shard that it has left for `shard`.
bool is_misplaced(Context& context, NodeId master, ShardId shard) {
  const NodeRecord* node = context.find(master);
  if (node == nullptr || node->shard == kNoShard) return !is_gone(context.state, shard);
  if (master == context.me() || is_dissolved(context.state, shard)) return false;
  return is_dissolved(context.state, node->shard) ||
         find_master(context.state, node->shard) != master;
}

// A term can arrive second-hand. Its master must be in that shard in the node table, or its
// replicas could neither follow nor replace it.
void place_masters(Context& context) {
  if (context.config().nodes.size() == 1) return;  // after CLUSTER RESET
  for (const auto& [shard, term] : own(context).terms) {
    if (!is_misplaced(context, term.master, shard)) continue;
    context.config().nodes[term.master].shard = shard;
    save(context);
  }
}

// A failover can undo the removal of a member. The operator must then see it, to forget it again.
void list_members(Context& context) {
  for (const auto& [id, member] : own(context).roster) {
    if (context.find(id) != nullptr) continue;
    context.config().nodes[id].shard = own(context).shard;
    save(context);
  }
}

void follow_master(Context& context, NodeId master) {
  const bool was_master = !context.my_record().replica;
  set_my_master(context, {.master = master, .close_slots = false});
  // The successor can fail before this node has synced with it.
  if (was_master) context.memory().data_too_old = false;
}

// Moves to the shard in this node's entry of the node table.
void leave_shard(Context& context) {
  HandoverState& mine = own(context);
  protocol::Term& last = mine.terms.at(mine.shard);
  // After a hard reset, the term has this node's former ID.
  last.is_dissolved |= context.actor_of(last.master) == context.actor_of(context.me());
  mine.shard = context.my_record().shard;
  ++mine.incarnation;
  for (SlotState& slot : mine.slots) slot = {.record = slot.record};
  mine.roster.clear();
  mine.terms.emplace(mine.shard,
                     {.epoch = context.my_record().config_epoch, .master = context.me()});
  if (is_master(context.state)) mine.roster[context.me()] = {mine.incarnation, true};
  save(context);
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

bool is_gone(const NodeState& state, ShardId shard, NodeId except) {
  return shard == kNoShard || std::ranges::none_of(state.config.nodes, [&](const auto& entry) {
           return entry.first != except && entry.second.shard == shard;
         });
}

bool is_forgotten(const NodeState& state, ShardId shard) {
  if (shard == kNoShard) return true;
  const HandoverState& mine = *state.config.handover;
  return is_gone(state, shard) && mine.forgotten.contains(shard) &&
         mine.forgotten.at(shard) == mine.terms.at(shard);
}

bool is_dissolved(const NodeState& state, ShardId shard) {
  const protocol::Terms& terms = state.config.handover->terms;
  return terms.contains(shard) && terms.at(shard).is_dissolved;
}

bool can_join(Context& context, NodeId member) {
  const NodeRecord* node = context.find(member);
  return node != nullptr && node->shard != kNoShard && !is_dissolved(context.state, node->shard);
}

bool merge_terms(Context& context, const protocol::Terms& terms) {
  HandoverState& mine = own(context);
  const protocol::Term old_term = mine.terms.at(mine.shard);
  for (const auto& [shard, term] : terms) {
    if (mine.terms.contains(shard) && term <= mine.terms.at(shard)) continue;
    const bool is_failover = mine.terms.contains(shard) && !term.is_dissolved;
    if (is_failover) context.memory().blacklist.erase(term.master);  // it may have rejoined
    // The sender may have left that shard, which would then seem to be gone.
    if (is_failover && context.find(term.master) == nullptr) {
      context.config().nodes[term.master].shard = shard;
    }
    mine.terms[shard] = term;
    context.config().current_epoch = std::max(context.config().current_epoch, term.epoch);
    save(context);
  }
  return mine.terms.at(mine.shard) != old_term;
}

bool is_electable(const NodeState& state, const NodeSettings& settings) {
  const HandoverState& mine = *state.config.handover;
  const protocol::ShardMember admitted{mine.incarnation, true};
  return !settings.dialect.has(Rule::join_waits_for_shard) ||
         (mine.roster.contains(state.config.me) && mine.roster.at(state.config.me) == admitted);
}

bool can_forget(const NodeState& state, NodeId node) {
  if (state.config.handover->roster.contains(node)) return false;
  if (!state.config.nodes.contains(node)) return true;
  const NodeRecord& record = state.config.nodes.at(node);
  const auto needs_node = [&](const SlotState& slot) {
    return find_master(state, slot.record.shard) == node || find_master(state, slot.target) == node;
  };
  const bool is_running = !is_failing(record) && !record.no_addr;
  if (is_running && std::ranges::any_of(state.config.handover->slots, needs_node)) return false;
  return find_master(state, record.shard) != node || is_gone(state, record.shard, node);
}

bool enroll(Context& context, NodeId replica, const HandoverGossip& gossip) {
  HandoverState& mine = own(context);
  if (!is_known_node(context.state, replica)) return false;
  receive_gossip(context, replica, gossip);
  if (!is_master(context.state) || gossip.shard != mine.shard) return false;
  if (mine.roster.contains(replica) && mine.roster.at(replica).incarnation == gossip.incarnation) {
    return true;
  }
  mine.roster[replica] = {.incarnation = gossip.incarnation};
  // The wait starts again, with the new roster.
  std::erase_if(context.memory().pending,
                [](const PendingSetslot& each) { return each.purpose == Purpose::admit; });
  replicate(context, {});
  return true;
}

void remove_member(Context& context, NodeId node) {
  own(context).roster.erase(node);
  if (context.memory().manual.replica == node) reset_manual_failover(context);
  save(context);
  if (is_master(context.state)) replicate(context, {});
  restart_waits(context);
}

ShardId find_unused_shard(Context& context) {
  const std::size_t stride = context.settings.directory.count();
  for (std::size_t id = index(context.me()); id < index(kNoShard); id += stride) {
    if (!own(context).terms.contains(static_cast<ShardId>(id))) return static_cast<ShardId>(id);
  }
  return kNoShard;
}

std::string format_shard_id(const protocol::Directory& directory, ShardId shard) {
  if (index(shard) < directory.count()) return directory[shard].id;
  return fmt::format("{:e>37}{:03x}", "", index(shard));
}

void reset_shard(Context& context) {
  own(context).forgotten.clear();
  context.my_record().shard = find_unused_shard(context);
  leave_shard(context);
}

void record_role_change(Context& context) {
  NodeRecord& me = context.my_record();
  // A replica that came too late for a dissolved shard follows its master to the next one.
  if (is_dissolved(context.state, me.shard) && can_join(context, me.master)) {
    me.shard = context.find(me.master)->shard;
  }
  if (me.shard != own(context).shard) leave_shard(context);
  const protocol::Term term{.epoch = me.config_epoch, .master = context.me()};
  if (!me.replica && term > own(context).terms.at(me.shard) &&
      is_electable(context.state, context.settings)) {
    start_term(context, term);
  }
  place_masters(context);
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
  context.my_record().shard = own(context).shard;  // set_my_master() copies one that may be stale
}

}  // namespace slotlab::node::handover
