// Runs a program without faults, then with each single fault at each command, then with pairs of
// faults. Runs execute in parallel; the order of the results does not depend on scheduling.
#pragma once

#include <vector>

#include "models/analysis/tool_test/test_runner.h"

namespace slotlab::tool_test {

// The number of runs in each category. A run belongs to the first one that applies.
struct RunTotals {
  std::size_t lost = 0, inconclusive = 0, open = 0, inapplicable = 0, clean = 0;
};
RunTotals count_outcomes(std::span<const TestRun> runs);

struct CampaignResult {
  Status status = Status::inconclusive;  // a violation takes precedence over an incomplete check
  // Never empty. Either the requested run alone, or the fault-free run and then the generated ones.
  std::vector<TestRun> runs;
  std::optional<TestRun> baseline = {};   // the fault-free run, if `runs` holds the requested one
  std::size_t missing = 0;                // runs that were planned but interrupted
  std::set<std::string> unexpanded = {};  // see TestRunner::unexpanded()
  std::vector<scenario::Assumption> assumptions = {};

  bool has_key_transfer() const;  // the fault-free run sent MIGRATE
  std::size_t count_skipped_searches() const;
};

// Injects no fault if the fault-free run failed, timed out or overflowed the command log.
// ERRORS: throws InputError; sim::BudgetExceeded if the fault-free or requested run is interrupted.
CampaignResult run_campaign(const ToolTestOptions& options, const AnalysisContext& context = {});

}  // namespace slotlab::tool_test
