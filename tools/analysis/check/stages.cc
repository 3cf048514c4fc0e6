#include "tools/analysis/check/stages.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "models/node/node.h"
#include "sim/base/input_error.h"
#include "sim/os/memory.h"
#include "sim/statespace/concretize.h"
#include "sim/statespace/system_space.h"
#include "tools/analysis/check/classifier.h"

namespace slotlab {
namespace {

// The budget of a check without limits. It counts states and work, so that results are equal on
// every machine.
constexpr std::uint64_t kFirstStageStates = 1'200'000;
constexpr std::uint64_t kLevelWork = 10'000'000;
constexpr std::uint64_t kLevelAndWalkWork = 50'000'000;
// The exhaustive stages if has_deep_failover().
constexpr std::uint64_t kFirstStageStatesWithFailover = 200'000;
constexpr std::uint64_t kLastStageStatesWithFailover = 2'000'000;
// After a complete exhaustive search, the levels and walks get work in proportion to its size.
constexpr std::uint64_t kMinFollowUpWork = 20'000, kMaxFollowUpWork = 2'000'000;
constexpr std::uint32_t kFollowUpDelays = 2;
// An explicit state limit gives the levels and walks this much work per state.
constexpr std::uint64_t kLevelWorkPerState = 2, kTotalWorkPerState = 10;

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
          .shrinks_counterexamples = false,  // check_target() shrinks the worst one
          .threads = options.threads,
          .budget = options.budget,
          .communicator = options.communicator,
          .progress = context.on_progress};
}

bool has_run(const sim::PropertyResult& property) { return property.run.has_value(); }

// A search that is likely to finish has already expanded most of the states that it has found.
bool is_converging(const sim::ExploreResult& search) {
  return search.frontier_size < search.states / 3;
}

// With automatic failover on five or more nodes, the exhaustive search does not reach a promotion.
bool has_deep_failover(const CheckTarget& target) {
  constexpr std::size_t kMinNodes = 5;
  return scenario::has_failure_detection(*target.scenario) &&
         target.scenario->nodes.size() >= kMinNodes;
}

bool uses_checkpoint(const SearchOptions& options) { return options.checkpoint || options.resume; }

class StagedSearch {
 public:
  StagedSearch(CheckTarget& target, const SearchOptions& limits, const sim::ExploreOptions& options,
               const AnalysisContext& context)
      : target_(target), limits_(limits), options_(options), context_(context) {}

  CheckResult run() {
    // A checkpoint holds one exhaustive search, so the other stages wait until that is complete.
    if (uses_checkpoint(limits_)) {
      explore(options_.max_states);
      if (search().complete) search_undecided();
      return std::move(result_);
    }
    const bool is_deep = has_deep_failover(target_);
    explore(
        std::min(options_.max_states, is_deep ? kFirstStageStatesWithFailover : kFirstStageStates));
    // An explicit limit may be meant for an explanation, which needs the complete state graph.
    if (can_explore_more() && is_converging(search()) && (!is_decided() || limits_.max_states)) {
      for (const sim::PropertyResult& property : search().properties) announce(property);
      explore(options_.max_states);
    }
    if (search().complete || search().stopped_by == sim::StopCause::states) search_undecided();
    if (can_explore_more() && !is_decided()) explore(options_.max_states);
    if (!search().complete && is_decided()) search().stopped_by = sim::StopCause::decided;
    return std::move(result_);
  }

 private:
  sim::ExploreResult& search() { return result_.search; }
  bool is_decided() { return std::ranges::all_of(search().properties, has_run); }
  bool can_explore_more() {
    return search().stopped_by == sim::StopCause::states && explored_limit_ < options_.max_states;
  }

  // Runs the exhaustive search from the start, and keeps what earlier stages add to its result.
  void explore(std::uint64_t max_states) {
    if (std::exchange(explored_limit_, max_states) != 0) {
      // The inert-message reduction learns during a search. A new space makes the result equal to
      // that of a single exhaustive search.
      target_.space = std::make_unique<sim::SystemSpace>(
          target_.system, target_.properties, sim::SystemSpaceOptions{.drop_inert = true});
    }
    sim::ExploreOptions options = options_;
    options.max_states = max_states;
    const sim::ExploreResult earlier =
        std::exchange(search(), search_exhaustively(target_, options).search);
    classify_counterexamples();
    for (std::size_t i = 0; i < earlier.properties.size(); ++i) {
      if (result_.bounded || has_run(earlier.properties[i])) merge(i, earlier.properties[i]);
    }
    if (result_.bounded) merge_bounds(earlier);
  }

  void classify_counterexamples() {
    sim::RunClassifier classify;
    for (std::size_t i = 0; i < target_.properties.size(); ++i) {
      sim::PropertyResult& property = search().properties[i];
      if (!property.run || property.verdict != sim::Verdict::violated) continue;
      if (!classify) classify = make_bounded_model(target_).make_classifier();
      property.severity = classify(target_.properties[i], *property.run);
    }
  }

  // Runs levels and walks for the properties that are inconclusive or may have a worse violation.
  void search_undecided() {
    sim::BoundedModel model = make_bounded_model(target_);
    model.properties.clear();
    std::vector<std::size_t> indices;
    for (std::size_t i = 0; i < target_.properties.size(); ++i) {
      const sim::PropertyResult& property = search().properties[i];
      const bool is_open = property.verdict == sim::Verdict::inconclusive ||
                           (property.severity && property.severity != sim::Severity::permanent);
      if (!is_open) continue;
      indices.push_back(i);
      model.properties.push_back(target_.properties[i]);
    }
    if (indices.empty()) return;
    sim::BoundedOptions options = choose_budget();
    if (!search().complete) {
      for (const sim::PropertyResult& property : search().properties) announce(property);
      options.on_violation = [this](const sim::PropertyResult& found) { announce(found); };
    }
    sim::BoundedResult bounded = sim::search_bounded(model, options);
    os::trim_heap();
    for (std::size_t i = 0; i < indices.size(); ++i)
      merge(indices[i], bounded.search.properties[i]);
    const std::optional<sim::StopCause> cause = bounded.search.stopped_by;
    if (!search().complete) {
      merge_bounds(bounded.search);
      if (cause == sim::StopCause::interrupt || cause == sim::StopCause::time) {
        search().stopped_by = cause;
      }
    }
    result_.bounded = std::move(bounded.summary);
  }

  sim::BoundedOptions choose_budget() {
    sim::BoundedOptions options = make_bounded_options(options_, context_);
    options.max_states = UINT64_MAX;
    if (search().complete) {
      options.max_delays = kFollowUpDelays;
      options.max_total_work =
          std::clamp(search().transitions / 2, kMinFollowUpWork, kMaxFollowUpWork);
      options.max_level_work = options.max_total_work / 2;
    } else if (limits_.max_states) {
      limit_by_states(*limits_.max_states, options);
    } else {
      // Further time helps the walks more than an exhaustive search that cannot finish.
      const bool uses_all_time = limits_.budget.max_seconds > 0 && has_deep_failover(target_);
      options.max_level_work = kLevelWork;
      options.max_total_work = uses_all_time ? UINT64_MAX : kLevelAndWalkWork;
    }
    // A large limit is then meant for a proof, which the other stages must not postpone for long.
    if (!has_deep_failover(target_)) {
      options.max_level_work = std::min(options.max_level_work, kLevelWork / 2);
      options.max_total_work = std::min(options.max_total_work, kLevelAndWalkWork / 2);
    }
    return options;
  }

  void announce(const sim::PropertyResult& property) {
    std::optional<sim::Severity>& announced = announced_[{property.name, property.modality}];
    if (property.severity <= announced) return;
    announced = property.severity;
    context_.on_violation(property);
  }

  // A run replaces a milder one. Any other result replaces only an inconclusive verdict that does
  // not come from an approximation.
  void merge(std::size_t index, const sim::PropertyResult& other) {
    sim::PropertyResult& property = search().properties[index];
    if (other.run) {
      if (!property.run || other.severity > property.severity) property = other;
    } else if (property.verdict == sim::Verdict::inconclusive &&
               target_.space->describe_approximation(index).empty() &&
               (other.verdict == sim::Verdict::bounded || property.explanation.empty())) {
      property = other;
    }
  }

  void merge_bounds(const sim::ExploreResult& other) {
    for (std::size_t i = 0; i < other.bounds.size(); ++i) {
      if (other.bounds[i].hit) search().bounds[i].hit = true;
    }
  }

  CheckTarget& target_;
  const SearchOptions& limits_;
  const sim::ExploreOptions& options_;
  const AnalysisContext& context_;
  std::uint64_t explored_limit_ = 0;  // of the last exhaustive search
  std::map<std::pair<std::string, sim::Modality>, std::optional<sim::Severity>> announced_;
  CheckResult result_;
};

}  // namespace

sim::BoundedModel make_bounded_model(const CheckTarget& target) {
  const auto make_classifier = [&target]() -> sim::RunClassifier {
    return [classifier = std::make_shared<Classifier>(target)](const sim::Property& property,
                                                               const sim::Run& run) {
      return classifier->classify(property, run).value_or(Classification{}).severity;
    };
  };
  return {target.system, target.properties, target.roles->nodes, encode_node_view, make_classifier};
}

void limit_by_states(std::uint64_t max_states, sim::BoundedOptions& options) {
  options.max_states = std::min(max_states, UINT64_MAX / kTotalWorkPerState);
  options.max_level_work = kLevelWorkPerState * options.max_states;
  options.max_total_work = kTotalWorkPerState * options.max_states;
}

bool uses_stages(const CheckTarget& target, const SearchOptions& options) {
  return options.allow_bounded && target.scenario && target.search == SearchKind::exact &&
         !find_requested_delays(target, options);
}

std::uint64_t choose_default_max_states(const CheckTarget& target, const SearchOptions& options) {
  if (uses_stages(target, options) && !uses_checkpoint(options) && has_deep_failover(target))
    return kLastStageStatesWithFailover;
  const sim::Budget& budget = options.budget;
  const bool has_limit = options.max_states || options.max_depth || options.checkpoint ||
                         options.resume || budget.max_memory_bytes != 0 || budget.max_seconds > 0;
  return has_limit || target.system == nullptr ? UINT64_MAX : kDefaultMaxStates;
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

CheckResult search_in_stages(CheckTarget& target, const SearchOptions& limits,
                             const sim::ExploreOptions& options, const AnalysisContext& context) {
  const os::Stopwatch stopwatch;
  CheckResult result = StagedSearch(target, limits, options, context).run();
  result.search.seconds = stopwatch.seconds();
  result.search.cpu_seconds = stopwatch.cpu_seconds();
  result.search.peak_memory_bytes = os::peak_memory_bytes();
  return result;
}

}  // namespace slotlab
