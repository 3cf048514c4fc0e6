// Recognizes that `c.node` gives the damaged slot back to `c.peer`, from which it had taken it by a
// failover or an import. For example, A1 replaces A with config epoch 4. Meanwhile A completes an
// import and bumps its epoch to 5. The old claim of A now wins, so A1 gives up its slots.
//
// The Candidate `c` is that last change. c.find_prior*() returns the latest such change before it,
// or null, which is_after() takes as the start of the run. c.match() makes the result from a title,
// with a reference to the documentation if there is any, and a sentence.
// SOURCE: Redis 7.0.15, clusterBumpConfigEpochWithoutConsensus and clusterUpdateSlotsConfigWith.
#include <span>

#include "tools/analysis/cause/mechanisms/claims.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

// Returns the promotion or gain by which the node had taken the slot from the peer, or null.
const Change* find_undone_claim(const Candidate& c) {
  const Change* const promotion = c.find_prior(c.node, Kind::promotion);
  if (promotion && promotion->replaces(c.peer) && c.self_after().replica) {
    // If the old master has changed its role since, it has accepted that failover.
    const bool has_peer_changed_role = is_after(c.find_prior(c.peer, Kind::promotion), promotion) ||
                                       is_after(c.find_prior(c.peer, Kind::follow), promotion);
    if (!has_peer_changed_role) return promotion;
  }
  if (find_peer_claim_after_own(c)) return nullptr;  // The peer wins by a new claim.
  // If the node was migrating the slot, the peer has a new claim too. That may not be recorded yet,
  // because a binary is observed through its nodes.conf, which Valkey saves with a delay.
  if (c.is_migrating(c.view_before)) return nullptr;
  const Change* const claim = c.find_prior_claim(c.node);
  return claim && claim->old_owner() == c.peer ? claim : nullptr;
}

// Whether `change` gives `c.peer` at least the config epoch of the node's `claim`.
bool is_winning_bump(const Candidate& c, const Change& change, const Change& claim) {
  return change.sets_epoch_of(c.peer) && change.epoch_after() >= claim.epoch_after();
}

// An undone failover: `c.node` is the promoted replica, and `c.peer` is its old master.

// Returns the first change by which the old master catches up with the `promotion`, or null.
const Change* find_bump_of_old_master(const Candidate& c, const Change& promotion) {
  for (const Change& each : std::span(c.history->changes()).first(c.index)) {
    if (is_winning_bump(c, each, promotion)) return &each;
  }
  return nullptr;
}

// The replica's config epoch was already too low when it was promoted.
Match match_low_epoch(const Candidate& c, const Change& promotion) {
  const protocol::Epoch rival = c.find_owner_in_view()->epoch;  // the peer's, in the node's view
  const std::string origin = describe_epoch_origin(c, c.find_prior_bump(c.peer, rival));
  const std::string epoch =
      c.format("config epoch {}, which does not beat {peer}'s {}{}, so {peer} takes its slots back",
               promotion.epoch_after(), rival, origin.empty() ? "" : " (from " + origin + ")");
  if (promotion.reason == Reason::old_votes)
    return c.match(kOldVotes, "{node} reuses the result of its earlier election, {}.", epoch);
  Mechanism mechanism = "A promoted replica does not outrank its master";
  if (promotion.reason == Reason::takeover)
    mechanism = {"TAKEOVER chooses a config epoch that does not outrank the master",
                 kSeeCampaignPage};
  return c.match(mechanism, "{node} is promoted with {}.", epoch);
}

// Returns "Unaware that its replica A1 replaces it, A <action>. A1 has epoch 4, and loses ...".
std::string describe_undone_failover(const Candidate& c, const Change& promotion,
                                     const Change& bump, const std::string& action) {
  const Change* const restart = c.find_prior(c.peer, Kind::restart);
  std::string text;
  if (restart && is_after(&bump, restart)) text += c.format("{peer} restarts. ");
  text += is_after(&bump, &promotion) ? "Unaware that" : "Just before";
  text += c.format(" its {replica} replaces it, {peer} {}. ", action);
  if (is_after(restart, &bump)) text += c.format("{peer} restarts. ");
  if (promotion.epoch_after() == bump.epoch_after())
    return text + c.format("{node} has the same epoch, and loses the tie by node ID.");
  return text +
         c.format("{node} has epoch {}, and loses its slots to {peer}.", promotion.epoch_after());
}

Match match_undone_failover(const Candidate& c, const Change& promotion) {
  const Change* const bump = find_bump_of_old_master(c, promotion);
  if (!bump) return match_low_epoch(c, promotion);  // The old master was never behind.
  // The promotion is also at fault if no new election has chosen its epoch: it reuses old votes,
  // or TAKEOVER picks the epoch from a view that lacks the master's earlier bump.
  const bool is_stale_takeover = promotion.reason == Reason::takeover && is_after(&promotion, bump);
  if (promotion.reason == Reason::old_votes || is_stale_takeover)
    return match_low_epoch(c, promotion);
  const auto match = [&](Mechanism mechanism, const std::string& action) {
    return c.match(mechanism, "{}", describe_undone_failover(c, promotion, *bump, action));
  };
  const std::string epoch = std::to_string(bump->epoch_after());
  const std::string and_bumps = " and bumps its config epoch to " + epoch + " without a vote";
  if (ends_import(bump)) {
    const std::string action = "completes the import" + and_bumps;
    // The replaced master restarts, still importing. A heartbeat shows that the source has dropped
    // the slot, so it completes the import by itself. On binaries, that heartbeat is assumed.
    const Change* const restart = c.find_prior(c.peer, Kind::restart);
    const bool restarts_in_between = is_after(restart, &promotion) && is_after(bump, restart);
    const bool by_heartbeat = !c.is_model_run() || c.find_prior(c.peer, Kind::claim_by_heartbeat);
    const bool was_opened_by_setslot = bump->reason == Reason::setslot_import;  // not atomic
    if (was_opened_by_setslot && restarts_in_between && by_heartbeat)
      return match({"A restarted destination undoes a failover", see_finding(8)}, action);
    return match({"The end of an import undoes a failover", see_finding(7)}, action);
  }
  // On binaries, a demotion and a takeover in quick succession show only as a new epoch.
  if (is_promotion(bump) || bump->reason == Reason::takeover)
    return match("A promotion of the old master undoes a failover",
                 "is itself promoted with config epoch " + epoch);
  if (bump->reason == Reason::collision)
    return match("An epoch collision undoes a failover", "resolves an epoch collision" + and_bumps);
  if (c.find_prior_request(c.peer, {"BUMPEPOCH"}))
    return match("BUMPEPOCH undoes a failover", "executes BUMPEPOCH" + and_bumps);
  return match("A new config epoch undoes a failover", "gets config epoch " + epoch);
}

// An undone import: `c.node` is the destination, and `c.peer` is the source.

// Returns the latest change by which the source catches up with the `gain`, or null. A collision is
// the second choice, because it may only break the tie that another bump has made.
const Change* find_bump_of_source(const Candidate& c, const Change& gain) {
  const auto wins = [&](const Change& each) { return is_winning_bump(c, each, gain); };
  const Change* const bump = c.find_prior(
      [&](const Change& each) { return wins(each) && each.reason != Reason::collision; });
  return bump != nullptr ? bump : c.find_prior(wins);
}

std::string name_late_sender(const Candidate& c, const std::string& name) {
  if (name.empty()) return "its old master";  // assumed if the run does not show the sender
  const Change* const promotion = c.find_prior(c.node, Kind::promotion);
  const bool was_master = promotion && promotion->replaces(name);
  return was_master ? "its old master " + mention_without_role(name) : mention(name);
}

// Returns the opening sentence, such as "B takes the slot from A. " or "B never got IMPORTING, so
// it takes the slot without a new config epoch. ". Returns "" if it would add nothing.
std::string describe_import(const Candidate& c, const Change& gain) {
  // If the source still claims the slot with its old epoch, the destination may not have bumped.
  const bool has_source_bumped = is_after(c.find_prior_bump(c.peer), &gain);
  if (c.peer_claims_slot() && !has_source_bumped) {
    if (std::string text = describe_missing_bump(c, &gain); !text.empty()) return text;
  }
  if (c.is_model_run()) return {};  // Its report already begins with "In a migration from A to B".
  return c.format("{node} takes the slot from {peer}. ");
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

OptionalMatch match_undone_import(const Candidate& c, const Change& gain) {
  const protocol::Epoch epoch = c.self_before().epoch;
  const Change* const new_epoch = c.find_prior(c.node, Kind::new_epoch);
  const bool lowers_epoch = new_epoch && new_epoch->epoch_after() < new_epoch->self_before().epoch;
  if (lowers_epoch && is_after(new_epoch, &gain))
    return c.match({"The config epoch of a new master goes back", see_finding(17)},
                   "{node} takes {slot} from {peer}, but a late message from {} lowers its epoch "
                   "to {}. The old claim of {peer} then wins.",
                   name_late_sender(c, new_epoch->sender), epoch);
  const bool is_outranked = c.find_owner_in_view()->epoch > epoch;
  // If the peer's epoch is not higher, the node has yielded because it was expecting that claim.
  const bool is_migrating_back = is_after(c.find_prior_request(c.node, {"MIGRATESLOTS"}), &gain);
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

}  // namespace

OptionalMatch match_undone_claim(const Candidate& c) {
  if (c.peer.empty() || !c.find_owner_in_view()) return {};  // The helpers above need both.
  const Change* const claim = find_undone_claim(c);
  if (claim == nullptr) return {};
  return is_promotion(claim) ? match_undone_failover(c, *claim) : match_undone_import(c, *claim);
}

}  // namespace slotlab::cause
