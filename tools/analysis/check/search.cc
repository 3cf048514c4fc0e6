// SearchDispatcher runs one request, and StageRunner combines the engines for a StagedSearch. The
// functions after them are the guards that search() applies to every result.
#include "tools/analysis/check/search.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "models/properties/names.h"
#include "sim/os/memory.h"
#include "sim/statespace/concretize.h"
#include "sim/statespace/system_space.h"
#include "tools/analysis/check/stages.h"
#include "tools/analysis/check/step_coverage.h"

namespace slotlab {
namespace {

// The budget of a check without limits. It counts states and work (transitions) instead of time, so
// that results are equal on every machine. See BoundedSearch for levels and walks.
constexpr std::uint64_t kFirstStageStates = 1'200'000;
constexpr std::uint64_t kLevelWork = 10'000'000;
constexpr std::uint64_t kLevelAndWalkWork = 50'000'000;
// Replaces kFirstStageStates if a failover is too deep to be reached; see has_deep_failover().
constexpr std::uint64_t kFirstStageStatesWithFailover = 200'000;
// A complete exhaustive search is followed by levels and walks that look for a more severe
// violation. Their work is proportional to the size of that search, within these limits.
constexpr std::uint64_t kMinFollowUpWork = 20'000, kMaxFollowUpWork = 2'000'000;
constexpr std::uint32_t kFollowUpDelays = 2;

sim::ExploreResult explore_target(const CheckTarget& target, const sim::ExploreOptions& options) {
  sim::ExploreResult result = sim::explore(*target.space, options);
  sim::concretize(*target.space, *target.full_space(), result);
  return result;
}

bool has_run(const sim::PropertyResult& property) { return property.run.has_value(); }

// A search that is likely to finish has already expanded most of the states that it has found.
bool is_converging(const sim::ExploreResult& search) {
  return search.frontier_size < search.states / 3;
}

class StageRunner {
 public:
  StageRunner(const CheckTarget& target, const SearchOptions& limits,
              const sim::ExploreOptions& options, const AnalysisContext& context)
      : target_(target), limits_(limits), options_(options), context_(context) {}

  CheckResult run() {
    const auto first_limit =
        has_deep_failover(target_) ? kFirstStageStatesWithFailover : kFirstStageStates;
    search_exhaustively(std::min(options_.max_states, first_limit));
    if (should_finish_exhaustive_search()) {
      for (const sim::PropertyResult& property : merged().properties) announce(property);
      search_exhaustively(options_.max_states);
    }
    if (merged().complete || hit_state_limit()) run_levels_and_walks();
    if (can_explore_more() && !is_decided()) search_exhaustively(options_.max_states);
    if (!merged().complete && is_decided()) merged().stopped_by = sim::StopCause::decided;
    return std::move(result_);
  }

 private:
  sim::ExploreResult& merged() { return result_.search; }  // the result of the stages so far
  // Whether a violation was found that is severe enough to end the whole search.
  bool must_stop() {
    const auto severity = choose_stop_severity(target_);
    return severity &&
           std::ranges::count(merged().properties, severity, &sim::PropertyResult::severity) > 0;
  }
  bool is_decided() { return must_stop() || std::ranges::all_of(merged().properties, has_run); }
  bool hit_state_limit() { return merged().stopped_by == sim::StopCause::states; }
  bool can_explore_more() { return hit_state_limit() && explored_limit_ < options_.max_states; }
  // An exhaustive search that is likely to finish precedes the levels and walks. With an explicit
  // state limit, it runs even if is_decided(), because --explain needs a complete search.
  bool should_finish_exhaustive_search() {
    if (!can_explore_more() || !is_converging(merged())) return false;
    return !is_decided() || limits_.max_states.has_value();
  }

  // Runs the exhaustive search from the start, and merges the results of earlier stages into it.
  void search_exhaustively(std::uint64_t max_states) {
    const bool is_repeated = explored_limit_ != 0;
    explored_limit_ = max_states;
    if (is_repeated) {
      // A space learns during a search which messages are inert (cannot change their receiver). A
      // new space makes the result equal to that of a single exhaustive search.
      target_.space = std::make_unique<sim::SystemSpace>(
          target_.system, target_.properties, sim::SystemSpaceOptions{.drop_inert = true});
    }
    sim::ExploreOptions options = options_;
    options.max_states = max_states;
    const sim::ExploreResult earlier = std::exchange(merged(), explore_target(target_, options));
    classify_counterexamples();
    for (std::size_t i = 0; i < earlier.properties.size(); ++i) {
      if (result_.bounded || has_run(earlier.properties[i])) merge(i, earlier.properties[i]);
    }
    if (result_.bounded) merge_bounds(earlier);
    merged().omission = std::max(merged().omission, earlier.omission);  // keeps a non-empty text
  }

  void classify_counterexamples() {
    sim::RunClassifier classify;
    for (std::size_t i = 0; i < target_.properties.size(); ++i) {
      sim::PropertyResult& property = merged().properties[i];
      if (!property.run || property.verdict != sim::Verdict::violated) continue;
      if (!classify) classify = make_bounded_model(target_).make_classifier();
      property.severity = classify(target_.properties[i], *property.run);
    }
  }

  // Runs levels and walks for the properties that are inconclusive or may have a worse violation.
  void run_levels_and_walks() {
    sim::BoundedModel model = make_bounded_model(target_);
    model.properties.clear();
    std::vector<std::size_t> indices;
    for (std::size_t i = 0; i < target_.properties.size(); ++i) {
      const sim::PropertyResult& property = merged().properties[i];
      const bool is_open = property.verdict == sim::Verdict::inconclusive ||
                           (property.severity && property.severity != sim::Severity::permanent);
      if (!is_open) continue;
      indices.push_back(i);
      model.properties.push_back(target_.properties[i]);
    }
    if (indices.empty() || must_stop()) return;
    sim::BoundedOptions options = choose_budget();
    options.stop_at = choose_stop_severity(target_);
    if (!merged().complete) {
      for (const sim::PropertyResult& property : merged().properties) announce(property);
      options.on_violation = [this](const sim::PropertyResult& found) { announce(found); };
    }
    sim::BoundedResult bounded = sim::search_bounded(model, options);
    os::trim_heap();
    for (std::size_t i = 0; i < indices.size(); ++i)
      merge(indices[i], bounded.search.properties[i]);
    const std::optional<sim::StopCause> cause = bounded.search.stopped_by;
    if (!merged().complete) {
      merge_bounds(bounded.search);
      merged().omission = std::max(merged().omission, bounded.search.omission);
      if (cause == sim::StopCause::interrupt || cause == sim::StopCause::time) {
        merged().stopped_by = cause;
      }
    }
    result_.bounded = std::move(bounded.summary);
    result_.gaps.resize(target_.properties.size());
    for (std::size_t i = 0; i < indices.size(); ++i) result_.gaps[indices[i]] = bounded.gaps[i];
  }

  sim::BoundedOptions choose_budget() {
    sim::BoundedOptions options = make_bounded_options(options_, context_);
    options.max_states = UINT64_MAX;
    if (merged().complete) {
      options.max_delays = kFollowUpDelays;
      options.max_total_work =
          std::clamp(merged().transitions / 2, kMinFollowUpWork, kMaxFollowUpWork);
      options.max_level_work = options.max_total_work / 2;
    } else if (limits_.max_states) {
      limit_by_states(*limits_.max_states, options);
    } else {
      // Further time helps the walks more than an exhaustive search that cannot finish.
      const bool uses_all_time = limits_.budget.max_seconds > 0 && has_deep_failover(target_);
      options.max_level_work = kLevelWork;
      options.max_total_work = uses_all_time ? UINT64_MAX : kLevelAndWalkWork;
    }
    // Without a deep failover, the final exhaustive search may finish, so keep this stage short.
    if (!has_deep_failover(target_)) {
      options.max_level_work = std::min(options.max_level_work, kLevelWork / 2);
      options.max_total_work = std::min(options.max_total_work, kLevelAndWalkWork / 2);
    }
    return options;
  }

  // Reports a violation before the search ends, unless one at least as severe has been reported.
  void announce(const sim::PropertyResult& property) {
    std::optional<sim::Severity>& announced = announced_[{property.name, property.modality}];
    if (property.severity <= announced) return;
    announced = property.severity;
    context_.on_violation(property);
  }

  // Merges the result of another stage. A result with a run replaces one that has no run or a less
  // severe one. A result without a run replaces only an inconclusive verdict, and only if the
  // property was evaluated exactly (see sim::Space::describe_approximation()).
  void merge(std::size_t index, const sim::PropertyResult& other) {
    sim::PropertyResult& property = merged().properties[index];
    if (other.run) {
      if (!property.run || other.severity > property.severity) property = other;
      return;
    }
    if (property.verdict != sim::Verdict::inconclusive) return;
    if (!target_.space->describe_approximation(index).empty()) return;
    if (other.verdict == sim::Verdict::bounded || property.explanation.empty()) property = other;
  }

  void merge_bounds(const sim::ExploreResult& other) {
    for (std::size_t i = 0; i < other.bounds.size(); ++i) {
      if (other.bounds[i].hit) merged().bounds[i].hit = true;
    }
  }

  const CheckTarget& target_;
  const SearchOptions& limits_;         // only those that the user has set
  const sim::ExploreOptions& options_;  // with defaults for the other limits
  const AnalysisContext& context_;
  std::uint64_t explored_limit_ = 0;  // the state limit of the last exhaustive search
  std::map<std::pair<std::string, sim::Modality>, std::optional<sim::Severity>> announced_;
  CheckResult result_;
};

struct SearchDispatcher {
  const CheckTarget& target;
  const AnalysisContext& context;

  CheckResult operator()(const ExhaustiveSearch& request) const {
    CheckResult result;
    result.search = explore_target(target, request.options);
    return result;
  }

  CheckResult operator()(const GraphSearch& request) const {
    sim::ExploreOptions options = request.options;
    options.skip_liveness = true;
    CheckResult result;
    result.search =
        sim::explore(request.space != nullptr ? *request.space : *target.space, options);
    result.search.properties.clear();
    return result;
  }

  CheckResult operator()(const BoundedSearch& request) const {
    sim::BoundedModel model = make_bounded_model(target);
    if (!request.properties.empty()) model.properties.clear();
    for (const std::size_t i : request.properties) model.properties.push_back(target.properties[i]);
    if (std::ranges::count(model.properties, kGoal, &sim::Property::name) > 0) {
      model.make_classifier = nullptr;  // A goal has no severity.
    }
    sim::BoundedResult bounded = sim::search_bounded(model, request.options);
    CheckResult result;
    result.search = std::move(bounded.search);
    result.bounded = std::move(bounded.summary);
    result.walks = std::move(bounded.walks);
    result.gaps = std::move(bounded.gaps);
    if (!request.is_bound_requested) return result;
    // A `bounded` verdict needs all levels from 0 to max_delays, that is max_delays + 1 of them.
    result.max_delays = request.options.max_delays;
    const std::size_t completed = result.bounded->level_states.size();
    for (sim::PropertyResult& property : result.search.properties) {
      if (property.verdict != sim::Verdict::bounded || completed > *result.max_delays) continue;
      property.verdict = sim::Verdict::inconclusive;
      property.explanation += fmt::format(", but level {} is incomplete", completed);
    }
    return result;
  }

  CheckResult operator()(const StagedSearch& request) const {
    const os::Stopwatch stopwatch;
    CheckResult result = StageRunner(target, request.limits, request.options, context).run();
    result.search.seconds = stopwatch.seconds();
    result.search.cpu_seconds = stopwatch.cpu_seconds();
    result.search.peak_memory_bytes = os::peak_memory_bytes();
    return result;
  }
};

// TCP does not drop messages, so a counterexample that overflows a link may be spurious.
void reject_overflowing_runs(const CheckTarget& target, sim::ExploreResult& result) {
  if (!target.system) return;
  for (sim::PropertyResult& property : result.properties) {
    if (!property.run || property.verdict != sim::Verdict::violated) continue;
    sim::World world(target.system);
    // Check only the events before a cycle, which may keep sending to a node that never reads.
    const std::size_t stem = std::min(property.run->cycle_start, property.run->actions.size());
    for (const sim::Action action : std::span(property.run->actions).first(stem)) {
      world.take(action, sim::TraceLevel::none);
    }
    if (!world.capacity_hit()) continue;
    property.verdict = sim::Verdict::inconclusive;
    property.explanation = "the counterexample overflows a link; raise 'max-messages-in-flight'";
    property.run.reset();
    property.depth.reset();
  }
}

// REQUIRES: `space` was fully explored.
sim::SearchCoverage compute_coverage(const sim::SystemSpace& space) {
  sim::SearchCoverage coverage;
  for (std::size_t rule = 0; rule < space.system().spec().faults.size(); ++rule) {
    coverage.injected.push_back(space.was_injected(rule));
  }
  for (std::size_t i = 0; i < space.system().actor_count(); ++i) {
    coverage.max_phase.push_back(space.max_phase(static_cast<sim::ActorId>(i)));
  }
  return coverage;
}

// Returns "no run completes step 2", or an empty string.
std::string find_unreached_step(const CheckTarget& target, const sim::SearchCoverage& coverage) {
  return describe_unreached_step(*target.scenario, [&](std::size_t i) {
    return coverage.max_phase[sim::index(target.roles->operators[i])];
  });
}

// If `coverage` lacks a step or a fault, makes each property inconclusive that has `verdict` and
// no run. `scope`, the bound of the search, is appended to the explanation.
void withdraw_uncovered(const CheckTarget& target, const sim::SearchCoverage& coverage,
                        sim::Verdict verdict, const std::string& scope,
                        sim::ExploreResult& result) {
  const bool reports_progress = std::ranges::any_of(result.properties, [](const auto& property) {
    return property.name == properties::kProcedureDone ||
           property.name == properties::kCommandRefused;
  });
  std::string gap = reports_progress ? "" : find_unreached_step(target, coverage);
  const std::vector<sim::FaultRule>& faults = target.system->spec().faults;
  for (std::size_t rule = 0; rule < faults.size(); ++rule) {
    if (!coverage.injected[rule])
      gap = fmt::format("no run reaches the fault '{}'", faults[rule].name);
  }
  if (gap.empty()) return;
  for (sim::PropertyResult& property : result.properties) {
    // A violated `sometimes` property says that no run reaches a state, so it needs coverage too.
    const bool is_unreachable = verdict == sim::Verdict::holds &&
                                property.modality == sim::Modality::sometimes &&
                                property.verdict == sim::Verdict::violated;
    if (property.run || (property.verdict != verdict && !is_unreachable)) continue;
    property.verdict = sim::Verdict::inconclusive;
    property.explanation = gap + scope;
  }
}

void require_coverage(const CheckTarget& target, CheckResult& result) {
  const auto* space = dynamic_cast<const sim::SystemSpace*>(target.space.get());
  if (!target.system || space == nullptr) return;
  if (result.search.complete) {
    const sim::SearchCoverage coverage = compute_coverage(*space);
    result.unreached_step = find_unreached_step(target, coverage);
    withdraw_uncovered(target, coverage, sim::Verdict::holds, "", result.search);
  }
  if (!result.bounded || result.bounded->level_states.empty()) return;
  const std::string scope = " " + sim::format_delay_bound(*result.bounded);
  withdraw_uncovered(target, result.bounded->coverage, sim::Verdict::bounded, scope, result.search);
  if (result.search.complete) return;
  result.unreached_step = find_unreached_step(target, result.bounded->coverage);
  if (!result.unreached_step.empty()) result.unreached_step += scope;
}

bool needs_coverage(const SearchRequest& request) {
  if (const auto* exhaustive = std::get_if<ExhaustiveSearch>(&request)) {
    return exhaustive->requires_coverage;
  }
  return !std::holds_alternative<GraphSearch>(request);
}

}  // namespace

CheckResult search(const CheckTarget& target, const SearchRequest& request,
                   const AnalysisContext& context) {
  CheckResult result = std::visit(SearchDispatcher{target, context}, request);
  result.unhonoured = describe_unhonoured(target);
  for (sim::PropertyResult& property : result.search.properties) {
    if (result.unchecked().empty() || property.run) continue;
    property.verdict = sim::Verdict::inconclusive;
    property.explanation = result.unchecked();
  }
  if (needs_coverage(request)) require_coverage(target, result);
  reject_overflowing_runs(target, result.search);
  return result;
}

}  // namespace slotlab
