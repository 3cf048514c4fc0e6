// Detects stuck failovers: a master is permanently down and none of its replicas can win an
// election. The nodes' own rules decide this, on copies of their current states. Messages in flight
// are ignored, so the check can fail transiently.
#include "models/properties/failover.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/node/failover/cluster_state.h"
#include "models/node/failover/election.h"
#include "models/node/failover/peer_state.h"
#include "models/node/heartbeat.h"
#include "models/properties/view.h"

namespace slotlab::properties {

namespace {

using protocol::NodeId;
using protocol::SlotClass;

// Returns true if a live master claims the dead node's anchor slot.
bool has_successor(const ActorRoles& roles, const sim::SystemView& view, sim::ActorId dead) {
  return std::any_of(roles.nodes.begin(), roles.nodes.end(), [&](sim::ActorId id) {
    if (!is_live(view, id)) return false;
    const node::DurableState& config = node_state(view, id).config;
    for (std::size_t c = 0; c < roles.slots.count(); ++c) {
      if (roles.anchor_owner[c] == dead && is_master(config) &&
          claims(config, static_cast<SlotClass>(c))) {
        return true;
      }
    }
    return false;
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

std::string_view strip_label(std::string_view reason) {
  return reason.substr(reason.find(": ") + 2);
}

// Returns why the replica `id` cannot replace `master`, or an empty string if it can.
std::string describe_lost_election(const ActorRoles& roles, const sim::SystemView& view,
                                   sim::ActorId id, NodeId master) {
  const std::string& name = view.system().name(id);
  LaterNode replica(view.actor(id), master);
  const std::string_view obstacle =
      node::check_election_preconditions(replica.state, replica.context.settings);
  if (!obstacle.empty())
    return fmt::format("{} starts no election ({})", name, strip_label(obstacle));

  protocol::Header request =
      node::build_packet(replica.context, protocol::PacketType::auth_request).header;
  const std::size_t needed = node::quorum(replica.state);
  std::size_t votes = 0;
  std::string_view denial = "too few masters are reachable";
  for (const sim::ActorId other : roles.nodes) {
    if (!is_live(view, other) || !can_communicate(view, id, other)) continue;
    const node::NodeState& current = node_state(view, other);
    if (!node::is_voter(current, current.config.me)) continue;
    LaterNode voter(view.actor(other), master);
    // Each attempt has a new epoch, so one of them is new to every voter.
    request.current_epoch = ++voter.state.config.current_epoch;
    const std::string_view reason = node::check_vote_request(voter.context, request);
    if (!reason.empty()) {
      denial = strip_label(reason);
    } else if (++votes == needed) {
      return {};
    }
  }
  return fmt::format("{} would get {} of {} required votes ({})", name, votes, needed, denial);
}

// Describes the first permanently down master that has no successor and has live replicas, none of
// which can reach a quorum. Returns an empty string if there is none.
std::string describe_stuck_failover(const ActorRoles& roles, const sim::SystemView& view) {
  for (const sim::ActorId dead : roles.nodes) {
    if (status(view, dead) != sim::Status::permanently_down || has_successor(roles, view, dead))
      continue;
    std::string message;
    for (const sim::ActorId id : roles.nodes) {
      if (!is_live(view, id)) continue;
      const node::NodeState& replica = node_state(view, id);
      const node::NodeRecord& me = replica.config.nodes.at(replica.config.me);
      if (!me.replica || me.master == protocol::kNoNode ||
          roles.directory[me.master].actor != dead) {
        continue;
      }
      message = describe_lost_election(roles, view, id, me.master);
      if (message.empty()) break;
    }
    if (!message.empty()) return view.system().name(dead) + " is permanently down, and " + message;
  }
  return "";
}

}  // namespace

bool failover_possible(const ActorRoles& roles, const sim::SystemView& view) {
  return describe_stuck_failover(roles, view).empty();
}

bool failover_impossible(const ActorRoles& roles, const sim::SystemView& view) {
  return !failover_possible(roles, view);
}

std::string explain_failover_possible(const ActorRoles& roles, const sim::SystemView& view) {
  return describe_stuck_failover(roles, view);
}

std::string explain_replicas_have_master(const ActorRoles& roles, const sim::SystemView& view) {
  for (const sim::ActorId id : roles.nodes) {
    if (!is_live(view, id) || is_master(node_state(view, id).config)) continue;
    const node::DurableState& config = node_state(view, id).config;
    const NodeId master_id = config.nodes.at(config.me).master;
    const std::string& name = view.system().name(id);
    if (master_id == protocol::kNoNode) return name + " is a replica with no known master";
    const sim::ActorId master = roles.directory[master_id].actor;
    const node::DurableState* const master_config = effective_config(view, master);
    if (master_config == nullptr)
      return fmt::format("{} replicates {}, which is permanently down", name,
                         roles.directory[master_id].name);
    if (!is_master(*master_config))
      return fmt::format("{} replicates {}, which is a replica", name,
                         roles.directory[master_id].name);
  }
  return {};
}

bool replicas_have_master(const ActorRoles& roles, const sim::SystemView& view) {
  return explain_replicas_have_master(roles, view).empty();
}

}  // namespace slotlab::properties
