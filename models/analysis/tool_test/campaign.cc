#include "models/analysis/tool_test/campaign.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "models/analysis/tool_test/causes.h"
#include "sim/base/quantities.h"
#include "sim/search/communicator.h"
#include "sim/search/wire.h"
#include "sim/search/worker_pool.h"

namespace slotlab::tool_test {
namespace {

// Distributes all results to all ranks. Rank i % size executed run i; runs[i] is empty if it was
// interrupted.
void all_gather_runs(sim::Communicator& communicator, std::vector<std::vector<TestRun>>& runs) {
  sim::SendBuffer outgoing;
  for (std::size_t i = communicator.rank(); i < runs.size(); i += communicator.size()) {
    sim::put_object(outgoing, runs[i]);
  }
  const auto buffers = communicator.all_gather(outgoing);
  std::vector<sim::BufferReader> readers(buffers.begin(), buffers.end());
  for (std::size_t i = 0; i < runs.size(); ++i)
    sim::take_object(readers[i % communicator.size()], runs[i]);
}

class Campaign {
 public:
  Campaign(const ToolTestOptions& options, const AnalysisContext& context);
  CampaignResult run_all();

 private:
  TestRun run(const std::vector<TestFault>& faults);
  std::unique_ptr<TestRunner> acquire_runner();
  std::vector<std::vector<TestFault>> extend_faults(const TestRun& test_run);
  std::vector<TestRun> run_each(const std::vector<std::vector<TestFault>>& fault_sets);

  const ToolTestOptions& options_;
  const AnalysisContext& context_;
  std::shared_ptr<SharedCache> cache_ = std::make_shared<SharedCache>();
  sim::WorkerPool pool_;
  std::mutex mutex_;
  std::vector<std::unique_ptr<TestRunner>> idle_runners_;
  TestRun baseline_;
};

Campaign::Campaign(const ToolTestOptions& options, const AnalysisContext& context)
    : options_(options), context_(context), pool_(options.threads) {
  idle_runners_.push_back(std::make_unique<TestRunner>(options_, cache_));
}

std::unique_ptr<TestRunner> Campaign::acquire_runner() {
  {
    const std::lock_guard lock(mutex_);
    if (!idle_runners_.empty()) {
      std::unique_ptr<TestRunner> runner = std::move(idle_runners_.back());
      idle_runners_.pop_back();
      return runner;
    }
  }
  return std::make_unique<TestRunner>(options_, cache_);
}

TestRun Campaign::run(const std::vector<TestFault>& faults) {
  std::unique_ptr<TestRunner> runner = acquire_runner();
  TestRun test_run = runner->run(faults);
  test_run.outcome.causes = find_causes(test_run, baseline_);
  const std::lock_guard lock(mutex_);
  idle_runners_.push_back(std::move(runner));
  return test_run;
}

std::vector<TestRun> Campaign::run_each(const std::vector<std::vector<TestFault>>& fault_sets) {
  sim::Communicator* const communicator = context_.communicator;
  // An entry is empty if its run was interrupted.
  std::vector<std::vector<TestRun>> results(fault_sets.size());
  const auto run_one = [&](std::size_t i) {
    if (communicator != nullptr && i % communicator->size() != communicator->rank()) return;
    if (!options_.is_interrupted()) results[i].push_back(run(fault_sets[i]));
    if (options_.is_interrupted()) results[i].clear();  // the signal may have ended this run
  };
  // Work in batches, because only the calling thread may report progress.
  const std::size_t batch =
      std::size_t{16} * pool_.threads() * (communicator != nullptr ? communicator->size() : 1);
  for (std::size_t first = 0; first < fault_sets.size(); first += batch) {
    context_.on_progress(format_number(first) + " of " + format_count(fault_sets.size(), "run"));
    pool_.run(std::min(batch, fault_sets.size() - first),
              [&](std::size_t i) { run_one(first + i); });
  }
  if (communicator != nullptr) all_gather_runs(*communicator, results);
  std::vector<TestRun> out;
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (results[i].empty()) continue;
    out.push_back(std::move(results[i].front()));
    out.back().faults = fault_sets[i];
  }
  return out;
}

// Returns every extension of the run's faults by one later fault. Two faults at the same command
// are generated only in the order of list_faults().
std::vector<std::vector<TestFault>> Campaign::extend_faults(const TestRun& test_run) {
  std::vector<std::vector<TestFault>> out;
  const std::uint64_t last = test_run.faults.empty() ? 0 : test_run.faults.back().command();
  for (std::uint64_t n = std::max<std::uint64_t>(last, 1); n <= test_run.first_commands().size();
       ++n) {
    std::vector<TestFault> next = idle_runners_.front()->list_faults(n, test_run.commands[n - 1]);
    if (n == last) {
      const auto same = std::ranges::find(next, test_run.faults.back());
      if (same != next.end()) next.erase(next.begin(), same + 1);
    }
    for (TestFault& fault : next) {
      out.push_back(test_run.faults);
      out.back().push_back(std::move(fault));
    }
  }
  return out;
}

CampaignResult Campaign::run_all() {
  baseline_ = idle_runners_.front()->run({});
  baseline_.outcome.causes = find_causes(baseline_, baseline_);
  if (options_.is_interrupted()) throw sim::BudgetExceeded{sim::StopCause::interrupt};
  CampaignResult result{.runs = {baseline_},
                        .unexpanded = idle_runners_.front()->unexpanded(),
                        .assumptions = idle_runners_.front()->assumptions()};
  if (!baseline_.outcome.failed.empty() || !baseline_.outcome.exited || baseline_.commands.empty())
    return result;
  std::vector<TestRun>& done = result.runs;
  if (!options_.requested.empty()) {
    result.baseline = baseline_;
    done = {run(options_.requested)};
    if (options_.is_interrupted()) throw sim::BudgetExceeded{sim::StopCause::interrupt};
    return result;
  }
  for (std::size_t begin = 0, faults = 0; faults < options_.max_faults && result.missing == 0;
       ++faults) {
    std::vector<std::vector<TestFault>> next;
    for (std::size_t i = begin; i < done.size(); ++i) {
      std::ranges::move(extend_faults(done[i]), std::back_inserter(next));
    }
    begin = done.size();
    std::ranges::move(run_each(next), std::back_inserter(done));
    result.missing = begin + next.size() - done.size();
  }
  return result;
}

}  // namespace

CampaignResult run_campaign(const ToolTestOptions& options, const AnalysisContext& context) {
  CampaignResult result = Campaign(options, context).run_all();
  result.status = result.missing > 0 ? Status::inconclusive : Status::passed;
  const auto include = [&](const TestRun& run) {
    const Status status = run.outcome.compute_status(options.rerun);
    if (status != Status::passed && result.status != Status::failed) result.status = status;
  };
  if (result.baseline) include(*result.baseline);
  std::ranges::for_each(result.runs, include);
  return result;
}

RunTotals count_outcomes(std::span<const TestRun> runs) {
  RunTotals totals;
  for (const TestRun& run : runs) {
    const TestOutcome& outcome = run.outcome;
    if (!outcome.lost.empty()) {
      ++totals.lost;
    } else if (outcome.compute_status(false) == Status::inconclusive) {
      ++totals.inconclusive;
    } else if (!outcome.open.empty()) {
      ++totals.open;
    } else {
      ++(outcome.inapplicable.empty() ? totals.clean : totals.inapplicable);
    }
  }
  return totals;
}

bool CampaignResult::has_key_transfer() const {
  return std::ranges::any_of((baseline ? *baseline : runs.front()).commands,
                             &ToolCommand::is_migrate);
}

std::size_t CampaignResult::count_skipped_searches() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(runs, [](const TestRun& run) { return run.outcome.search_skipped; }));
}

}  // namespace slotlab::tool_test
