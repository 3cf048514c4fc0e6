// c.find_*() returns the latest such change of the run, or null. c.match(title, text) makes the
// result; in its text, {Command} is the last command that has changed this slot on the node.
#include "tools/analysis/cause/mechanisms/wrong_views.h"

#include "models/properties/names.h"
#include "models/properties/violation_kinds.h"
#include "tools/analysis/cause/mechanisms/claims.h"

namespace slotlab::cause {
namespace {

bool has_running_owner(const Candidate& c) { return !c.peer.empty(); }
bool lists_other_owner(const Candidate& c) {
  return c.find_owner_in_view() != c.find_peer_in_view();
}

bool is_in_peers_cluster(const Candidate& c) {
  const History::Node* const peer = c.history->find_node(c.peer);
  return peer && peer->cluster == c.history->find_node(c.node)->cluster;
}

// Says that `node` has unassigned the slot because its owner became a replica, or returns "".
// SOURCE: Redis 7.0.15, the role change in clusterProcessPacket in src/cluster.c.
std::string describe_unassignment(const Candidate& c) {
  const Change* const change = c.find_prior_for_slot(c.node, Kind::owner_update);
  if (change == nullptr || !change->new_owner().empty()) return {};
  const protocol::NodeLine* const former =
      change->view_after->find_node(change->view_before->find_owner(c.damage.slot)->id);
  if (former == nullptr || !former->replica) return {};
  return c.format("{node} hears that {} has become a replica, and unassigns its slots",
                  c.mention_id(former->id));
}

Match match_replica_with_slots(const Candidate& c, const protocol::NodeLine& replica) {
  constexpr Mechanism kListed{"A node lists a replica as the owner of slots", kSeeCampaignPage};
  if (replica.myself)
    return c.match(kListed, "{node} has become a replica, but still lists slots under itself.");
  return c.match(kListed,
                 "{node} has learned that {} is a replica, but still lists slots under {}.",
                 c.mention_id(replica.id), c.mention_id(replica.id));
}

// A violation of kOneOwner says that two masters claim the slot with the same config epoch. This
// explains how both have got that epoch during the run.
OptionalMatch match_tied_claims(const Candidate& c) {
  const bool both_claim =
      c.node != c.peer && c.peer_claims_slot() && is_claimed(c.view_after, c.damage.slot);
  const Change *const own = c.find_prior_bump(c.node), *const other = c.find_prior_bump(c.peer);
  if (!c.violates(properties::kOneOwner) || !both_claim || !own || !other) return {};
  const Change* const lost_vote = c.find_prior(Kind::lost_vote);
  if (lost_vote && is_promotion(own) && is_promotion(other))
    return c.match(
        "A node votes twice in one epoch",
        "Both win an election, because {} forgets its vote in the crash and votes again.",
        mention(lost_vote->node));
  return c.match(
      "Two masters get the same config epoch",
      "Neither has heard of the other when both get that epoch: {peer} from {} and {node} from {}.",
      describe_epoch_origin(c, other), describe_epoch_origin(c, own));
}

OptionalMatch match_never_assigned(const Candidate& c) {
  for (const History::Node& node : c.history->nodes()) {
    if (!contains_slot(node.never_owned, c.damage.slot)) return {};
  }
  return c.match("A slot is never assigned", "No node has ever been assigned {slot}.");
}

// The initial owner is gone, and an operator reassigns its other slots, but not this one.
OptionalMatch match_incomplete_recovery(const Candidate& c) {
  const auto* const initial = c.history->find_node(c.node)->first_view->find_owner(c.damage.slot);
  const bool is_taken = has_running_owner(c) || c.find_prior_gain_by_any_master();
  if (initial == nullptr || is_taken) return {};
  const History::Node* const owner = c.history->find_node(c.history->find_name(initial->id));
  // If no node has the ID of the owner any more, as after a hard reset, that owner is gone too.
  const bool is_gone_with_slot =
      !owner || (!c.history->is_running(*owner) && is_claimed(owner->view, c.damage.slot));
  // No master has gained this slot, so a gain among the initial slots is of another one.
  const Change* const reassignment = c.find_prior([&](const Change& each) {
    const bool is_assignment = each.kind == Kind::gain && !ends_import(&each);  // not a migration
    return is_assignment && !intersect_ranges(each.slots, initial->slots).empty();
  });
  if (!is_gone_with_slot || !reassignment) return {};
  return c.match("A recovery leaves out a slot",
                 "{} is gone. Some of its slots are assigned to another node, but {slot} is not.",
                 c.mention_id(initial->id));
}

OptionalMatch match_replica_as_owner(const Candidate& c) {
  const protocol::NodeLine* const listed = c.find_owner_in_view();
  if (listed == nullptr || !listed->replica) return {};
  // A lost slot or an open import is the deeper cause, but only the model can show that.
  const bool has_deeper_cause = !has_running_owner(c) || c.is_importing(c.view_after);
  if (has_deeper_cause && c.is_model_run()) return {};
  return match_replica_with_slots(c, *listed);
}

OptionalMatch match_open_import(const Candidate& c) {
  if (!is_in_peers_cluster(c) || !lists_other_owner(c) || !c.is_importing(c.view_after)) return {};
  std::string start = describe_unassignment(c);
  if (!start.empty()) {
    start += ". ";
  } else if (is_promotion(c.find_acquisition_by(c.peer))) {
    start = c.format("{peer} takes over, but ");
  }
  return c.match({"An unfinished migration leaves a node importing", kSeeCampaignPage},
                 "{}{node} is still importing {slot}, so it ignores the claim of {peer}.", start);
}

// Says why `c.node` lists `rival` as the owner, or why the owner's epoch is low. May return "".
std::string describe_weak_claim(const Candidate& c, const std::string& rival) {
  const Change* const update = c.find_prior_for_slot(c.node, Kind::owner_update);
  if (has_reason(update, Reason::command))
    return c.format("{Command} tells {node} {}that {} owns the slot, but {peer} ends up with it. ",
                    update->new_owner_claims(c.damage.slot) ? "" : "too early ",
                    mention(update->new_owner()));
  if (has_reason(update, Reason::replication))
    return c.format("{node} applies a replicated SETSLOT NODE {}, but {peer} keeps the slot. ",
                    rival);
  const Change* const claim = c.find_acquisition_by(c.peer);
  if (!claim || is_promotion(claim)) return {};  // A promotion comes with its own config epoch.
  return describe_missing_bump(c, claim);
}

}  // namespace

OptionalMatch match_ownership_flaw(const Candidate& c) {
  if (auto match = match_tied_claims(c)) return match;
  if (auto match = match_never_assigned(c)) return match;
  if (auto match = match_incomplete_recovery(c)) return match;
  if (auto match = match_replica_as_owner(c)) return match;
  if (c.view_after->nodes.size() == 1) return {};  // The node has left the cluster.
  if (auto match = match_forgotten_owner(c)) return match;
  return match_open_import(c);
}

OptionalMatch match_outranked_owner(const Candidate& c) {
  const protocol::NodeLine* const listed = c.find_owner_in_view();
  if (!listed || !is_in_peers_cluster(c) || !lists_other_owner(c)) return {};
  const protocol::Epoch epoch = c.peer_view->myself().epoch;
  if (listed->epoch < epoch) return {};  // The owner's claim would win.
  const std::string rival = c.mention_id(listed->id);
  return c.match(
      "A former owner outranks the owner in one view",
      "{}{node} ignores the claim of {peer}, whose config epoch {} does not beat {}'s {}.",
      describe_weak_claim(c, rival), epoch, rival, listed->epoch);
}

OptionalMatch match_forgotten_owner(const Candidate& c) {
  if (!is_in_peers_cluster(c) || c.find_peer_in_view()) return {};
  return c.match(
      {"A forgotten node owns slots", kSeeCampaignPage},
      "{node} has forgotten or never met {peer}, the owner of {slot}, and ignores its messages.");
}

OptionalMatch match_late_claim(const Candidate& c) {
  constexpr Mechanism kLateClaim{"A claim does not reach a node"};
  if (c.is_binary_run()) return {};  // On binaries, it is unknown which messages have arrived.
  if (auto match = match_forgotten_owner(c)) return match;  // No claim can reach such a node.
  if (!lists_other_owner(c)) return {};
  if (const std::string text = describe_unassignment(c); !text.empty())
    return c.match(kLateClaim, "{}, before the claim of {peer} arrives.", text);
  if (const std::string text = describe_reverted_view(c); !text.empty())
    return c.match(kLateClaim, "{}, and hears no more from {peer}.", text);
  return c.match(kLateClaim, "The claim of {peer}, the new owner, does not reach {node}.");
}

OptionalMatch match_old_address(const Candidate& c) {
  const History::Node* const peer = c.history->find_node(c.peer);
  const protocol::NodeLine* const line = c.find_peer_in_view();
  if (!peer || !line || line->myself) return {};
  if (!c.history->is_running(*peer) || c.history->has_address(*peer, *line)) return {};
  if (line->no_addr)
    return c.match({"A running node stays without an address", kSeeCampaignPage},
                   "Another node replies at the old address of {peer}, so {node} drops that "
                   "address. It does not learn the new one.");
  return c.match("A node does not learn the new address of another",
                 "{peer} has a new address, which {node} has not learned.");
}

// Three flaws of a view make these replies wrong: its own old address, a replica with slots, and
// two masters in one shard.
OptionalMatch match_wrong_topology_reply(const Candidate& c) {
  if (c.violation->kind == properties::Violation::Kind::old_address)
    return c.match({"A node keeps announcing its old address", kSeeCampaignPage},
                   "{node} restarts at a new address, and reads the old one from nodes.conf.");
  for (const protocol::NodeLine& line : c.view_after->nodes) {
    if (line.replica && !line.slots.empty()) return match_replica_with_slots(c, line);
  }
  for (const protocol::NodeLine& owner : c.view_after->nodes) {
    if (!owner.master || owner.slots.empty() || owner.shard_id.empty()) continue;
    for (const protocol::NodeLine& other : c.view_after->nodes) {
      if (!other.master || other.id == owner.id || other.shard_id != owner.shard_id) continue;
      return c.match({"CLUSTER SHARDS omits slots", kSeeCampaignPage},
                     "In the view of {node}, the masters {} and {} have the same shard ID. The "
                     "reply has the slots of only one.",
                     c.mention_id(owner.id), c.mention_id(other.id));
    }
  }
  return {};
}

OptionalMatch match_missing_fail_flag(const Candidate& c) {
  if (c.violation->kind != properties::Violation::Kind::undetected_failure) return {};
  if (c.violation->nodes != std::vector{c.peer, c.node}) return {};  // {dead node, observer}
  const protocol::NodeLine* const peer = c.find_peer_in_view();
  if (!peer || !peer->slots.empty() || peer->fail) return {};
  return c.match({"A dead replica stays fail?", kSeeCampaignPage},
                 "{node} has missed the FAIL message about {peer}. Gossip omits a disconnected "
                 "node without slots, so it collects no failure reports.");
}

}  // namespace slotlab::cause
