#include "models/analysis/tool_test/campaign.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "cli/interrupt.h"
#include "cli/mpi_context.h"
#include "models/analysis/tool_test/causes.h"
#include "sim/base/quantities.h"
#include "sim/search/wire.h"

namespace slotlab::cli {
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

}  // namespace

Campaign::Campaign(ToolTestOptions options, unsigned threads)
    : options_(std::move(options)), pool_(threads) {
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
  progress_.show_text(format_count(++completed_runs_, "run"));
  return test_run;
}

std::vector<TestRun> Campaign::run_each(const std::vector<std::vector<TestFault>>& fault_sets) {
  sim::Communicator* const communicator = mpi_communicator();
  // an entry is empty if its run was interrupted
  std::vector<std::vector<TestRun>> results(fault_sets.size());
  pool_.run(fault_sets.size(), [&](std::size_t i) {
    if (communicator != nullptr && i % communicator->size() != communicator->rank()) return;
    if (!Interrupt::flag()) results[i].push_back(run(fault_sets[i]));
    if (Interrupt::flag()) results[i].clear();  // the signal may have ended this run
  });
  if (communicator != nullptr) all_gather_runs(*communicator, results);
  std::vector<TestRun> out;
  for (std::vector<TestRun>& each : results) std::ranges::move(each, std::back_inserter(out));
  return out;
}

// Returns every extension of the run's faults by one later fault. Two faults at the same command
// are generated only in the order of list_faults().
std::vector<std::vector<TestFault>> Campaign::extend_faults(const TestRun& test_run) {
  std::vector<std::vector<TestFault>> out;
  const std::uint64_t last = test_run.faults.empty() ? 0 : test_run.faults.back().command;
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
  const Interrupt interrupt;
  baseline_ = idle_runners_.front()->run({});
  baseline_.outcome.causes = find_causes(baseline_, baseline_);
  if (Interrupt::flag()) throw sim::BudgetExceeded{sim::StopCause::interrupt};
  CampaignResult result{.runs = {baseline_},
                        .unexpanded = idle_runners_.front()->unexpanded(),
                        .assumptions = idle_runners_.front()->assumptions()};
  if (!baseline_.outcome.failed.empty() || !baseline_.outcome.exited || baseline_.commands.empty())
    return result;
  std::vector<TestRun>& done = result.runs;
  if (!options_.requested.empty()) {
    result.baseline = baseline_;
    done = {run(options_.requested)};
    if (Interrupt::flag()) throw sim::BudgetExceeded{sim::StopCause::interrupt};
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

}  // namespace slotlab::cli
