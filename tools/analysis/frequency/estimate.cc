#include "tools/analysis/frequency/estimate.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/math/distributions/binomial.hpp>
#include <cmath>

#include "models/properties/names.h"
#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/os/stopwatch.h"
#include "sim/parallel/batch.h"
#include "sim/parallel/budget.h"
#include "tools/cluster/run/run_request.h"

namespace slotlab::frequency {
namespace {

// The result of a task on a thread or a rank. Errors are values, so that all ranks stop together.
struct RunResult {
  OrdinaryRun run = {};
  std::optional<sim::StopCause> stopped_by = {};
  std::string error = {};
  auto members() { return std::tie(run, stopped_by, error); }
};

// Returns a measure of the time that a run takes. A small one has about 50.
std::uint64_t estimate_work(const TimedScenario& timed) {
  const scenario::Scenario& scenario = timed.scenario();
  const OperationSize& size = timed.size();
  const std::uint64_t steps = 6 * size.slots + size.keys / 5;
  const std::uint64_t commands = steps * size.traffic / 1000;  // A step takes about 1 ms.
  return scenario.nodes.size() * scenario.nodes.size() + (steps + size.keys / 5 + commands) / 8;
}

std::uint64_t select_run_count(std::uint64_t work, const Backend& backend) {
  constexpr std::uint64_t kFullSampleWork = 500;
  const auto [fewest, most] = backend.server.empty() ? std::pair(20u, 200u) : std::pair(5u, 20u);
  return std::clamp<std::uint64_t>(most * kFullSampleWork / work, fewest, most);
}

// Each thread holds a cluster, of about 1 KB per key.
unsigned limit_threads(unsigned threads, const OperationSize& size) {
  constexpr std::uint64_t kMaxKeysInMemory = 4 * scenario::kMaxKeys;
  return static_cast<unsigned>(
      std::min<std::uint64_t>(threads, kMaxKeysInMemory / (size.keys + 1)));
}

std::string describe_progress(std::uint64_t done, std::uint64_t runs, double seconds) {
  const std::string count = format_number(done) + " of " + format_count(runs, "timed run");
  if (done == 0) return count;
  const double left = seconds * static_cast<double>(runs - done) / static_cast<double>(done);
  return fmt::format("{}, about {} left", count, format_seconds(std::ceil(left)));
}

// Among the kinds that lose slots or data, the extent decides.
auto rank_run(const OrdinaryRun& run) {
  using enum Measure;
  return std::tuple(std::min(run.damage, Damage::keys), run.get(unowned_slots),
                    run.get(lost_keys) + run.get(unreadable_keys), run.get(lost_writes), run.damage,
                    run.get(longest_wait));
}

void add_run(const OrdinaryRun& run, Estimate& estimate) {
  OrdinaryRun& worst = estimate.worst_runs.try_emplace(run.damage, run).first->second;
  const bool is_first =
      estimate.runs + estimate.runs_without_fault == 0 && estimate.unchecked.empty();
  if (is_first || rank_run(run) > rank_run(worst)) worst = run;
  if (run.unchecked.empty() && !run.stop.empty() && estimate.stopped_runs++ == 0)
    estimate.stop = run.stop;
  if (!run.unchecked.empty()) {
    if (estimate.unchecked.empty())
      estimate.unchecked = fmt::format("timed run {} has no verdict: {}", run.seed, run.unchecked);
  } else if (run.lacks_fault) {
    ++estimate.runs_without_fault;
  } else {
    ++estimate.runs;
    if (!run.is_finished) ++estimate.unfinished_runs;
    ++estimate.counts[run.damage];
    if (run.damage == Damage::documented_loss)
      ++estimate.documented_counts[identify_damage(*run.violation)];
    for (std::size_t i = 0; i < kMeasureCount; ++i)
      ++estimate.extent[i].runs_by_value[run.extent[i]];
    estimate.window = estimate.window + run.window;
    auto& lengths = estimate.step_lengths;
    lengths.resize(std::max(lengths.size(), run.step_lengths.size()));
    for (std::size_t i = 0; i < run.step_lengths.size(); ++i)
      lengths[i] = lengths[i] + run.step_lengths[i];
  }
}

}  // namespace

std::uint64_t Distribution::median() const {
  std::uint64_t total = 0, seen = 0;
  for (const auto& [value, runs] : runs_by_value) total += runs;
  for (const auto& [value, runs] : runs_by_value) {
    if (seen += runs; 2 * seen > total) return value;
  }
  return 0;
}

std::uint64_t Distribution::count_above_zero() const {
  std::uint64_t total = 0;
  for (const auto& [value, runs] : runs_by_value) total += value > 0 ? runs : 0;
  return total;
}

std::string Estimate::describe_usual_stop() const {
  const std::uint64_t total = runs + runs_without_fault;
  if (2 * stopped_runs <= total) return {};
  return fmt::format("the procedure stops in {} of {} without a fault, {}",
                     format_number(stopped_runs), format_count(total, "timed run"), stop);
}

std::uint64_t Estimate::count_permanent() const {
  std::uint64_t total = 0;
  for (auto each = counts.lower_bound(Damage::other); each != counts.end(); ++each)
    total += each->second;
  return total;
}

const OrdinaryRun& Estimate::worst() const {
  return std::ranges::max_element(worst_runs, {}, [](auto& each) { return rank_run(each.second); })
      ->second;
}

Damage Estimate::find_most_frequent() const {
  const auto most = std::ranges::max_element(counts.lower_bound(Damage::other), counts.end(), {},
                                             [](const auto& each) { return each.second; });
  return most == counts.end() ? Damage::none : most->first;
}

double Estimate::share(std::uint64_t count) const {
  SIM_ASSERT(runs > 0);
  return static_cast<double>(count) / static_cast<double>(runs);
}

sim::Duration Estimate::scale_window(double probability) const {
  const double per_slot = static_cast<double>(window.us) / static_cast<double>(size.slots_in_a_row);
  return {static_cast<std::uint64_t>(std::llround(probability * per_slot))};
}

Estimate estimate_frequency(const CheckTarget& target, const EstimateOptions& options,
                            const SearchOptions& search, const AnalysisContext& context) {
  const TimedScenario timed(target);
  Estimate estimate{timed.with_ranges(), options.backend.server, timed.size()};
  const std::uint64_t work = estimate_work(timed);
  const std::uint64_t runs = options.runs.value_or(select_run_count(work, options.backend));
  SIM_ASSERT(runs <= kMaxRuns);
  context.on_progress(describe_progress(0, runs, 0));
  const std::optional<sim::StopCause> pilot_stop =
      sim::run_within(search.budget, [&] { estimate.pilot = make_pilot(timed, options.backend); });
  const sim::Workers workers{limit_threads(search.threads, timed.size()), context.communicator,
                             /*is_pinned=*/!options.backend.server.empty()};
  const auto run_one = [&](std::uint64_t number) -> RunResult {
    RunResult result{.stopped_by = pilot_stop};
    if (pilot_stop) return result;
    try {
      result.stopped_by = sim::run_within(search.budget, [&] {
        result.run = run_ordinary(timed, options.backend, estimate.pilot, options.seed + number);
      });
    } catch (const InputError& error) {
      result.error = error.what();
    }
    return result;
  };
  // Only the calling thread reports progress, so the runs are made in batches.
  std::optional<sim::StopCause> stop;
  const os::Stopwatch stopwatch;
  const std::uint64_t max_batch = std::clamp<std::uint64_t>(8000 / work, 1, 32) * workers.count();
  for (std::uint64_t done = 0; done < runs && !stop;) {
    context.on_progress(describe_progress(done, runs, stopwatch.seconds()));
    const auto wanted = std::clamp<std::uint64_t>(done, workers.count(), max_batch);
    const auto count = static_cast<std::size_t>(std::min(wanted, runs - done));
    const auto task = [&](std::size_t i) { return run_one(done + i); };
    for (const RunResult& each : sim::run_batch(workers, count, task)) {
      if (!each.error.empty()) throw InputError(each.error);
      stop = each.stopped_by;
      if (stop) break;  // The later runs that have ended are the short ones, and so no fair sample.
      add_run(each.run, estimate);
    }
    done += count;
  }
  if (stop) estimate.unchecked = format_stop_cause(*stop);
  if (estimate.runs == 0 && estimate.runs_without_fault > 0 && estimate.unchecked.empty())
    estimate.unchecked = "no timed run can inject every fault; --no-frequency accepts that";
  if (estimate.runs == 0) return estimate;
  estimate.window.us /= estimate.runs;
  for (sim::Duration& length : estimate.step_lengths) length.us /= estimate.runs;
  return estimate;
}

DamageText describe_damage(Damage damage) {
  static constexpr std::array<DamageText, 9> kTexts = {{
      {"none", "no damage"},
      {"loss", "a documented loss, such as a key that no replica had yet"},
      {"DOWN", "a slot is left without an owner until a manual failover"},
      {"OTHER", "other permanent damage, such as a shard with two masters"},
      {"OPEN", "a slot stays open"},
      {"SPLIT", "the nodes never agree on the owner"},
      {"KEYS", "data is lost or unreadable"},
      {"WRITES", "a failover is undone, which can lose acknowledged writes"},
      {"LOST", "a slot is left without an owner"},
  }};
  return kTexts.at(static_cast<std::size_t>(damage));
}

std::string describe_damage_kind(const properties::Violation& violation, const Extent& extent) {
  static const std::map<std::string, std::string> kOthers = {
      {properties::kNoUndoneFailover, "a failover is undone"},
      {properties::kNoOrphanedKeys, "keys stay outside their owner"},
      {properties::kProcedureTerminates, "the procedure hangs"},
      {properties::kSlotsMoved, "the slots do not move"},
      {properties::kStateOk, "the cluster is down"},
      {properties::kNoServerCrash, "a server crashes"}};
  const Damage damage = identify_damage(violation, extent);
  if (damage != Damage::other && damage != Damage::writes) return describe_damage(damage).clause;
  return find_or_default(kOthers, violation.detected_by(),
                         "'" + violation.detected_by() + "' is violated");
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

std::string format_percentage(double probability, Rounding rounding) {
  SIM_ASSERT(probability >= 0 && probability <= 1);
  const double percent = 100 * probability, distance = std::min(percent, 100 - percent);
  int decimals = 0;
  double scale = 1;
  if (distance > 0 && (percent < 2 || percent > 99)) {
    for (; distance * scale < 10; scale *= 10) ++decimals;
  }
  double units = std::nearbyint(percent * scale);
  if (rounding == Rounding::down) units = std::floor(percent * scale);
  if (rounding == Rounding::up) units = std::ceil(percent * scale);
  for (double rest = units; decimals > 0 && std::fmod(rest, 10) == 0; rest /= 10) --decimals;
  return fmt::format("{:.{}f} %", units / scale, decimals);
}

}  // namespace slotlab::frequency
