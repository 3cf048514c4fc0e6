#include "tools/analysis/fuzz/fuzz.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/quantities.h"
#include "tools/analysis/check/make_trace.h"
#include "tools/analysis/check/step_coverage.h"
#include "tools/analysis/check/trace_replay.h"
#include "tools/analysis/check/violation.h"
#include "tools/analysis/fuzz/make_result.h"

namespace slotlab::fuzz {
namespace {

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

// Describes a `sometimes` property that the runs do not confirm, or returns an empty string.
std::string describe_unexpected_goal(const CheckTarget& target, const SeedResults& seeds) {
  for (std::size_t i = 0; i < target.properties.size(); ++i) {
    if (target.properties[i].modality != sim::Modality::sometimes) continue;
    const bool is_reached = std::ranges::count(seeds.reached_goals, i) > 0;
    const sim::Verdict found = is_reached ? sim::Verdict::holds : sim::Verdict::violated;
    if (found == find_expected_verdict(target, i, found)) continue;
    const std::string& name = target.properties[i].name;
    return is_reached ? fmt::format("a run reaches '{}', which should be unreachable", name)
                      : fmt::format("no run reaches the goal '{}'", name);
  }
  return {};
}

bool has_new_finding(const FuzzResult& result) {
  return std::ranges::any_of(result.findings,
                             [](const Finding& finding) { return finding.known_file.empty(); });
}

Status evaluate_random_search(const FuzzResult& result) {
  if (has_new_finding(result)) return Status::failed;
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
  if (target.system) {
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

FuzzResult fuzz_scenario(const CheckTarget& target, const RunOptions& options,
                         const AnalysisContext& context) {
  FuzzResult result = make_result(target);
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
    result.findings.push_back(std::move(finding));
  } else if (seeds.statistics.runs > 0) {
    result.coverage_gap = describe_untested_part(target, seeds);
    if (result.coverage_gap.empty() && !options.property) {
      result.coverage_gap = describe_unexpected_goal(target, seeds);
    }
  }
  finish_random_search(seeds, options, result);
  return result;
}

FuzzResult shrink_trace(const sim::Trace& trace, const std::string& path, const sim::Budget& budget,
                        const AnalysisContext& context) {
  const CheckTarget target = load_trace_target(trace, SearchKind::exact);
  FuzzResult result = make_result(target);
  const std::unique_ptr<sim::Space> space = target.full_space();
  const sim::Run run = resolve_trace_actions(*space, trace, path);
  const std::size_t property = find_violated_property(*space, run, trace, path);
  const ShrinkResult shrunk = shrink_counterexample(target, run, property, budget, context);
  Finding finding = make_shrunk_finding(target, shrunk, property, trace.driver, trace.seed);
  finding.trace.scenario_path = trace.scenario_path;
  result.findings.push_back(std::move(finding));
  if (shrunk.summary.minimality == Minimality::unknown) {
    result.stopped_by = budget.exhausted();
  } else {
    result.status = Status::passed;
  }
  return result;
}

}  // namespace slotlab::fuzz
