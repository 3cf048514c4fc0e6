// Executes runs on both sides of a comparison, on threads or MPI ranks.
#pragma once

#include <cstdint>
#include <mutex>
#include <span>
#include <vector>

#include "tools/analysis/compare/compare.h"

namespace slotlab::compare {

struct RecordPair {
  Record old_record, new_record;
  RunComparison compare() const { return compare_records(old_record, new_record); }
};

// ERRORS: all functions throw os::Interrupted after an interrupt, and those that execute a run
// throw InputError if a side cannot be simulated.
class SideRunner {
 public:
  // Keeps a reference to `comparison`, because the caller sets its sides' dialects afterwards.
  SideRunner(const Comparison& comparison, const CompareOptions& options,
             const AnalysisContext& context)
      : comparison_(comparison), options_(options), context_(context) {}

  // Executes `run` on both sides, up to `last_event`.
  // REQUIRES: the caller is a pinned worker (os::run_pinned_workers()), and has created `cache`.
  RecordPair execute(const TestRun& run, std::uint64_t seed, std::size_t last_event,
                     ClusterCache& cache) const;
  // Executes complete runs in parallel, and returns one result for each.
  std::vector<RunComparison> compare_batch(std::span<const TestRunPtr> runs);
  void check_interrupt() const;

 private:
  struct TaskOutput;
  TaskOutput execute_task(std::span<const TestRunPtr> runs, const std::vector<std::size_t>& task);

  const Comparison& comparison_;
  const CompareOptions& options_;
  const AnalysisContext& context_;
  std::mutex progress_mutex_;  // guards context_.on_progress and `finished_runs_`
  std::size_t finished_runs_ = 0;
};

}  // namespace slotlab::compare
