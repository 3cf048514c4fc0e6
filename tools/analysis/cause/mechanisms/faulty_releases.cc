// Recognizes the known failures that end in a release: in the change `c`, `c.node` gives up the
// damaged slot to `c.peer`. Each example lists the earlier changes, by the names of the variables.
// c.find_*() returns the latest such change before `c`, or null. c.match(title, text) blames `c`.
#include "tools/analysis/cause/mechanisms/claims.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

// `c.node` lists `c.peer` with a greater config epoch than `c.peer` has ever had, and a node of
// another cluster has exactly that epoch. So `c.node` has probably mistaken that node for `c.peer`.
OptionalMatch match_foreign_epoch(const Candidate& c) {
  // This needs the true epoch of the peer, which the nodes.conf of a replica does not show.
  if (c.reason == Reason::command || !c.peer_view || c.peer_view->myself().replica) return {};
  // Slightly later changes count too, because Valkey can send a new epoch before saving it.
  protocol::Epoch greatest = c.peer_view->myself().epoch;
  for (const Change& each : c.history->changes()) {
    if (each.node != c.peer || each.time > c.time + kMaxReplyLatency || !each.view_after) continue;
    greatest = std::max({greatest, each.self_before().epoch, each.epoch_after()});
  }
  const protocol::NodeLine* const listed = c.find_owner_in_view();  // the line of the peer
  if (listed == nullptr || listed->epoch <= greatest) return {};
  for (const History::Node& other : c.history->nodes()) {
    const bool is_foreign = other.cluster != c.history->find_node(c.node)->cluster;
    if (!is_foreign || !other.view || other.view->myself().epoch != listed->epoch) continue;
    return c.match({"A node is listed with the epoch of another cluster", kSeeCampaignPage},
                   "{node} lists {peer} with config epoch {}, which is that of {}, a node of "
                   "another cluster. An old claim of {peer} then wins, and {node} gives up {slot}.",
                   listed->epoch, mention(other.name));
  }
  return {};
}

OptionalMatch match_release_by_power_loss(const Candidate& c) {
  if (c.reason != Reason::power_loss) return {};
  return c.match(
      kPowerLoss,
      "{node} forgets that it owns {slot}, because it has not synced nodes.conf to disk.");
}

// The node has seen an owner drop the slot and has then taken it, but still accepts any claim.
OptionalMatch match_release_to_any_claim(const Candidate& c) {
  if (c.reason != Reason::any_claim_wins || !c.find_acquisition_by(c.node)) return {};
  return c.match("A node accepts any claim to a slot that was dropped", "{}", describe_release(c));
}

bool lists_new_owner(const Candidate& c) { return !c.peer.empty() && c.find_owner_in_view(); }

// promotion  A1 replaces A, which never steps down.
// c          A1 becomes a replica of A again.
OptionalMatch match_return_to_old_master(const Candidate& c) {
  if (!lists_new_owner(c)) return {};
  const Change* const promotion = c.find_prior(c.node, Kind::promotion);
  if (!promotion || !promotion->replaces(c.peer) || !c.self_after().replica) return {};
  const bool has_peer_changed_role = precedes(promotion, c.find_prior(c.peer, Kind::promotion)) ||
                                     precedes(promotion, c.find_prior(c.peer, Kind::follow));
  if (has_peer_changed_role) return {};
  return match_undone_failover(c, *promotion);
}

// acquisition  B takes the slot from A, by an import or a promotion.
// c            B gives it back, although A has not taken it again.
OptionalMatch match_return_to_old_owner(const Candidate& c) {
  const Change* const acquisition = c.find_acquisition_by(c.node);
  if (!lists_new_owner(c) || !acquisition || acquisition->old_owner() != c.peer) return {};
  // If B is migrating the slot, A may have taken it unseen, as Valkey saves nodes.conf late.
  const bool may_be_taken_again = find_transfer_to_peer(c) || c.is_migrating(c.view_before);
  if (may_be_taken_again) return {};
  if (is_promotion(acquisition)) return match_undone_failover(c, *acquisition);
  return match_undone_import(c, *acquisition);
}

// transfer  redis-cli --cluster fix makes B take the slot.
// c         A gives it up to B.
// SOURCE: Redis 7.0.15, clusterManagerFixOpenSlot in src/redis-cli.c.
OptionalMatch match_claim_by_fix(const Candidate& c) {
  const Change* const transfer = find_transfer_to_peer(c);
  if (!has_reason(transfer, Reason::fix_tool)) return {};
  const bool was_open = c.is_migrating(c.view_before) || c.is_importing(transfer->view_before);
  if (!was_open)
    return c.match({"fix takes the slots of a running master", kSeeCampaignPage},
                   "{node} is serving {slot} when fix reassigns it. {}", describe_release(c));
  if (!c.loses_key()) return {};
  return c.match({"fix bumps the epoch before it moves the keys", see_finding(1)}, "{}",
                 describe_release(c));
}

// gain       B takes the slot from A.
// promotion  A1 replaces A. This may also come first.
// c          B gives up the slot to A1.
OptionalMatch match_failover_of_source(const Candidate& c) {
  const Change* const gain = c.find_prior_gain_by_any_master();
  if (!gain || gain->shard != c.shard) return {};
  const Change* const promotion = c.find_prior(c.peer, Kind::promotion);
  if (!promotion || promotion->shard == c.shard) return {};
  const bool has_peer_inherited_slot = c.find_acquisition_by(c.peer) == promotion;
  if (has_peer_inherited_slot)
    return c.match(
        {"The source's replica is promoted before it learns of the migration", kSeeCampaignPage},
        "{}", describe_release(c));
  const bool is_asked_to_yield = c.peer_claims_slot() || c.reason == Reason::command;
  if (is_asked_to_yield) return {};
  return c.match({"A node assigns a migrated slot to the source's successor", see_finding(16)},
                 "{}", describe_release(c));
}

// promotion  A1 replaces A, whose slot has migrated to B.
// transfer   A1 takes the slot from A, without a command.
// c          B gives it up to A1.
OptionalMatch match_late_claim_by_successor(const Candidate& c) {
  const Change* const promotion = c.find_prior(c.peer, Kind::promotion);
  if (!promotion || promotion->shard == c.shard) return {};
  const Change* const transfer = find_transfer_to_peer(c);
  if (!transfer || !precedes(promotion, transfer) || !transfer->is_unprompted()) return {};
  const std::string& source = promotion->old_master();
  if (transfer->old_owner() != source) return {};
  return c.match("The source's successor takes back a migrated slot",
                 "{peer} lists {slot} under its old master {}, and takes it over when {} becomes "
                 "its replica. {}",
                 mention(source), mention(source), describe_release(c));
}

// opening    B, a Valkey node, gets SETSLOT IMPORTING.
// heartbeat  The source no longer claims the slot, so B takes it at once.
// c          The node that has the key gives up the slot to B.
OptionalMatch match_early_end_of_import(const Candidate& c) {
  if (!has_reason(find_transfer_to_peer(c), Reason::setslot_import) || !c.loses_key()) return {};
  const Change* const opening = c.find_prior(c.peer, Kind::import);
  const Change* const heartbeat = c.find_prior(c.peer, Kind::claim_by_heartbeat);
  if (!heartbeat || precedes(heartbeat, opening)) return {};
  return c.match({"A heartbeat ends an import", kSeeCampaignPage},
                 "{peer} ends its import without SETSLOT NODE, because a heartbeat of the source "
                 "does not claim the slot. {}",
                 describe_release(c));
}

// acquisition  B takes the slot from A.
// transfer     C ends its own import of the slot from A.
// c            B gives it up to C.
OptionalMatch match_shared_source(const Candidate& c) {
  if (c.violation_names_key() && !c.loses_key()) return {};  // The key is lost elsewhere.
  const Change* const transfer = find_transfer_to_peer(c);
  if (!has_reason(transfer, Reason::setslot_import)) return {};
  const Change* const acquisition = c.find_acquisition_by(c.node);
  if (!acquisition || acquisition->old_owner() != transfer->old_owner()) return {};
  return c.match("An open import takes a slot that has moved to a third node",
                 "{node} takes {slot} from {}, from which {peer} is also importing it. {}",
                 mention(transfer->old_owner()), describe_release(c));
}

// Each tests all its own conditions. If a run has several of these failures, the first is reported.
constexpr Matcher kFaultyReleases[] = {
    // The node itself is at fault, whatever the peer has done.
    match_foreign_epoch,
    match_release_by_power_loss,
    match_release_to_any_claim,
    // An old claim of the peer wins.
    match_return_to_old_master,
    match_return_to_old_owner,
    // The peer gets the slot in a way that is unsafe.
    match_claim_by_fix,
    match_write_during_handoff,
    match_failover_of_source,
    match_late_claim_by_successor,
    match_concurrent_imports,
    match_early_end_of_import,
    match_shared_source,
};

}  // namespace

OptionalMatch match_faulty_release(const Candidate& c) {
  for (const Matcher matcher : kFaultyReleases) {
    if (auto match = matcher(c)) return match;
  }
  return {};
}

}  // namespace slotlab::cause
