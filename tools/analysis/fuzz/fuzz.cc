// A goal is negated and checked as an invariant, so goals and violations share the code for
// searching and shrinking.
#include "tools/analysis/fuzz/fuzz.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "tools/analysis/check/make_trace.h"
#include "tools/analysis/check/search.h"
#include "tools/analysis/check/step_coverage.h"
#include "tools/analysis/check/trace_replay.h"
#include "tools/analysis/check/violation.h"
#include "tools/analysis/fuzz/make_result.h"

namespace slotlab::fuzz {
namespace {

// Stores the goal in the trace, because the embedded scenario does not define it.
void add_finding(Finding finding, FuzzResult& result) {
  if (result.goal) {
    finding.trace.property = {};
    finding.trace.settings.emplace_back(kGoal, *result.goal);
  }
  result.findings.push_back(std::move(finding));
}

// `driver` and `seed` identify the original run.
Finding make_shrunk_finding(const CheckTarget& target, const ShrinkResult& shrunk,
                            std::size_t property, const std::string& driver,
                            std::optional<std::uint64_t> seed) {
  Finding finding = make_finding(target, shrunk.run, property);
  finding.shrunk = shrunk.summary;
  finding.trace.settings.emplace_back("shrunk-from",
                                      seed ? fmt::format("{}, seed {}", driver, *seed) : driver);
  return finding;
}

// Describes a step or fault of the scenario that no run tested, or returns an empty string.
// REQUIRES: at least one run completed.
std::string describe_untested_part(const CheckTarget& target, const SeedResults& seeds) {
  if (!seeds.unchecked.empty()) return seeds.unchecked;
  const std::string step = describe_unreached_step(
      *target.scenario, [&](std::size_t i) { return seeds.completed_steps[i]; });
  if (!step.empty()) return step;
  for (const FaultCount& fault : seeds.statistics.faults) {
    if (fault.injected == 0) return fmt::format("no run injects the fault '{}'", fault.name);
  }
  return {};
}

bool has_new_finding(const FuzzResult& result) {
  return std::ranges::any_of(result.findings,
                             [](const Finding& finding) { return finding.known_file.empty(); });
}

Status evaluate_random_search(const FuzzResult& result) {
  const bool found = has_new_finding(result);
  // Random runs cannot show that a goal is unreachable.
  if (result.goal) return found ? Status::passed : Status::inconclusive;
  if (found) return Status::failed;
  if (!result.coverage_gap.empty()) return Status::inconclusive;
  const bool used_budget = !result.stopped_by || result.stopped_by == sim::StopCause::time;
  return used_budget && result.statistics->runs > 0 ? Status::passed : Status::inconclusive;
}

}  // namespace

FuzzResult make_result(const CheckTarget& target) {
  FuzzResult result;
  result.title = target.title;
  result.dialect = target.dialect;
  result.assumptions = target.assumptions;
  return result;
}

Finding make_finding(const CheckTarget& target, const sim::Run& run, std::size_t property) {
  Finding finding;
  finding.property = target.space->property_name(property);
  if (has_severity(target, property)) {
    finding.classification = Classifier(target).classify(target.properties[property], run);
  }
  finding.timeline =
      target.system ? make_timeline(target.system, run) : make_timeline(*target.full_space(), run);
  finding.trace = make_trace(target, "replay", finding.timeline);
  finding.trace.property = finding.property;
  if (finding.classification) {
    mark_routine_events(target, finding.classification->onset, finding.timeline);
    RunSummary summary = summarize_run(target, property, run);
    finding.cause = std::move(summary.cause);
    finding.delays = std::move(summary.delays);
  }
  return finding;
}

void finish_random_search(const SeedResults& seeds, const RunOptions& options, FuzzResult& result) {
  result.statistics = seeds.statistics;
  result.tolerated = seeds.tolerated;
  result.stopped_by = seeds.stopped_by;
  result.assumptions.push_back({"sampled", "sampled runs (not exhaustive) of at most " +
                                               format_count(options.max_events, "random event")});
  if (result.coverage_gap.empty() && !has_new_finding(result)) {
    result.coverage_gap = seeds.unchecked.empty() ? seeds.approximation : seeds.unchecked;
  }
  result.status = evaluate_random_search(result);
}

FuzzResult fuzz_scenario(CheckTarget target, const std::optional<std::string>& goal,
                         const RunOptions& options, const AnalysisContext& context) {
  FuzzResult result = make_result(target);
  result.goal = goal;
  if (goal) set_reachability_goal(*goal, target);
  if (scenario::has_failure_detection(*target.scenario)) {
    const std::uint64_t elections = scenario::compute_max_elections(*target.scenario);
    result.assumptions.push_back(
        {"election-bound", "at most " + format_count(elections, "election") + " per run"});
  }
  if (options.property) {
    const std::string name = target.space->property_name(*options.property);
    result.assumptions.push_back({"one-property", fmt::format("only {} is checked", name)});
  }
  const SeedResults seeds = search_seeds(target, options, context);
  if (!seeds.failures.empty()) {
    const Failure& failure = seeds.failures.front();
    const ShrinkResult shrunk =
        shrink_counterexample(target, failure.run, failure.property, options.budget, context);
    Finding finding = make_shrunk_finding(target, shrunk, failure.property, "random", failure.seed);
    finding.seed = failure.seed;
    add_finding(std::move(finding), result);
  } else if (seeds.statistics.runs > 0) {
    result.coverage_gap = describe_untested_part(target, seeds);
  }
  finish_random_search(seeds, options, result);
  return result;
}

FuzzResult search_for_goal(CheckTarget target, const std::string& goal,
                           const SearchOptions& options, const AnalysisContext& context) {
  FuzzResult result = make_result(target);
  result.goal = goal;
  set_reachability_goal(goal, target);
  sim::ExploreOptions explore = make_explore_options(options);
  explore.stop_when_decided = true;
  explore.communicator = context.communicator;
  explore.progress = context.on_search_progress;
  const sim::ExploreResult& search =
      result.search.emplace(slotlab::search(target, ExhaustiveSearch{explore}).search);
  const sim::PropertyResult& unreachable = search.properties.front();
  if (unreachable.run) {
    Finding finding = make_finding(target, *unreachable.run, 0);
    finding.trace.driver = "exhaustive";
    add_finding(std::move(finding), result);
  } else {
    result.stopped_by = search.stopped_by;
  }
  if (unreachable.run || unreachable.verdict == sim::Verdict::holds) result.status = Status::passed;
  return result;
}

FuzzResult shrink_trace(const sim::Trace& trace, const std::string& path, const sim::Budget& budget,
                        const AnalysisContext& context) {
  CheckTarget target = load_trace_target(trace, SearchKind::exact);
  FuzzResult result = make_result(target);
  for (const auto& [name, value] : trace.settings) {
    if (name == kGoal) result.goal = value;
  }
  if (result.goal && !target.system) {
    throw InputError(path + ": a textbook model cannot have a goal; remove the 'goal' setting");
  }
  if (result.goal) set_reachability_goal(*result.goal, target);
  const std::unique_ptr<sim::Space> space = target.full_space();
  const sim::Run run = resolve_trace_actions(*space, trace, path);
  const std::size_t property = find_violated_property(*space, run, trace, path);
  const ShrinkResult shrunk = shrink_counterexample(target, run, property, budget, context);
  Finding finding = make_shrunk_finding(target, shrunk, property, trace.driver, trace.seed);
  finding.trace.scenario_path = trace.scenario_path;
  add_finding(std::move(finding), result);
  if (shrunk.summary.minimality == Minimality::unknown) {
    result.stopped_by = budget.exhausted();
  } else {
    result.status = Status::passed;
  }
  return result;
}

}  // namespace slotlab::fuzz
