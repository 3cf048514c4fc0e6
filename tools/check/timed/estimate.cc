#include "tools/check/timed/estimate.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/math/distributions/binomial.hpp>
#include <cmath>

#include "models/properties/names.h"
#include "models/scenario/node_versions.h"
#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/os/memory.h"
#include "sim/os/stopwatch.h"
#include "sim/parallel/budget.h"
#include "sim/parallel/task_result.h"
#include "tools/cluster/run/run_request.h"

namespace slotlab::timed {
namespace {

// A unit of OrdinaryRun::work takes the model as long as about five transitions of a search.
constexpr std::uint64_t kWorkPerEvent = 5, kWorkPerBinaryEvent = 70;

// Returns at least 1.
std::uint64_t compute_mean_work(const Estimate& estimate) {
  std::uint64_t work = 0;
  for (const OrdinaryRun& run : estimate.runs) work += run.work;
  for (const OrdinaryRun& run : estimate.other_runs) work += run.work;
  work *= estimate.server.empty() ? kWorkPerEvent : kWorkPerBinaryEvent;
  return 1 + work / std::max<std::size_t>(1, estimate.runs.size() + estimate.other_runs.size());
}

// The default number of runs follows from the work of so many, unless even those are too costly.
constexpr std::uint64_t kFirstRuns = 3;

std::uint64_t count_first_runs(std::uint64_t work_per_run, std::uint64_t max_work) {
  return std::clamp<std::uint64_t>(2 * max_work / work_per_run, 1, kFirstRuns);
}

std::uint64_t select_run_count(const Estimate& first_runs, std::uint64_t max_work) {
  const std::uint64_t each = compute_mean_work(first_runs);
  std::uint64_t wanted = each * kMaxDefaultRuns <= max_work / 5 ? kMaxDefaultRuns : kUsualRuns;
  if (!first_runs.server.empty()) wanted = kMaxDefaultRuns / 10;
  if (each * wanted <= 2 * max_work) return wanted;
  const std::uint64_t count = std::clamp(max_work / each, kFirstRuns, wanted);
  return count < 20 ? count : count / 10 * 10;
}

// Returns the bytes that the keys of one run take.
std::uint64_t predict_memory(const TimedScenario& timed) {
  constexpr std::uint64_t kBytesPerKey = 450, kBytesPerSnapshotKey = 800;  // measured
  const bool is_atomic = scenario::starts_atomic_migration(timed.with_ranges());
  return (timed.size().keys + 1) * (is_atomic ? kBytesPerSnapshotKey : kBytesPerKey);
}

std::string describe_progress(std::uint64_t done, std::uint64_t runs, const char* noun,
                              double seconds) {
  const std::string count = format_number(done) + " of " + format_count(runs, noun);
  if (done == 0) return count;
  const double left = seconds * static_cast<double>(runs - done) / static_cast<double>(done);
  return fmt::format("{}, about {} left", count, format_seconds(std::ceil(left)));
}

struct Sample {
  const TimedScenario& timed;
  const SearchOptions& search;
  const AnalysisContext& context;
  const std::uint64_t& runs;  // It may change when a run is added.
  const char* noun = "";      // for the progress line
  bool is_pinned = false;
  std::optional<sim::StopCause> earlier_stop = {};  // of this rank
};

// Passes make(0), make(1) and so on to `add`, in this order. Returns why it has ended early, if so.
std::optional<sim::StopCause> make_runs(const Sample& sample, const auto& make, const auto& add) {
  const sim::Workers workers{limit_threads(sample.search, sample.timed),
                             sample.context.communicator, sample.is_pinned};
  const auto run_one = [&](std::uint64_t number) {
    using Run = decltype(make(number));
    if (sample.earlier_stop) return sim::TaskResult<Run>{.stopped_by = sample.earlier_stop};
    return sim::run_task<Run>(sample.search.budget, [&](Run& run) { run = make(number); });
  };
  // Only the calling thread reports progress, so the runs are made in batches.
  const os::Stopwatch stopwatch;
  const OperationSize& size = sample.timed.size();
  const std::uint64_t max_batch =
      std::clamp<std::uint64_t>(50'000 / (1 + 10 * size.slots + size.keys), 1, 32) *
      workers.count();
  for (std::uint64_t done = 0; done < sample.runs;) {
    sample.context.on_progress(
        describe_progress(done, sample.runs, sample.noun, stopwatch.seconds()));
    const auto wanted = std::clamp<std::uint64_t>(done, workers.count(), max_batch);
    const auto count = static_cast<std::size_t>(std::min(wanted, sample.runs - done));
    const auto task = [&](std::size_t i) { return run_one(done + i); };
    for (const auto& each : sim::run_batch(workers, count, task)) {
      if (done++ == sample.runs) return std::nullopt;  // The number has been lowered.
      if (!each.error.empty()) throw InputError(each.error);
      // The later runs that have ended are the short ones, and so no fair sample.
      if (each.stopped_by) return each.stopped_by;
      add(each.value);
    }
  }
  return std::nullopt;
}

void add_run(OrdinaryRun run, std::optional<sim::Severity> fail_on, Estimate& estimate) {
  if (is_failed_run(run, estimate.scenario, fail_on)) {
    const bool is_permanent = run.violation->severity == sim::Severity::permanent;
    run.failure = is_permanent ? run.outcome.permanent : run.outcome.kind();
  }
  if (!run.unchecked.empty() && estimate.unchecked.empty())
    estimate.unchecked = fmt::format("timed run {} has no verdict: {}", run.seed, run.unchecked);
  const bool is_counted = run.unchecked.empty() && !run.lacks_fault;
  (is_counted ? estimate.runs : estimate.other_runs).push_back(std::move(run));
}

}  // namespace

std::uint64_t Estimate::count_damaged() const {
  return count([](const OrdinaryRun& run) { return run.outcome.kind() >= OutcomeKind::outage; });
}

OutcomeCounts Estimate::count_outcomes() const {
  OutcomeCounts counts;
  for (const OrdinaryRun& run : runs) ++counts[run.outcome.kind()];
  return counts;
}

std::vector<std::uint64_t> Estimate::list(Measure measure, std::optional<OutcomeKind> kind) const {
  std::vector<std::uint64_t> values;
  for (const OrdinaryRun& run : runs) {
    if (!kind || run.outcome.kind() == kind) values.push_back(run.get(measure));
  }
  std::ranges::sort(values);
  return values;
}

std::uint64_t Estimate::median(Measure measure, std::optional<OutcomeKind> kind) const {
  const std::vector<std::uint64_t> values = list(measure, kind);
  return values.empty() ? 0 : values[values.size() / 2];
}

std::uint64_t Estimate::max(Measure measure, std::optional<OutcomeKind> kind) const {
  const std::vector<std::uint64_t> values = list(measure, kind);
  return values.empty() ? 0 : values.back();
}

std::string Estimate::describe_usual_stop() const {
  if (std::ranges::any_of(runs, &OrdinaryRun::has_awaited_fault)) return {};
  std::vector<std::string> stops = map_to_vector(runs, &OrdinaryRun::stop_without_faults);
  append_range(stops, map_to_vector(other_runs, &OrdinaryRun::stop_without_faults));
  const std::size_t total = stops.size();
  if (2 * std::erase(stops, "") >= total) return {};
  std::map<std::string, std::uint64_t> counts;
  for (const std::string& stop : stops) ++counts[stop];
  const auto [usual, times] =
      *std::ranges::max_element(counts, {}, [](auto& each) { return each.second; });
  return fmt::format("the procedure stops in {} of {} without a fault, {}{}",
                     format_number(stops.size()), format_count(total, "timed run"),
                     times < stops.size() ? "for example " : "", usual);
}

std::optional<sim::Duration> Estimate::measure_steps(const std::vector<std::string>& labels) const {
  std::uint64_t total = 0, count = 0;
  for (const OrdinaryRun& run : runs) {
    if (run.step_lengths.empty()) continue;
    ++count;
    const oper::Plan& steps = scenario.operators.front().steps;
    for (std::size_t i = 0; i < std::min(steps.size(), run.step_lengths.size()); ++i)
      total += contains(labels, steps[i].base_label()) ? run.step_lengths[i].us : 0;
  }
  if (total == 0) return std::nullopt;
  return sim::Duration{total / count / size.slots_in_a_row};
}

sim::Duration Estimate::window() const {
  sim::Duration total;
  for (const OrdinaryRun& run : runs) total = total + run.window;
  return {total.us / std::max<std::uint64_t>(runs.size(), 1)};
}

sim::Duration Estimate::scale_window(double probability) const {
  const double per_slot =
      static_cast<double>(window().us) / static_cast<double>(size.slots_in_a_row);
  return {static_cast<std::uint64_t>(std::llround(probability * per_slot))};
}

// SOURCE: a fit to OrdinaryRun::work of reshards with 3 to 60 nodes and up to 500,000 keys.
std::uint64_t predict_work(const TimedScenario& timed) {
  const scenario::Scenario& scenario = timed.with_ranges();
  const OperationSize& size = timed.size();
  const std::uint64_t nodes = scenario.nodes.size();
  const std::uint64_t events_per_slot =
      scenario::starts_atomic_migration(scenario)
          ? 0
          : 5 * nodes + 3 * scenario.master_names().size() + 10 + size.traffic / 400;
  const std::uint64_t events =
      size.slots * events_per_slot * (nodes + 24) / 30 + size.keys + 3 * size.moving_keys;
  // The instant of a fault is chosen in a run without it, and the fault ends the operation early.
  return 1 + kWorkPerEvent * events * (scenario.faults.empty() ? 2 : 3) / 2;
}

void require_memory(const SearchOptions& search, const TimedScenario& timed) {
  constexpr std::uint64_t kSmallRun = 10'000'000;  // The limit stops such a run in time.
  if (const std::uint64_t limit = search.budget.max_memory_bytes;
      limit != 0 && predict_memory(timed) > std::max(limit, kSmallRun)) {
    throw InputError(fmt::format(
        "--max-memory: a timed run with {} takes about {}; raise the limit, or add --no-frequency",
        format_count(timed.size().keys, "key"), format_bytes(predict_memory(timed))));
  }
}

unsigned limit_threads(const SearchOptions& search, const TimedScenario& timed) {
  const std::uint64_t needed = predict_memory(timed);
  const std::uint64_t limit = search.budget.max_memory_bytes;
  const std::uint64_t available = std::min(os::available_bytes(), limit == 0 ? UINT64_MAX : limit);
  return static_cast<unsigned>(std::clamp<std::uint64_t>(available / needed, 1, search.threads));
}

Estimate estimate_frequency(const CheckTarget& target, const EstimateOptions& options,
                            const SearchOptions& search, const AnalysisContext& context) {
  const TimedScenario timed(target);
  Estimate estimate{timed.with_ranges(), options.backend.server, timed.size()};
  std::uint64_t runs =
      options.runs.value_or(count_first_runs(predict_work(timed), options.max_work));
  SIM_ASSERT(runs <= kMaxRuns);
  context.on_progress("preparing the timed runs");
  const std::optional<sim::StopCause> pilot_stop =
      sim::run_within(search.budget, [&] { estimate.pilot = make_pilot(timed, options.backend); });
  const auto make = [&](std::uint64_t number) {
    return run_ordinary(timed, options.backend, estimate.pilot, options.seed + number);
  };
  AnalysisContext progress = context;
  const auto add = [&](const OrdinaryRun& run) {
    add_run(run, search.fail_on, estimate);
    if (is_failed_run(run, estimate.scenario, search.fail_on)) progress = context.after_failure();
    const std::uint64_t done = run.seed - options.seed + 1;
    if (options.runs) return;
    if (done == 1 && estimate.server.empty())
      runs = std::min(runs, count_first_runs(compute_mean_work(estimate), options.max_work));
    if (done == kFirstRuns) runs = select_run_count(estimate, options.max_work);
  };
  const std::optional<sim::StopCause> stop = make_runs(
      {timed, search, progress, runs, "timed run", !options.backend.server.empty(), pilot_stop},
      make, add);
  estimate.spare_runs =
      std::max(runs / (options.runs ? 2 : 6), 2 * kWorkShare / 35 / compute_mean_work(estimate));
  estimate.is_stopped = stop.has_value();
  if (stop) estimate.unchecked = format_stop_cause(*stop);
  if (estimate.runs.empty() && runs > 0 && estimate.unchecked.empty())
    estimate.unchecked = "no timed run can inject every fault; --no-frequency accepts that";
  return estimate;
}

Recoveries try_recoveries(const CheckTarget& target, const Estimate& estimate,
                          const sim::Run* counterexample, const SearchOptions& search,
                          const AnalysisContext& context) {
  SIM_ASSERT(estimate.server.empty());
  std::array tools = {make_recovery(oper::ToolKind::resume, target.dialect),
                      make_recovery(oper::ToolKind::fix, target.dialect)};
  tools[0].tool->awaits_stability = false;
  tools[1].tool->unreachable_masters = true;
  // As a user would, this adds --gone only if the program stops without it.
  const auto resume = [&](const auto& recover) {
    RecoveredRun run = recover(tools[0]);
    run.lacks_master = run.lacks_master && !run.stop.empty();
    if (!run.lacks_master) return run;
    scenario::OperatorSpec with_gone = tools[0];
    with_gone.tool->unreachable_masters = true;
    return recover(with_gone);
  };
  const auto interrupted =
      filter_to_vector(estimate.runs, [](auto& run) { return run.outcome.needs_recovery(); });
  Recoveries result{.interrupted = interrupted.size()};
  if (interrupted.empty() && counterexample) {
    result.stopped_by = sim::run_within(search.budget, [&] {
      const RecoveredRun resumed = resume(
          [&](const auto& tool) { return recover_counterexample(target, *counterexample, tool); });
      if (resumed.before.needs_recovery())
        result.runs = {{resumed, recover_counterexample(target, *counterexample, tools[1])}};
    });
  }
  if (interrupted.empty()) return result;
  result.first_seed = interrupted.front().seed;
  const TimedScenario timed(target);
  // Two recoveries cost as much as three runs.
  const std::uint64_t affordable = std::max<std::uint64_t>(1, estimate.spare_runs / 3);
  const auto make = [&](std::uint64_t i) {
    const OrdinaryRun& run = interrupted[static_cast<std::size_t>(i)];
    const auto recover = [&](const scenario::OperatorSpec& tool) {
      return recover_ordinary(timed, estimate.pilot, run, tool, /*records=*/i == 0);
    };
    return Recoveries::Run{resume(recover), recover(tools[1])};
  };
  const auto runs = std::min<std::uint64_t>({kMaxRecoveredRuns, affordable, interrupted.size()});
  result.stopped_by = make_runs({timed, search, context, runs, "recovered run"}, make,
                                [&](const auto& run) { result.runs.push_back(run); });
  return result;
}

Interval compute_interval(std::uint64_t count, std::uint64_t runs) {
  SIM_ASSERT(count <= runs && runs > 0);
  namespace policies =
      boost::math::policies;  // The width of `long double` depends on the platform.
  using Binomial =
      boost::math::binomial_distribution<double, policies::policy<policies::promote_double<false>>>;
  constexpr double kTail = 0.025;
  const auto trials = static_cast<double>(runs), successes = static_cast<double>(count);
  return {Binomial::find_lower_bound_on_p(trials, successes, kTail),
          Binomial::find_upper_bound_on_p(trials, successes, kTail)};
}

}  // namespace slotlab::timed
