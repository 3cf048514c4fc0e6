// Identifies one failing run of a campaign, shrinks it and records it.
#pragma once

#include "tools/cluster/cause/finding.h"
#include "tools/servers/campaign/campaign.h"
#include "tools/servers/campaign/reduction.h"

namespace slotlab::run {

struct FailingRun {
  std::uint64_t seed = 0;
  RunViolation violation;
  Signature signature;
  auto members() { return std::tie(seed, violation, signature); }  // for serialization
};

struct ShrunkRun {
  FailingRun original;
  Reduction reduction;  // the remaining script steps and fault rules, and the seed
  Signature signature;  // after shrinking
  auto members() { return std::tie(original, reduction, signature); }
};

// Returns what identifies the failure across runs: its check, its severity, and its defect (such as
// a failed assertion) or cause. If it has neither, the kinds of operation in its run are used.
Signature make_signature(const CampaignOptions& options, const RunViolation& violation,
                         const RunOutcome& outcome);

// Removes operations for as long as the run has the failure.
ShrunkRun shrink_run(const CampaignOptions& options, const FailingRun& failure);
// Repeats the shrunk run on new servers, as the user will. If the budget ends
// that, the finding has no events and logs.
ShrunkFailure record_finding(const CampaignOptions& options, const ShrunkRun& shrunk,
                             const std::string& server_description);
// Returns the trace of a run that ends with `violation`, which `check --server` can repeat.
sim::Trace make_server_trace(const scenario::Scenario& scenario, std::uint64_t seed,
                             const std::string& server_description,
                             std::vector<sim::TraceEvent> events, const RunViolation& violation);
// Sets the story of `finding`, its mechanism and its entry.
void add_cause(const RunViolation& violation, Finding& finding);

// Reduces the many failures of a campaign to a few shrunk runs. Failures with the same signature
// form a group. A shrunk run explains each group with the same violation and cause, and at least
// its operations: a key loss with {migration} explains one with {migration, crash}.
//
// Shrinking only removes operations, so a shrunk run explains the group that it came from. It is
// dropped only for a simpler run that explains all its groups too. So a group stays explained.

struct FailureGroup {
  std::vector<FailingRun> examples;  // its first few runs; never empty
  std::uint64_t runs = 0;
};

class FailureGroups {
 public:
  void add_failure(const FailingRun& failure);
  std::size_t size() const { return groups_.size(); }

  // Returns the groups to shrink next: for each violation, the unexplained group with the fewest
  // kinds of operation. Returns none if all are explained.
  std::vector<const FailureGroup*> select_unexplained() const;
  void add_shrunk_runs(const std::vector<ShrunkRun>& runs);

  // Crashes and hangs come first, then undocumented causes; within a check, the simplest run.
  const std::vector<ShrunkRun>& shrunk_runs() const { return shrunk_runs_; }
  // Returns for how many failing runs `shrunk`, an element of shrunk_runs(), stands.
  std::uint64_t count_runs(const ShrunkRun& shrunk) const;

 private:
  const ShrunkRun* find_explanation(const Signature& signature) const;

  std::map<Signature, FailureGroup> groups_;
  std::vector<ShrunkRun> shrunk_runs_;
};

}  // namespace slotlab::run
