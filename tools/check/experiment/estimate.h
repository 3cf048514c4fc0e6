// Estimates how often a scenario ends in each outcome, given that its faults occur. A search
// says only whether damage is possible. See docs/reference/results.md, "How often".
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/check/experiment/experiment.h"

namespace slotlab::timed {

inline constexpr std::uint64_t kMaxRuns = 1'000'000;
inline constexpr std::uint64_t kMaxDefaultRuns = 200;  // on the model
// With so many runs, a share is known to within ten points. More are made only if they are cheap.
inline constexpr std::uint64_t kUsualRuns = 100;

struct EstimateOptions {
  // 0..kMaxRuns. The default is what the budget allows, and at most 20 on binaries.
  std::optional<std::uint64_t> runs = {};
  std::uint64_t seed = 1;  // of the first run
  Backend backend = make_model_backend();
  // For the default number. It may take twice as much to reach the usual one, or three runs.
  std::uint64_t max_work = kWorkShare;
};

struct Estimate {
  scenario::Scenario scenario = {};  // see TimedScenario::with_ranges()
  std::string server = {};           // see Backend
  OperationSize size = {};
  Pilot pilot = {};
  std::vector<OrdinaryRun> runs = {};  // with an outcome and all faults, in the order of seeds
  std::vector<OrdinaryRun> other_runs = {};  // They are not counted, but can fail.
  std::vector<Ending> endings = {};          // of both; each has its simplest run as the example
  std::string unchecked = {};  // why a run has no outcome or was not made, as a clause, or ""
  bool is_stopped = false;     // by a limit or an interrupt, which `unchecked` names
  // How many more such runs the budget has for the recoveries, and likewise for the alternatives.
  std::uint64_t spare_runs = 0;

  std::uint64_t count(const auto& matches) const {
    return static_cast<std::uint64_t>(std::ranges::count_if(runs, matches));
  }
  std::uint64_t count_damaged() const;  // the runs with an outage or a loss of data
  OutcomeCounts count_outcomes() const;
  // Returns the values of `measure` in the runs, or in those with an outcome, in ascending order.
  std::vector<std::uint64_t> list(Measure measure, std::optional<OutcomeKind> kind = {}) const;
  // These return 0 without such runs. Of two middle values, the median is the greater.
  std::uint64_t median(Measure measure, std::optional<OutcomeKind> kind = {}) const;
  std::uint64_t max(Measure measure, std::optional<OutcomeKind> kind = {}) const;
  // Says that the procedure stops in most runs without a fault, as a clause, or returns "".
  std::string describe_usual_stop() const;
  // Returns the mean time per slot of the first operator's steps with these labels, if it is known.
  std::optional<sim::Duration> measure_steps(const std::vector<std::string>& labels) const;

  sim::Duration window() const;  // the mean; see OrdinaryRun
  // Returns the time per slot during which the fault does a damage that has this probability.
  sim::Duration scale_window(double probability) const;
};

// Uses the threads and the budget of `search`. The result does not depend on the number of threads
// or ranks, unless the budget ends the runs.
// REQUIRES: `target` is a scenario. ERRORS: throws InputError if the backend cannot run it.
Estimate estimate_frequency(const CheckTarget& target, const EstimateOptions& options,
                            const SearchOptions& search, const AnalysisContext& context = {});

// Returns the work of one run on the model, from the size of the scenario alone. It is usually
// right to within a factor of two.
std::uint64_t predict_work(const TimedScenario& timed);

// ERRORS: throws InputError if one run is far beyond the limit on memory.
void require_memory(const SearchOptions& search, const TimedScenario& timed);
// Returns how many of the threads of `search` can each hold a run in memory; at least 1.
unsigned limit_threads(const SearchOptions& search, const TimedScenario& timed);

inline constexpr std::uint64_t kMaxRecoveredRuns = 30;

// What the next command does to the runs that end with a slot that is open or down.
struct Recoveries {
  struct Run {
    RecoveredRun resume, fix;
    auto members() { return std::tie(resume, fix); }
  };
  std::vector<Run> runs = {};                    // The first has its commands.
  std::optional<std::uint64_t> first_seed = {};  // unset if it is the counterexample
  std::optional<sim::StopCause> stopped_by = {};
  std::size_t interrupted = 0;  // all such timed runs, of which `runs` are the first
};

// Continues the first such runs of `estimate`, or else `counterexample`, which may be null.
// REQUIRES: both belong to the model of `target`.
Recoveries try_recoveries(const CheckTarget& target, const Estimate& estimate,
                          const sim::Run* counterexample, const SearchOptions& search,
                          const AnalysisContext& context = {});

// The uncertainty of a frequency that is estimated from independent runs.

struct Interval {
  double low = 0, high = 1;  // probabilities, 0..1
};

// Returns the two-sided 95 % Clopper-Pearson interval, which UPPAAL's statistical queries also use.
// It contains the true probability in at least 95 % of all samples.
// REQUIRES: count <= runs, and runs > 0.
Interval compute_interval(std::uint64_t count, std::uint64_t runs);

}  // namespace slotlab::timed
