// Recognizes the change at which a known failure happens. The last function selects by its kind.
//
// A Candidate `c` is one change of a run, such as "`c.node` gives up the slot to `c.peer`". The
// slot and the key are those of the violation. A change loses the key if it deletes it, or lets a
// node serve it that lacks it. A claim is a change by which a node takes the slot. c.find_prior*()
// returns the latest such change before `c`, or null, which is_after() takes as the start of the
// run. c.match() takes a title, with a reference to the documentation if any, and a sentence.
#include <algorithm>

#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "tools/analysis/cause/mechanisms/claims.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

constexpr Mechanism kPowerLoss{"A power loss undoes SETSLOT", kSeeCampaignPage};
constexpr Mechanism kAtomicDeadlock{"MIGRATE and an atomic migration block each other",
                                    see_finding(12)};

// Whether `c.node` has left a master that still has slots, without a command.
bool is_replica_migration(const Candidate& c) {
  const Change* const move = c.find_prior(c.node, Kind::follow);
  if (move == nullptr || !move->is_unprompted()) return false;
  const auto* const old_master = move->view_after->find_node(move->self_before().master_id);
  return old_master && !old_master->slots.empty();
}

// `c.node` joins the shard of `c.peer`, and replaces that master before any sync.
Match match_promotion_before_sync(const Candidate& c) {
  std::string text =
      c.format("{node} is promoted before its first sync with {peer}, so it lacks {key}.");
  // Reusing the votes of an earlier election usually follows repeated manual failovers.
  if (c.reason == Reason::manual || c.reason == Reason::old_votes)
    return c.match({"A manual failover promotes an empty replica", see_finding(4)},
                   "{} The manual failover does not wait for the sync.", text);
  if (is_replica_migration(c)) text = c.format("Replica migration moves {node} to {peer}. ") + text;
  return c.match({"A replica is promoted before its first sync", see_finding(9)}, "{}", text);
}

// `c.node` replaces its master `c.peer`.
// SOURCE: Redis 7.0.15, clusterHandleSlaveFailover; Valkey 9.1.0, clusterFailoverReplaceYourPrimary
OptionalMatch match_faulty_promotion(const Candidate& c) {
  const bool awaits_first_sync = c.sync == Sync::new_shard;
  if (awaits_first_sync && c.loses_key()) return match_promotion_before_sync(c);
  // Old votes lose a key only when the failover is undone, which match_undone_claim() reports.
  if (c.reason == Reason::old_votes && !c.violation_names_key() && c.takes_slot(c.damage.slot))
    return c.match(
        kOldVotes,
        "{node} replaces {peer} with the votes and the config epoch {} of an earlier election.",
        c.epoch_after());
  if (!lacks_importing_state(c) || !c.loses_key()) return {};
  const char* const text =
      c.node_deletes_key()
          ? "{node} has missed SETSLOT IMPORTING, so it deletes {key} when it replaces {peer}."
          : "{node} replaces {peer} without its importing state for {slot}, and without {key}.";
  return c.match(kMissedImport, text);
}

// The master `c.node` becomes a replica of `c.peer`.
OptionalMatch match_demotion(const Candidate& c) {
  if (c.is_importing(c.view_before) && c.loses_key())
    return c.match({"An importing master loses its last slot", kSeeCampaignPage},
                   "{node} becomes a replica of {peer} while it imports {slot}. The full sync "
                   "discards the keys that it has imported.");
  const Change* const reset = c.find_prior(c.peer, Kind::detachment);  // as by CLUSTER RESET
  if (reset == nullptr || reset->old_master() != c.node) return {};
  const bool has_peer_rejoined = is_after(c.find_prior(c.peer, Kind::follow), reset);
  if (has_peer_rejoined || c.reason == Reason::command) return {};
  return c.match({"A master follows its replica after a reset", kSeeCampaignPage},
                 "{peer} becomes a master without a failover, and keeps its shard ID and its own "
                 "config epoch {}. {node} takes that for a failover, and becomes its replica.",
                 c.peer_view->myself().epoch);
}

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

// redis-cli --cluster fix makes `c.peer` claim the slot.
// SOURCE: Redis 7.0.15, clusterManagerFixOpenSlot in src/redis-cli.c.
OptionalMatch match_claim_by_fix(const Candidate& c) {
  const Change* const claim = find_peer_claim_after_own(c);
  if (!has_reason(claim, Reason::fix_tool)) return {};
  const bool was_open = c.is_migrating(c.view_before) || c.is_importing(claim->view_before);
  if (!was_open)
    return c.match({"fix takes the slots of a running master", kSeeCampaignPage},
                   "{node} is serving {slot} when fix reassigns it. {}", describe_release(c));
  if (!c.loses_key()) return {};
  return c.match({"fix bumps the epoch before it moves the keys", see_finding(1)}, "{}",
                 describe_release(c));
}

// Whether `change` comes after `c.node` gets the slot, and before it acknowledges the lost write.
bool precedes_lost_write(const Candidate& c, const Change& change) {
  const auto& write = c.damage.lost_write;
  return write && is_after(&change, c.find_prior_claim(c.node)) && change.time <= write->time;
}

// Whether a timeout has ended the write pause of `c.node`. `cancel` may be null.
bool has_pause_timed_out(const Candidate& c, const Change* cancel) {
  const Change* const timeout = c.find_prior(c.node, Kind::pause_timeout);
  if (timeout == nullptr || !precedes_lost_write(c, *timeout)) return false;
  // Valkey also logs a timeout right after a migration is cancelled.
  return cancel == nullptr || timeout->time > cancel->time + sim::seconds(1);
}

// Estimates whether the destination's `claim` ends the cancelled migration, and not a later one.
bool ends_cancelled_migration(const Candidate& c, const Change& claim, const Change& cancel) {
  // A prompt claim belongs to the cancelled migration. So does a much later one if the source still
  // acknowledges writes, since a second migration would have paused them. The limits are heuristic.
  const bool still_writes = node_acks_write_after_peer_claims(c);
  return claim.time <= cancel.time + (still_writes ? sim::seconds(60) : sim::milliseconds(600));
}

// In an atomic migration, the source `c.node` must pause writes until the destination `c.peer` has
// taken the slot. Here it resumes too early, and acknowledges a write that the destination lacks.
OptionalMatch match_write_during_handoff(const Candidate& c) {
  const Change* const claim = find_peer_claim_after_own(c);
  if (!has_reason(claim, Reason::atomic_migration) || !c.find_lost_write_on(c.node)) return {};
  const Change* const cancel =
      c.find_prior_request(c.node, {"MIGRATION CANCEL", "CANCELSLOTMIGRATIONS"});
  if (has_pause_timed_out(c, cancel)) {
    // No view shows that the destination is blocked in MIGRATE, so a migrating slot stands for it.
    const bool is_blocked = !claim->self_before().migrating.empty();
    return c.match(is_blocked ? kAtomicDeadlock : kPauseTimeout,
                   "{node} pauses writes to hand {slot} to {peer}{}. The pause times out, and "
                   "{peer} takes the slot without later writes.",
                   is_blocked ? ", which is blocked in a MIGRATE" : "");
  }
  if (cancel && precedes_lost_write(c, *cancel) && ends_cancelled_migration(c, *claim, *cancel))
    return c.match({"An atomic migration is cancelled after the handoff", kSeeCampaignPage},
                   "{node} has already granted {slot} when the migration is cancelled. {}",
                   describe_release(c));
  if (!node_acks_write_after_peer_claims(c)) return {};
  return c.match("The source of an atomic migration accepts writes after the handoff",
                 "{node} has ended the write pause of the atomic migration. {}",
                 describe_release(c));
}

// The slot migrates from a source to the shard of `c.node`, and `c.peer` replaces that source.
// There are three ways in which the node then gives the slot to the peer.
OptionalMatch match_failover_of_source(const Candidate& c) {
  const Change* const promotion = c.find_prior(c.peer, Kind::promotion);
  if (promotion == nullptr || promotion->shard == c.shard) return {};
  const Change* const last_move = c.find_prior_gain_by_any_master();  // of the slot
  const bool has_migrated_here = last_move && last_move->shard == c.shard;
  // 1. The peer still lists the slot under the source when it is promoted, and so inherits it.
  const bool is_promoted_with_slot = c.find_prior_claim(c.peer) == promotion;
  if (has_migrated_here && is_promoted_with_slot)
    return c.match(
        {"The source's replica is promoted before it learns of the migration", kSeeCampaignPage},
        "{}", describe_release(c));
  // 2. The node lists the slot under the peer, without a claim of the peer or a command.
  if (has_migrated_here && !c.peer_claims_slot() && c.reason != Reason::command)
    return c.match({"A node assigns a migrated slot to the source's successor", see_finding(16)},
                   "{}", describe_release(c));
  // 3. The peer takes the slot from the source only after its promotion.
  const std::string& source = promotion->old_master();
  const Change* const claim = find_peer_claim_after_own(c);
  const bool takes_it_afterwards = claim && is_after(claim, promotion) && claim->is_unprompted();
  if (!takes_it_afterwards || claim->old_owner() != source) return {};
  return c.match("The source's successor takes back a migrated slot",
                 "{peer} lists {slot} under its old master {}, and takes it over when {} becomes "
                 "its replica. {}",
                 mention(source), mention(source), describe_release(c));
}

// Before `c`, two shards import the slot at the same time. The peer of an import is its source.
OptionalMatch match_concurrent_imports(const Candidate& c) {
  const auto opens = [&](const Change& each) { return each.is(Kind::import, c.damage.slot); };
  const Change* const second = c.find_prior(opens);
  const Change* const first =
      c.find_prior([&](const Change& each) { return opens(each) && &each != second; });
  if (!first || !second || first->shard == second->shard) return {};
  const bool source_still_owns = is_claimed(second->peer_view, c.damage.slot);
  if (first->peer != second->peer || !source_still_owns) return {};
  const auto closes = [&](const Change& each) {
    return each.is(Kind::import_abort, c.damage.slot) || each.is(Kind::release, c.damage.slot);
  };
  // Both point into the history. If any node closes the slot between them, they do not overlap.
  if (std::any_of(first, second, closes)) return {};
  const bool yields = c.kind == Kind::release && !c.peer.empty();
  return c.match({"Two migrations move the same slot", see_finding(15)},
                 "Both {} and {} import {slot}. One gets the keys, and the other the slot.{}",
                 mention(first->node), mention(second->node),
                 yields ? " " + describe_release(c) : "");
}

// `c.peer` completes an import too early, or after `c.node` has imported the same slot.
OptionalMatch match_faulty_import(const Candidate& c) {
  const Change* const claim = find_peer_claim_after_own(c);
  if (!has_reason(claim, Reason::setslot_import)) return {};
  const Change* const heartbeat = c.find_prior(c.peer, Kind::claim_by_heartbeat);
  const bool ends_by_heartbeat = is_after(heartbeat, c.find_prior(c.peer, Kind::import));
  if (ends_by_heartbeat && c.loses_key())
    return c.match({"A heartbeat ends an import", kSeeCampaignPage},
                   "{peer} ends its import without SETSLOT NODE, because a heartbeat of the source "
                   "does not claim the slot. {}",
                   describe_release(c));
  const Change* const own = c.find_prior_claim(c.node);
  const bool have_same_source = own && own->old_owner() == claim->old_owner();
  if (!have_same_source) return {};
  return c.match("An open import takes a slot that has moved to a third node",
                 "{node} takes {slot} from {}, from which {peer} is also importing it. {}",
                 mention(own->old_owner()), describe_release(c));
}

// `c.node` gives up the slot, and lists it under `c.peer`. The first match wins. Faults of the
// node itself come first, because with one of those it does not matter how the peer's claim arose.
OptionalMatch match_faulty_release(const Candidate& c) {
  if (auto match = match_foreign_epoch(c)) return match;
  if (c.reason == Reason::power_loss)
    return c.match(
        kPowerLoss,
        "{node} forgets that it owns {slot}, because it has not synced nodes.conf to disk.");
  // The node has seen an owner drop the slot and has then taken it, but still accepts any claim.
  if (c.reason == Reason::any_claim_wins && c.find_prior_claim(c.node))
    return c.match("A node accepts any claim to a slot that was dropped", "{}",
                   describe_release(c));
  if (auto match = match_undone_claim(c)) return match;
  if (auto match = match_claim_by_fix(c)) return match;
  if (auto match = match_write_during_handoff(c)) return match;
  if (auto match = match_failover_of_source(c)) return match;
  if (c.violation_names_key() && !c.loses_key()) return {};  // The key is lost elsewhere.
  if (auto match = match_concurrent_imports(c)) return match;
  return match_faulty_import(c);
}

// `c.node` stops importing or migrating the slot, and the owner stays the same.
OptionalMatch match_faulty_abort(const Candidate& c) {
  if (!c.loses_key()) return {};
  const bool was_importing = c.kind == Kind::import_abort;
  if (c.reason == Reason::power_loss)
    return c.match(
        kPowerLoss,
        "{node} forgets the {} state of {slot}, because it has not synced nodes.conf to disk.",
        was_importing ? "importing" : "migrating");
  return was_importing ? match_concurrent_imports(c) : std::nullopt;
}

// The lost write has ended up in another database of `c.node`, which was importing the slot
// atomically when the source acknowledged that write.
OptionalMatch match_misplaced_write(const Candidate& c) {
  const Change* const claim = c.find_prior_claim(c.node);
  const Change* const job = c.find_prior(c.node, Kind::atomic_import);
  const std::optional<AcknowledgedWrite>& write = c.damage.lost_write;
  if (!c.loses_key() || !write || !job || !has_reason(claim, Reason::atomic_migration)) return {};
  if (write->node != claim->old_owner() || write->time < job->time) return {};
  const std::string value = quote_input(c.value);  // A Violation stores its values in this form.
  const std::vector<std::string>& read_and_expected = c.violation->values;
  const bool is_expected_value = read_and_expected.size() == 2 && read_and_expected[1] == value;
  if (!is_expected_value) return {};
  const Change* const end = c.find_prior(c.node, Kind::snapshot_end);
  const char* const when =
      end && write->time < end->time ? "during the snapshot" : "before the end";
  return c.match("An atomic migration applies a write to another database",
                 "{} acknowledges the write of {key} {} of the atomic migration to {node}. It does "
                 "not reach database 0 of {node}: the value {} is now in database {}.",
                 mention(claim->old_owner()), when, value, printable(c.database));
}

}  // namespace

OptionalMatch match_known_failure(const Candidate& c) {
  if (c.kind == Kind::promotion) return match_faulty_promotion(c);
  if (c.kind == Kind::follow && c.self_before().master) return match_demotion(c);
  if (c.kind == Kind::release) return match_faulty_release(c);
  if (c.kind == Kind::import_abort || c.kind == Kind::migration_abort) return match_faulty_abort(c);
  if (c.kind == Kind::other_database) return match_misplaced_write(c);
  if (c.kind != Kind::blocked_migrate || c.reason != Reason::write_pause) return {};
  return c.match(kAtomicDeadlock,
                 "{peer} has paused writes until {node} completes an atomic migration, but {node} "
                 "is blocked until {peer} stores the key.");
}

}  // namespace slotlab::cause
