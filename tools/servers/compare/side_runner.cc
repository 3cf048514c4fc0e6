#include "tools/servers/compare/side_runner.h"

#include <fmt/format.h>

#include <tuple>

#include "sim/parallel/batch.h"
#include "sim/parallel/budget.h"
#include "tools/servers/compare/suite.h"
#include "tools/servers/compare/timed_run.h"

namespace slotlab::compare {

struct SideRunner::TaskOutput {
  std::vector<RunComparison> runs = {};
  std::string error = {};  // not thrown in the task, so that all MPI ranks stop together
  bool is_interrupted = false;
  auto members() { return std::tie(runs, error, is_interrupted); }  // serialized for MPI
};

std::pair<Record, Record> SideRunner::execute(const TestCase& run, std::uint64_t seed,
                                              std::size_t last_event, ClusterCache& cache) const {
  sim::BudgetScope::check();
  const RunOptions run_options{
      .seed = seed, .pairing = comparison_.pairing(), .last_event = last_event};
  const auto execute_side = [&](const Side& side) {
    if (side.binary) return run.execute(*side.binary, run_options, cache);
    if (side.is_recorded()) return dynamic_cast<const TimedRun&>(run).read_recording(run_options);
    // This side is the model. It needs no record if the other side is a binary that replays the
    // run: a replay already compares the binary with the model, and ends at the first difference.
    if (!run.is_timed() && comparison_.count_binaries() > 0) return Record();
    return run.execute_model(side.dialect.empty() ? run.dialect : side.dialect, run_options);
  };
  return {execute_side(comparison_.old_side), execute_side(comparison_.new_side)};
}

RunComparison SideRunner::compare(const TestCase& run, std::uint64_t seed,
                                  ClusterCache& cache) const {
  const auto [old_record, new_record] = execute(run, seed, /*last_event=*/SIZE_MAX, cache);
  return compare_records(old_record, new_record);
}

// Returns the number of seeds with which a mismatch must occur.
std::size_t SideRunner::count_seeds(const TestCase& run) const {
  // If a side of a replay is the model, no value depends on the seed.
  if (!run.is_timed() && !comparison_.has_two_binaries()) return 1;
  // The model must match a recording with every seed, so one mismatch is enough.
  if (comparison_.has_recordings() && comparison_.count_binaries() == 0) return 1;
  return run.is_timed() ? 8 : 5;  // Less is random in a replay, where the model chooses the events.
}

// A patch that draws one more random number changes gossip and election delays. So a mismatch
// counts only if the sides differ there with every seed, and one side always has the same value.
// If the value is random, the probability of that is at most 2 / 4^seeds.
bool SideRunner::is_repeatable(const TestCase& run, const Mismatch& mismatch, ClusterCache& cache,
                               Repetitions* known) const {
  Repetitions unsaved;
  Repetitions& repetitions = known != nullptr ? *known : unsaved;
  const auto is_same = [&](const Mismatch& other) {
    return other.event == mismatch.event && other.node == mismatch.node &&
           other.field == mismatch.field;
  };
  bool is_old_constant = true, is_new_constant = true;
  for (std::size_t i = 0; i + 1 < count_seeds(run); ++i) {
    if (i == repetitions.size()) {
      show_progress("repeating " + run.name);
      repetitions.push_back(compare(run, select_seed(i + 1), cache).mismatches);
    }
    const Mismatch* same = find_first_if(repetitions[i], is_same);
    if (same == nullptr) return false;
    if (same->old_value != mismatch.old_value) is_old_constant = false;
    if (same->new_value != mismatch.new_value) is_new_constant = false;
    if (!is_old_constant && !is_new_constant) return false;
  }
  return true;
}

std::vector<RunComparison> SideRunner::compare_batch(std::span<const TestCasePtr> runs) {
  const std::vector<std::vector<std::size_t>> tasks = partition_by_cluster(runs);
  const sim::Workers workers{
      .threads = options_.threads, .ranks = context_.communicator, .is_pinned = true};
  std::vector<TaskOutput> outputs = sim::run_batch(
      workers, tasks.size(), [&](std::size_t i) { return execute_task(runs, tasks[i]); });
  std::vector<RunComparison> results(runs.size());
  for (std::size_t i = 0; i < outputs.size(); ++i) {
    TaskOutput& output = outputs[i];
    if (!output.error.empty()) throw InputError(output.error);
    if (output.is_interrupted) throw sim::BudgetExceeded{sim::StopCause::interrupt};
    for (std::size_t j = 0; j < tasks[i].size(); ++j) {
      results[tasks[i][j]] = std::move(output.runs[j]);
    }
  }
  return results;
}

// `task` holds indices into `runs`. These runs use the same cluster, which is started only once.
SideRunner::TaskOutput SideRunner::execute_task(std::span<const TestCasePtr> runs,
                                                const std::vector<std::size_t>& task) {
  TaskOutput output;
  ClusterCache cache;
  for (const std::size_t i : task) {
    const TestCase& run = *runs[i];
    try {
      output.runs.push_back(compare(run, options_.seed, cache));
    } catch (const sim::BudgetExceeded&) {
      return {.is_interrupted = true};
    } catch (const InputError& error) {
      return {.error = fmt::format("{}: {}", run.name, error.what())};
    }
    const std::lock_guard guard(progress_mutex_);
    show_progress(fmt::format("run {}: {}", ++finished_runs_, run.name));
  }
  return output;
}

}  // namespace slotlab::compare
