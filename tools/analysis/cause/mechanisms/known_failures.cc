// Recognizes the step at which a known failure happens; most are in docs/findings.md. For example,
// if the change `c` promotes A1 before it has ever synced with A, the match is finding 9.
// c.has_key() and c.has_slot() test whether `c` affects the key or the slot of the violation.
// `before` and `after` are the views of `c.node`. kCampaign refers to docs/campaign.md.
#include <algorithm>

#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

// Valkey logs a cancelled atomic migration as a timeout of its write pause, within this time.
constexpr sim::Duration kCancelToLogWindow = sim::seconds(1);
// The destination's claim belongs to the cancelled migration if it comes at most this long after
// the cancellation. A write after the claim is further evidence, and allows the longer window.
constexpr sim::Duration kCancelToClaimWindow = sim::milliseconds(600);
constexpr sim::Duration kLongCancelToClaimWindow = sim::seconds(60);

constexpr Mechanism kPowerLoss{"A power loss undoes SETSLOT", kCampaign};
constexpr Mechanism kAtomicDeadlock{"MIGRATE and an atomic migration block each other",
                                    finding(12)};

// Whether `c.node` has left a master that still has slots, without a command.
bool is_replica_migration(const Candidate& c) {
  const Change* const move = c.find_last(c.node, Kind::follow);
  const auto* const old_master = move->after->find_node(move->before->myself().master_id);
  return move->reason == Reason::other && old_master && !old_master->slots.empty();
}

// `c.node` replaces its master `c.peer`.
// SOURCE: Redis 7.0.15, clusterHandleSlaveFailover; Valkey 9.1.0, clusterFailoverReplaceYourPrimary
OptionalMatch match_faulty_promotion(const Candidate& c) {
  if (c.sync == Change::Sync::new_shard && c.has_key()) {  // no sync since it joined the shard
    std::string text =
        c.format("{node} is promoted before its first sync with {peer}, so it lacks {key}.");
    if (c.reason == Reason::manual || c.reason == Reason::old_votes)
      return c.match({"A manual failover promotes an empty replica", finding(4)},
                     "{} The manual failover does not wait for the sync.", text);
    if (is_replica_migration(c))
      text = c.format("Replica migration moves {node} to {peer}. ") + text;
    return c.match({"A replica is promoted before its first sync", finding(9)}, "{}", text);
  }
  if (c.reason == Reason::old_votes && !c.is_about_key() && c.has_slot())
    return c.match(
        kOldVotes,
        "{node} replaces {peer} with the votes and the config epoch {} of an earlier election.",
        get_epoch(c));
  if (!c.misses_import() || !c.has_key()) return {};
  if (c.deletes_key())
    return c.match(
        kMissedImport,
        "{node} has missed SETSLOT IMPORTING, so it deletes {key} when it replaces {peer}.");
  return c.match(
      kMissedImport,
      "{node} replaces {peer} without its importing state for {slot}, and without {key}.");
}

// The master `c.node` becomes a replica of `c.peer`.
OptionalMatch match_demotion(const Candidate& c) {
  if (c.has_slot() && c.has_key())
    return c.match({"An importing master loses its last slot", kCampaign},
                   "{node} becomes a replica of {peer} while it imports {slot}. The full sync "
                   "discards the keys that it has imported.");
  const Change* const reset = c.find_last(c.peer, Kind::detachment);  // as by CLUSTER RESET
  const bool is_detached = is_after(reset, c.find_last(c.peer, Kind::follow));
  if (!is_detached || reset->peer != c.node || c.reason == Reason::command) return {};
  return c.match({"A master follows its replica after a reset", kCampaign},
                 "{peer} becomes a master without a failover, and keeps its shard ID and its own "
                 "config epoch {}. {node} takes that for a failover, and becomes its replica.",
                 c.peer_view->myself().epoch);
}

// `c.node` lists `c.peer` with a greater config epoch than `c.peer` has ever had.
OptionalMatch match_foreign_epoch(const Candidate& c) {
  // This needs the true epoch of the peer, which the nodes.conf of a replica does not show.
  if (c.reason == Reason::command || !c.peer_view || c.peer_view->myself().replica) return {};
  // Slightly later changes count too, because Valkey can send a new epoch before saving it.
  protocol::Epoch greatest = c.peer_view->myself().epoch;
  for (const Change& each : c.history->changes()) {
    if (each.node != c.peer || each.time > c.time + kMaxReplyLatency || !each.after) continue;
    greatest = std::max({greatest, each.before->myself().epoch, get_epoch(each)});
  }
  const protocol::NodeLine* const listed = c.find_listed_owner();
  if (listed == nullptr || listed->epoch <= greatest) return {};
  for (const History::Node& other : c.history->nodes()) {
    const bool is_foreign = other.cluster != c.history->find_node(c.node)->cluster;
    if (!is_foreign || !other.view || other.view->myself().epoch != listed->epoch) continue;
    return c.match({"A node is listed with the epoch of another cluster", kCampaign},
                   "{node} lists {peer} with config epoch {}, which is that of {}, a node of "
                   "another cluster. An old claim of {peer} then wins, and {node} gives up {slot}.",
                   listed->epoch, mention(other.name));
  }
  return {};
}

// redis-cli --cluster fix makes `c.peer` claim the slot.
// SOURCE: Redis 7.0.15, clusterManagerFixOpenSlot in src/redis-cli.c.
OptionalMatch match_claim_by_fix(const Candidate& c) {
  const Change* const claim = c.find_new_claim();  // of `c.peer`, if later than that of `c.node`
  if (!has_reason(claim, Reason::fix)) return {};
  if (!c.is_migrating(c.before) && !c.is_importing(claim->before))
    return c.match({"fix takes the slots of a running master", kCampaign},
                   "{node} is serving {slot} when fix reassigns it. {}", describe_yield(c));
  if (!c.has_key()) return {};
  return c.match({"fix bumps the epoch before it moves the keys", finding(1)}, "{}",
                 describe_yield(c));
}

// `c.node`, the source of an atomic migration, has acknowledged a write that the destination lacks.
OptionalMatch match_write_during_handoff(const Candidate& c) {
  const Change* const claim = c.find_new_claim();
  if (!has_reason(claim, Reason::atomic) || !c.has_acknowledged(c.node)) return {};
  const auto precedes_write = [&](const Change* change) {
    return is_after(change, c.find_claim(c.node)) && change->time <= c.damage.write->time;
  };
  const Change* const timeout = c.find_last(c.node, Kind::pause_timeout);
  const Change* const cancel = c.find_request(c.node, {"MIGRATION CANCEL", "CANCELSLOTMIGRATIONS"});
  const bool is_cancelled = timeout && cancel && cancel->time + kCancelToLogWindow >= timeout->time;
  if (precedes_write(timeout) && !is_cancelled) {
    const bool is_blocked = !claim->before->myself().migrating.empty();
    return c.match(is_blocked ? kAtomicDeadlock : kPauseTimeout,
                   "{node} pauses writes to hand {slot} to {peer}{}. The pause times out, and "
                   "{peer} takes the slot without later writes.",
                   is_blocked ? ", which is blocked in a MIGRATE" : "");
  }
  const auto window = c.has_write_after_claim() ? kLongCancelToClaimWindow : kCancelToClaimWindow;
  if (precedes_write(cancel) && claim->time <= cancel->time + window)
    return c.match({"An atomic migration is cancelled after the handoff", kCampaign},
                   "{node} has already granted {slot} when the migration is cancelled. {}",
                   describe_yield(c));
  if (!c.has_write_after_claim()) return {};
  return c.match("The source of an atomic migration accepts writes after the handoff",
                 "{node} has ended the write pause of the atomic migration. {}", describe_yield(c));
}

// `c.peer` has replaced the source of a migration, and `c.node` is in the destination's shard.
OptionalMatch match_failover_of_source(const Candidate& c) {
  const Change* const promotion = c.find_last(c.peer, Kind::promotion);
  if (promotion == nullptr || promotion->shard == c.shard) return {};
  if (const Change* const gain = c.find_last_gain(); gain && gain->shard == c.shard) {
    if (promotion == c.find_claim(c.peer))
      return c.match(
          {"The source's replica is promoted before it learns of the migration", kCampaign}, "{}",
          describe_yield(c));
    if (!c.peer_claims() && c.reason != Reason::command)
      return c.match({"A node assigns a migrated slot to the source's successor", finding(16)},
                     "{}", describe_yield(c));
  }
  const Change* const claim = c.find_new_claim();
  const bool is_from_old_master = is_after(claim, promotion) && claim->peer == promotion->peer;
  if (!is_from_old_master || claim->reason != Reason::other) return {};
  return c.match("The source's successor takes back a migrated slot",
                 "{peer} lists {slot} under its old master {}, and takes it over when {} becomes "
                 "its replica. {}",
                 mention(claim->peer), mention(claim->peer), describe_yield(c));
}

// Two shards have imported the slot at the same time, from one source that still owned it.
OptionalMatch match_concurrent_imports(const Candidate& c) {
  const auto opens = [&](const Change& each) {
    return each.kind == Kind::import && c.has_slot(each);
  };
  const Change* const second = c.find_last(opens);
  const Change* const first =
      c.find_last([&](const Change& each) { return opens(each) && &each != second; });
  if (first == nullptr || first->shard == second->shard) return {};
  if (first->peer != second->peer || !is_claimed(second->peer_view, c.damage.slot)) return {};
  const bool has_first_ended = std::any_of(first, second, [&](const Change& each) {
    return c.has_slot(each) && (each.kind == Kind::import_abort || each.kind == Kind::release);
  });
  if (has_first_ended) return {};
  const bool yields = c.kind == Kind::release && !c.peer.empty();
  return c.match({"Two migrations move the same slot", finding(15)},
                 "Both {} and {} import {slot}. One gets the keys, and the other the slot.{}",
                 first->node, second->node, yields ? " " + describe_yield(c) : "");
}

// `c.peer` completes an import too early, or after `c.node` has imported the same slot.
OptionalMatch match_faulty_import(const Candidate& c) {
  const Change* const claim = c.find_new_claim();
  if (!has_reason(claim, Reason::import)) return {};
  const Change* const heartbeat = c.find_last(c.peer, Kind::unprompted_claim);
  if (c.has_key() && is_after(heartbeat, c.find_last(c.peer, Kind::import)))
    return c.match({"A heartbeat ends an import", kCampaign},
                   "{peer} ends its import without SETSLOT NODE, because a heartbeat of the source "
                   "does not claim the slot. {}",
                   describe_yield(c));
  const Change* const own = c.find_claim(c.node);
  if (own == nullptr || own->peer != claim->peer) return {};
  return c.match("An open import takes a slot that has moved to a third node",
                 "{node} takes {slot} from {}, from which {peer} is also importing it. {}",
                 mention(own->peer), describe_yield(c));
}

// `c.node` gives up the slot, and lists it under `c.peer`.
OptionalMatch match_faulty_release(const Candidate& c) {
  if (auto match = match_foreign_epoch(c)) return match;
  if (c.reason == Reason::power_loss)
    return c.match(
        kPowerLoss,
        "{node} forgets that it owns {slot}, because it has not synced nodes.conf to disk.");
  if (c.reason == Reason::unclaimed && c.find_claim(c.node))  // It saw the owner drop the slot.
    return c.match("A node accepts any claim to a slot that was dropped", "{}", describe_yield(c));
  if (auto match = match_undone_claim(c)) return match;
  if (auto match = match_claim_by_fix(c)) return match;
  if (auto match = match_write_during_handoff(c)) return match;
  if (auto match = match_failover_of_source(c)) return match;
  if (c.is_about_key() && !c.has_key()) return {};  // The key was not lost with the slot.
  if (auto match = match_concurrent_imports(c)) return match;
  return match_faulty_import(c);
}

// `c.node` stops importing or migrating the slot, and the owner stays the same.
OptionalMatch match_faulty_abort(const Candidate& c) {
  if (!c.has_key()) return {};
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
  const Change* const claim = c.find_claim(c.node);
  const Change* const job = c.find_last(c.node, Kind::atomic_import);
  const std::optional<AcknowledgedWrite>& write = c.damage.write;
  if (!c.has_key() || !write || !job || !has_reason(claim, Reason::atomic)) return {};
  if (write->node != claim->peer || write->time < job->time) return {};
  const std::string database = printable(c.args[0]), value = quote_input(c.args[1]);
  const std::vector<std::string>& read_and_expected = c.violation->values;
  if (read_and_expected.size() != 2 || read_and_expected.back() != value) return {};
  const Change* const end = c.find_last(c.node, Kind::snapshot_end);
  const char* const when =
      end && write->time < end->time ? "during the snapshot" : "before the end";
  return c.match("An atomic migration applies a write to another database",
                 "{} acknowledges the write of {key} {} of the atomic migration to {node}. It does "
                 "not reach database 0 of {node}: the value {} is now in database {}.",
                 mention(claim->peer), when, value, database);
}

}  // namespace

OptionalMatch match_known_failure(const Candidate& c) {
  if (c.kind == Kind::promotion) return match_faulty_promotion(c);
  if (c.kind == Kind::follow && c.before->myself().master) return match_demotion(c);
  if (c.kind == Kind::release) return match_faulty_release(c);
  if (c.kind == Kind::import_abort || c.kind == Kind::migration_abort) return match_faulty_abort(c);
  if (c.kind == Kind::other_database) return match_misplaced_write(c);
  if (c.kind != Kind::block || c.reason != Reason::atomic) return {};
  return c.match(kAtomicDeadlock,
                 "{peer} has paused writes until {node} completes an atomic migration, but {node} "
                 "is blocked until {peer} stores the key.");
}

}  // namespace slotlab::cause
