// Recognizes a change that harmless runs have too, but that can have done the damage in this run.
//
// A Candidate `c` is one change of a run of the model or of binaries, such as "`c.node` replaces
// `c.peer`". The violation concerns a slot, and may also name a key and a lost write of it. A
// change loses the key if it deletes it, or lets a node serve it that lacks it. c.match() makes the
// result from a title, with a reference to the documentation if there is any, and a sentence.
#include "tools/analysis/cause/mechanisms/claims.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

constexpr Mechanism kFixUnderTraffic{"fix closes a slot while clients write", see_finding(5)};
constexpr Mechanism kVolatileKey{"A node restarts without a key"};

// Whether `c.node` may end with a copy of the key that clients cannot reach. Only the model sees
// the keys at all times, so only there can this be ruled out.
bool may_keep_unreachable_key(const Candidate& c) {
  return !c.is_model_run() || !c.violation_names_key() || c.stores_key_at_end(c.node);
}

// In the next four functions, the replica `c.node` replaces its master `c.peer`.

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

OptionalMatch match_missed_open_slot(const Candidate& c) {
  if (!c.violation_names_key()) return {};
  if (lacks_importing_state(c) && may_keep_unreachable_key(c))
    return c.match(
        kMissedImport,
        "{node} replaces {peer} without its importing state, so clients cannot reach {key}.");
  // A missed migrating state matters only if a client uses a key that has already moved. On
  // binaries, only a lost write is evidence of that.
  const bool may_be_used = c.is_model_run() || c.damage.lost_write;
  const bool lacks_migrating_state = c.is_migrating(c.peer_view) && !c.is_migrating(c.view_after);
  if (lacks_migrating_state && may_be_used && c.takes_slot(c.damage.slot))
    return c.match({"A node is promoted without the migrating state", kSeeCampaignPage},
                   "{node} is promoted without the migrating state of {peer}, so it replies nil "
                   "instead of ASK for the keys that have moved.");
  return {};
}

Match match_missed_slot(const Candidate& c) {
  std::string reason = describe_reverted_view(c);  // "B1 lists A as the owner again after ..."
  if (reason.empty()) reason = c.format("{node} has not heard that {peer} owns {slot}");
  if (c.violation_names_key() && c.node_deletes_key())
    return c.match(kMissedSlot, "{}, so it deletes the key when it is promoted.", reason);
  return c.match(kMissedSlot, "{}, and is promoted without the slot.", reason);
}

OptionalMatch match_risky_promotion(const Candidate& c) {
  if (auto match = match_missed_open_slot(c)) return match;
  // The slot is the master's if the master says so, or if the replica has earlier listed it so.
  const bool should_inherit_slot = c.peer_claims_slot() || has_listed_master_as_owner(c);
  if (should_inherit_slot && !c.takes_slot(c.damage.slot)) return match_missed_slot(c);
  return match_missed_data(c);
}

// Says why `c.peer` has no claim although `c.node` has assigned the slot to it.
std::string describe_missing_claim(const Candidate& c) {
  if (c.has_claimed_before(c.peer)) return "no longer claims it";
  std::string reasons;
  const Candidate end = c.at_end_of_run();
  const Change* const abort = end.find_prior_for_slot(c.peer, Kind::import_abort);
  const Change* const request = end.find_prior_request(c.peer, {"SETSLOT STABLE", "SETSLOT NODE"});
  if (has_reason(abort, Reason::command) && request) {
    const std::string step = request->step.empty() ? "" : " (" + request->step + ")";
    reasons += c.format("; {}{} has aborted the import", request->name_command(), step);
  }
  if (const Change* const promotion = end.find_prior_failover_of(c.peer))
    reasons +=
        c.format("; {peer} {}, and {} inherits only what {peer} owned",
                 promotion->is_peer_down ? "crashes" : "is replaced", mention(promotion->node));
  if (reasons.empty()) reasons = ", so no node claims it";
  return (c.is_peer_down ? "is down and has not taken it" : "has not taken it") + reasons;
}

// `c.node` gives up the slot, and lists no owner for it.
OptionalMatch match_dropped_slot(const Candidate& c) {
  const bool is_taken = find_final_claimant(*c.history, c.damage.slot) != nullptr;
  // redis-cli --cluster fix deletes a slot and adds it again. Only the model records the brief gap.
  if (c.reason == Reason::fix_tool && c.is_model_run() && is_taken) return {};
  return c.match(
      "A master gives up a slot without a new owner",
      c.is_caused_by_command() ? "{Command} makes {node} drop {slot}{}." : "{node} drops {slot}{}.",
      is_taken ? "" : ", and no other node takes it");
}

// `c.node` gives up the slot because it learns of the `promotion` of `c.peer`.
OptionalMatch match_release_after_failover(const Candidate& c, const Change& promotion) {
  const bool is_also_promoted = is_promotion(c.find_prior_claim(c.node));
  if (is_also_promoted && !promotion.replaces(c.node))
    return c.match("Two replicas are promoted in one shard",
                   "{node} and {peer} are both promoted. {}", describe_release(c));
  if (!node_acks_write_after_peer_claims(c)) return {};
  return c.match("A replaced master accepts writes",
                 "{peer} replaces {node}, which accepts writes until it learns of this.");
}

// `c.peer` takes the slot, `c.node` still acknowledges a write, and only then gives up the slot.
bool drops_late_write(const Candidate& c) {
  if (!node_acks_write_after_peer_claims(c)) return false;
  return !c.is_model_run() || c.damage.lost_write->time <= c.time;  // Binaries lack exact times.
}

// `c.node` gives up the slot, and lists it under `c.peer`.
OptionalMatch match_risky_release(const Candidate& c) {
  if (c.peer.empty()) return match_dropped_slot(c);
  const Change* const claim = find_peer_claim_after_own(c);
  if (is_promotion(claim)) return match_release_after_failover(c, *claim);
  if (c.peer_claims_slot()) {  // The slot has an owner, so only data can be lost.
    if (!c.loses_key() && !drops_late_write(c)) return {};
    return c.match("A slot changes its owner without its keys", "{}", describe_release(c));
  }
  const bool is_taken_later =
      c.find_later([&](const Change& each) { return each.is(Kind::gain, c.damage.slot); });
  if (!c.loses_key() && is_taken_later) return {};  // Neither a key nor the slot is lost.
  if (c.reason == Reason::command)
    return c.match("SETSLOT gives a slot to a node that does not take it",
                   "{Command} makes {node} give {slot} to {peer}, but {peer} {}.",
                   describe_missing_claim(c));
  return c.match("A master yields to a claim that is no longer made", "{}", describe_release(c));
}

OptionalMatch match_aborted_import(const Candidate& c) {
  if (!c.loses_key() || !may_keep_unreachable_key(c)) return {};
  if (c.reason == Reason::fix_tool)
    return c.match(kFixUnderTraffic,
                   "fix closes {slot} before it has moved the keys from {node} to {peer}. In "
                   "between, clients use {peer}, which lacks them.");
  return c.match("An import ends and leaves keys behind",
                 "{node} stops importing {slot} without taking it, and keeps {key}.");
}

OptionalMatch match_aborted_migration(const Candidate& c) {
  if (!c.loses_key()) return {};
  if (c.reason != Reason::fix_tool)
    return c.match("A migration ends and leaves keys behind",
                   "{node} stops migrating {slot}, and no longer redirects to {key} on {peer}.");
  if (!c.stores_key_at_end(c.peer)) return {};  // fix may go on to move the key back.
  return c.match(kFixUnderTraffic,
                 "{Command} clears the migrating state of {node} while {key} is on {peer}, so "
                 "{node} replies nil instead of ASK.");
}

// `c.node` migrates the slot to `c.peer`, which migrates another slot to `c.node`.
OptionalMatch match_opposite_migrations(const Candidate& c) {
  if (!c.peer_view || c.violation_names_key()) return {};  // A deadlock explains no lost key.
  for (const protocol::OpenSlot& open : c.peer_view->myself().migrating) {
    if (open.id != c.self_after().id || open.slot == c.damage.slot) continue;
    return c.match(
        {"Two masters migrate slots to each other", see_finding(13)},
        "{node} and {peer} each block in a MIGRATE, so neither can answer that of the other.");
  }
  return {};
}

Match match_restart_without_key(const Candidate& c) {
  const bool serves_slot = is_claimed(c.view_after, c.damage.slot) || c.is_importing(c.view_after);
  // On binaries, the key may instead never have reached the disk, so no reason is given.
  if (c.is_model_run() && c.self_after().master && !serves_slot)
    return c.match(kVolatileKey,
                   "{node} deletes {key} at startup, because its nodes.conf shows it neither "
                   "owning nor importing {slot}.");
  return c.match(kVolatileKey, "{node} restarts without {key}.");
}

}  // namespace

OptionalMatch match_risk(const Candidate& c) {
  if (c.kind == Kind::promotion) return match_risky_promotion(c);
  if (c.kind == Kind::release) return match_risky_release(c);
  if (c.kind == Kind::import_abort) return match_aborted_import(c);
  if (c.kind == Kind::migration_abort) return match_aborted_migration(c);
  const bool migrates_to_itself = c.kind == Kind::migration && c.peer == c.node;
  if (migrates_to_itself && c.violation_names_key() && !c.stores_key_at_end(c.node))
    return c.match(
        "A node migrates a slot to itself",
        "{node} is migrating {slot} to itself, so it does not redirect for a key that has moved.");
  if (c.kind == Kind::migration || c.kind == Kind::blocked_migrate)
    return match_opposite_migrations(c);
  if (!c.violation_names_key() || !c.loses_key()) return {};
  if (c.kind == Kind::deletion && c.reason == Reason::restart) return match_restart_without_key(c);
  if (c.kind != Kind::request) return {};
  return c.match("A command deletes a key", "{node} receives {}.", c.name_command());
}

}  // namespace slotlab::cause
