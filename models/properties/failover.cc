// Properties of availability: the cluster state, failovers and the masters of replicas.
#include <algorithm>

#include "models/node/failover/cluster_state.h"
#include "models/node/failover/election.h"
#include "models/node/failover/peer_state.h"
#include "models/node/heartbeat.h"
#include "models/properties/predicates.h"
#include "models/properties/view.h"
#include "models/properties/violation_kinds.h"

namespace slotlab::properties {

namespace {

using protocol::NodeId;
using protocol::SlotClass;

// Returns true if a live master claims the dead node's anchor slot.
bool has_successor(const ActorRoles& roles, const sim::SystemView& view, sim::ActorId dead) {
  return any_live_node(roles, view, [&](sim::ActorId, const node::NodeState& state) {
    const auto is_taken_over = [&](SlotClass slot) {
      return roles.anchor_owner[slot] == dead && claims(state.config, slot);
    };
    return find_slot(roles, is_taken_over) && is_master(state.config);
  });
}

// A copy of a node at a later time: it has flagged `master` FAIL, and its cooldowns have ended.
struct LaterNode {
  LaterNode(const sim::Actor& actor, NodeId master)
      : state(static_cast<const node::Node&>(actor).state()),
        context{state, static_cast<const node::Node&>(actor).settings(), effects} {
    if (node::NodeRecord* record = context.find(master)) record->fail = true;
    state.memory.rejoin_delay = node::RejoinDelay::none;
    node::update_peer_state(context, master,
                            [](node::PeerState& peer) { peer.voted_recently = false; });
  }

  node::NodeState state;
  sim::Effects effects;
  node::Context context;
};

bool can_communicate(const sim::SystemView& view, sim::ActorId a, sim::ActorId b) {
  const auto is_cut = [&](sim::ActorId from, sim::ActorId to) {
    const std::size_t pair = sim::index(from) * view.system().actor_count() + sim::index(to);
    return view.environment().link_status[pair] == sim::LinkStatus::permanently_partitioned;
  };
  return !is_cut(a, b) && !is_cut(b, a);
}

// Returns why the replica `id` cannot replace `master`, if it cannot.
std::optional<Violation> check_election(const ActorRoles& roles, const sim::SystemView& view,
                                        sim::ActorId id, NodeId master) {
  const auto fail = [&](Violation::Kind kind, std::vector<std::string> values) {
    const sim::System& system = view.system();
    return Violation{.kind = kind,
                     .nodes = {system.name(roles.directory[master].actor), system.name(id)},
                     .values = std::move(values)};
  };
  LaterNode replica(view.actor(id), master);
  const std::string_view obstacle =
      node::check_election_preconditions(replica.state, replica.context.settings);
  if (!obstacle.empty()) return fail(Violation::Kind::no_election, {std::string(obstacle)});

  protocol::Header request =
      node::build_packet(replica.context, protocol::PacketType::auth_request).header;
  const std::size_t needed = node::quorum(replica.state);
  std::size_t votes = 0;
  std::string denial = "too few masters are reachable";
  for (const sim::ActorId other : roles.nodes) {
    if (!is_live(view, other) || !can_communicate(view, id, other)) continue;
    const node::NodeState& current = node_state(view, other);
    if (!node::is_voter(current, current.config.me)) continue;
    LaterNode voter(view.actor(other), master);
    // Each attempt has a new epoch, so one of them is new to every voter.
    request.current_epoch = ++voter.state.config.current_epoch;
    const std::string_view reason = node::check_vote_request(voter.context, request);
    if (!reason.empty()) {
      denial = reason;
    } else if (++votes == needed) {
      return std::nullopt;
    }
  }
  return fail(Violation::Kind::general, {std::to_string(votes), std::to_string(needed), denial});
}

// Finds a permanently down master that has no successor and has live replicas, none of which can
// reach a quorum. The nodes' own rules decide this, on copies of their current states. Messages in
// flight are ignored, so the check can fail transiently.
std::optional<Violation> find_stuck_failover(const ActorRoles& roles, const sim::SystemView& view) {
  for (const sim::ActorId dead : roles.nodes) {
    if (status(view, dead) != sim::Status::permanently_down || has_successor(roles, view, dead))
      continue;
    std::optional<Violation> violation;
    for (const sim::ActorId id : roles.nodes) {
      if (!is_live(view, id)) continue;
      const node::NodeState& replica = node_state(view, id);
      const node::NodeRecord& me = replica.config.nodes.at(replica.config.me);
      if (!me.replica || me.master == protocol::kNoNode ||
          roles.directory[me.master].actor != dead) {
        continue;
      }
      violation = check_election(roles, view, id, me.master);
      if (!violation) break;
    }
    if (violation) return violation;
  }
  return std::nullopt;
}

bool failover_impossible(const ActorRoles& roles, const sim::SystemView& view) {
  return find_stuck_failover(roles, view).has_value();
}

// Prefers a violation without an excuse.
std::optional<Violation> find_replica_without_master(const ActorRoles& roles,
                                                     const sim::SystemView& view) {
  using enum Violation::Kind;
  std::optional<Violation> excused;
  for (const sim::ActorId id : roles.nodes) {
    if (!is_live_member(roles, view, id) || is_master(node_state(view, id).config)) continue;
    const node::DurableState& config = node_state(view, id).config;
    const NodeId master_id = config.nodes.at(config.me).master;
    const std::string& name = view.system().name(id);
    if (master_id == protocol::kNoNode) return Violation{.kind = unknown_master, .nodes = {name}};
    const protocol::Identity& master = roles.directory[master_id];
    const node::DurableState* const master_config = effective_config(view, master.actor);
    if (master_config != nullptr && is_master(*master_config)) continue;
    Violation violation{.kind = master_config == nullptr ? gone_master : general,
                        .nodes = {name, master.name}};
    const node::DurableState& last = node_state(view, master.actor).config;
    violation.set_rating(classify({.holder_was_master = is_master(last),
                                   .holder_is_gone = master_config == nullptr,
                                   .holder_was_empty = !last.owner.has(last.me)}));
    if (violation.excuse.empty()) return violation;
    excused = violation;
  }
  return excused;
}

// Releases without shard IDs leave NodeRecord::shard unset.
std::optional<Violation> find_second_master(const ActorRoles& roles, const sim::SystemView& view) {
  const auto share_shard = [](const node::DurableState& a, const node::DurableState& b) {
    const NodeId shard = a.nodes.at(a.me).shard;
    return shard != protocol::kNoNode && shard == b.nodes.at(b.me).shard;
  };
  const auto [first, second] = find_conflicting_masters(roles, view, share_shard);
  if (first == nullptr) return std::nullopt;
  return Violation{.nodes = {node_name(roles, first->me), node_name(roles, second->me)}};
}

bool is_refusing_clients(const ActorRoles& roles, const sim::SystemView& view, sim::ActorId id) {
  return is_live_member(roles, view, id) && !node_state(view, id).memory.state_ok;
}

bool state_ok(const ActorRoles& roles, const sim::SystemView& view) {
  return std::ranges::none_of(
      roles.nodes, [&](sim::ActorId id) { return is_refusing_clients(roles, view, id); });
}

std::optional<Violation> find_fail_state(const ActorRoles& roles, const sim::SystemView& view) {
  for (const sim::ActorId id : roles.nodes) {
    if (is_refusing_clients(roles, view, id)) return Violation{.nodes = {view.system().name(id)}};
  }
  return std::nullopt;
}

}  // namespace

std::vector<PropertyInfo> list_failover_properties() {
  return {
      {.name = kStateOk,
       .description = "Every live node's cluster state is ok.",
       .modality = sim::Modality::eventually_always,
       .backends = kEverywhere,
       .defaults = kRunningCluster,
       .holds = state_ok,
       .find = find_fail_state,
       .message = "{node} is in cluster state fail"},
      {.name = kFailoverPossible,
       .description = "Every permanently down master has been replaced, has no live replica, or "
                      "has a replica that can win an election.",
       .modality = sim::Modality::eventually_always,
       .find = find_stuck_failover,
       .message =
           "{node} is permanently down, and {peer} would get {0} of {1} required votes ({2})"},
      {.name = kReplicasHaveMaster,
       .description = "Every live replica replicates a master that is live or can restart.",
       .modality = sim::Modality::eventually_always,
       .backends = kEverywhere,
       .defaults = kToolTest,
       .projection = encode_slots_and_keys,
       .find = find_replica_without_master,
       .message = "{node} replicates {peer}, which is a replica"},
      {.name = kOneMasterPerShard,
       .description = "No two live masters have the same shard ID.",
       .modality = sim::Modality::eventually_always,
       .backends = kEverywhere,
       .projection = encode_slots_and_keys,
       .find = find_second_master,
       .message = "{node} and {peer} are both masters of one shard"},
      {.name = kFailoverImpossible,
       .description = "The negation of failover-possible.",
       .modality = sim::Modality::sometimes,
       .holds = failover_impossible},
  };
}

}  // namespace slotlab::properties
