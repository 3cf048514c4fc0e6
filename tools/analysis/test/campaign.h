// Runs a program without faults under several seeds, then with single faults, then with pairs of
// faults. Runs execute in parallel; the order of the results does not depend on scheduling.
#pragma once

#include <vector>

#include "models/scenario/assumptions.h"
#include "tools/analysis/test/options.h"

namespace slotlab::test {

// The fault points and their groups (see fault_plan.h) that exist, and those that were run.
struct Coverage {
  std::uint64_t points = 0, points_run = 0;
  std::uint64_t groups = 0, groups_run = 0;
};

struct CampaignResult {
  Status status = Status::inconclusive;  // a violation takes precedence over an incomplete check
  std::vector<TestRun> baselines;        // the fault-free runs, one per seed; never empty
  std::vector<TestRun> runs;             // the runs with faults
  std::size_t missing = 0;               // runs that were planned but interrupted
  Coverage coverage;
  bool exceeds_budget = false;  // the default budget does not cover every group
  std::vector<scenario::Assumption> assumptions;
};

// Ends at the first fault-free run that fails or times out.
// ERRORS: throws InputError; sim::BudgetExceeded if a fault-free run is interrupted.
CampaignResult run_campaign(const ToolTestOptions& options, const AnalysisContext& context = {});

}  // namespace slotlab::test
