// Recognizes the mechanisms by which servers damage a cluster. A Candidate is one change of a run,
// such as "B gives up slot 7 to A", together with the violation to explain. Each match function
// returns the mechanism and a sentence if that change causes the violation, and otherwise nullopt.
#pragma once

#include "tools/analysis/cause/candidate.h"

namespace slotlab::cause {

// Recognizes a change that only shows the damage, such as a redirection.
OptionalMatch match_symptom(const Candidate& c);

// Both return the text of `cause` and sentences on related changes, in the order of the run. The
// second adds only the other half of the loop to a redirection.
std::string describe_in_context(const Match& cause, const std::vector<Candidate>& changes);
std::string describe_redirection_loop(const Match& cause, const std::vector<Candidate>& changes);

// Each of these expects one kind of change. A faulty change is a known failure, which no harmless
// run has. A risky one is ordinary, but can have done the damage in this run.
OptionalMatch match_faulty_promotion(const Candidate& c);  // promotions.cc
OptionalMatch match_risky_promotion(const Candidate& c);
OptionalMatch match_faulty_release(const Candidate& c);  // faulty_releases.cc
OptionalMatch match_risky_release(const Candidate& c);   // releases.cc
OptionalMatch match_release_symptom(const Candidate& c);
Match match_undone_failover(const Candidate& c, const Change& promotion);   // undone_failover.cc
OptionalMatch match_undone_import(const Candidate& c, const Change& gain);  // undone_import.cc
OptionalMatch match_write_during_handoff(const Candidate& c);               // atomic_migrations.cc
OptionalMatch match_atomic_deadlock(const Candidate& c);
OptionalMatch match_misplaced_write(const Candidate& c);
OptionalMatch match_concurrent_imports(const Candidate& c);  // open_slots.cc
OptionalMatch match_faulty_abort(const Candidate& c);
OptionalMatch match_aborted_import(const Candidate& c);
OptionalMatch match_aborted_migration(const Candidate& c);
OptionalMatch match_migration_cycle(const Candidate& c);
OptionalMatch match_demotion(const Candidate& c);  // deletions.cc
OptionalMatch match_risky_deletion(const Candidate& c);
OptionalMatch match_deletion_symptom(const Candidate& c);
std::string describe_deletion_context(const Candidate& c);

// Changes that affect more than one slot.
OptionalMatch match_cluster_merge(const Candidate& c);
OptionalMatch match_rejected_payload(const Candidate& c);  // A node is too old for a migrated key.
OptionalMatch match_invalid_election(const Candidate& c);
OptionalMatch match_new_id(const Candidate& c);  // A master comes back with another node ID.

// The mechanisms that several functions recognize: a title, and where it is documented.
inline constexpr Mechanism kOldVotes{"A replica reuses the votes of an earlier election",
                                     see_finding(10)};
inline constexpr Mechanism kPowerLoss{"A power loss undoes SETSLOT", kSeeCampaignPage};
inline constexpr Mechanism kMissedSlot{"A replica is promoted without a slot of its master",
                                       kSeeCampaignPage};
inline constexpr Mechanism kPauseTimeout{"The write pause of an atomic migration times out",
                                         kSeeCampaignPage};

}  // namespace slotlab::cause
