// Runs a program without faults under several seeds, then with single faults, then with pairs of
// faults. Runs execute in parallel; the order of the results does not depend on scheduling.
#pragma once

#include <vector>

#include "models/scenario/assumptions.h"
#include "tools/check/experiment/experiment.h"
#include "tools/servers/test/options.h"

namespace slotlab::test {

struct TestAnswer {
  AnalysisStatus status = AnalysisStatus::inconclusive;
  Sample sample;                   // of all runs. Example::number is an index of list_all_runs().
  std::vector<TestRun> baselines;  // the fault-free runs, one per seed; never empty
  std::vector<TestRun> runs;       // the runs with faults, each of which tries one fault point
  std::size_t missing = 0;         // runs that were planned but interrupted
  std::uint64_t points = 0, groups = 0, groups_run = 0;  // see fault_plan.h
  bool exceeds_budget = false;  // the default budget does not cover every group
  std::vector<scenario::Assumption> assumptions;

  std::vector<const TestRun*> list_all_runs() const;
  const TestRun& get_run(const Example& example) const { return *list_all_runs()[example.number]; }
};

// Returns a clause such as "120 keys are lost, such as k1" for a violation of `run`.
std::string describe_failure(const TestRun& run, const run::RunViolation& violation);

// Ends at the first fault-free run that fails or times out.
// ERRORS: throws InputError; sim::BudgetExceeded if a fault-free run is interrupted.
TestAnswer run_campaign(const ToolTestOptions& options, const AnalysisContext& context = {});

}  // namespace slotlab::test
