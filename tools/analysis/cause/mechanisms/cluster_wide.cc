// Recognizes the changes that can damage any slot: two clusters merge, a node runs too old a
// release, an election is invalid, or a master loses its ID.
// c.find_*() returns the latest such change before `c`, or null. c.match(title, text) blames `c`.
#include "models/properties/violation_kinds.h"
#include "tools/analysis/cause/mechanisms/mechanisms.h"

namespace slotlab::cause {
namespace {

// Whether a restarted node claims unowned slots, and then meets a cluster that has owners for them.
// SOURCE: Redis 8.8.0, verifyClusterConfigWithData.
bool claims_at_start(const Candidate& c) {
  const bool takes_unowned_slots_unasked = c.old_owner().empty() && c.is_unprompted();
  if (!takes_unowned_slots_unasked || !c.find_prior(c.node, Kind::restart)) return false;
  const auto is_merge = [](const Change& each) { return each.kind == Kind::merge; };
  const Change* const join = c.find_later(is_merge);
  if (join == nullptr || join->reason != Reason::command) return false;  // such as CLUSTER MEET
  const bool takes_part = c.node == join->node || c.node == join->peer;
  return takes_part && !intersect_ranges(c.slots, join->slots).empty();
}

// Explains a winner with too few votes: `c` is not the first election that it starts.
OptionalMatch match_late_votes(const Candidate& c) {
  const std::string& winner = c.violation->nodes.at(0);
  if (!c.is(Kind::candidacy, winner) || !c.find_prior(winner, Kind::candidacy)) return {};
  return c.match({"Late votes win the next election", kSeeCampaignPage},
                 "{node} counts the votes for an election that has expired, when they arrive "
                 "during its next one.");
}

OptionalMatch match_second_vote(const Candidate& c) {
  if (c.kind != Kind::vote || c.election_epoch != c.violation->epoch) return {};
  const Change* const first_vote = c.find_prior([&](const Change& each) {
    const bool is_by_sibling = each.shard == c.shard && each.node != c.node;
    return each.kind == Kind::vote && each.election_epoch == c.election_epoch && is_by_sibling;
  });
  if (first_vote == nullptr) return {};
  return c.match("A shard votes twice in one epoch",
                 "{} votes in epoch {}. {node} then replaces it, and votes in that epoch again.",
                 mention(first_vote->node), c.election_epoch);
}

}  // namespace

OptionalMatch match_cluster_merge(const Candidate& c) {
  if (c.kind == Kind::gain && claims_at_start(c))
    return c.match({"A removed node returns with its old keys", kSeeCampaignPage},
                   "{node} leaves the cluster, restarts with its old keys, and claims their slots. "
                   "When it joins again, its claims compete with those of the owners.");
  if (c.kind != Kind::merge) return {};
  if (c.reason == Reason::command)
    return c.match("MEET joins two clusters",
                   "{node} meets {peer}, which claims the same slots in another cluster. The "
                   "greater config epoch takes them.");
  // No operator has asked for the merge. A node can only get the address of another by a restart.
  if (!c.find_prior(c.node, Kind::restart) && !c.find_prior(c.peer, Kind::restart)) return {};
  return c.match({"A reused address merges two clusters", kSeeCampaignPage},
                 "{node} and {peer} belong to different clusters. One receives a MEET for the "
                 "previous holder of its address, and the clusters merge.");
}

OptionalMatch match_rejected_payload(const Candidate& c) {
  constexpr Mechanism kOnReplica{"An old replica rejects migrated keys", see_finding(2)};
  constexpr Mechanism kOnMaster{"An old master rejects the keys of an atomic migration",
                                see_finding(3)};
  if (c.kind != Kind::rejected_payload || !c.view_after) return {};
  return c.match(c.self_after().replica ? kOnReplica : kOnMaster,
                 "{node} runs an older release, and rejects the RDB version of a migrated key. The "
                 "migration continues without it.");
}

OptionalMatch match_invalid_election(const Candidate& c) {
  const bool has_two_winners = c.violation->kind == properties::Violation::Kind::second_winner;
  return has_two_winners ? match_second_vote(c) : match_late_votes(c);
}

OptionalMatch match_new_id(const Candidate& c) {
  if (c.kind != Kind::new_id || !c.affects(c.damage.slot)) return {};
  return c.match(
      "A master comes back with a new ID",
      "{node} owns {slot}, and comes back with a new ID. It is no longer a member of the cluster.");
}

}  // namespace slotlab::cause
