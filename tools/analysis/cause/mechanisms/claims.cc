// Compares the claims of two nodes to a slot, and says why one wins. If B gives slot 7 to A,
// describe_release() joins the claim, the epochs and the effect: "A still claims slot 7"
// " with a higher config epoch (4 > 3), so B gives it up" ", although A lacks the key k".
#include <algorithm>

#include "models/properties/names.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

// For example " with a higher config epoch (4 > 3, from BUMPEPOCH)". Empty unless the epochs have
// decided that `change` lists the slot under a new owner.
std::string describe_higher_epoch(const Candidate& c, const Change& change) {
  const protocol::NodeLine* const loser = change.before->find_owner(c.slot());
  const protocol::NodeLine* const winner = change.after->find_owner(c.slot());
  if (!loser || !winner || loser->id == winner->id || winner->epoch <= loser->epoch) return {};
  const std::string origin =
      describe_epoch_origin(c, c.find_prior_bump(change.new_owner(), winner->epoch));
  return c.format(" with a higher config epoch ({} > {}{})", winner->epoch, loser->epoch,
                  origin.empty() ? "" : ", from " + origin);
}

// For example "C has missed the change and tells B that A still owns slot 7".
std::string describe_relayed_claim(const Candidate& c) {
  // If the node has taken the slot, a sender that still names the peer has not heard of that.
  const bool has_missed_change = c.find_prior_claim(c.node) && !c.is_peer_down;
  const std::string tells = has_missed_change ? "has missed the change and tells" : "tells";
  std::string owner =
      c.is_peer_down ? "the dead master " + mention_without_role(c.peer) : mention(c.peer);
  if (c.has_claimed_before(c.peer)) owner += " still";
  return c.format("{} {} {node} that {} owns {slot}", mention(c.sender), tells, owner);
}

std::string describe_claim(const Candidate& c) {
  const bool is_stale = !c.peer_claims_now() || c.is_peer_down;
  const bool is_relayed = !c.sender.empty() && c.sender != c.peer;
  if (is_stale && is_relayed) return describe_relayed_claim(c);
  if (!c.peer_claims_now()) {  // in the peer's own view
    if (c.sender.empty())      // The sender of the message is unknown.
      return c.format("An outdated message tells {node} that {peer} owns {slot}");
    return c.format("{peer} has given up {slot}, but its delayed heartbeat still claims it");
  }
  const Change* const claim = c.find_prior_claim(c.peer);
  if (has_reason(claim, Reason::fix)) return c.format("The tool makes {peer} claim {slot}");
  if (is_promotion(claim) && claim->shard != c.shard)
    return c.format("Unaware that {node} owns {slot}, {peer} claims it");
  const bool is_older_claim = is_after(c.find_prior_claim(c.node), claim);
  return c.format(is_older_claim ? "{peer} still claims {slot}" : "{peer} claims {slot}");
}

std::string describe_effect_of_release(const Candidate& c) {
  if (!c.is_key_damaged()) {
    if (!peer_ever_claims(c)) return c.format(", although {peer} never claims it");
    return has_peer_lost_slot(c) ? " too" : "";
  }
  if (!c.loses_key()) return c.damage.write ? c.format(" with its last write of {key}") : "";
  if (!c.deletes_key_now()) return c.format(", although {peer} lacks {key}");
  return c.format(" and deletes {key}, which {peer} {}",
                  c.ever_stores_key(c.peer) ? "no longer has" : "lacks");
}

}  // namespace

const Change* find_newer_claim_of_peer(const Candidate& c) {
  const Change* const claim = c.find_prior_claim(c.peer);
  return is_after(claim, c.find_prior_claim(c.node)) ? claim : nullptr;
}

bool writes_after_claim_of_peer(const Candidate& c) {
  const Change* const claim = find_newer_claim_of_peer(c);
  const AcknowledgedWrite* const write = c.find_lost_write_on(c.node);
  return claim && write && write->time >= claim->time;
}

bool peer_ever_claims(const Candidate& c) {
  return c.has_claimed_before(c.peer) || c.claims_later(c.peer);
}

bool has_peer_lost_slot(const Candidate& c) {
  const bool is_replaced = c.find_later([&](const Change& each) { return each.replaces(c.peer); });
  const bool is_gone = c.is_peer_down && !is_replaced;
  return c.has_claimed_before(c.peer) && (!c.peer_claims_now() || is_gone);
}

bool has_listed_master_as_owner(const Candidate& c) {
  return c.find_prior([&](const Change& each) {
    return each.is(Kind::owner_update, c.node) && each.new_owner() == c.old_master() &&
           each.affects(c.slot());
  });
}

bool lacks_importing_state(const Candidate& c) {
  // A missed importing state can lose keys, but it does not explain a slot without an owner.
  if (!c.is_key_damaged() && c.violates(properties::kSlotHasOwner)) return false;
  // On Valkey, a replica applies SETSLOT NODE before its master does, and rightly stops importing.
  if (has_listed_master_as_owner(c)) return false;
  return c.is_importing(c.peer_view) && !c.is_importing(c.after);
}

std::string describe_release(const Candidate& c) {
  // A server that has seen the owner drop a slot accepts the next claim, whatever its epoch.
  const Change* const own = c.find_prior_claim(c.node);
  if (own && c.reason == Reason::any_claim_wins)
    return c.format(
        "{node} yields {slot} to {peer}: it accepts any claim since it saw {} drop the slot.",
        mention(own->old_owner()));
  const std::string effect = describe_effect_of_release(c);
  if (c.is_command()) return c.format("{Command} makes {node} give {slot} to {peer}{}.", effect);
  return describe_claim(c) + describe_higher_epoch(c, /*change=*/c) +
         c.format(", so {node} gives it up{}.", effect);
}

std::string describe_epoch_origin(const Candidate& c, const Change* bump) {
  if (bump == nullptr) return {};
  if (bump->kind == Kind::promotion) return "its promotion";
  if (bump->reason == Reason::collision) return "an epoch collision";
  if (bump->reason == Reason::fix) return "fix's BUMPEPOCH";
  // A gain that results in the same view has happened in the same event, and has caused the bump.
  const Change* const gain = c.find_prior([&](const Change& each) {
    return each.kind == Kind::gain && each.node == bump->node && each.after == bump->after;
  });
  if (gain == nullptr) return bump->reason == Reason::command ? "BUMPEPOCH" : "";
  return gain->affects(c.slot()) ? "its import"
                                 : c.format("importing slot {}", gain->slots.front().first);
}

// SOURCE: Redis 7.0.15, the SETSLOT NODE branch of clusterCommand in src/cluster.c.
std::string describe_missing_bump(const Candidate& c, const Change* gain) {
  // A new epoch that comes with the gain is recorded right after it.
  if (gain == nullptr || is_after(c.find_prior_bump(gain->node), gain)) return {};
  const std::string name = mention(gain->node);
  if (gain->reason != Reason::atomic && !c.is_importing(gain->before)) {
    const bool was_importing = c.find_prior_for_slot(gain->node, Kind::import) != nullptr;
    return c.format("{} {}, so it takes the slot without a new config epoch. ", name,
                    was_importing ? "is no longer importing" : "never got IMPORTING");
  }
  protocol::Epoch greatest = gain->before->current_epoch;
  for (const auto& line : gain->before->nodes) greatest = std::max(greatest, line.epoch);
  const bool is_highest = gain->epoch_after() >= greatest;
  return name + (is_highest ? " sees no need for a new config epoch. "
                            : " takes the slot without a new config epoch. ");
}

// For example, the node C has listed the peer B as the owner, until a late message of D names A:
// "C lists A as the owner again after a stale message from D".
std::string describe_reverted_view(const Candidate& c) {
  const Change* const update = c.find_prior([&](const Change& each) {
    if (!each.is(Kind::owner_update, c.node) || !each.affects(c.slot())) return false;
    const protocol::NodeLine* const former = each.before->find_owner(c.slot());
    return former != nullptr && c.history->find_name(former->id) == c.peer;
  });
  if (update == nullptr || update->new_owner().empty() || update->sender.empty()) return {};
  const bool new_owner_claims = is_claimed(update->peer_view, c.slot());
  return c.format("{node} lists {} as the owner again after a {}message from {}{}",
                  mention(update->new_owner()), new_owner_claims ? "" : "stale ",
                  mention(update->sender), describe_higher_epoch(c, *update));
}

}  // namespace slotlab::cause
