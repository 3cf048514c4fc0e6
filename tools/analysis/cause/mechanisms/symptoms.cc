// Describes the changes that show the damage without being its origin, such as "A becomes a replica
// of B and discards its own data." match_symptom() reports one as the cause if nothing better is
// known, and describe_context() adds one to another cause. Both select by the kind of the change.
//
// A Candidate `c` is one change of a run, with access to the other changes and to the violation,
// which concerns a slot and may name a key. c.match() makes a result from a title and a sentence.
#include <algorithm>

#include "models/properties/names.h"
#include "sim/base/printable.h"
#include "tools/analysis/cause/mechanisms/claims.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

constexpr Mechanism kAbortedExport{"The source misses the end of an atomic migration"};

// Whether the damage is a slot that ends without an owner, and `c.node` never claims it again.
bool leaves_slot_unowned(const Candidate& c) {
  if (c.violation_names_key()) return false;
  return !find_final_claimant(*c.history, c.damage.slot) && !c.claims_later(c.node);
}

// `c.node` gives up the slot, and lists it under `c.peer`.
OptionalMatch match_release_symptom(const Candidate& c) {
  if (c.violates(properties::kNoOrphanedKeys) && c.stores_key_at_end(c.node)) {
    const Change* const claim = find_peer_claim_after_own(c);
    if (!has_reason(claim, Reason::atomic_migration))
      return c.match("A master keeps the keys of a lost slot",
                     "{node} loses {slot} to {peer}, and does not delete its keys.");
    if (is_after(c.find_prior(c.peer, Kind::crash), claim))
      return c.match(kAbortedExport,
                     "{peer} has just completed the migration, but {node} sees only the lost "
                     "connection and aborts it, so it keeps its keys when {peer} returns.");
    return c.match(kAbortedExport,
                   "{node} has aborted the migration by the time it hears that {peer} has "
                   "completed it, and so does not delete its keys.");
  }
  if (c.peer.empty()) return {};  // match_risk() reports a slot that is dropped.
  const bool loses_slot = leaves_slot_unowned(c) && !c.peer_claims_slot();
  if (!loses_slot && !c.loses_named_key()) return {};
  return c.match("A master yields a slot", "{}", describe_release(c));
}

bool is_demoted_master(const Candidate& c) {
  return c.self_after().replica && c.find_prior([&](const Change& each) {
    return each.is(Kind::follow, c.node) && each.self_before().master;
  });
}

// Whether a master deletes the keys for another reason than the loss of their slot, and no master
// deletes them later.
bool is_last_deletion_without_release(const Candidate& c) {
  const Change* const release = c.find_prior(c.node, Kind::release);
  const bool has_just_lost_slot = release && release->time == c.time;
  if (!c.self_after().master || has_just_lost_slot) return false;
  return !c.find_later([&](const Change& each) {
    return each.kind == Kind::deletion && each.self_after().master && each.lost_keys == c.lost_keys;
  });
}

std::string describe_discard(const Candidate& c) {
  const std::string master = c.history->find_name(c.self_after().master_id);
  const Change* const promotion = c.find_prior_failover_of(c.node);
  if (promotion && promotion->node == master)
    return c.format("Replaced by its replica {}, {node} discards its own data.",
                    mention_without_role(master));
  return c.format("{node} becomes a replica of {} and discards its own data.", mention(master));
}

OptionalMatch match_deletion(const Candidate& c) {
  constexpr Mechanism kLastCopy{"The last copy of a key is deleted"};
  if (is_demoted_master(c))
    return c.match("A demoted master discards its data", "{}", describe_discard(c));
  if (!is_last_deletion_without_release(c)) return {};
  if (c.sender.empty()) return c.match(kLastCopy, "{node} deletes {key}.");
  return c.match(kLastCopy, "{node} deletes {key} on a message from {}.", mention(c.sender));
}

// `c.node` serves the key without the last write, which `c.peer` has acknowledged.
Match match_missed_write(const Candidate& c) {
  const Change* const claim = c.find_prior_claim(c.node);
  if (has_reason(claim, Reason::atomic_migration) && c.find_prior(c.peer, Kind::pause_timeout))
    return c.match(kPauseTimeout,
                   "{peer} ends its write pause and acknowledges a write, but {node} completes the "
                   "import without it.");
  return c.match("A write reaches only a node that does not serve it",
                 "The client's {} reaches only {peer}, but reads go to {node}.",
                 c.kind == Kind::missed_deletion ? "deletion" : "write");
}

// `c.node` serves the key, but `c.peer` stores it. SOURCE: Redis 7.0.15, getNodeByQuery.
OptionalMatch match_missed_key(const Candidate& c) {
  const bool is_replica = c.self_after().replica;
  if (c.is_importing(c.peer_view) && (is_replica || !c.is_migrating(c.view_after)))
    return c.match("A node replies nil instead of ASK",
                   "The key has moved to {peer}, but {} the migrating state, so it replies nil "
                   "instead of ASK.",
                   is_replica ? "a replica does not have" : c.format("{node} is not in"));
  if (!c.stores_key_at_end(c.peer)) return {};
  return c.match("A key stays on a node that does not serve it",
                 "{node} serves {slot}, but {key} is on {peer}.");
}

OptionalMatch match_permanent_crash(const Candidate& c) {
  if (c.history->is_running(*c.history->find_node(c.node))) return {};  // It has restarted.
  const bool was_owner = is_claimed(c.view_before, c.damage.slot);
  if (was_owner && c.stores_key_at_end(c.node))  // that is, when it was last running
    return c.match("A master is gone with a key", "{node} is gone with {key}.");
  if (c.violates(properties::kProcedureTerminates))
    return c.match("A procedure waits for a node that is down",
                   "The operator keeps waiting for {node}.");
  // The remaining cases explain a slot without an owner, but not a lost key.
  if (!was_owner || c.violation_names_key()) return {};
  const Change* const promotion = c.find_prior(
      [&](const Change& each) { return each.replaces(c.node) && !each.takes_slot(c.damage.slot); });
  if (promotion != nullptr)
    return c.match(kMissedSlot, "The replica {} has already replaced {node}, without the slot.",
                   mention_without_role(promotion->node));
  const bool has_replica = std::ranges::any_of(c.history->list_running(), [&](const auto* each) {
    return each->view->myself().master_id == c.self_after().id;
  });
  if (has_replica || !leaves_slot_unowned(c)) return {};
  return c.match("A master without a replica is gone", "{node} has no replica to take over.");
}

// SOURCE: Redis 7.0.15, getNodeByQuery.
std::string describe_redirection(const Candidate& c) {
  const std::string retry =
      c.reason == Reason::retry ? c.format(" The client only ever retries on {node}.") : "";
  if (c.error_code == "TRYAGAIN")
    return c.format(
        "{node} has only some keys of the multi-key command and replies TRYAGAIN, so the client "
        "starts over.{}",
        retry);
  if (c.error_code == "ASK")
    return c.format("{node} lacks the key and sends the client to {peer} with ASK.") + retry;
  // The reply is MOVED. If the peer is migrating the slot, it has sent the client here with ASK.
  if (c.is_migrating(c.peer_view) && c.is_importing(c.view_after))
    return c.format("{node} sends it back with MOVED, because no ASKING precedes the command.");
  const protocol::OpenSlot to_node{c.damage.slot, c.self_after().id};
  const bool should_be_importing =
      c.peer_view && std::ranges::count(c.peer_view->myself().migrating, to_node) > 0;
  if (should_be_importing)
    return c.format("{node} sends it back with MOVED, because it is not importing.");
  return c.format("{node} sends the client to {peer} with MOVED for {slot}.") + retry;
}

std::string describe_refused_command(const Candidate& c) {
  return c.format("The procedure stops because {} on {node} fails: {}{}", c.name_command(),
                  printable(c.error), c.error.back() == '.' ? "" : ".");
}

// The remaining helpers are those of describe_context().

// Says why `c.node` deletes its copy of the lost key, or returns "".
std::string describe_deletion_context(const Candidate& c) {
  const protocol::NodeLine& myself = c.self_after();
  const Change* const promotion = c.find_prior_failover_of(c.node);
  const bool follows_successor = promotion && promotion->self_after().id == myself.master_id;
  // A demotion is worth a sentence of its own only as the last step of a failover.
  if (is_demoted_master(c) && follows_successor) return describe_discard(c);
  if (c.reason == Reason::atomic_migration && is_last_deletion_without_release(c))
    return c.format("{node} abandons its import and deletes its copy.");
  // In a migrating slot, MIGRATE deletes the key. That is routine, unless its target is demoted.
  const auto target = std::ranges::find(myself.migrating, c.damage.slot, &protocol::OpenSlot::slot);
  if (target == myself.migrating.end()) return {};
  const bool is_demoted = c.find_later([&](const Change& each) {
    return each.kind == Kind::follow && each.self_after().id == target->id;
  });
  return is_demoted ? c.format("MIGRATE moves the key to {}.", c.mention_id(target->id)) : "";
}

// `c.node` acknowledges a write, although `c.peer` claims the slot.
std::string describe_disputed_write(const Candidate& c) {
  if (!is_claimed(c.view_after, c.damage.slot)) {
    if (c.reason == Reason::transaction)
      return c.format(
          "{node} has queued a write, and EXEC runs it although {peer} now owns the slot.");
    return c.format("{node} acknowledges a write although {peer} already owns the slot.");
  }
  const bool has_newer_claim = is_after(c.find_prior_claim(c.node), c.find_prior_claim(c.peer));
  if (has_newer_claim)
    return c.format("{node} takes the slot and acknowledges a write while {peer} still claims it.");
  return c.format(
      "{peer} has taken the slot, but {node} still claims it and acknowledges a write.");
}

// `c.node` imports the slot atomically from `c.peer`, which has taken it without the key.
std::string describe_empty_import(const Candidate& c) {
  const Change* const claim = c.find_prior_claim(c.peer);
  if (!claim || !c.violation_names_key()) return {};
  if (c.ever_stores_key(c.peer) || c.stores_key_at_end(c.node)) return {};
  return c.format("{node} imports the empty slot from {peer} instead of {}.",
                  mention(claim->old_owner()));
}

}  // namespace

OptionalMatch match_symptom(const Candidate& c) {
  if (c.kind == Kind::release) return match_release_symptom(c);
  if (c.kind == Kind::deletion && c.loses_named_key()) return match_deletion(c);
  if (c.kind == Kind::missed_write || c.kind == Kind::missed_deletion) return match_missed_write(c);
  if (c.kind == Kind::missed_key) return match_missed_key(c);
  if (c.kind == Kind::crash) return match_permanent_crash(c);
  if (c.kind == Kind::redirection)
    return c.match("A client is redirected too often", "{}", describe_redirection(c));
  if (c.kind == Kind::refusal)
    return c.match("A command of the procedure fails", "{}", describe_refused_command(c));
  if (c.kind == Kind::stray_copy && c.violates(properties::kNoOrphanedKeys))
    return c.match("MIGRATE times out and leaves a copy",
                   "MIGRATE times out, but {node} stores a copy. Nothing deletes that copy.");
  const bool replaces_failed_owner =
      c.kind == Kind::promotion && c.is_peer_down && c.takes_slot(c.damage.slot);
  if (!replaces_failed_owner || c.violation->severity != sim::Severity::transient) return {};
  return c.match("A slot has no master until the failover",
                 "{Slot} has no master until {node} is promoted.");
}

std::string describe_context(const Candidate& c) {
  if (c.kind == Kind::release && leaves_slot_unowned(c)) return describe_release_briefly(c);
  if (c.kind == Kind::deletion && c.loses_named_key()) return describe_deletion_context(c);
  if (c.kind == Kind::disputed_write) return describe_disputed_write(c);
  if (c.kind == Kind::gain && c.reason == Reason::atomic_migration) return describe_empty_import(c);
  if (c.kind == Kind::leftover)
    return c.format("{node} has leftover keys of {peer}'s {slot} from the start.");
  if (c.kind == Kind::stray_copy && c.violation_names_key())
    return c.format("MIGRATE times out, but {node} stores a copy.");
  const bool is_about_open_slot =
      c.violates(properties::kNoOpenSlots) || c.violates(properties::kMigrationPeersAreMasters);
  return c.kind == Kind::refusal && is_about_open_slot ? describe_refused_command(c) : "";
}

}  // namespace slotlab::cause
