// Says why one claim to a slot wins over another. For example, if `c.node` B gives slot 7 to
// `c.peer` A, describe_yield() joins the claim, the epochs and the effect: "A still claims slot 7"
// " with a higher config epoch (4 > 3), so B gives it up" ", although A lacks the key k".
#include <algorithm>

#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

// For example " with a higher config epoch (4 > 3, from BUMPEPOCH)". Empty unless the epochs have
// decided that `change` lists the slot under a new owner.
std::string compare_epochs(const Candidate& c, const Change& change) {
  const protocol::NodeLine* const loser = change.before->find_owner(c.damage.slot);
  const protocol::NodeLine* const winner = change.after->find_owner(c.damage.slot);
  if (!loser || !winner || loser->id == winner->id || winner->epoch <= loser->epoch) return {};
  const std::string origin = describe_epoch_origin(c, c.find_new_epoch(change.peer, winner->epoch));
  return c.format(" with a higher config epoch ({} > {}{})", winner->epoch, loser->epoch,
                  origin.empty() ? "" : ", from " + origin);
}

// For example "C has missed the change and tells B that A still owns slot 7".
std::string describe_relayed_claim(const Candidate& c) {
  const bool has_missed_change = c.find_claim(c.node) && !c.is_peer_down;
  const std::string tells = has_missed_change ? "has missed the change and tells" : "tells";
  std::string owner =
      c.is_peer_down ? "the dead master " + mention_without_role(c.peer) : mention(c.peer);
  if (c.has_claimed(c.peer)) owner += " still";
  return c.format("{} {} {node} that {} owns {slot}", mention(c.sender), tells, owner);
}

std::string describe_claim(const Candidate& c) {
  const bool is_stale = !c.peer_claims() || c.is_peer_down;
  const bool is_relayed = !c.sender.empty() && c.sender != c.peer;
  if (is_stale && is_relayed) return describe_relayed_claim(c);
  if (!c.peer_claims()) {  // in the peer's own view
    if (c.sender.empty())  // The sender of the message is unknown.
      return c.format("An outdated message tells {node} that {peer} owns {slot}");
    return c.format("{peer} has given up {slot}, but its delayed heartbeat still claims it");
  }
  const Change* const claim = c.find_claim(c.peer);
  if (has_reason(claim, Reason::fix)) return c.format("The tool makes {peer} claim {slot}");
  if (is_promotion(claim) && claim->shard != c.shard)
    return c.format("Unaware that {node} owns {slot}, {peer} claims it");
  const bool is_older_claim = is_after(c.find_claim(c.node), claim);
  return c.format(is_older_claim ? "{peer} still claims {slot}" : "{peer} claims {slot}");
}

std::string describe_effect_of_yield(const Candidate& c) {
  if (!c.is_about_key()) {  // The violation names a slot, but no key.
    if (!c.has_ever_claimed(c.peer)) return c.format(", although {peer} never claims it");
    return c.has_peer_lost_slot() ? " too" : "";
  }
  // has_key() means that the node has stored the key, and the new owner lacks it.
  if (!c.has_key()) return c.damage.write ? c.format(" with its last write of {key}") : "";
  if (!c.deletes_key()) return c.format(", although {peer} lacks {key}");
  return c.format(" and deletes {key}, which {peer} {}",
                  c.has_ever_stored(c.peer) ? "no longer has" : "lacks");
}

}  // namespace

std::string describe_yield(const Candidate& c) {
  if (const Change* const own = c.find_claim(c.node); own && c.reason == Reason::unclaimed)
    return c.format(
        "{node} yields {slot} to {peer}: it accepts any claim since it saw {} drop the slot.",
        mention(own->peer));
  const std::string effect = describe_effect_of_yield(c);
  if (c.is_command()) return c.format("{Command} makes {node} give {slot} to {peer}{}.", effect);
  return describe_claim(c) + compare_epochs(c, c) + c.format(", so {node} gives it up{}.", effect);
}

std::string describe_epoch_origin(const Candidate& c, const Change* bump) {
  if (bump == nullptr) return {};
  if (bump->kind == Kind::promotion) return "its promotion";
  if (bump->reason == Reason::collision) return "an epoch collision";
  if (bump->reason == Reason::fix) return "fix's BUMPEPOCH";
  // A gain that results in the same view has happened in the same event, and has caused the bump.
  const Change* const gain = c.find_last([&](const Change& each) {
    return each.kind == Kind::gain && each.node == bump->node && each.after == bump->after;
  });
  if (gain == nullptr) return bump->reason == Reason::command ? "BUMPEPOCH" : "";
  return c.has_slot(*gain) ? "its import"
                           : c.format("importing slot {}", gain->slots.front().first);
}

// Says why a node gets no new config epoch when it takes the slot (`gain`). Empty if it gets one.
// SOURCE: Redis 7.0.15, the SETSLOT NODE branch of clusterCommand in src/cluster.c.
std::string describe_missing_bump(const Candidate& c, const Change* gain) {
  if (gain == nullptr || is_after(c.find_new_epoch(gain->node), gain)) return {};
  const std::string name = mention(gain->node);
  if (gain->reason != Reason::atomic && !c.is_importing(gain->before)) {
    const bool was_importing = c.find_last_for_slot(gain->node, Kind::import) != nullptr;
    return c.format("{} {}, so it takes the slot without a new config epoch. ", name,
                    was_importing ? "is no longer importing" : "never got IMPORTING");
  }
  const auto is_not_higher = [&](const protocol::NodeLine& line) {
    return line.epoch <= get_epoch(*gain);
  };
  const bool is_highest = get_epoch(*gain) >= gain->before->current_epoch &&
                          std::ranges::all_of(gain->before->nodes, is_not_higher);
  return name + (is_highest ? " sees no need for a new config epoch. "
                            : " takes the slot without a new config epoch. ");
}

std::string describe_reverted_view(const Candidate& c) {
  const Change* const change = c.find_last([&](const Change& each) {
    if (each.kind != Kind::owner_update || each.node != c.node || !c.has_slot(each)) return false;
    const protocol::NodeLine* const former = each.before->find_owner(c.damage.slot);
    return former != nullptr && c.history->find_name(former->id) == c.peer;
  });
  if (change == nullptr || change->peer.empty() || change->sender.empty()) return {};
  return c.format("{} lists {} as the owner again after a {}message from {}{}", mention(c.node),
                  mention(change->peer),
                  is_claimed(change->peer_view, c.damage.slot) ? "" : "stale ",
                  mention(change->sender), compare_epochs(c, *change));
}

}  // namespace slotlab::cause
