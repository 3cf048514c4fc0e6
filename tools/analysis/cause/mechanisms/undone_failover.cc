// Explains why the promoted replica `c.node` returns its slots to its old master `c.peer`:
//   promotion  A1 replaces A, with config epoch 4.
//   bump       A, unaware of that, completes an import and gets epoch 5. This may also come first.
//   c          The old claim of A now wins, so A1 gives up its slots.
// c.find_*() returns the latest such change before `c`, or null. c.match(title, text) blames `c`.
// SOURCE: Redis 7.0.15, clusterBumpConfigEpochWithoutConsensus and clusterUpdateSlotsConfigWith.
#include "tools/analysis/cause/mechanisms/claims.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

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

// The replaced master restarts, still importing. A heartbeat shows that the source has dropped the
// slot, so it completes the import by itself. Only the model is sure to record that heartbeat.
bool ends_import_after_restart(const Candidate& c, const Change& promotion, const Change& bump) {
  if (c.is_model_run() && !c.find_prior(c.peer, Kind::claim_by_heartbeat)) return false;
  const Change* const restart = c.find_prior(c.peer, Kind::restart);
  return bump.reason == Reason::setslot_import && precedes(&promotion, restart) &&
         precedes(restart, &bump);
}

// `action` says how the old master gets its new epoch, as in "executes BUMPEPOCH and ...".
std::string describe_undone_failover(const Candidate& c, const Change& promotion,
                                     const Change& bump, const std::string& action) {
  const Change* const restart = c.find_prior(c.peer, Kind::restart);
  std::string text;
  if (precedes(restart, &bump)) text += c.format("{peer} restarts. ");
  text += c.format("{} its {replica} replaces it, {peer} {}. ",
                   precedes(&promotion, &bump) ? "Unaware that" : "Just before", action);
  if (precedes(&bump, restart)) text += c.format("{peer} restarts. ");
  if (promotion.epoch_after() == bump.epoch_after())
    return text + c.format("{node} has the same epoch, and loses the tie by node ID.");
  return text +
         c.format("{node} has epoch {}, and loses its slots to {peer}.", promotion.epoch_after());
}

Match match_bump_of_old_master(const Candidate& c, const Change& promotion, const Change& bump) {
  const auto match = [&](Mechanism mechanism, const std::string& action) {
    return c.match(mechanism, "{}", describe_undone_failover(c, promotion, bump, action));
  };
  const std::string epoch = std::to_string(bump.epoch_after());
  const std::string and_bumps = " and bumps its config epoch to " + epoch + " without a vote";
  if (ends_import_after_restart(c, promotion, bump))
    return match({"A restarted destination undoes a failover", see_finding(8)},
                 "completes the import" + and_bumps);
  if (ends_import(&bump))
    return match({"The end of an import undoes a failover", see_finding(7)},
                 "completes the import" + and_bumps);
  // On binaries, a demotion and a takeover in quick succession show only as a new epoch.
  if (bump.kind == Kind::promotion || bump.reason == Reason::takeover)
    return match("A promotion of the old master undoes a failover",
                 "is itself promoted with config epoch " + epoch);
  if (bump.reason == Reason::collision)
    return match("An epoch collision undoes a failover", "resolves an epoch collision" + and_bumps);
  if (c.find_prior_request(c.peer, {"BUMPEPOCH"}))
    return match("BUMPEPOCH undoes a failover", "executes BUMPEPOCH" + and_bumps);
  return match("A new config epoch undoes a failover", "gets config epoch " + epoch);
}

}  // namespace

Match match_undone_failover(const Candidate& c, const Change& promotion) {
  const Change* const bump = find_first_if(c.prior_changes(), [&](const Change& each) {
    return each.sets_epoch_of(c.peer) && each.epoch_after() >= promotion.epoch_after();
  });
  // The promotion is at fault if the master has had its high epoch from the start, if the replica
  // reuses old votes, or if TAKEOVER picks an epoch without having heard of the bump.
  const bool is_stale_takeover = promotion.reason == Reason::takeover && precedes(bump, &promotion);
  if (!bump || promotion.reason == Reason::old_votes || is_stale_takeover)
    return match_low_epoch(c, promotion);
  return match_bump_of_old_master(c, promotion, *bump);
}

}  // namespace slotlab::cause
