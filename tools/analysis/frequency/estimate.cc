#include "tools/analysis/frequency/estimate.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "sim/os/clock.h"
#include "sim/parallel/batch.h"
#include "tools/analysis/check/stop_text.h"
#include "tools/analysis/fuzz/server/run_request.h"

namespace slotlab::frequency {
namespace {

// The result of a task on a thread or a rank. Errors are values, so that all ranks stop together.
struct GroupResult {
  std::vector<OrdinaryRun> runs = {};
  std::optional<sim::StopCause> stopped_by = {};
  std::string error = {};
  auto members() { return std::tie(runs, stopped_by, error); }
};

// The work of a run grows with the links between the nodes, and with the keys.
std::uint64_t select_run_count(const scenario::Scenario& scenario, const Backend& backend) {
  constexpr std::uint64_t kFullSampleWork = 500, kMinRuns = 20;
  std::uint64_t work = scenario.nodes.size() * scenario.nodes.size();
  for (const scenario::NodeSpec& node : scenario.nodes) work += node.key_names().size();
  const std::uint64_t runs = backend.server.empty() ? 200 : 20;
  return std::clamp(runs * kFullSampleWork / work, kMinRuns, runs);
}

void add_run(const OrdinaryRun& run, Estimate& estimate) {
  estimate.first_runs.try_emplace(run.damage, run);
  if (!run.unchecked.empty()) {
    if (estimate.unchecked.empty())
      estimate.unchecked = fmt::format("timed run {} has no verdict: {}", run.seed, run.unchecked);
  } else if (run.lacks_fault) {
    ++estimate.runs_without_fault;
  } else {
    ++estimate.runs;
    if (!run.is_finished) ++estimate.unfinished_runs;
    ++estimate.counts[run.damage];
    estimate.window = estimate.window + run.window;
    auto& lengths = estimate.step_lengths;
    lengths.resize(std::max(lengths.size(), run.step_lengths.size()));
    for (std::size_t i = 0; i < run.step_lengths.size(); ++i)
      lengths[i] = lengths[i] + run.step_lengths[i];
  }
}

}  // namespace

std::uint64_t Estimate::count_permanent() const {
  std::uint64_t total = 0;
  for (auto each = counts.lower_bound(Damage::other); each != counts.end(); ++each)
    total += each->second;
  return total;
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
  const double per_slot = static_cast<double>(window.us) / static_cast<double>(slots_in_a_row);
  return {static_cast<std::uint64_t>(std::llround(probability * per_slot))};
}

Estimate estimate_frequency(const CheckTarget& target, const EstimateOptions& options,
                            const SearchOptions& search, const AnalysisContext& context) {
  const TimedScenario timed(target);
  Estimate estimate{timed.scenario(), options.backend.server, timed.slots_in_a_row(),
                    count_keys_per_slot(*target.scenario)};
  const std::uint64_t runs =
      options.runs.value_or(select_run_count(timed.scenario(), options.backend));
  SIM_ASSERT(runs <= kMaxRuns);
  context.on_progress(fmt::format("{} timed runs", runs));
  const sim::Workers workers{search.threads, context.communicator,
                             /*is_pinned=*/!options.backend.server.empty()};
  const std::uint64_t size = options.backend.runs_per_start;
  const auto run_group = [&](std::size_t group) -> GroupResult {
    if (const auto stop = search.budget.exhausted()) return {.stopped_by = stop};
    try {
      const std::uint64_t first = group * size;
      return {
          run_ordinary(timed, options.backend, options.seed + first, std::min(size, runs - first))};
    } catch (const os::Interrupted&) {
      return {.stopped_by = sim::StopCause::interrupt};
    } catch (const InputError& error) {
      return {.error = error.what()};
    }
  };
  const auto groups = static_cast<std::size_t>((runs + size - 1) / size);
  for (const GroupResult& group : sim::run_batch(workers, groups, run_group)) {
    if (!group.error.empty()) throw InputError(group.error);
    if (group.stopped_by) {
      estimate.unchecked = format_stop_cause(*group.stopped_by);
      break;
    }
    for (const OrdinaryRun& run : group.runs) add_run(run, estimate);
  }
  if (estimate.runs == 0) return estimate;
  estimate.window.us /= estimate.runs;
  for (sim::Duration& length : estimate.step_lengths) length.us /= estimate.runs;
  return estimate;
}

BriefAnswer combine_answers(BriefAnswer searched, const Estimate& estimate,
                            std::optional<sim::Severity> fail_on) {
  if (searched.answer == Answer::fail || searched.status == Status::failed) return searched;
  const std::optional<properties::Violation>& violation = estimate.worst().violation;
  if (violation && violation->severity >= fuzz::server::select_fail_on(
                                              estimate.scenario, violation->property, fail_on))
    return {Answer::fail, Status::failed, violation};
  if (violation && !searched.violation) {
    searched.answer = Answer::documented_loss;
    searched.violation = violation;
  }
  if (estimate.unchecked.empty() || searched.status != Status::passed) return searched;
  if (!searched.violation) searched.answer = Answer::inconclusive;
  searched.status = Status::inconclusive;
  searched.unchecked = estimate.unchecked;
  return searched;
}

std::optional<Example> find_example(const CheckTarget& target, const Estimate& estimate,
                                    const BriefAnswer& searched, const BriefAnswer& answer) {
  const bool is_missed = answer.violation != searched.violation;
  const OrdinaryRun& run =
      is_missed ? estimate.worst() : estimate.first_runs.at(estimate.find_most_frequent());
  if (!run.violation) return std::nullopt;
  if (!is_missed && searched.violation && classify_damage(*searched.violation) == run.damage)
    return std::nullopt;
  return Example{run,
                 estimate.server.empty() ? explain_ordinary_run(TimedScenario(target), run) : ""};
}

DamageText describe_damage(Damage damage) {
  static constexpr std::array<DamageText, 8> kTexts = {{
      {"none", "no damage"},
      {"loss", "a documented loss, such as a key that no replica had yet"},
      {"DOWN", "a shard is unavailable until a manual failover"},
      {"OTHER", "other permanent damage, such as an open slot or a shard with two masters"},
      {"KEYS", "keys are lost or unreadable"},
      {"WRITES", "a failover is undone, which loses acknowledged writes"},
      {"SPLIT", "the nodes never agree on the owner"},
      {"LOST", "a slot is left without an owner"},
  }};
  return kTexts.at(static_cast<std::size_t>(damage));
}

}  // namespace slotlab::frequency
