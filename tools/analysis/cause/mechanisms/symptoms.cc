// Describes what clients and operators run into: a wrong reply, a redirection, an error or a node
// that is down. Such a change `c` of `c.node` is reported as the cause if nothing better is known.
// c.find_*() returns the latest such change before `c`, or null. c.match(title, text) blames `c`.
#include <algorithm>

#include "models/properties/names.h"
#include "sim/base/printable.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

// `c.node` serves the key without the last write, which `c.peer` has acknowledged.
Match match_missed_write(const Candidate& c) {
  const Change* const gain = c.find_acquisition_by(c.node);
  if (has_reason(gain, Reason::atomic_migration) && c.find_prior(c.peer, Kind::pause_timeout))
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

// Says why no replica takes over the slot when its owner `c.node` is gone.
OptionalMatch match_missing_successor(const Candidate& c) {
  const Change* const promotion = c.find_prior(
      [&](const Change& each) { return each.replaces(c.node) && !each.takes_slot(c.damage.slot); });
  if (promotion != nullptr)
    return c.match(kMissedSlot, "The replica {} has already replaced {node}, without the slot.",
                   mention_without_role(promotion->node));
  const bool has_replica = std::ranges::any_of(c.history->list_running(), [&](const auto* each) {
    return each->view->myself().master_id == c.self_after().id;
  });
  if (has_replica || !c.leaves_slot_unowned()) return {};
  return c.match("A master without a replica is gone", "{node} has no replica to take over.");
}

OptionalMatch match_permanent_crash(const Candidate& c) {
  if (c.history->is_running(*c.history->find_node(c.node))) return {};  // It has restarted.
  const bool was_owner = is_claimed(c.view_before, c.damage.slot);
  if (was_owner && c.stores_key_at_end(c.node))  // that is, when it was last running
    return c.match("A master is gone with a key", "{node} is gone with {key}.");
  if (c.violates(properties::kProcedureTerminates))
    return c.match("A procedure waits for a node that is down",
                   "The operator keeps waiting for {node}.");
  const bool loses_only_slot = was_owner && !c.violation_names_key();
  return loses_only_slot ? match_missing_successor(c) : std::nullopt;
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
      c.peer_view && contains(c.peer_view->myself().migrating, to_node);
  if (should_be_importing)
    return c.format("{node} sends it back with MOVED, because it is not importing.");
  return c.format("{node} sends the client to {peer} with MOVED for {slot}.") + retry;
}

}  // namespace

OptionalMatch match_symptom(const Candidate& c) {
  if (c.kind == Kind::release) return match_release_symptom(c);
  if (c.kind == Kind::deletion && c.loses_named_key()) return match_deletion_symptom(c);
  if (c.kind == Kind::missed_write || c.kind == Kind::missed_deletion) return match_missed_write(c);
  if (c.kind == Kind::missed_key) return match_missed_key(c);
  if (c.kind == Kind::crash) return match_permanent_crash(c);
  if (c.kind == Kind::redirection)
    return c.match("A client is redirected too often", "{}", describe_redirection(c));
  if (c.kind == Kind::refusal)
    return c.match("A command of the procedure fails",
                   "The procedure stops because {} on {node} fails: {}{}", c.name_command(),
                   printable(c.error), c.error.back() == '.' ? "" : ".");
  if (c.kind == Kind::stray_copy && c.violates(properties::kNoOrphanedKeys))
    return c.match("MIGRATE times out and leaves a copy",
                   "MIGRATE times out, but {node} stores a copy. Nothing deletes that copy.");
  const bool replaces_failed_owner =
      c.kind == Kind::promotion && c.is_peer_down && c.takes_slot(c.damage.slot);
  if (!replaces_failed_owner || c.violation->severity != sim::Severity::transient) return {};
  return c.match("A slot has no master until the failover",
                 "{Slot} has no master until {node} is promoted.");
}

}  // namespace slotlab::cause
