// c.find_prior*() returns the latest such change before `c`, or null, which is_after() takes as the
// start of the run. c.format() fills in {node}, {slot} and the like. mention() formats a name.
#include "tools/analysis/cause/mechanisms/claims.h"

#include <algorithm>

#include "models/properties/names.h"

namespace slotlab::cause {
namespace {

bool peer_ever_claims(const Candidate& c) {
  return c.has_claimed_before(c.peer) || c.claims_later(c.peer);
}

// For example " with a higher config epoch (4 > 3, from BUMPEPOCH)". Empty unless the epochs have
// decided that `change` lists the slot under a new owner.
std::string describe_higher_epoch(const Candidate& c, const Change& change) {
  const protocol::NodeLine* const loser = change.view_before->find_owner(c.damage.slot);
  const protocol::NodeLine* const winner = change.view_after->find_owner(c.damage.slot);
  if (!loser || !winner || loser->id == winner->id || winner->epoch <= loser->epoch) return {};
  const std::string origin =
      describe_epoch_origin(c, c.find_prior_bump(change.new_owner(), winner->epoch));
  return c.format(" with a higher config epoch ({} > {}{})", winner->epoch, loser->epoch,
                  origin.empty() ? "" : ", from " + origin);
}

// For example "C has missed the change and tells B that A still owns slot 7".
std::string describe_relayed_claim(const Candidate& c) {
  // If the node has taken the slot, a sender that still names the peer has not heard of that. For
  // a dead peer, the sentence mentions its crash instead.
  const bool has_missed_change = c.find_prior_claim(c.node) && !c.is_peer_down;
  const std::string tells = has_missed_change ? "has missed the change and tells" : "tells";
  std::string owner =
      c.is_peer_down ? "the dead master " + mention_without_role(c.peer) : mention(c.peer);
  if (c.has_claimed_before(c.peer)) owner += " still";
  return c.format("{} {} {node} that {} owns {slot}", mention(c.sender), tells, owner);
}

// Returns the start of the sentence "A still claims slot 7, so B gives it up".
std::string describe_claim(const Candidate& c) {
  // A third node that relays the claim is worth naming only if the peer would not send it itself.
  const bool is_relayed = !c.sender.empty() && c.sender != c.peer;
  if (is_relayed && (c.is_peer_down || !c.peer_claims_slot())) return describe_relayed_claim(c);
  if (!c.peer_claims_slot())
    return c.format(c.sender.empty()
                        ? "An outdated message tells {node} that {peer} owns {slot}"
                        : "{peer} has given up {slot}, but its delayed heartbeat still claims it");
  const Change* const claim = c.find_prior_claim(c.peer);
  if (has_reason(claim, Reason::fix_tool)) return c.format("The tool makes {peer} claim {slot}");
  const bool is_promoted_in_other_shard = is_promotion(claim) && claim->shard != c.shard;
  if (is_promoted_in_other_shard)
    return c.format("Unaware that {node} owns {slot}, {peer} claims it");
  const bool is_older_claim = is_after(c.find_prior_claim(c.node), claim);
  return c.format(is_older_claim ? "{peer} still claims {slot}" : "{peer} claims {slot}");
}

// The next two functions return the words that follow "so B gives it up".
std::string describe_effect_on_slot(const Candidate& c) {
  if (!peer_ever_claims(c)) return c.format(", although {peer} never claims it");
  // "B gives it up too" says that the peer has had the slot and lost it, so that neither has it. A
  // peer that is down has lost it unless one of its replicas takes over.
  const bool is_replaced = c.find_later([&](const Change& each) { return each.replaces(c.peer); });
  const bool has_peer_lost_it = !c.peer_claims_slot() || (c.is_peer_down && !is_replaced);
  return c.has_claimed_before(c.peer) && has_peer_lost_it ? " too" : "";
}

std::string describe_effect_of_release(const Candidate& c) {
  if (!c.violation_names_key()) return describe_effect_on_slot(c);
  // If the key itself survives the release, only its latest value can be lost.
  if (!c.loses_key()) return c.damage.lost_write ? c.format(" with its last write of {key}") : "";
  if (!c.node_deletes_key()) return c.format(", although {peer} lacks {key}");
  return c.format(" and deletes {key}, which {peer} {}",
                  c.ever_stores_key(c.peer) ? "no longer has" : "lacks");
}

}  // namespace

const Change* find_peer_claim_after_own(const Candidate& c) {
  const Change* const claim = c.find_prior_claim(c.peer);
  return is_after(claim, c.find_prior_claim(c.node)) ? claim : nullptr;
}

bool node_acks_write_after_peer_claims(const Candidate& c) {
  const Change* const claim = find_peer_claim_after_own(c);
  const AcknowledgedWrite* const write = c.find_lost_write_on(c.node);
  return claim && write && write->time >= claim->time;
}

bool has_listed_master_as_owner(const Candidate& c) {
  return c.find_prior([&](const Change& each) {
    return each.is(Kind::owner_update, c.node) && each.new_owner() == c.peer &&
           each.affects(c.damage.slot);
  });
}

bool lacks_importing_state(const Candidate& c) {
  // A missed importing state can lose keys, but it does not explain a slot without an owner.
  if (!c.violation_names_key() && c.violates(properties::kSlotHasOwner)) return false;
  // On Valkey, a replica applies SETSLOT NODE before its master does, and rightly stops importing.
  if (has_listed_master_as_owner(c)) return false;
  return c.is_importing(c.peer_view) && !c.is_importing(c.view_after);
}

std::string describe_release(const Candidate& c) {
  // A server that has seen the owner drop a slot accepts the next claim, whatever its epoch.
  const Change* const own = c.find_prior_claim(c.node);
  if (own && c.reason == Reason::any_claim_wins)
    return c.format(
        "{node} yields {slot} to {peer}: it accepts any claim since it saw {} drop the slot.",
        mention(own->old_owner()));
  const std::string effect = describe_effect_of_release(c);
  if (c.is_caused_by_command())
    return c.format("{Command} makes {node} give {slot} to {peer}{}.", effect);
  return describe_claim(c) + describe_higher_epoch(c, /*change=*/c) +
         c.format(", so {node} gives it up{}.", effect);
}

std::string describe_release_briefly(const Candidate& c) {
  // If the peer does get the slot, it is enough to say that the node no longer has it.
  if (c.is_caused_by_command() && peer_ever_claims(c))
    return c.format("{Command} makes {node} give up the slot{}.", describe_effect_on_slot(c));
  const bool is_orderly = find_peer_claim_after_own(c) && c.peer_claims_slot() && !c.is_peer_down;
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
  return c.format("{node} lists {} as the owner again after a {}message from {}{}",
                  mention(update->new_owner()), is_stale ? "stale " : "", mention(update->sender),
                  describe_higher_epoch(c, *update));
}

}  // namespace slotlab::cause
