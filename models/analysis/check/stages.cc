#include "models/analysis/check/stages.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "models/node/node.h"
#include "sim/base/input_error.h"
#include "sim/behaviour/concretize.h"
#include "sim/behaviour/system_space.h"
#include "sim/os/memory.h"

namespace slotlab {
namespace {

// The budget of a check without limits. It counts states and work, so that results are equal on
// every machine.
constexpr std::uint64_t kFirstStageStates = 1'200'000;
constexpr std::uint64_t kLevelWork = 6'000'000;
constexpr std::uint64_t kLevelAndWalkWork = 24'000'000;

// A node's view of slot owners, roles and the masters' epochs. Walks look for new ways in which two
// views disagree.
std::string encode_node_view(const sim::Actor& actor) {
  const auto& config = static_cast<const node::Node&>(actor).state().config;
  sim::Encoder out;
  sim::encode(out, config.owner);
  for (const auto& [id, record] : config.nodes) {
    sim::encode(out, record.replica);
    if (!record.replica) sim::encode(out, record.config_epoch);
  }
  return out.str();
}

sim::BoundedOptions make_bounded_options(const sim::ExploreOptions& options,
                                         const AnalysisContext& context) {
  return {.max_states = options.max_states,
          .max_depth = options.max_depth,
          .budget = options.budget,
          .communicator = options.communicator,
          .progress = context.on_progress};
}

bool has_run(const sim::PropertyResult& property) { return property.run.has_value(); }

// A search that is likely to finish has already expanded most of the states that it has found.
bool is_converging(const sim::ExploreResult& search) {
  return search.frontier_size < search.states / 3;
}

// Runs levels and walks for the properties that have no run in `search`.
sim::BoundedResult search_undecided(const CheckTarget& target, const sim::ExploreResult& search,
                                    sim::BoundedOptions options) {
  sim::BoundedModel model = make_bounded_model(target);
  model.properties.clear();
  for (std::size_t i = 0; i < target.properties.size(); ++i) {
    if (!has_run(search.properties[i])) model.properties.push_back(target.properties[i]);
  }
  options.max_level_work = kLevelWork;
  options.max_total_work = kLevelAndWalkWork;
  return sim::search_bounded(model, options);
}

// Fills in the verdicts that the exhaustive search left open. If that search was complete or had to
// approximate a property, only a counterexample or witness replaces its verdict.
void merge_bounded_result(const sim::Space& space, sim::BoundedResult bounded,
                          CheckResult& result) {
  for (sim::PropertyResult& found : bounded.search.properties) {
    for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
      sim::PropertyResult& property = result.search.properties[i];
      const bool needs_run = result.search.complete || !space.describe_approximation(i).empty();
      if (needs_run && !has_run(found)) continue;
      if (property.name == found.name && property.modality == found.modality &&
          property.verdict == sim::Verdict::inconclusive) {
        property = found;
      }
    }
  }
  for (std::size_t i = 0; i < bounded.search.bounds.size(); ++i) {
    if (bounded.search.bounds[i].hit) result.search.bounds[i].hit = true;
  }
  result.bounded = std::move(bounded.summary);
}

}  // namespace

sim::BoundedModel make_bounded_model(const CheckTarget& target) {
  return {target.system, target.properties, target.roles->nodes, encode_node_view};
}

std::optional<std::uint32_t> find_requested_delays(const CheckTarget& target,
                                                   const SearchOptions& options) {
  if (!options.allow_bounded) return std::nullopt;
  if (!target.scenario) {
    if (!options.max_delays) return std::nullopt;
    throw InputError(
        fmt::format("the textbook model '{}' is always searched exhaustively; omit the delay bound",
                    target.name));
  }
  const auto delays = options.max_delays ? options.max_delays : target.scenario->max_delays;
  if (delays && (options.checkpoint || options.resume || options.spill)) {
    throw InputError(
        "a delay-bounded search cannot use checkpoints or spill to disk; omit those options or the "
        "delay bound");
  }
  return delays;
}

CheckResult search_exhaustively(const CheckTarget& target, const sim::ExploreOptions& options) {
  CheckResult result;
  result.search = sim::explore(*target.space, options);
  sim::concretize(*target.space, *target.full_space(), result.search);
  return result;
}

CheckResult search_with_delays(const CheckTarget& target, std::uint32_t max_delays,
                               const sim::ExploreOptions& options, const AnalysisContext& context) {
  sim::BoundedOptions levels = make_bounded_options(options, context);
  levels.max_delays = max_delays;
  sim::BoundedResult bounded = sim::search_bounded(make_bounded_model(target), levels);
  const std::size_t completed = bounded.summary.level_states.size();
  for (sim::PropertyResult& property : bounded.search.properties) {
    if (property.verdict != sim::Verdict::bounded || completed > max_delays) continue;
    property.verdict = sim::Verdict::inconclusive;
    property.explanation += fmt::format(", but level {} is incomplete", completed);
  }
  CheckResult result;
  result.search = std::move(bounded.search);
  result.max_delays = max_delays;
  result.bounded = std::move(bounded.summary);
  return result;
}

CheckResult search_in_stages(CheckTarget& target, const sim::ExploreOptions& options,
                             const AnalysisContext& context) {
  const os::Stopwatch stopwatch;
  sim::ExploreOptions first_stage = options;
  first_stage.max_states = kFirstStageStates;
  CheckResult result = search_exhaustively(target, first_stage);
  if (result.search.stopped_by != sim::StopCause::states) return result;

  const auto repeat_with_full_limit = [&] {
    // The inert-message reduction learns during a search. A new space makes the result equal to
    // that of a single exhaustive search.
    target.space = std::make_unique<sim::SystemSpace>(target.system, target.properties,
                                                      sim::SystemSpaceOptions{.drop_inert = true});
    const CheckResult earlier = std::exchange(result, search_exhaustively(target, options));
    // An interrupt may stop the second search before it finds the earlier runs again.
    for (std::size_t i = 0; i < target.properties.size(); ++i) {
      sim::PropertyResult& property = result.search.properties[i];
      if (property.verdict == sim::Verdict::inconclusive && has_run(earlier.search.properties[i])) {
        property = earlier.search.properties[i];
      }
    }
  };
  const bool is_exhaustive_first = is_converging(result.search);
  if (is_exhaustive_first) repeat_with_full_limit();
  if (result.search.stopped_by == sim::StopCause::states &&
      !std::ranges::all_of(result.search.properties, has_run)) {
    sim::BoundedResult bounded =
        search_undecided(target, result.search, make_bounded_options(options, context));
    os::trim_heap();
    if (bounded.search.stopped_by == sim::StopCause::interrupt) {
      result.search.stopped_by = sim::StopCause::interrupt;
    } else if (!is_exhaustive_first && !std::ranges::all_of(bounded.search.properties, has_run)) {
      repeat_with_full_limit();
    }
    merge_bounded_result(*target.space, std::move(bounded), result);
  }
  if (!result.search.complete && std::ranges::all_of(result.search.properties, has_run)) {
    result.search.stopped_by = sim::StopCause::decided;
  }
  result.search.seconds = stopwatch.seconds();
  result.search.cpu_seconds = stopwatch.cpu_seconds();
  result.search.peak_memory_bytes = os::peak_memory_bytes();
  return result;
}

}  // namespace slotlab
