// Recognizes the mechanisms by which servers damage a cluster. Each match function tests whether
// `c`, one change of a run, causes the violation. cause.cc chooses the functions and the changes.
//
// In the change "B gives up slot 7 to A", `c.node` is B and `c.peer` is A. `c.before` and `c.after`
// are B's views (CLUSTER NODES tables), and `c.peer_view` is A's. Giving up a slot is a release.
// Taking one is a claim: either the promotion of a replica, or a gain by a master. A bump is
// any change that gives a node a new config epoch.
// "The slot" and, if c.is_key_damaged(), "the key" are those of the violation. c.loses_key() means
// that the change deletes the key, or leaves it to be served by a node that lacks it.
// The c.find_prior*() functions return the nearest such change before `c`, or null.
// If c.is_model(), every change is recorded; on server binaries, some are missed or seen late.
//
// c.match(title, sentence, values...) makes the result. As in c.format(), each {} is the next
// value, while {node}, {peer}, {replica}, {slot}, {key} and {command} come from `c`. {command} is
// the last one that has changed the node's slots.
#pragma once

#include "tools/analysis/cause/candidate.h"

namespace slotlab::cause {

// The title of a documented mechanism comes with one of these.
inline constexpr DocEntry kCampaign{.page = "docs/campaign.md"};
constexpr DocEntry finding(int number) { return {.page = "docs/findings.md", .finding = number}; }

// These three apply to any change, and go from the strongest evidence to the weakest. A known
// failure is a sequence that no harmless run has, such as a promotion before the first sync. A risk
// can do the damage, but harmless runs have it too. A symptom only shows it, as a redirection does.
OptionalMatch match_known_failure(const Candidate& c);
OptionalMatch match_risk(const Candidate& c);
OptionalMatch match_symptom(const Candidate& c);
// Returns a sentence that is worth adding to a cause that lies in another change, or "".
std::string describe_context(const Candidate& c);

// The known failures in which `c.node` gives up the slot that it had taken from `c.peer`.
OptionalMatch match_undone_claim(const Candidate& c);

// Changes that affect more than one slot (cluster_wide.cc).
OptionalMatch match_cluster_merge(const Candidate& c);
OptionalMatch match_rejected_payload(const Candidate& c);  // A node is too old for a migrated key.
OptionalMatch match_invalid_election(const Candidate& c);
OptionalMatch match_new_id(const Candidate& c);

// Why the final view of `c.node` does not list the slot under its real owner `c.peer`
// (wrong_views.cc). Only for the first, `c.peer` may be empty: no running node claims the slot.
OptionalMatch match_blocked_view(const Candidate& c);     // For example, it is still importing.
OptionalMatch match_outranked_owner(const Candidate& c);  // It lists a node with a greater epoch.
OptionalMatch match_forgotten_owner(const Candidate& c);  // It does not know the owner.
OptionalMatch match_late_claim(const Candidate& c);       // The claim has not reached it.
// What else is wrong in that view. `c.peer`, if used, is any node that it lists.
OptionalMatch match_old_address(const Candidate& c);
OptionalMatch match_wrong_topology_reply(const Candidate& c);  // to CLUSTER SLOTS or SHARDS
OptionalMatch match_missing_fail_flag(const Candidate& c);

// Why `c.node` ends the run in a state that it should have left (stuck_nodes.cc).
OptionalMatch match_missing_failover(const Candidate& c);
OptionalMatch match_demoted_master(const Candidate& c);
OptionalMatch match_open_slot(const Candidate& c);

// The mechanisms that several of these functions recognize.
inline constexpr Mechanism kOldVotes{"A replica reuses the votes of an earlier election",
                                     finding(10)};
inline constexpr Mechanism kMissedImport{"A node is promoted without the importing state",
                                         finding(11)};
inline constexpr Mechanism kMissedSlot{"A replica is promoted without a slot of its master",
                                       kCampaign};
inline constexpr Mechanism kPauseTimeout{"The write pause of an atomic migration times out",
                                         kCampaign};

// Tests of a change that may be null, in which case they return false.
inline bool is_promotion(const Change* change) { return change && change->kind == Kind::promotion; }
inline bool has_reason(const Change* change, Reason why) { return change && change->reason == why; }
inline bool ends_import(const Change* change) {
  return has_reason(change, Reason::import) || has_reason(change, Reason::atomic);
}
// Whether `change` has happened, and `other` has happened earlier or never (is null).
inline bool is_after(const Change* change, const Change* other) {
  return change && (!other || change > other);  // Both point into the history, which is in order.
}

// For a release, in which `c.node` gives up the slot to `c.peer` (claims.cc).
const Change* find_newer_claim_of_peer(const Candidate& c);  // null if the node's is newer
bool writes_after_claim_of_peer(const Candidate& c);  // The node then acknowledges the lost write.
bool peer_ever_claims(const Candidate& c);
bool has_peer_lost_slot(const Candidate& c);  // It has given it up, or is down and never replaced.
std::string describe_release(const Candidate& c);  // "A still claims slot 7, so B gives it up."

// For a promotion, in which `c.node` replaces its master `c.peer`.
bool lacks_importing_state(const Candidate& c);       // which the master had for the slot
bool has_listed_master_as_owner(const Candidate& c);  // at some earlier time

// Shared phrases. Each is empty if it does not apply, or if its change is null.
// Why a node got the config epoch of `bump`: "an epoch collision".
std::string describe_epoch_origin(const Candidate& c, const Change* bump);
// "B never got IMPORTING, so it takes the slot without a new config epoch. "
std::string describe_missing_bump(const Candidate& c, const Change* gain);
// Why `c.node` no longer lists the slot under `c.peer`: "C lists A as the owner again after ...".
std::string describe_reverted_view(const Candidate& c);

}  // namespace slotlab::cause
