// Runs a program without faults, then with each single fault at each command, then with pairs of
// faults. Runs execute in parallel; the order of the results does not depend on scheduling.
#pragma once

#include <vector>

#include "cli/report/progress.h"
#include "models/analysis/tool_test/test_runner.h"
#include "sim/search/worker_pool.h"

namespace slotlab::cli {

struct CampaignResult {
  // Never empty. Either the requested run alone, or the fault-free run and then the generated ones.
  std::vector<TestRun> runs;
  std::optional<TestRun> baseline = {};   // the fault-free run, if `runs` holds the requested one
  std::size_t missing = 0;                // runs that were planned but interrupted
  std::set<std::string> unexpanded = {};  // see TestRunner::unexpanded()
  std::vector<scenario::Assumption> assumptions = {};
};

class Campaign {
 public:
  // ERRORS: throws InputError.
  Campaign(ToolTestOptions options, unsigned threads);

  // Injects no fault if the fault-free run failed, timed out or overflowed the command log.
  // ERRORS: throws InputError; sim::BudgetExceeded if the fault-free or requested run is
  // interrupted.
  CampaignResult run_all();

 private:
  TestRun run(const std::vector<TestFault>& faults);
  std::unique_ptr<TestRunner> acquire_runner();
  std::vector<std::vector<TestFault>> extend_faults(const TestRun& test_run);
  std::vector<TestRun> run_each(const std::vector<std::vector<TestFault>>& fault_sets);

  ToolTestOptions options_;
  std::shared_ptr<SharedCache> cache_ = std::make_shared<SharedCache>();
  sim::WorkerPool pool_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<TestRunner>> idle_runners_;
  std::size_t completed_runs_ = 0;
  ProgressLine progress_{true};
  TestRun baseline_;
};

}  // namespace slotlab::cli
