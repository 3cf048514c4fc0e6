// Recognizes the mechanisms by which servers damage a cluster. A Candidate is one change of a run,
// such as "B gives up slot 7 to A", together with the violation to explain. Each match function
// returns the mechanism and a sentence if that change causes the violation, and otherwise nullopt.
#pragma once

#include "tools/analysis/cause/candidate.h"

namespace slotlab::cause {

// These three go from the strongest evidence to the weakest.
// A sequence that no harmless run has, such as a promotion before the first sync.
OptionalMatch match_known_failure(const Candidate& c);
// A change that can do the damage, but that harmless runs have too, such as a restart.
OptionalMatch match_risk(const Candidate& c);
// A change that only shows the damage, such as a redirection.
OptionalMatch match_symptom(const Candidate& c);

// If another change is the cause, returns a sentence on this one that is worth adding, or "".
std::string describe_context(const Candidate& c);

// The known failures in which a node returns a slot to the node from which it had taken it.
OptionalMatch match_undone_claim(const Candidate& c);

// Changes that affect more than one slot.
OptionalMatch match_cluster_merge(const Candidate& c);
OptionalMatch match_rejected_payload(const Candidate& c);  // A node is too old for a migrated key.
OptionalMatch match_invalid_election(const Candidate& c);
OptionalMatch match_new_id(const Candidate& c);  // A master comes back with another node ID.

// The mechanisms that several functions recognize: a title, and where it is documented.
inline constexpr Mechanism kOldVotes{"A replica reuses the votes of an earlier election",
                                     see_finding(10)};
inline constexpr Mechanism kMissedImport{"A node is promoted without the importing state",
                                         see_finding(11)};
inline constexpr Mechanism kMissedSlot{"A replica is promoted without a slot of its master",
                                       kSeeCampaignPage};
inline constexpr Mechanism kPauseTimeout{"The write pause of an atomic migration times out",
                                         kSeeCampaignPage};

}  // namespace slotlab::cause
