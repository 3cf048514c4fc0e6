// Executes runs on both sides of a comparison, on threads or MPI ranks.
#pragma once

#include <cstdint>
#include <mutex>
#include <span>
#include <vector>

#include "tools/servers/compare/compare.h"

namespace slotlab::compare {

// The mismatches of one run with each of the other seeds that have been tried.
using Repetitions = std::vector<std::vector<Mismatch>>;

// ERRORS: all functions throw sim::BudgetExceeded after an interrupt, and those that execute a run
// throw InputError if a side cannot be simulated.
class SideRunner {
 public:
  // Keeps a reference to `comparison`, because the caller sets its sides' dialects afterwards.
  SideRunner(const Comparison& comparison, const CompareOptions& options,
             const AnalysisContext& context)
      : comparison_(comparison), options_(options), context_(context) {}

  const Comparison& comparison() const { return comparison_; }
  const CompareOptions& options() const { return options_; }
  void show_progress(const std::string& text) const { context_.on_progress(text); }

  // Executes `run` up to `last_event`, and returns the records of the old and the new side.
  // REQUIRES: the caller is a pinned worker (os::run_pinned_workers()), and has created `cache`.
  std::pair<Record, Record> execute(const TestCase& run, std::uint64_t seed, std::size_t last_event,
                                    ClusterCache& cache) const;
  RunComparison compare(const TestCase& run, std::uint64_t seed, ClusterCache& cache) const;
  // Returns the seed of a run's Nth repetition. They are far apart, because replay_on_servers() may
  // also try the next few.
  std::uint64_t select_seed(std::size_t repetition) const {
    return options_.seed + 100 * repetition;
  }
  // Whether `mismatch` also occurs with other seeds. `known` saves executions between calls.
  bool is_repeatable(const TestCase& run, const Mismatch& mismatch, ClusterCache& cache,
                     Repetitions* known = nullptr) const;
  // Executes complete runs in parallel, and returns one result for each.
  std::vector<RunComparison> compare_batch(std::span<const TestCasePtr> runs);

 private:
  std::size_t count_seeds(const TestCase& run) const;
  struct TaskOutput;
  TaskOutput execute_task(std::span<const TestCasePtr> runs, const std::vector<std::size_t>& task);

  const Comparison& comparison_;
  const CompareOptions& options_;
  const AnalysisContext& context_;
  std::mutex progress_mutex_;  // guards context_.on_progress and `finished_runs_`
  std::size_t finished_runs_ = 0;
};

}  // namespace slotlab::compare
