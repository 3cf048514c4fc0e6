// check_target() chooses a search, runs it through search(), and then derives the verdict, the
// assumptions, the exit status and the timelines from its result. A target without a `system` is a
// textbook model. without_pruned_nodes() is `reduced` (the cluster without uninvolved nodes), if
// there is one.
#include "tools/analysis/check/check.h"

#include <fmt/format.h>

#include <array>

#include "models/scenario/budgets.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "tools/analysis/check/search.h"
#include "tools/analysis/check/stages.h"
#include "tools/analysis/check/validation.h"
#include "tools/analysis/check/violation.h"

namespace slotlab {
namespace {

// Appends the limits in `options` to the scenario's bounds, since both restrict the search.
void add_option_bounds(const SearchOptions& options, std::uint64_t max_states,
                       sim::ExploreResult& result) {
  const auto add = [&](const std::string& name, sim::StopCause reason) {
    result.bounds.push_back({.name = name, .hit = result.stopped_by == reason});
  };
  if (options.max_depth) add(fmt::format("depth {}", *options.max_depth), sim::StopCause::depth);
  if (options.max_states || result.stopped_by == sim::StopCause::states) {
    add(format_count(max_states, "state"), sim::StopCause::states);
  }
  const sim::Budget& budget = options.budget;
  if (budget.max_memory_bytes != 0)
    add(format_bytes(budget.max_memory_bytes) + " of memory", sim::StopCause::memory);
  if (budget.max_seconds > 0) add(fmt::format("{:g} s", budget.max_seconds), sim::StopCause::time);
}

sim::Verdict combine_verdicts(const CheckTarget& target,
                              const std::vector<sim::PropertyResult>& properties) {
  sim::Verdict verdict = sim::Verdict::holds;
  for (const sim::PropertyResult& property : properties) {
    // A textbook model reports its unreachable states, but does not fail on them.
    if (target.is_textbook() && property.modality == sim::Modality::sometimes) continue;
    if (property.verdict == sim::Verdict::violated) return sim::Verdict::violated;
    if (property.verdict == sim::Verdict::inconclusive || verdict == sim::Verdict::holds)
      verdict = property.verdict;  // `inconclusive` outweighs `bounded`, which outweighs `holds`.
  }
  return verdict;
}

Status status_without_expectation(const CheckResult& result) {
  if (result.verdict == sim::Verdict::violated) return Status::failed;
  return result.verdict == sim::Verdict::inconclusive ? Status::inconclusive : Status::passed;
}

// A loss that was found is the answer even if the search is unfinished; the status shows that.
Answer choose_answer(const CheckResult& result) {
  if (result.verdict == sim::Verdict::violated) return Answer::fail;
  for (const properties::Violation& each : result.tolerated) {
    if (each.is_documented_loss()) return Answer::documented_loss;
  }
  if (result.verdict == sim::Verdict::inconclusive) return Answer::inconclusive;
  return result.verdict == sim::Verdict::holds ? Answer::pass : Answer::no_failure_found;
}

// Whether a longer search could still give the property its expected verdict and severity.
bool may_yet_meet_expectation(const CheckTarget& target, const CheckResult& result, std::size_t i) {
  using enum sim::Verdict;
  const sim::PropertyResult& found = result.search.properties[i];
  if (found.verdict == inconclusive || found.verdict == bounded) return true;
  if (result.search.complete) return false;
  if (result.max_delays && result.search.stopped_by == sim::StopCause::delays) return false;
  return found.severity && found.severity < target.expected_severity[i];  // A worse run may exist.
}

// An unexpected verdict takes precedence over an inconclusive one.
void compare_with_expected(const CheckTarget& target, CheckResult& result) {
  result.status = Status::passed;
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    if (meets_expectation(target, result, i)) continue;
    result.unexpected[i] = !may_yet_meet_expectation(target, result, i);
    if (result.unexpected[i]) result.status = Status::failed;
    if (result.status == Status::passed) result.status = Status::inconclusive;
  }
}

std::optional<Timeline> make_property_timeline(const CheckTarget& target,
                                               const sim::PropertyResult& property) {
  if (!property.run) return std::nullopt;
  if (!target.system) return make_timeline(*target.full_space(), *property.run);
  Timeline timeline = make_timeline(target.system, *property.run);
  // The event that violates an invariant is never folded. A cycle has no such event, hence 0.
  const std::size_t deciding_event = timeline.cycle_start ? 0 : property.depth.value_or(0);
  mark_routine_events(target, /*keep=*/deciding_event, timeline);
  return timeline;
}

// Counts the events before the first violating state. REQUIRES: `run` violates the invariant.
std::uint32_t count_events_to_violation(const CheckTarget& target, std::size_t property,
                                        const sim::Run& run) {
  sim::World world(target.system);
  std::uint32_t events = 0;
  while (target.properties[property].holds(world)) {
    world.take(run.actions[events++], sim::TraceLevel::none);
  }
  return events;
}

// Maps the run of property `index` from the reduced cluster to the full one. Returns false if it
// does not reproduce there, which means that a pruned node affects the result.
bool map_run_to_full_cluster(const CheckTarget& target, std::size_t index,
                             sim::PropertyResult& property) {
  const std::size_t events = property.run->actions.size();
  const Timeline timeline = *make_property_timeline(*target.pruned, property);
  property.run = validate_counterexample(target, timeline, index);
  if (!property.run) return false;
  // Validation has inserted the operators' commands to the pruned nodes, which changes the depth.
  if (property.modality == sim::Modality::always) {
    property.depth = count_events_to_violation(target, index, *property.run);
  } else if (property.depth) {
    *property.depth += static_cast<std::uint32_t>(property.run->actions.size() - events);
  }
  return true;
}

// Returns false if a run of the reduced cluster does not reproduce on the full one.
bool map_runs_to_full_cluster(const CheckTarget& target, CheckResult& result) {
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    sim::PropertyResult& property = result.search.properties[i];
    const CheckTarget& ordered = find_run_target(target, result, i);  // with its epochs and IDs
    if (property.run && ordered.pruned && !map_run_to_full_cluster(ordered, i, property))
      return false;
  }
  return true;
}

// Returns the target's assumptions, except those that have not restricted the search: the order of
// epochs or IDs if all orders were searched, and limits (as on elections) that no run has reached.
std::vector<scenario::Assumption> select_assumptions(const CheckTarget& target,
                                                     const CheckResult& result) {
  std::vector<scenario::Assumption> list = target.assumptions;
  if (!target.system) return list;
  list.insert(list.end(), result.assumptions.begin(), result.assumptions.end());  // of the stages
  std::erase_if(list, [&](const scenario::Assumption& each) {
    return (result.varies_epochs && each.name == "initial-order") ||
           (result.varies_ids && each.name == "node-ids");
  });
  for (const sim::Bound& bound : result.search.bounds) {
    const auto budget = scenario::describe_budget(bound.budget);  // its assumption, if any
    if (!budget || bound.hit) continue;
    std::erase_if(list, [&](const auto& each) { return each.name == budget->name; });
  }
  return list;
}

// Returns the restrictions that only the search reveals. Call it before add_option_bounds().
std::vector<scenario::Assumption> find_restrictions(const CheckTarget& target,
                                                    const CheckResult& result) {
  std::vector<scenario::Assumption> list;
  if (!target.system) return list;
  const auto& bounds = result.search.bounds;  // Those of a scenario end with the link capacity.
  if (target.system->link_count() > 0 && !bounds.empty() && bounds.back().hit) {
    list.push_back({"link-capacity", "at most " + bounds.back().name});
  }
  if (!result.unreached_step.empty()) list.push_back({"unreached-steps", result.unreached_step});
  const auto is_bounded_liveness = [](const sim::PropertyResult& property) {
    return property.verdict == sim::Verdict::bounded && property.modality != sim::Modality::always;
  };
  if (std::ranges::any_of(result.search.properties, is_bounded_liveness)) {
    list.push_back(
        {"bounded-liveness", "liveness checked on a sample of the fair continuations of each run"});
  }
  if (target.pruned) list.push_back({"pruned-nodes", "pruned: " + target.pruned_description});
  if (result.bounded && !result.search.complete &&
      !make_bounded_model(target.without_pruned_nodes()).bystanders.empty()) {
    list.push_back({"bystanders", "routine gossip with uninvolved nodes is on time"});
  }
  return list;
}

// Returns the verdict on whether the property at `index` can be violated permanently.
// REQUIRES: the search has found only a milder violation.
sim::PropertyResult judge_permanent_violations(const CheckResult& result, std::size_t index) {
  const sim::PropertyResult& found = result.search.properties[index];
  const std::string gap =
      result.bounded ? result.gaps[index] : "the search for a permanent violation is incomplete";
  sim::PropertyResult judged = make_inconclusive(found.name, found.modality, gap);
  if (!gap.empty()) return judged;
  if (result.always_recovers) {
    judged.verdict = sim::Verdict::holds;
    judged.explanation = "apart from transient violations";
  } else {
    judged.verdict = sim::Verdict::bounded;
    judged.explanation = "no permanent violation " + sim::format_delay_bound(*result.bounded);
  }
  return judged;
}

// Moves non-permanent violations to `tolerated`.
void tolerate_mild_violations(const CheckTarget& target, CheckResult& result) {
  for (std::size_t i = 0; i < target.properties.size(); ++i) {
    sim::PropertyResult& property = result.search.properties[i];
    if (property.verdict != sim::Verdict::violated || !property.run) continue;
    const properties::Violation violation =
        select_outcome(find_run_target(target, result, i).without_pruned_nodes(), i, *property.run);
    if (violation.severity == sim::Severity::permanent) continue;
    result.tolerated.push_back(violation);
    property = judge_permanent_violations(result, i);
  }
}

void draw_conclusions(const CheckTarget& target, CheckResult& result) {
  result.verdict = combine_verdicts(target, result.search.properties);
  result.answer = choose_answer(result);
  result.status = status_without_expectation(result);
  result.unexpected.assign(result.search.properties.size(), false);
  if (target.has_expectations) compare_with_expected(target, result);
  // Even an expected counterexample may depend on what the model has ignored.
  if (!result.ignored_input.empty() && result.status == Status::passed)
    result.status = Status::inconclusive;
}

CheckResult run_search(const CheckTarget& target, const SearchOptions& options,
                       const AnalysisContext& context) {
  if (options.allow_bounded && target.scenario) return search_in_stages(target, options, context);
  if (options.max_delays && !target.scenario) {
    throw InputError(
        fmt::format("the textbook model '{}' is always searched exhaustively; omit the delay bound",
                    target.name));
  }
  return search(target.without_pruned_nodes(),
                ExhaustiveSearch{make_exhaustive_options(target, options, context)});
}

}  // namespace

bool meets_expectation(const CheckTarget& target, const CheckResult& result, std::size_t index) {
  sim::Verdict verdict = result.search.properties[index].verdict;
  if (verdict == sim::Verdict::bounded) verdict = sim::Verdict::holds;
  if (!is_acceptable_verdict(target, index, verdict)) return false;
  if (!target.has_expectations || verdict != sim::Verdict::violated) return true;
  const std::optional<sim::Severity> severity = target.expected_severity[index];
  return !severity || severity == result.search.properties[index].severity;
}

CheckResult check_target(CheckTarget& target, const SearchOptions& options,
                         const AnalysisContext& context) {
  CheckResult result = run_search(target, options, context);
  if (has_default_checks(target)) tolerate_mild_violations(target, result);
  // Under MPI this step gets no budget, because the ranks would exhaust it at different points, and
  // then report different runs.
  summarize_violations(target, context.communicator ? sim::Budget{} : options.budget, result);
  if (!map_runs_to_full_cluster(target, result)) {
    target.pruned = nullptr;  // the reduction is not valid here, so search the full cluster
    target.pruned_nodes.clear();
    return check_target(target, options, context);
  }
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    result.timelines.push_back(
        make_property_timeline(find_run_target(target, result, i), result.search.properties[i]));
  }
  if (target.pruned) target.settings = target.pruned->settings;  // Report what was searched.
  result.assumptions = select_assumptions(target.without_pruned_nodes(), result);
  std::ranges::move(find_restrictions(target, result), std::back_inserter(result.assumptions));
  add_option_bounds(options, choose_max_states(target, options), result.search);
  result.initial_states = target.space->initial().size();
  draw_conclusions(target, result);
  return result;
}

const CheckTarget& find_run_target(const CheckTarget& target, const CheckResult& result,
                                   std::size_t property) {
  return result.origins.empty() ? target : *result.origins.at(property).target;
}

std::optional<std::size_t> find_reported_property(const CheckResult& result) {
  const auto& properties = result.search.properties;
  if (const auto selected = result.selected_property)
    return properties[*selected].run ? selected : std::nullopt;
  // The least rank wins: unexpected first, then the most severe, then the simplest.
  const auto rank = [&](std::size_t p) {
    const auto severity = properties[p].severity.value_or(sim::Severity::permanent);
    const std::uint32_t delays =
        result.origins.empty() || properties[p].found_by == sim::SearchStage::exhaustive
            ? 0
            : result.origins[p].delays;
    return std::tuple(!result.unexpected[p], -static_cast<int>(severity),
                      count_faults(*properties[p].run), delays, properties[p].run->actions.size());
  };
  std::optional<std::size_t> first;
  for (std::size_t i = 0; i < properties.size(); ++i) {
    if (properties[i].verdict != sim::Verdict::violated || !properties[i].run) continue;
    if (!first || rank(i) < rank(*first)) first = i;
  }
  return first;
}

std::optional<std::size_t> find_reported_property_or_witness(const CheckResult& result) {
  const auto& properties = result.search.properties;
  const auto is_goal = [](const auto& each) { return each.modality == sim::Modality::sometimes; };
  if (result.selected_property || !std::ranges::all_of(properties, is_goal)) {
    return find_reported_property(result);
  }
  if (properties.empty() || !properties.front().run) return std::nullopt;
  return 0;
}

const char* answer_name(Answer answer) {
  constexpr std::array kNames = {"PASS", "NO FAILURE FOUND", "DOCUMENTED LOSS", "INCONCLUSIVE",
                                 "FAIL"};
  return kNames.at(static_cast<std::size_t>(answer));
}

const char* verdict_name(sim::Verdict verdict) {
  constexpr std::array kNames = {"holds", "violated", "inconclusive", "bounded"};
  return kNames.at(static_cast<std::size_t>(verdict));
}

}  // namespace slotlab
