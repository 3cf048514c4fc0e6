// Tests whether an ordinary release, which harmless runs have too, has done the damage in this run:
//   transfer  The peer B takes the slot, by an import or a promotion. Some runs lack this change.
//   c         The node A gives it up to B.
// c.find_*() returns the latest such change before `c`, or null. c.match(title, text) blames `c`.
#include "models/properties/names.h"
#include "tools/analysis/cause/mechanisms/claims.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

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

OptionalMatch match_risky_release(const Candidate& c) {
  if (c.peer.empty()) return match_dropped_slot(c);  // as by DELSLOTS
  const Change* const transfer = find_transfer_to_peer(c);
  if (is_promotion(transfer)) return match_release_after_failover(c, *transfer);
  return c.peer_claims_slot() ? match_data_left_behind(c) : match_missing_claim(c);
}

// Unlike a risky release, this one may only show damage that has an earlier cause.
OptionalMatch match_release_symptom(const Candidate& c) {
  if (c.violates(properties::kNoOrphanedKeys) && c.stores_key_at_end(c.node))
    return match_orphaned_keys(c);
  const bool does_harm = c.loses_named_key() || (c.leaves_slot_unowned() && !c.peer_claims_slot());
  if (c.peer.empty() || !does_harm) return {};
  return c.match("A master yields a slot", "{}", describe_release(c));
}

}  // namespace slotlab::cause
