// Recognizes the mechanisms by which servers damage a cluster. Each match function takes one change
// of a run, such as "B no longer stores k" (candidate.h), and returns the mechanism with its
// description, such as "B restarts without the key k.", or nullopt. cause.cc chooses the functions
// that suit the violation. A new mechanism usually belongs in one of the first two.
#pragma once

#include "tools/analysis/cause/candidate.h"

namespace slotlab::cause {

// These three apply to any change, and go from the strongest evidence to the weakest.
OptionalMatch match_known_failure(const Candidate& c);  // A known failure happens in this step.
OptionalMatch match_risk(
    const Candidate& c);  // It can do the damage, but harmless runs have it too.
OptionalMatch match_symptom(
    const Candidate& c);  // It only shows the damage, as a redirection does.
// Returns a sentence that is worth adding to a cause that lies in another change, or "".
std::string describe_context(const Candidate& c);

// The known failures in which `c.node` gives up the slot that it had taken from `c.peer`.
OptionalMatch match_undone_claim(const Candidate& c);

// Changes that affect more than one slot (cluster_wide.cc).
OptionalMatch match_cluster_merge(const Candidate& c);
OptionalMatch match_rejected_payload(const Candidate& c);
OptionalMatch match_invalid_election(const Candidate& c);
OptionalMatch match_new_id(const Candidate& c);

// Why the final view of `c.node` is wrong about `c.peer`, usually the owner (wrong_views.cc).
OptionalMatch match_wrong_owner(const Candidate& c);
OptionalMatch match_outranked_owner(const Candidate& c);
OptionalMatch match_forgotten_owner(const Candidate& c);
OptionalMatch match_late_claim(const Candidate& c);
OptionalMatch match_old_address(const Candidate& c);
OptionalMatch match_topology_reply(const Candidate& c);
OptionalMatch match_failure_flag(const Candidate& c);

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

// The phrases that several mechanisms use (claim_text.cc). The last three may return "".
// "A still claims slot 7, so B gives it up." REQUIRES: `c` is a release.
std::string describe_yield(const Candidate& c);
// Why a node got the config epoch of `bump`, which may be null: "an epoch collision".
std::string describe_epoch_origin(const Candidate& c, const Change* bump);
// "B never got IMPORTING, so it takes the slot without a new config epoch. "
std::string describe_missing_bump(const Candidate& c, const Change* gain);
// Why `c.node` no longer lists the slot under `c.peer`: "C lists A as the owner again after ...".
std::string describe_reverted_view(const Candidate& c);

}  // namespace slotlab::cause
