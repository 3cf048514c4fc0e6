// Explains why the destination `c.node` returns a migrated slot to the source `c.peer`. Usually:
//   gain  B takes slot 7 from A, with config epoch 4.
//   bump  A, unaware of that, gets epoch 5 for another reason. This may also come first.
//   c     The old claim of A now wins, so B gives up the slot.
// c.find_*() returns the latest such change before `c`, or null. c.match(title, text) blames `c`.
#include "tools/analysis/cause/mechanisms/claims.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

// Returns the latest change by which the source catches up with the `gain`, or null. A collision is
// the second choice, because it may only break the tie that another bump has made.
const Change* find_bump_of_source(const Candidate& c, const Change& gain) {
  const auto wins = [&](const Change& each) {
    return each.sets_epoch_of(c.peer) && each.epoch_after() >= gain.epoch_after();
  };
  const Change* const bump = c.find_prior(
      [&](const Change& each) { return wins(each) && each.reason != Reason::collision; });
  return bump != nullptr ? bump : c.find_prior(wins);
}

Mechanism classify_bump_of_source(const Candidate& c, const Change* bump) {
  if (has_reason(bump, Reason::collision))
    return "The source outranks the destination after an epoch collision";
  if (is_promotion(bump)) return "The source outranks the destination after its promotion";
  if (has_reason(bump, Reason::fix_tool))
    return {"The source outranks the destination after fix", see_finding(14)};
  if (ends_import(bump))
    return {"The source outranks the destination after an import", see_finding(6)};
  if (bump && c.find_prior_request(c.peer, {"BUMPEPOCH"}))
    return "The source outranks the destination after BUMPEPOCH";
  return "The source outranks the destination";
}

// Returns the opening sentence, such as "B takes the slot from A. " or "B never got IMPORTING, so
// it takes the slot without a new config epoch. ". Returns "" if it would add nothing.
std::string describe_import(const Candidate& c, const Change& gain) {
  // If the source still claims the slot with its old epoch, the destination may not have bumped.
  const bool has_source_bumped = precedes(&gain, c.find_prior_bump(c.peer));
  if (c.peer_claims_slot() && !has_source_bumped) {
    if (std::string text = describe_missing_bump(c, &gain); !text.empty()) return text;
  }
  if (c.is_model_run()) return {};  // Its report already begins with "In a migration from A to B".
  return c.format("{node} takes the slot from {peer}. ");
}

std::string name_late_sender(const Candidate& c, const std::string& name) {
  if (name.empty()) return "its old master";  // assumed if the run does not show the sender
  const Change* const promotion = c.find_prior(c.node, Kind::promotion);
  const bool was_master = promotion && promotion->replaces(name);
  return was_master ? "its old master " + mention_without_role(name) : mention(name);
}

// After the gain, the destination's own config epoch falls.
OptionalMatch match_epoch_regression(const Candidate& c, const Change& gain) {
  const Change* const last = c.find_prior(c.node, Kind::new_epoch);
  if (!precedes(&gain, last) || last->epoch_after() >= last->self_before().epoch) return {};
  return c.match({"The config epoch of a new master goes back", see_finding(17)},
                 "{node} takes {slot} from {peer}, but a late message from {} lowers its epoch "
                 "to {}. The old claim of {peer} then wins.",
                 name_late_sender(c, last->sender), c.self_before().epoch);
}

}  // namespace

OptionalMatch match_undone_import(const Candidate& c, const Change& gain) {
  if (auto match = match_epoch_regression(c, gain)) return match;
  const bool is_outranked = c.find_owner_in_view()->epoch > c.self_before().epoch;
  // A node that is migrating the slot back expects a claim, and yields even to an old one.
  const bool is_migrating_back = precedes(&gain, c.find_prior_request(c.node, {"MIGRATESLOTS"}));
  if (is_migrating_back && !is_outranked)
    return c.match({"A stale heartbeat ends a handoff", see_finding(18)},
                   "{node} is migrating {slot} back to {peer}, and takes an old heartbeat for the "
                   "takeover. It gives up the slot and its keys, and {peer} never takes it.");
  // In the ordinary case, say how the destination takes the slot, and then why it gives it up.
  const Change* const bump = find_bump_of_source(c, gain);
  const std::string text = describe_import(c, gain) + describe_release(c);
  if (bump || is_outranked) return c.match(classify_bump_of_source(c, bump), "{}", text);
  if (c.is_caused_by_command()) return {};  // An operator has asked the node to give the slot back.
  return c.match("The destination returns a slot to the source", "{}", text);
}

}  // namespace slotlab::cause
