// Detects stuck failovers: a master is permanently down and none of its replicas can win an
// election. The check uses the current views of voters and replicas and ignores messages in flight,
// so it can fail transiently.
#include "models/properties/failover.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/node/failover/cluster_state.h"
#include "models/node/failover/election.h"
#include "models/node/ownership/slot_table.h"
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

struct VoteCount {
  std::size_t denials = 0;  // voters that know of a claim with a higher config epoch
  std::size_t voters = 0;
};

// Counts the live voters, and those that would deny the replica a vote because its view of its
// master's slots is stale.
VoteCount count_votes(const ActorRoles& roles, const sim::SystemView& view,
                      const node::NodeState& replica, NodeId master) {
  const protocol::SlotSet claimed = replica.config.owner.slots_of(master);
  const auto record = replica.config.nodes.find(master);
  VoteCount result;
  if (record == replica.config.nodes.end()) return result;
  for (const sim::ActorId id : roles.nodes) {
    if (!is_live(view, id)) continue;
    const node::NodeState& voter = node_state(view, id);
    if (!node::is_voter(voter, voter.config.me)) continue;
    ++result.voters;
    const NodeId newer = node::find_newer_owner(voter, claimed, record->second.config_epoch);
    if (newer != protocol::kNoNode) ++result.denials;
  }
  return result;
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
      if (replica.memory.data_too_old) {
        message = fmt::format(
            "{} is permanently down, and {} starts no election because it has not synchronized "
            "recently (cluster-replica-validity-factor)",
            view.system().name(dead), view.system().name(id));
        continue;
      }
      const VoteCount votes = count_votes(roles, view, replica, me.master);
      if (votes.voters - votes.denials >= node::quorum(replica)) {
        message.clear();
        break;
      }
      message = fmt::format(
          "{0} is permanently down, and {2} of {1} voters would reject {3}, which claims its "
          "slots with a stale config epoch",
          view.system().name(dead), votes.voters, votes.denials, view.system().name(id));
    }
    if (!message.empty()) return message;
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
