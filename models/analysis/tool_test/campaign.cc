#include "models/analysis/tool_test/campaign.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "cli/interrupt.h"
#include "sim/base/quantities.h"
#include "cli/mpi_context.h"
#include "models/analysis/tool_test/causes.h"
#include "sim/search/wire.h"

namespace slotlab::cli {
namespace {

// Distributes all results to all ranks. Rank i % size executed run i; runs[i] is empty if it was
// interrupted.
void share(sim::Ranks& ranks, std::vector<std::vector<Trial>>& runs) {
  sim::Letter said;
  for (std::size_t i = ranks.rank(); i < runs.size(); i += ranks.size()) {
    sim::put_deep(said, runs[i]);
  }
  const auto all = ranks.gather(said);
  std::vector<sim::Heard> heard(all.begin(), all.end());
  for (std::size_t i = 0; i < runs.size(); ++i) sim::take_deep(heard[i % ranks.size()], runs[i]);
}

}  // namespace

Campaign::Campaign(TrialOptions options, unsigned threads)
    : options_(std::move(options)), pool_(threads) {
  idle_.push_back(std::make_unique<Trials>(options_, learned_));
}

std::unique_ptr<Trials> Campaign::take() {
  {
    const std::lock_guard lock(mutex_);
    if (!idle_.empty()) {
      std::unique_ptr<Trials> trials = std::move(idle_.back());
      idle_.pop_back();
      return trials;
    }
  }
  return std::make_unique<Trials>(options_, learned_);
}

Trial Campaign::run(const std::vector<TrialFault>& faults) {
  std::unique_ptr<Trials> trials = take();
  Trial trial = trials->run(faults);
  trial.outcome.because = causes(trial, plain_);
  const std::lock_guard lock(mutex_);
  idle_.push_back(std::move(trials));
  progress_.show_text(counted(++ended_, "run"));
  return trial;
}

std::vector<Trial> Campaign::run_each(const std::vector<std::vector<TrialFault>>& all) {
  sim::Ranks* const ranks = together();
  // an entry is empty if its run was interrupted
  std::vector<std::vector<Trial>> trials(all.size());
  pool_.run(all.size(), [&](std::size_t i) {
    if (ranks != nullptr && i % ranks->size() != ranks->rank()) return;
    if (!Interrupt::flag()) trials[i].push_back(run(all[i]));
    if (Interrupt::flag()) trials[i].clear();  // the signal may have ended this run
  });
  if (ranks != nullptr) share(*ranks, trials);
  std::vector<Trial> out;
  for (std::vector<Trial>& each : trials) std::ranges::move(each, std::back_inserter(out));
  return out;
}

// Returns every extension of the run's faults by one later fault. Two faults at the same command
// are generated only in the order of list_faults().
std::vector<std::vector<TrialFault>> Campaign::with_one_more(const Trial& trial) {
  std::vector<std::vector<TrialFault>> out;
  const std::uint64_t last = trial.faults.empty() ? 0 : trial.faults.back().command;
  for (std::uint64_t n = std::max<std::uint64_t>(last, 1); n <= trial.first_commands().size();
       ++n) {
    std::vector<TrialFault> next = idle_.front()->faults_at(n, trial.commands[n - 1]);
    if (n == last) {
      const auto same = std::ranges::find(next, trial.faults.back());
      if (same != next.end()) next.erase(next.begin(), same + 1);
    }
    for (TrialFault& fault : next) {
      out.push_back(trial.faults);
      out.back().push_back(std::move(fault));
    }
  }
  return out;
}

CampaignResult Campaign::run_all() {
  const Interrupt interrupt;
  plain_ = idle_.front()->run({});
  plain_.outcome.because = causes(plain_, plain_);
  if (Interrupt::flag()) throw sim::Spent{"interrupt"};
  CampaignResult result{.runs = {plain_},
                        .unexpanded = idle_.front()->unexpanded(),
                        .assumptions = idle_.front()->assumptions()};
  if (!plain_.outcome.failed.empty() || !plain_.outcome.ended || plain_.commands.empty())
    return result;
  std::vector<Trial>& done = result.runs;
  if (!options_.requested.empty()) {
    result.baseline = plain_;
    done = {run(options_.requested)};
    if (Interrupt::flag()) throw sim::Spent{"interrupt"};
    return result;
  }
  for (std::size_t begin = 0, faults = 0; faults < options_.faults && result.missing == 0;
       ++faults) {
    std::vector<std::vector<TrialFault>> next;
    for (std::size_t i = begin; i < done.size(); ++i) {
      std::ranges::move(with_one_more(done[i]), std::back_inserter(next));
    }
    begin = done.size();
    std::ranges::move(run_each(next), std::back_inserter(done));
    result.missing = begin + next.size() - done.size();
  }
  return result;
}

}  // namespace slotlab::cli
