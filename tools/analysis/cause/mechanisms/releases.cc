// Explains damage by a release: in the change `c`, `c.node` gives up the damaged slot to `c.peer`.
// Most cases differ in the transfer: the earlier change, if any, by which the peer has taken it.
// c.find_*() returns the latest such change before `c`, or null. c.match(title, text) blames `c`.
#include "models/properties/names.h"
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

// Whether the node has replaced the peer, and now follows it again. If the peer has changed its
// role in between, it has accepted that failover.
bool undoes_promotion(const Candidate& c, const Change& promotion) {
  const bool is_accepted = precedes(&promotion, c.find_prior(c.peer, Kind::promotion)) ||
                           precedes(&promotion, c.find_prior(c.peer, Kind::follow));
  return promotion.replaces(c.peer) && c.self_after().replica && !is_accepted;
}

// The node has taken the slot from the peer, but the old claim of the peer wins after all.
OptionalMatch match_undone_acquisition(const Candidate& c) {
  if (c.peer.empty() || !c.find_owner_in_view()) return {};
  const Change* const promotion = c.find_prior(c.node, Kind::promotion);
  if (promotion && undoes_promotion(c, *promotion)) return match_undone_failover(c, *promotion);
  // A migration implies a transfer. That may not be recorded yet, as Valkey saves nodes.conf late.
  const bool is_new_claim = find_transfer_to_peer(c) || c.is_migrating(c.view_before);
  const Change* const own = c.find_acquisition_by(c.node);
  if (is_new_claim || !own || own->old_owner() != c.peer) return {};
  return is_promotion(own) ? match_undone_failover(c, *own) : match_undone_import(c, *own);
}

// redis-cli --cluster fix makes `c.peer` claim the slot.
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

// The slot migrates from A to B, and A1 replaces A. B (the node) then gives it to A1 (the peer).
OptionalMatch match_failover_of_source(const Candidate& c) {
  const Change* const promotion = c.find_prior(c.peer, Kind::promotion);
  if (promotion == nullptr || promotion->shard == c.shard) return {};
  const Change* const last_move = c.find_prior_gain_by_any_master();  // of the slot
  const bool has_migrated_here = last_move && last_move->shard == c.shard;
  // A1 still lists the slot under A when it is promoted, and so inherits it.
  const bool is_promoted_with_slot = c.find_acquisition_by(c.peer) == promotion;
  if (has_migrated_here && is_promoted_with_slot)
    return c.match(
        {"The source's replica is promoted before it learns of the migration", kSeeCampaignPage},
        "{}", describe_release(c));
  // Or B lists the slot under A1, without a claim of A1 or a command.
  if (has_migrated_here && !c.peer_claims_slot() && c.reason != Reason::command)
    return c.match({"A node assigns a migrated slot to the source's successor", see_finding(16)},
                   "{}", describe_release(c));
  // Or A1 takes the slot from A only after its promotion.
  const std::string& source = promotion->old_master();
  const Change* const transfer = find_transfer_to_peer(c);
  const bool takes_it_afterwards = precedes(promotion, transfer) && transfer->is_unprompted();
  if (!takes_it_afterwards || transfer->old_owner() != source) return {};
  return c.match("The source's successor takes back a migrated slot",
                 "{peer} lists {slot} under its old master {}, and takes it over when {} becomes "
                 "its replica. {}",
                 mention(source), mention(source), describe_release(c));
}

// A Valkey node that has got SETSLOT IMPORTING takes the slot as soon as the source drops it.
OptionalMatch match_early_end_of_import(const Candidate& c) {
  const Change* const opening = c.find_prior(c.peer, Kind::import);
  const Change* const heartbeat = c.find_prior(c.peer, Kind::claim_by_heartbeat);
  if (!is_after(heartbeat, opening) || !c.loses_key()) return {};
  return c.match({"A heartbeat ends an import", kSeeCampaignPage},
                 "{peer} ends its import without SETSLOT NODE, because a heartbeat of the source "
                 "does not claim the slot. {}",
                 describe_release(c));
}

OptionalMatch match_shared_source(const Candidate& c, const std::string& source_of_peer) {
  const Change* const own = c.find_acquisition_by(c.node);
  if (!own || own->old_owner() != source_of_peer) return {};
  return c.match("An open import takes a slot that has moved to a third node",
                 "{node} takes {slot} from {}, from which {peer} is also importing it. {}",
                 mention(source_of_peer), describe_release(c));
}

// The above are known failures. The rest test whether an ordinary release does harm in this run.

// The node lists no new owner.
OptionalMatch match_dropped_slot(const Candidate& c) {
  const bool is_taken = find_final_claimant(*c.history, c.damage.slot) != nullptr;
  // redis-cli --cluster fix deletes a slot and adds it again. Only the model records the brief gap.
  if (c.reason == Reason::fix_tool && c.is_model_run() && is_taken) return {};
  return c.match(
      "A master gives up a slot without a new owner",
      c.is_caused_by_command() ? "{Command} makes {node} drop {slot}{}." : "{node} drops {slot}{}.",
      is_taken ? "" : ", and no other node takes it");
}

// The node learns of the `promotion` of the peer.
OptionalMatch match_release_after_failover(const Candidate& c, const Change& promotion) {
  const bool is_also_promoted = is_promotion(c.find_acquisition_by(c.node));
  if (is_also_promoted && !promotion.replaces(c.node))
    return c.match("Two replicas are promoted in one shard",
                   "{node} and {peer} are both promoted. {}", describe_release(c));
  if (!acks_write_after_transfer(c)) return {};
  return c.match("A replaced master accepts writes",
                 "{peer} replaces {node}, which accepts writes until it learns of this.");
}

// The peer claims the slot, so only data can be lost.
OptionalMatch match_data_left_behind(const Candidate& c) {
  // A late write lies between the transfer and `c`. On binaries, its reply may also follow `c`.
  const bool has_late_write =
      acks_write_after_transfer(c) && (c.is_binary_run() || c.damage.lost_write->time <= c.time);
  if (!c.loses_key() && !has_late_write) return {};
  return c.match("A slot changes its owner without its keys", "{}", describe_release(c));
}

// For example "B has not taken it; SETSLOT STABLE (step 4) has aborted the import".
std::string describe_missing_claim(const Candidate& c) {
  if (c.has_owned_slot(c.peer)) return c.format("{peer} no longer claims it");
  std::string text =
      c.format(c.is_peer_down ? "{peer} is down and has not taken it" : "{peer} has not taken it");
  const Candidate end = c.at_end_of_run();  // The reasons may follow `c`.
  const Change* const abort = end.find_prior_for_slot(c.peer, Kind::import_abort);
  const Change* const request = end.find_prior_request(c.peer, {"SETSLOT STABLE", "SETSLOT NODE"});
  const bool is_aborted = has_reason(abort, Reason::command) && request;
  if (is_aborted) {
    const std::string step = request->step.empty() ? "" : " (" + request->step + ")";
    text += c.format("; {}{} has aborted the import", request->name_command(), step);
  }
  if (const Change* const failover = end.find_prior_failover_of(c.peer))
    return c.format("{}; {peer} {}, and {} inherits only what {peer} owned", text,
                    failover->is_peer_down ? "crashes" : "is replaced", mention(failover->node));
  return is_aborted ? text : text + ", so no node claims it";
}

// The peer does not claim the slot.
OptionalMatch match_missing_claim(const Candidate& c) {
  const bool is_taken_later =
      c.find_later([&](const Change& each) { return each.is(Kind::gain, c.damage.slot); });
  if (!c.loses_key() && is_taken_later) return {};  // Neither a key nor the slot is lost.
  if (c.reason == Reason::command)
    return c.match("SETSLOT gives a slot to a node that does not take it",
                   "{Command} makes {node} give {slot} to {peer}, but {}.",
                   describe_missing_claim(c));
  return c.match("A master yields to a claim that is no longer made", "{}", describe_release(c));
}

// The node keeps the keys. In an atomic migration, it has then given up on the migration before it
// hears of the transfer, for example because the peer crashes right after that.
Match match_orphaned_keys(const Candidate& c) {
  constexpr Mechanism kAbortedExport{"The source misses the end of an atomic migration"};
  const Change* const transfer = find_transfer_to_peer(c);
  if (!has_reason(transfer, Reason::atomic_migration))
    return c.match("A master keeps the keys of a lost slot",
                   "{node} loses {slot} to {peer}, and does not delete its keys.");
  if (precedes(transfer, c.find_prior(c.peer, Kind::crash)))
    return c.match(kAbortedExport,
                   "{peer} has just completed the migration, but {node} sees only the lost "
                   "connection and aborts it, so it keeps its keys when {peer} returns.");
  return c.match(kAbortedExport,
                 "{node} has aborted the migration by the time it hears that {peer} has "
                 "completed it, and so does not delete its keys.");
}

}  // namespace

// With a fault of the node itself, it does not matter what the peer has done, so those come first.
OptionalMatch match_faulty_release(const Candidate& c) {
  if (auto match = match_foreign_epoch(c)) return match;
  if (c.reason == Reason::power_loss)
    return c.match(
        kPowerLoss,
        "{node} forgets that it owns {slot}, because it has not synced nodes.conf to disk.");
  // The node has seen an owner drop the slot and has then taken it, but still accepts any claim.
  if (c.reason == Reason::any_claim_wins && c.find_acquisition_by(c.node))
    return c.match("A node accepts any claim to a slot that was dropped", "{}",
                   describe_release(c));
  if (auto match = match_undone_acquisition(c)) return match;
  if (auto match = match_claim_by_fix(c)) return match;
  if (auto match = match_write_during_handoff(c)) return match;
  if (auto match = match_failover_of_source(c)) return match;
  if (c.violation_names_key() && !c.loses_key()) return {};  // The key is lost elsewhere.
  if (auto match = match_concurrent_imports(c)) return match;
  const Change* const transfer = find_transfer_to_peer(c);
  if (!has_reason(transfer, Reason::setslot_import)) return {};
  if (auto match = match_early_end_of_import(c)) return match;
  return match_shared_source(c, transfer->old_owner());
}

OptionalMatch match_risky_release(const Candidate& c) {
  if (c.peer.empty()) return match_dropped_slot(c);  // as by DELSLOTS
  const Change* const transfer = find_transfer_to_peer(c);
  if (is_promotion(transfer)) return match_release_after_failover(c, *transfer);
  return c.peer_claims_slot() ? match_data_left_behind(c) : match_missing_claim(c);
}

OptionalMatch match_release_symptom(const Candidate& c) {
  if (c.violates(properties::kNoOrphanedKeys) && c.stores_key_at_end(c.node))
    return match_orphaned_keys(c);
  const bool does_harm = c.loses_named_key() || (c.leaves_slot_unowned() && !c.peer_claims_slot());
  if (c.peer.empty() || !does_harm) return {};
  return c.match("A master yields a slot", "{}", describe_release(c));
}

}  // namespace slotlab::cause
