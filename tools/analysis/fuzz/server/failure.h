// Identifies one failing run of a campaign, tests whether it is new, shrinks it and records it.
#pragma once

#include "tools/analysis/fuzz/server/campaign.h"
#include "tools/analysis/fuzz/server/reduction.h"

namespace slotlab::fuzz::server {

// Where a failure occurs, if the binary from before a patch is given. Unknown: too rare to tell.
enum class Origin : std::uint8_t { new_binary, both_binaries, unknown };

struct FailingRun {
  std::uint64_t seed = 0;
  RunViolation violation;
  Signature signature;
  Origin origin = Origin::new_binary;
  auto members() { return std::tie(seed, violation, signature, origin); }  // for serialization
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

// A patch can change the schedule that a seed selects, so this runs the scenario on both binaries
// with up to 256 seeds. The failure is new once it has recurred 14 times, and never on the old
// binary. If both fail equally often, that has a probability of 2^-14.
// ERRORS: those of Runner, and sim::BudgetExceeded.
Origin find_origin(const CampaignOptions& options, const FailingRun& failure);
// Removes operations for as long as the run has the failure, and the old binaries do not.
ShrunkRun shrink_run(const CampaignOptions& options, const FailingRun& failure);
// Repeats the shrunk run on new servers, as the user will. If the budget ends
// that, the finding has no events and logs.
Finding record_finding(const CampaignOptions& options, const ShrunkRun& shrunk,
                       const std::string& server_description);

}  // namespace slotlab::fuzz::server
