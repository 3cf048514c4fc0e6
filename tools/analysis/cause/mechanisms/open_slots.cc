// Explains damage by an importing or migrating state. In the change `c`, `c.node` opens the damaged
// slot, or closes it without a change of owner (an abort). `c.peer` is the other node of the
// migration. c.loses_key() means that clients are then sent to a node that lacks the damaged key.
#include "tools/analysis/cause/mechanisms/claims.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {

constexpr Mechanism kFixUnderTraffic{"fix closes a slot while clients write", see_finding(5)};

// B and C both import the slot from A. In `c`, a node later aborts its import or gives up the slot.
OptionalMatch match_concurrent_imports(const Candidate& c) {
  if (c.violation_names_key() && !c.loses_key()) return {};  // The key is lost elsewhere.
  const auto opens = [&](const Change& each) { return each.is(Kind::import, c.damage.slot); };
  const Change* const second = c.find_prior(opens);
  const Change* const first =
      c.find_prior([&](const Change& each) { return opens(each) && &each != second; });
  if (!first || !second || first->shard == second->shard) return {};
  const bool source_still_owns = is_claimed(second->peer_view, c.damage.slot);
  if (first->old_owner() != second->old_owner() || !source_still_owns) return {};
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

OptionalMatch match_aborted_import(const Candidate& c) {
  if (!c.loses_key() || !c.node_may_keep_key()) return {};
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

// The node migrates the slot to itself, or to a peer that migrates another slot to the node.
OptionalMatch match_migration_cycle(const Candidate& c) {
  const bool migrates_to_itself = c.kind == Kind::migration && c.peer == c.node;
  if (migrates_to_itself && c.violation_names_key() && !c.stores_key_at_end(c.node))
    return c.match(
        "A node migrates a slot to itself",
        "{node} is migrating {slot} to itself, so it does not redirect for a key that has moved.");
  if (!c.peer_view || c.violation_names_key()) return {};  // A deadlock explains no lost key.
  for (const protocol::OpenSlot& open : c.peer_view->myself().migrating) {
    if (open.id != c.self_after().id || open.slot == c.damage.slot) continue;
    return c.match(
        {"Two masters migrate slots to each other", see_finding(13)},
        "{node} and {peer} each block in a MIGRATE, so neither can answer that of the other.");
  }
  return {};
}

}  // namespace slotlab::cause
