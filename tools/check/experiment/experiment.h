// The one loop that makes many runs: it runs the seeds of an experiment, collects their endings and
// shrinks an example of each failure. Unless a limit or an interrupt ends it, the result does not
// depend on the number of threads or MPI ranks.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/base/input_error.h"
#include "sim/os/stopwatch.h"
#include "sim/parallel/batch.h"
#include "tools/check/answer/ending.h"
#include "tools/check/context.h"

namespace slotlab {

struct Sample {
  std::vector<Ending> endings = {};
  std::uint64_t runs = 0;
  std::optional<sim::StopCause> stopped_by = {};  // a limit or an interrupt

  // `has_doubt` says that the runs are no basis for an all-clear.
  AnalysisStatus decide_status(bool has_doubt) const {
    if (has_failure(endings)) return AnalysisStatus::failed;
    return has_doubt ? AnalysisStatus::inconclusive : AnalysisStatus::passed;
  }
};

struct SeedPlan {
  std::uint64_t first = 1;  // The seeds do not wrap around.
  std::uint64_t count = 0;  // UINT64_MAX: until the time is up. Experiment::add may change it.
  const char* noun = "run";
  sim::Workers workers = {};
  sim::Budget budget = {};
  std::uint64_t per_task = 1;    // One thread runs the seeds from each multiple of this on.
  std::uint64_t max_batch = 32;  // tasks for each worker
  // A limit discards the later runs that have ended, since those are the short ones.
  bool is_counted_in_order = false;
};

// REQUIRES: put_object() can serialize a Run.
template <class Run>
struct Experiment {
  SeedPlan seeds;
  // Appends the runs of `count` seeds, or fewer if the others are needless. Each thread has its own
  // copy of the function. ERRORS: it throws InputError or sim::BudgetExceeded.
  std::function<void(std::uint64_t seed, std::uint64_t count, std::vector<Run>&)> make = {};
  // Gets each run in order, and returns its endings, each with a count of at most 1.
  std::function<std::vector<Ending>(Run)> add = {};
  std::function<void(Ending&)> shrink = {};  // Optional. It replaces the example of a failure.
};

// The runs of one task. Errors are values, so that all ranks stop together.
template <class Run>
struct TaskRuns {
  std::vector<Run> runs = {};
  std::optional<sim::StopCause> stopped_by = {};
  std::string error = {};
  auto members() { return std::tie(runs, stopped_by, error); }
};

struct SeedRange {
  std::uint64_t first = 0, count = 0;
};

// These three are parts of run_experiment(). `done` counts seeds.
std::vector<SeedRange> plan_batch(const SeedPlan& seeds, std::uint64_t done);
void show_progress(const SeedPlan& seeds, std::uint64_t done, double seconds,
                   const AnalysisContext& context);
void shrink_failures(const SeedPlan& seeds, const std::function<void(Ending&)>& shrink,
                     const AnalysisContext& context, Sample& sample);

// Adds the runs to `sample`. ERRORS: rethrows the InputError of a run.
template <class Run>
void run_experiment(Experiment<Run>& experiment, const AnalysisContext& context, Sample& sample) {
  const SeedPlan& seeds = experiment.seeds;
  const os::Stopwatch stopwatch;
  for (std::uint64_t done = 0; done < seeds.count && !sample.stopped_by;) {
    const bool has_failed = has_failure(sample.endings);
    show_progress(seeds, done, stopwatch.seconds(), has_failed ? context.after_failure() : context);
    const std::vector<SeedRange> tasks = plan_batch(seeds, done);
    if (tasks.empty()) break;
    const sim::Budget budget =
        seeds.budget.scale_time(has_failed && experiment.shrink ? kSearchShare : 1);
    const auto run_task = [&, make = experiment.make](std::size_t i) {
      TaskRuns<Run> own;
      try {
        own.stopped_by =
            sim::run_within(budget, [&] { make(tasks[i].first, tasks[i].count, own.runs); });
      } catch (const InputError& error) {
        own.error = error.what();
      }
      return own;
    };
    std::vector<TaskRuns<Run>> batch = sim::run_batch(seeds.workers, tasks.size(), run_task);
    for (std::size_t i = 0; i < tasks.size() && done < seeds.count; done += tasks[i++].count) {
      if (sample.stopped_by && seeds.is_counted_in_order) break;
      for (Run& run : batch[i].runs) {
        ++sample.runs;
        for (Ending& each : experiment.add(std::move(run)))
          count_run(std::move(each), sample.endings);
      }
      if (!batch[i].error.empty()) throw InputError(batch[i].error);
      if (batch[i].stopped_by && sample.stopped_by != sim::StopCause::interrupt)
        sample.stopped_by = batch[i].stopped_by;
    }
  }
  if (experiment.shrink) shrink_failures(seeds, experiment.shrink, context, sample);
}

}  // namespace slotlab
