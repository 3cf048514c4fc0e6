#include "tools/check/fuzz/fuzz.h"

#include <fmt/format.h>

#include <tuple>
#include <utility>

#include "models/scenario/write.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/parallel/batch.h"
#include "tools/check/answer/searched_run.h"
#include "tools/check/counterexample/violation.h"
#include "tools/check/explanation/run_summary.h"
#include "tools/check/fuzz/scenario_generator.h"
#include "tools/check/search/engines.h"

namespace slotlab::fuzz {
namespace {

// The runs of a generated scenario continue after a violation, because they may find others.
constexpr std::size_t kMaxFailuresPerScenario = 4;
constexpr std::uint64_t kScenariosPerWorker = 32;  // in one batch

// The members() functions list the data that is sent between MPI ranks.

struct ViolatingRun {
  std::string property = {};
  std::size_t property_index = 0;  // into CheckTarget::properties
  sim::Severity severity = sim::Severity::permanent;
  sim::Run run = {};
  std::uint64_t scenario_seed = 0;
  bool has_fault = false;      // the scenario allows a fault
  std::string mechanism = {};  // the kind of cause, if known
  auto members() {
    return std::tie(property, property_index, severity, run.actions, run.cycle_start, scenario_seed,
                    has_fault, mechanism);
  }
};

struct WalkSummary {  // the combined results of one or more searches
  RunStatistics statistics = {};
  std::vector<ViolatingRun> failures = {};
  std::vector<properties::Violation> tolerated = {};
  std::optional<sim::StopCause> stopped_by;  // set if the budget cancelled any work
  std::string unchecked;                     // why the runs may have missed a violation

  void add(const WalkSummary& other) {
    statistics.scenarios += other.statistics.scenarios;
    statistics.runs += other.statistics.runs;
    statistics.unsettled_runs += other.statistics.unsettled_runs;
    statistics.events += other.statistics.events;
    append_range(failures, other.failures);
    for (const properties::Violation& violation : other.tolerated) {
      const auto is_same = [&](const properties::Violation& known) {
        return known.property == violation.property && known.rank() == violation.rank();
      };
      if (std::ranges::none_of(tolerated, is_same)) tolerated.push_back(violation);
    }
    // An interrupt makes the result inconclusive, so a time limit must not hide it.
    if (!stopped_by || other.stopped_by == sim::StopCause::interrupt) stopped_by = other.stopped_by;
    if (unchecked.empty()) unchecked = other.unchecked;
  }
  auto members() { return std::tie(statistics, failures, tolerated, stopped_by, unchecked); }
};

// Executes random runs (walks), until one has a violation of at least options.fail_on.
SearchFindings search_walks(const CheckTarget& target, const FuzzRequest& options) {
  BoundedSearch request{.options = {.max_level_work = 0,  // only random walks
                                    .max_total_work = UINT64_MAX,
                                    .max_walks = options.runs,
                                    .max_walk_events = static_cast<std::size_t>(options.max_events),
                                    .settles_every_walk = true,
                                    .seed = options.seed,
                                    .stop_at = options.fail_on,
                                    .shrinks_counterexamples = false,
                                    .budget = options.budget}};
  SearchFindings walked = search(target, request);
  // The systematic search got no work, and reports that as its state limit. It stops no walk.
  if (walked.search.stopped_by == sim::StopCause::states) walked.search.stopped_by.reset();
  return walked;
}

WalkSummary summarize_walks(const CheckTarget& target, const SearchFindings& walked,
                            const FuzzRequest& options) {
  WalkSummary summary;
  summary.statistics = {.runs = walked.bounded->walks,
                        .unsettled_runs = walked.walks.unsettled,
                        .events = walked.walks.events};
  summary.stopped_by = walked.search.stopped_by;
  for (std::size_t i = 0; i < walked.search.properties.size(); ++i) {
    const sim::PropertyResult& property = walked.search.properties[i];
    if (!walked.gaps[i].empty()) summary.unchecked = walked.gaps[i];  // this verdict is unsure
    if (!property.severity || !property.run) continue;                // no counterexample
    if (property.severity < options.fail_on) {
      summary.tolerated.push_back(select_reported_violation(target, i, *property.run));
    } else {
      summary.failures.push_back({property.name, i, *property.severity, *property.run});
    }
  }
  if (!walked.describe_unmodelled().empty()) summary.unchecked = walked.describe_unmodelled();
  return summary;
}

// Presents the run as a result of `check`, so that its functions can shrink and explain the run.
ViolationGroup make_finding(CheckTarget scenario, const ViolatingRun& failure,
                            const FuzzRequest& options) {
  scenario.has_expectations = false;
  CheckResult result{.searched = std::make_shared<const CheckTarget>(std::move(scenario)),
                     .told = 0};
  const sim::Property& property = result.target().properties[failure.property_index];
  Example example{{},
                  SearchedRun{result.searched,
                              failure.property_index,
                              {.name = property.name,
                               .modality = property.modality,
                               .verdict = sim::Verdict::violated,
                               .run = failure.run,
                               .explanation = {},
                               .found_by = sim::SearchStage::walk}}};
  explain_example(result.target(), options.budget, /*tells=*/true, example);
  result.endings = {make_ending(std::move(example))};
  result.decision = decide(result.endings, result.coverage, {});
  return {std::move(result)};
}

// Copies all of `summary` except its failures to `result`, and sets the status.
// REQUIRES: result.findings is final.
void finish_result(const WalkSummary& summary, const FuzzRequest& options, FuzzResult& result) {
  result.statistics = summary.statistics;
  result.stopped_by = summary.stopped_by;
  result.tolerated = summary.tolerated;
  result.assumptions.push_back({"sampled", "sampled runs (not exhaustive) of at most " +
                                               format_count(options.max_events, "random event")});
  if (!result.findings.empty()) {
    result.status = AnalysisStatus::failed;
    return;
  }
  result.coverage_gap = summary.unchecked;
  const bool has_ended_normally =
      !summary.stopped_by ||
      (summary.stopped_by == sim::StopCause::time && !options.needs_all_runs);
  if (has_ended_normally && summary.statistics.runs > 0 && result.coverage_gap.empty()) {
    result.status = AnalysisStatus::passed;
  }
}

// Executes the runs on the calling thread, and resumes them after each violation.
WalkSummary walk_past_violations(const CheckTarget& target, FuzzRequest remaining) {
  remaining.seed = 1;  // The result then depends only on the scenario.
  WalkSummary total;
  while (remaining.runs > 0 && !total.stopped_by &&
         total.failures.size() < kMaxFailuresPerScenario) {
    const WalkSummary part = summarize_walks(target, search_walks(target, remaining), remaining);
    remaining.seed += part.statistics.runs;
    remaining.runs -= part.statistics.runs;
    total.add(part);
  }
  return total;
}

WalkSummary fuzz_generated_scenario(std::uint64_t scenario_seed, const std::string& dialect,
                                    const FuzzRequest& options) {
  const auto walk = [&](bool has_fault) {
    const CheckTarget target =
        make_target(make_scenario(generate_scenario(scenario_seed, dialect, has_fault)));
    WalkSummary walked = walk_past_violations(target, options);
    for (ViolatingRun& failure : walked.failures) {
      failure.scenario_seed = scenario_seed;
      failure.has_fault = has_fault;
      failure.mechanism = name_mechanism(target, failure.property_index, failure.run);
    }
    return walked;
  };
  WalkSummary summary;
  summary.stopped_by = options.budget.exhausted();
  const auto stop = sim::finish_within(options.budget, [&] {
    if (!summary.stopped_by) summary.add(walk(/*has_fault=*/false));
    // Violations that need no fault would hide those that do.
    if (!summary.stopped_by && summary.failures.empty()) summary.add(walk(/*has_fault=*/true));
  });
  if (stop)
    summary.add({.stopped_by = stop,
                 .unchecked = "the last runs were not judged (" + format_stop_cause(*stop) + ")"});
  summary.statistics.scenarios = summary.statistics.runs > 0 ? 1 : 0;
  return summary;
}

struct FailureKind {  // Each kind gets one finding, and the findings are in this order.
  bool needs_fault = false;
  std::string property, mechanism;
  auto operator<=>(const FailureKind&) const = default;
};

std::vector<std::vector<ViolatingRun>> group_failures(const std::vector<ViolatingRun>& failures) {
  std::map<FailureKind, std::vector<ViolatingRun>> groups;
  for (const ViolatingRun& each : failures) {
    FailureKind kind{each.has_fault, each.property, each.mechanism};
    // A known mechanism can violate several properties. All its failures count for the first one.
    if (!each.mechanism.empty())
      kind.property = find_by(failures, &ViolatingRun::mechanism, each.mechanism)->property;
    groups[kind].push_back(each);
  }
  return map_to_vector(groups, [](auto& entry) { return std::move(entry.second); });
}

// Makes one finding for a group of failures, from the shortest of its most severe runs.
ViolationGroup make_group_finding(const std::vector<ViolatingRun>& group,
                                  const std::string& dialect, const FuzzRequest& options) {
  const ViolatingRun& example = *std::ranges::min_element(group, {}, [](const ViolatingRun& each) {
    return std::pair(-static_cast<int>(each.severity), each.run.actions.size());
  });
  scenario::Scenario scenario =
      make_scenario(generate_scenario(example.scenario_seed, dialect, example.has_fault));
  ViolationGroup finding = make_finding(make_target(scenario), example, options);
  finding.seed = example.scenario_seed;
  for (const ViolatingRun& each : group) {
    finding.occurrences[each.scenario_seed] = describe_procedure_kinds(
        generate_scenario(each.scenario_seed, dialect, /*with_fault=*/false));
  }
  scenario.checks = {scenario.checks[finding.result.told_example()->searched->property]};
  scenario.expects.clear();
  finding.scenario = scenario::to_yaml(scenario);
  return finding;
}

// Starts a result with the assumptions of a typical scenario with keys, a replica and a crash.
FuzzResult make_generator_result(const std::string& dialect) {
  const GeneratedScenario typical{
      .dialect = dialect,
      .procedures = {{.kind = ProcedureKind::fix, .from = "A", .to = "B"},
                     {.kind = ProcedureKind::failover, .from = "A", .to = "A1"}},
      .has_client = true,
      .fault = sim::FaultKind::crash};
  const CheckTarget target = make_target(make_scenario(typical));
  FuzzResult result{.title = "Random combinations of cluster operations",
                    .dialect = target.dialect,
                    .assumptions = target.assumptions};
  // The generator varies the order of the epochs, so no particular order is assumed.
  std::erase_if(result.assumptions,
                [](const auto& assumption) { return assumption.name == "initial-order"; });
  for (scenario::Assumption& assumption : result.assumptions) {
    if (assumption.name == "election-bound") assumption.text = "a few elections per run";
  }
  result.assumptions.push_back({"generated", "at most 4 masters, 3 operations and 1 fault"});
  return result;
}

}  // namespace

FuzzResult fuzz_generated_scenarios(const std::string& dialect, std::uint64_t count,
                                    const FuzzRequest& options, const AnalysisContext& context) {
  // Ranks exchange all results of a batch, including its cancellation, so they stop together.
  const sim::Workers workers{.threads = options.threads, .ranks = context.communicator};
  WalkSummary total;
  for (std::uint64_t done = 0; done < count && !total.stopped_by;) {
    const std::size_t size =
        std::min<std::uint64_t>(workers.count() * kScenariosPerWorker, count - done);
    FuzzRequest walks = options;
    if (!total.failures.empty()) walks.budget = options.budget.scale_time(kSearchShare);
    const std::vector<WalkSummary> batch = sim::run_batch(workers, size, [&](std::size_t i) {
      return fuzz_generated_scenario(options.seed + done + i, dialect, walks);
    });
    for (const WalkSummary& summary : batch) total.add(summary);
    done += size;
    context.on_progress(fmt::format("{} of {}, {}", format_number(done),
                                    format_count(count, "scenario"),
                                    format_count(total.statistics.events, "event")));
  }
  const std::vector<std::vector<ViolatingRun>> groups = group_failures(total.failures);
  FuzzResult result = make_generator_result(dialect);
  const sim::BudgetScope for_all(options.budget, sim::kGraceSeconds);
  auto findings = sim::run_local_batch(workers, groups.size(), [&](std::size_t i) {
    std::optional<ViolationGroup> finding;
    sim::finish_within(options.budget,
                       [&] { finding = make_group_finding(groups[i], dialect, options); });
    return finding;
  });
  for (std::optional<ViolationGroup>& each : findings) {
    if (each) result.findings.push_back(std::move(*each));
  }
  finish_result(total, options, result);
  if (const std::size_t missing = groups.size() - result.findings.size(); missing > 0) {
    result.coverage_gap =
        fmt::format("no time was left to describe {} of failure", format_count(missing, "kind"));
    if (result.findings.empty()) result.status = AnalysisStatus::inconclusive;
  }
  return result;
}

}  // namespace slotlab::fuzz
