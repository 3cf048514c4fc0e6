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
bool has_successor(const Cast& cast, const sim::SystemView& view, sim::ActorId dead) {
  return std::any_of(cast.nodes.begin(), cast.nodes.end(), [&](sim::ActorId id) {
    if (!alive(view, id)) return false;
    const node::Durable& config = node_state(view, id).config;
    for (std::size_t c = 0; c < cast.slots.count(); ++c) {
      if (cast.home_of[c] == dead && is_master(config) &&
          claims(config, static_cast<SlotClass>(c))) {
        return true;
      }
    }
    return false;
  });
}

struct Poll {
  std::size_t refuse = 0;  // voters that know of a claim with a higher config epoch
  std::size_t voters = 0;
};

// Counts the live voters, and those that would deny the replica a vote because its view of its
// master's slots is stale.
Poll poll(const Cast& cast, const sim::SystemView& view, const node::NodeState& replica,
          NodeId master) {
  const protocol::SlotSet claimed = replica.config.owner.slots_of(master);
  const auto record = replica.config.nodes.find(master);
  Poll result;
  if (record == replica.config.nodes.end()) return result;
  for (const sim::ActorId id : cast.nodes) {
    if (!alive(view, id)) continue;
    const node::NodeState& voter = node_state(view, id);
    if (!node::is_voter(voter, voter.config.me)) continue;
    ++result.voters;
    const NodeId newer = node::newer_owner(voter, claimed, record->second.config_epoch);
    if (newer != protocol::kNoNode) ++result.refuse;
  }
  return result;
}

// Describes the first permanently down master that has no successor and has live replicas, none of
// which can reach a quorum. Returns an empty string if there is none.
std::string without_successor(const Cast& cast, const sim::SystemView& view) {
  for (const sim::ActorId dead : cast.nodes) {
    if (status(view, dead) != sim::Status::gone || has_successor(cast, view, dead)) continue;
    std::string sentence;
    for (const sim::ActorId id : cast.nodes) {
      if (!alive(view, id)) continue;
      const node::NodeState& replica = node_state(view, id);
      const node::NodeRecord& me = replica.config.nodes.at(replica.config.me);
      if (!me.replica || me.master == protocol::kNoNode ||
          cast.directory[me.master].actor != dead) {
        continue;
      }
      const Poll votes = poll(cast, view, replica, me.master);
      if (votes.voters - votes.refuse >= node::quorum(replica)) {
        sentence.clear();
        break;
      }
      sentence = fmt::format(
          "{0} is permanently down, and {2} of {1} voters would reject {3}, which claims its "
       "slots with a stale config epoch",
          view.system().name(dead), votes.voters, votes.refuse, view.system().name(id));
    }
    if (!sentence.empty()) return sentence;
  }
  return "";
}

}  // namespace

bool replaceable(const Cast& cast, const sim::SystemView& view) {
  return without_successor(cast, view).empty();
}

bool irreplaceable(const Cast& cast, const sim::SystemView& view) {
  return !replaceable(cast, view);
}

std::string explain_replaceable(const Cast& cast, const sim::SystemView& view) {
  return without_successor(cast, view);
}

std::string explain_replicas_follow(const Cast& cast, const sim::SystemView& view) {
  for (const sim::ActorId id : cast.nodes) {
    if (!alive(view, id) || is_master(node_state(view, id).config)) continue;
    const node::Durable& config = node_state(view, id).config;
    const NodeId of = config.nodes.at(config.me).master;
    const std::string& name = view.system().name(id);
    if (of == protocol::kNoNode) return name + " is a replica with no known master";
    const sim::ActorId master = cast.directory[of].actor;
    const node::Durable* const theirs = lasting(view, master);
    if (theirs == nullptr)
      return fmt::format("{} replicates {}, which is permanently down", name, cast.directory[of].name);
    if (!is_master(*theirs))
      return fmt::format("{} replicates {}, which is a replica", name, cast.directory[of].name);
  }
  return {};
}

bool replicas_follow(const Cast& cast, const sim::SystemView& view) {
  return explain_replicas_follow(cast, view).empty();
}

}  // namespace slotlab::properties
