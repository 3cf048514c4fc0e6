#include "tools/check/experiment/estimate.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/math/distributions/binomial.hpp>
#include <cmath>

#include "models/properties/names.h"
#include "models/scenario/node_versions.h"
#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/os/memory.h"
#include "sim/parallel/budget.h"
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

// The heartbeats make each run of a large cluster costly, however small the operation is. Up to so
// many runs may then take more than their share, in proportion to the nodes up to a limit.
constexpr std::uint64_t kFewRuns = 20;

std::uint64_t extend_for_few_runs(const TimedScenario& timed, std::uint64_t max_work) {
  const bool is_small_operation = kFewRuns * predict_work(timed) <= max_work;
  const std::uint64_t shares = std::clamp<std::uint64_t>(timed.scenario().nodes.size() / 8, 1, 13);
  return is_small_operation ? shares * max_work : max_work;
}

std::uint64_t select_run_count(const Estimate& first_runs, std::uint64_t max_work,
                               std::uint64_t extended_work) {
  const std::uint64_t each = compute_mean_work(first_runs);
  std::uint64_t wanted = each * kMaxDefaultRuns <= max_work / 5 ? kMaxDefaultRuns : kUsualRuns;
  if (!first_runs.server.empty()) wanted = kMaxDefaultRuns / 10;
  if (each * wanted <= 2 * max_work) return wanted;
  const std::uint64_t least = std::clamp(extended_work / each, kFirstRuns, kFewRuns);
  const std::uint64_t count = std::clamp(max_work / each, least, wanted);
  return count < kFewRuns ? count : count / 10 * 10;
}

// Returns the bytes that the keys of one run take.
std::uint64_t predict_memory(const TimedScenario& timed) {
  constexpr std::uint64_t kBytesPerKey = 450, kBytesPerSnapshotKey = 800;  // measured
  const bool is_atomic = scenario::starts_atomic_migration(timed.with_ranges());
  return (timed.size().keys + 1) * (is_atomic ? kBytesPerSnapshotKey : kBytesPerKey);
}

SeedPlan plan_seeds(const TimedScenario& timed, const SearchOptions& search,
                    const AnalysisContext& context) {
  const OperationSize& size = timed.size();
  return {.noun = "timed run",
          .workers = {limit_threads(search, timed), context.communicator},
          .budget = search.budget,
          .max_batch = std::clamp<std::uint64_t>(50'000 / (1 + 10 * size.slots + size.keys), 1, 32),
          .is_counted_in_order = true};
}

// Returns the ending of the run, if that is counted.
std::vector<Ending> add_run(OrdinaryRun run, std::optional<sim::Severity> fail_on,
                            Estimate& estimate) {
  if (is_failed_run(run, estimate.scenario, fail_on)) {
    const bool is_permanent = run.violation->severity == sim::Severity::permanent;
    run.failure = is_permanent ? run.outcome.permanent : run.outcome.kind();
  }
  if (!run.unchecked.empty() && estimate.unchecked.empty())
    estimate.unchecked = fmt::format("timed run {} has no verdict: {}", run.seed, run.unchecked);
  if (run.unchecked.empty() && !run.lacks_fault)
    return {make_timed_ending(estimate.scenario, estimate.runs.emplace_back(std::move(run)))};
  estimate.other_runs.push_back(std::move(run));
  return {};
}

// A run in which a fault could not occur is not counted, but can fail.
std::vector<Ending> complete_endings(std::vector<Ending> endings, const Estimate& estimate,
                                     bool names_outcome) {
  for (const OrdinaryRun& run : estimate.other_runs) {
    if (run.violation) add_example({make_timed_finding(run), {}, RecordedRun{run}}, endings);
  }
  for (Ending& each : endings) {
    each.examples.front().finding.names_outcome = names_outcome;
    each.examples.front().finding.server = estimate.server;
  }
  return endings;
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
  Experiment<OrdinaryRun> experiment{plan_seeds(timed, search, context)};
  experiment.seeds.first = options.seed;
  experiment.seeds.workers.is_pinned = !estimate.server.empty();
  std::uint64_t& runs = experiment.seeds.count =
      options.runs.value_or(count_first_runs(predict_work(timed), options.max_work));
  SIM_ASSERT(runs <= kMaxRuns);
  context.on_progress("preparing the timed runs");
  const std::optional<sim::StopCause> pilot_stop =
      sim::run_within(search.budget, [&] { estimate.pilot = make_pilot(timed, options.backend); });
  experiment.make = [&](std::uint64_t seed, std::uint64_t, std::vector<OrdinaryRun>& made) {
    if (pilot_stop) throw sim::BudgetExceeded{*pilot_stop};  // The other ranks learn it so.
    made.push_back(run_ordinary(timed, options.backend, estimate.pilot, seed));
  };
  Sample sample;
  const std::uint64_t extended_work =
      estimate.server.empty() ? extend_for_few_runs(timed, options.max_work) : options.max_work;
  experiment.add = [&](OrdinaryRun run) {
    const bool is_last = run.is_exhausted;
    std::vector<Ending> endings = add_run(std::move(run), search.fail_on, estimate);
    if (is_last) runs = sample.runs;
    if (options.runs || is_last) return endings;
    if (sample.runs == 1 && estimate.server.empty())
      runs = std::min(runs, count_first_runs(compute_mean_work(estimate), extended_work));
    if (sample.runs == kFirstRuns)
      runs = select_run_count(estimate, options.max_work, extended_work);
    return endings;
  };
  run_experiment(experiment, context, sample);
  estimate.endings = complete_endings(std::move(sample.endings), estimate, checks_outcome(target));
  const std::uint64_t each = compute_mean_work(estimate);
  const bool is_extended = !options.runs && extended_work > options.max_work && runs <= kFewRuns;
  const std::uint64_t within_share = is_extended ? std::min(runs, options.max_work / each) : runs;
  estimate.spare_runs = std::max(within_share / (options.runs ? 2 : 6), 2 * kWorkShare / 35 / each);
  estimate.is_stopped = sample.stopped_by.has_value();
  if (sample.stopped_by) estimate.unchecked = format_stop_cause(*sample.stopped_by);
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
  Experiment<Recoveries::Run> experiment{plan_seeds(timed, search, context)};
  experiment.seeds.first = 0;
  experiment.seeds.count =
      std::min<std::uint64_t>({kMaxRecoveredRuns, affordable, interrupted.size()});
  experiment.seeds.noun = "recovered run";
  experiment.make = [&](std::uint64_t i, std::uint64_t, std::vector<Recoveries::Run>& made) {
    const OrdinaryRun& run = interrupted[static_cast<std::size_t>(i)];
    const Recoverer recover = prepare_recoveries(timed, estimate.pilot, run, /*records=*/i == 0);
    made.push_back({resume(recover), recover(tools[1])});
  };
  experiment.add = [&](Recoveries::Run run) {
    result.runs.push_back(std::move(run));
    return std::vector<Ending>();
  };
  Sample sample;
  run_experiment(experiment, context, sample);
  result.stopped_by = sample.stopped_by;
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
