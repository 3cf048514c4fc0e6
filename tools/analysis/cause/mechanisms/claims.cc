// The sentence on a release grows from left to right:
//   describe_claim()    A still claims slot 7
//   add_higher_epoch()  ... with a higher config epoch (4 > 3, from BUMPEPOCH)
//   describe_release()  ..., so B gives it up
//   end_with_effect()   ... and deletes the key k, which A lacks.
// c.find_acquisition_by() returns the last event in which a node took the slot. c.has_owned_slot()
// also counts the initial owner. c.peer_claims_slot() is the state at the time of `c`.
#include "tools/analysis/cause/mechanisms/claims.h"

#include <algorithm>

namespace slotlab::cause {
namespace {

bool peer_ever_owns_slot(const Candidate& c) {
  return c.has_owned_slot(c.peer) || c.takes_slot_later(c.peer);
}

// For example "C has missed the change and tells B that A still owns slot 7".
std::string describe_relayed_claim(const Candidate& c) {
  const std::string owns = c.has_owned_slot(c.peer) ? "still owns" : "owns";
  if (c.is_peer_down)
    return c.format("{} tells {node} that the dead master {} {} {slot}", mention(c.sender),
                    mention_without_role(c.peer), owns);
  if (c.find_acquisition_by(c.node))
    return c.format("{} has missed the change and tells {node} that {peer} {} {slot}",
                    mention(c.sender), owns);
  return c.format("{} tells {node} that {peer} {} {slot}", mention(c.sender), owns);
}

std::string describe_claim(const Candidate& c) {
  // A third node that relays the claim is worth naming only if the peer would not send it itself.
  const bool is_relayed = !c.sender.empty() && c.sender != c.peer;
  if (is_relayed && (c.is_peer_down || !c.peer_claims_slot())) return describe_relayed_claim(c);
  if (!c.peer_claims_slot())
    return c.format(c.sender.empty()
                        ? "An outdated message tells {node} that {peer} owns {slot}"
                        : "{peer} has given up {slot}, but its delayed heartbeat still claims it");
  const Change* const by_peer = c.find_acquisition_by(c.peer);
  if (has_reason(by_peer, Reason::fix_tool)) return c.format("The tool makes {peer} claim {slot}");
  const bool is_promoted_in_other_shard = is_promotion(by_peer) && by_peer->shard != c.shard;
  if (is_promoted_in_other_shard)
    return c.format("Unaware that {node} owns {slot}, {peer} claims it");
  const bool is_older_claim = is_after(c.find_acquisition_by(c.node), by_peer);
  return c.format(is_older_claim ? "{peer} still claims {slot}" : "{peer} claims {slot}");
}

// Extends `clause` if the config epochs have decided that `change` lists a new owner.
std::string add_higher_epoch(const Candidate& c, const Change& change, const std::string& clause) {
  const protocol::NodeLine* const loser = change.view_before->find_owner(c.damage.slot);
  const protocol::NodeLine* const winner = change.view_after->find_owner(c.damage.slot);
  if (!loser || !winner || loser->id == winner->id || winner->epoch <= loser->epoch) return clause;
  const std::string origin =
      describe_epoch_origin(c, c.find_prior_bump(change.new_owner(), winner->epoch));
  return c.format("{} with a higher config epoch ({} > {}{})", clause, winner->epoch, loser->epoch,
                  origin.empty() ? "" : ", from " + origin);
}

std::string end_with_effect_on_slot(const Candidate& c, const std::string& clause) {
  if (!peer_ever_owns_slot(c)) return c.format("{}, although {peer} never claims it.", clause);
  // "B gives it up too" if the peer has lost the slot as well, or is down and never replaced.
  const bool is_replaced = c.find_later([&](const Change& each) { return each.replaces(c.peer); });
  const bool has_peer_lost_it = !c.peer_claims_slot() || (c.is_peer_down && !is_replaced);
  return clause + (c.has_owned_slot(c.peer) && has_peer_lost_it ? " too." : ".");
}

std::string end_with_effect(const Candidate& c, const std::string& clause) {
  if (!c.violation_names_key()) return end_with_effect_on_slot(c, clause);
  if (c.loses_key() && c.node_deletes_key())
    return c.format("{} and deletes {key}, which {peer} {}.", clause,
                    c.ever_stores_key(c.peer) ? "no longer has" : "lacks");
  if (c.loses_key()) return c.format("{}, although {peer} lacks {key}.", clause);
  return c.damage.lost_write ? c.format("{} with its last write of {key}.", clause) : clause + ".";
}

}  // namespace

const Change* find_transfer_to_peer(const Candidate& c) {
  const Change* const by_peer = c.find_acquisition_by(c.peer);
  return is_after(by_peer, c.find_acquisition_by(c.node)) ? by_peer : nullptr;
}

bool acks_write_after_transfer(const Candidate& c) {
  const Change* const transfer = find_transfer_to_peer(c);
  const AcknowledgedWrite* const write = c.find_lost_write_on(c.node);
  return transfer && write && write->time >= transfer->time;
}

std::string describe_release(const Candidate& c) {
  // A server that has seen the owner drop a slot accepts the next claim, whatever its epoch.
  const Change* const own = c.find_acquisition_by(c.node);
  if (own && c.reason == Reason::any_claim_wins)
    return c.format(
        "{node} yields {slot} to {peer}: it accepts any claim since it saw {} drop the slot.",
        mention(own->old_owner()));
  if (c.is_caused_by_command())
    return end_with_effect(c, c.format("{Command} makes {node} give {slot} to {peer}"));
  const std::string reason = add_higher_epoch(c, /*change=*/c, describe_claim(c));
  return end_with_effect(c, c.format("{}, so {node} gives it up", reason));
}

std::string describe_release_briefly(const Candidate& c) {
  // If the peer does get the slot, it is enough to say that the node no longer has it.
  if (c.is_caused_by_command() && peer_ever_owns_slot(c))
    return end_with_effect_on_slot(c, c.format("{Command} makes {node} give up the slot"));
  const bool is_orderly = find_transfer_to_peer(c) && c.peer_claims_slot() && !c.is_peer_down;
  if (is_orderly) return c.format("{peer} has taken {slot} from {node}.");
  return c.peer.empty() ? "" : describe_release(c);
}

std::string describe_epoch_origin(const Candidate& c, const Change* bump) {
  if (bump == nullptr) return {};
  if (bump->kind == Kind::promotion) return "its promotion";
  if (bump->reason == Reason::collision) return "an epoch collision";
  if (bump->reason == Reason::fix_tool) return "fix's BUMPEPOCH";
  // A gain that results in the same view has happened in the same event, and has caused the bump.
  const Change* const gain = c.find_prior([&](const Change& each) {
    return each.is(Kind::gain, bump->node) && each.view_after == bump->view_after;
  });
  if (gain == nullptr) return bump->reason == Reason::command ? "BUMPEPOCH" : "";
  return gain->affects(c.damage.slot) ? "its import"
                                      : c.format("importing slot {}", gain->slots.front().first);
}

// SETSLOT NODE bumps the epoch only on an importing node whose epoch is not the greatest it knows.
// SOURCE: Redis 7.0.15, the SETSLOT NODE branch of clusterCommand in src/cluster.c.
std::string describe_missing_bump(const Candidate& c, const Change* gain) {
  // No bump is missing if the node has got a new epoch with the gain, or at any time since.
  if (gain == nullptr || is_after(c.find_prior_bump(gain->node), gain)) return {};
  const std::string name = mention(gain->node);
  if (gain->reason != Reason::atomic_migration && !c.is_importing(gain->view_before)) {
    const bool was_importing = c.find_prior_for_slot(gain->node, Kind::import) != nullptr;
    return c.format("{} {}, so it takes the slot without a new config epoch. ", name,
                    was_importing ? "is no longer importing" : "never got IMPORTING");
  }
  protocol::Epoch greatest = gain->view_before->current_epoch;
  for (const auto& line : gain->view_before->nodes) greatest = std::max(greatest, line.epoch);
  const bool is_highest = gain->epoch_after() >= greatest;
  return name + (is_highest ? " sees no need for a new config epoch. "
                            : " takes the slot without a new config epoch. ");
}

// For example, the node C has listed the peer B as the owner, until a late message of D names A:
// "C lists A as the owner again after a stale message from D".
std::string describe_reverted_view(const Candidate& c) {
  const Change* const update = c.find_prior([&](const Change& each) {
    if (!each.is(Kind::owner_update, c.node) || !each.affects(c.damage.slot)) return false;
    const protocol::NodeLine* const former = each.view_before->find_owner(c.damage.slot);
    return former != nullptr && c.history->find_name(former->id) == c.peer;
  });
  if (update == nullptr || update->new_owner().empty() || update->sender.empty()) return {};
  const bool is_stale = !update->new_owner_claims(c.damage.slot);
  const std::string clause =
      c.format("{node} lists {} as the owner again after a {}message from {}",
               mention(update->new_owner()), is_stale ? "stale " : "", mention(update->sender));
  return add_higher_epoch(c, *update, clause);
}

}  // namespace slotlab::cause
