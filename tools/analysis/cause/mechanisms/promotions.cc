// Explains damage by a failover: in the change `c`, the replica `c.node` replaces its master
// `c.peer`, but lacks some of its state. The slot and the key are those of the violation.
// c.find_*() returns the latest such change before `c`, or null. c.match(title, text) blames `c`.
#include "models/properties/names.h"
#include "tools/analysis/cause/mechanisms/claims.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

constexpr Mechanism kMissedImport{"A node is promoted without the importing state",
                                  see_finding(11)};

// Whether the replica has, without a command, left a previous master that still has slots.
bool is_replica_migration(const Candidate& c) {
  const Change* const move = c.find_prior(c.node, Kind::follow);
  if (move == nullptr || !move->is_unprompted()) return false;
  const auto* const old_master = move->view_after->find_node(move->self_before().master_id);
  return old_master && !old_master->slots.empty();
}

// Whether the replica has, at some earlier time, moved the slot to its master in its own view.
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

OptionalMatch match_missed_open_slot(const Candidate& c) {
  if (!c.violation_names_key()) return {};
  if (lacks_importing_state(c) && c.node_may_keep_key())
    return c.match(
        kMissedImport,
        "{node} replaces {peer} without its importing state, so clients cannot reach {key}.");
  const bool lacks_migrating_state = c.is_migrating(c.peer_view) && !c.is_migrating(c.view_after);
  if (!lacks_migrating_state || !c.takes_slot(c.damage.slot)) return {};
  // That matters only if a client uses a moved key. On binaries, only a lost write shows such use.
  if (c.is_binary_run() && !c.damage.lost_write) return {};
  return c.match({"A node is promoted without the migrating state", kSeeCampaignPage},
                 "{node} is promoted without the migrating state of {peer}, so it replies nil "
                 "instead of ASK for the keys that have moved.");
}

Match match_missed_slot(const Candidate& c) {
  std::string reason = describe_reverted_view(c);  // "B1 lists A as the owner again after ..."
  if (reason.empty()) reason = c.format("{node} has not heard that {peer} owns {slot}");
  if (c.violation_names_key() && c.node_deletes_key())
    return c.match(kMissedSlot, "{}, so it deletes the key when it is promoted.", reason);
  return c.match(kMissedSlot, "{}, and is promoted without the slot.", reason);
}

OptionalMatch match_missed_data(const Candidate& c) {
  if (!c.peer_view) return {};                  // Nothing is known about the master.
  if (c.find_lost_write_on(c.node)) return {};  // A node cannot miss its own write.
  const AcknowledgedWrite* const write = c.find_lost_write_on(c.peer);
  // A manual failover waits until a synced replica has all writes.
  const bool has_caught_up = c.reason == Reason::manual && c.sync == Sync::done;
  const bool misses_write = write && write->time <= c.time && !has_caught_up;
  if (!c.loses_key() && !misses_write) return {};
  if (c.sync == Sync::restarted)
    return c.match("A restarted replica is promoted before it has synced",
                   "{node} restarts, and replaces {peer} before it has synced {key}.");
  const Change* const gain = c.find_prior_gain_by_any_master();
  const bool came_by_migration = gain && gain->node == c.peer && !misses_write;  // not by a client
  if (came_by_migration)
    return c.match(
        {"The destination fails over before its replica has the moved keys", kSeeCampaignPage},
        "{peer} takes {slot} from {}. {node} replaces it before it has received {key}.",
        mention(gain->old_owner()));
  return c.match("A replica is promoted without a write of its master",
                 "{node} replaces {peer} before it has received the write of {key}.");
}

}  // namespace

// SOURCE: Redis 7.0.15, clusterHandleSlaveFailover; Valkey 9.1.0, clusterFailoverReplaceYourPrimary
OptionalMatch match_faulty_promotion(const Candidate& c) {
  const bool awaits_first_sync = c.sync == Sync::new_shard;
  if (awaits_first_sync && c.loses_key()) return match_promotion_before_sync(c);
  // Old votes lose a key only when the failover is undone, which undone_failover.cc reports.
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

OptionalMatch match_risky_promotion(const Candidate& c) {
  if (auto match = match_missed_open_slot(c)) return match;
  // The slot is the master's if the master says so, or if the replica has earlier listed it so.
  const bool should_inherit_slot = c.peer_claims_slot() || has_listed_master_as_owner(c);
  if (should_inherit_slot && !c.takes_slot(c.damage.slot)) return match_missed_slot(c);
  return match_missed_data(c);
}

}  // namespace slotlab::cause
