#include "tools/check/fuzz/fuzz.h"

#include "models/scenario/write.h"
#include "sim/base/quantities.h"
#include "tools/check/explanation/run_summary.h"
#include "tools/check/fuzz/scenario_generator.h"
#include "tools/check/question/decision_text.h"

namespace slotlab::fuzz {
namespace {

// The example of one ending of a scenario.
struct ViolatingRun {
  std::uint64_t property = 0, events = 0;
  bool has_fault = false, is_failure = false;
  properties::Violation violation = {};
  OutcomeKind outcome = OutcomeKind::done;
  std::string headline = {}, mechanism = {};
  std::string scenario = {};  // of a failure, with only its property
  auto members() {
    return std::tie(property, events, has_fault, is_failure, violation, outcome, headline,
                    mechanism, scenario);
  }
};

struct CheckedScenario {
  std::uint64_t seed = 0, walks = 0, unsettled_walks = 0;
  std::vector<ViolatingRun> runs = {};  // the worst first
  std::string gap = {};
  auto members() { return std::tie(seed, walks, unsettled_walks, runs, gap); }
};

// Returns the example of each failure, or else the told one.
std::vector<const Example*> select_examples(const CheckResult& result) {
  std::vector examples = map_to_vector(list_worst_first(result.endings),
                                       [](const Ending* each) { return each->examples.data(); });
  if (examples.empty() && result.told) examples.push_back(result.told_example());
  return examples;
}

ViolatingRun describe_run(const CheckResult& result, const Example& example, bool has_fault) {
  const SearchedRun& searched = *example.searched;
  const Finding& finding = example.finding;
  ViolatingRun run{searched.property, searched.result.run->actions.size(),
                   has_fault,         finding.is_failure,
                   finding.violation, finding.worst_kind(),
                   finding.headline};
  if (!run.is_failure) return run;
  run.mechanism = name_mechanism(*searched.target, searched.property, *searched.result.run);
  scenario::Scenario scenario = result.target().whole();
  scenario.checks = {scenario.checks.at(searched.property)};
  scenario.expects.clear();
  run.scenario = scenario::to_yaml(scenario);
  return run;
}

// A time limit only makes the sample smaller, but it must not hide another gap.
std::string describe_gap(const CheckResult& result) {
  const Coverage& coverage = result.coverage;
  if (result.decision.status != AnalysisStatus::inconclusive) return {};
  if (!coverage.has_stopped_early()) return describe_inconclusive(result);
  if (!coverage.describe_unmodelled().empty()) return coverage.describe_unmodelled();
  const bool has_unjudged_run =
      !coverage.unconfirmed_property.empty() || result.jobs.back().search.needs_longer_links;
  return has_unjudged_run ? "the last runs were not judged" : "";
}

struct Generator {
  const std::string& dialect;
  const SearchOptions& search;

  CheckResult check(std::uint64_t seed, bool has_fault, bool tells) const {
    return answer_question(
        {.target = make_target(make_scenario(generate_scenario(seed, dialect, has_fault))),
         .search = search,
         .is_unreduced = true,
         .timed_runs = TimedRuns::none,
         .wants = {.causes = tells}});
  }

  void add_answer(bool has_fault, CheckedScenario& all) const {
    // The check keeps the limits itself. An outer scope would discard what it has found.
    const sim::BudgetScope unlimited({}, /*grace_seconds=*/0, /*outer=*/nullptr);
    const CheckResult result = check(all.seed, has_fault, /*tells=*/false);
    const Coverage& coverage = result.coverage;
    all.walks += coverage.bounded.value().walks;
    all.unsettled_walks += coverage.bounded->unsettled_walks;
    if (all.gap.empty()) all.gap = describe_gap(result);
    const auto describe = [&](const Example* each) {
      return describe_run(result, *each, has_fault);
    };
    if (result.told) all.runs = map_to_vector(select_examples(result), describe);
  }

  void tell(Example& example) const {
    const std::uint64_t seed = example.finding.seed.value();
    const CheckResult result = check(seed, example.finding.faults > 0, /*tells=*/true);
    const auto is_same = [&](const Example* each) {
      return each->searched->property == example.number;
    };
    const std::vector<const Example*> found = filter_to_vector(select_examples(result), is_same);
    if (found.empty()) return;  // The time is up.
    const Example& told = *found.front();
    const std::uint64_t runs = std::exchange(example.finding, told.finding).runs;
    example.finding.seed = seed;
    example.finding.names_outcome = false;  // Its row names the property.
    example.finding.runs = runs;
    example.saved.trace = make_example_trace(result, told);
    example.searched = told.searched;
  }
};

Ending make_scenario_ending(std::uint64_t seed, const ViolatingRun& checked) {
  Example example{make_sampled_finding(checked.violation, checked.is_failure, checked.outcome)};
  example.size = static_cast<std::size_t>(checked.events);
  example.finding.outcome.permanent = std::max(checked.outcome, OutcomeKind::unfinished);
  example.finding.headline = checked.headline;
  example.finding.faults = checked.has_fault ? 1 : 0;
  example.number = static_cast<std::size_t>(checked.property);
  example.finding.seed = seed;
  example.saved.scenario = checked.scenario;
  return make_sampled_ending(std::move(example), checked.mechanism);
}

// Those of a typical scenario with keys, a replica and a crash.
std::vector<scenario::Assumption> list_assumptions(const std::string& dialect,
                                                   const WalkSample& sample) {
  const GeneratedScenario typical{
      .dialect = dialect,
      .procedures = {{.kind = ProcedureKind::fix, .from = "A", .to = "B"},
                     {.kind = ProcedureKind::failover, .from = "A", .to = "A1"}},
      .has_client = true,
      .fault = sim::FaultKind::crash};
  std::vector<scenario::Assumption> all = make_target(make_scenario(typical)).assumptions;
  // The generator varies the order of the epochs, so no particular order is assumed.
  std::erase_if(all, [](const auto& each) { return each.name == "initial-order"; });
  for (scenario::Assumption& each : all) {
    if (each.name == "election-bound") each.text = "a few elections per run";
  }
  all.push_back({"generated", "at most 4 masters, 3 operations and 1 fault"});
  all.push_back({"sampled", "sampled runs (not exhaustive) of at most " +
                                format_count(sample.max_events, "random event")});
  return all;
}

}  // namespace

FuzzResult check_generated_scenarios(const std::string& dialect, const SeedPlan& seeds,
                                     const SearchOptions& search, const AnalysisContext& context) {
  const Generator generator{dialect, search};
  FuzzResult result;
  result.assumptions = list_assumptions(dialect, search.sample.value());
  Experiment<CheckedScenario> experiment{seeds};
  experiment.make = [&](std::uint64_t seed, std::uint64_t, std::vector<CheckedScenario>& made) {
    sim::BudgetScope::check();
    CheckedScenario& checked = made.emplace_back(CheckedScenario{seed});  // also if it is cut short
    // A failure that needs no fault would hide those that do.
    for (const bool has_fault : {false, true}) {
      generator.add_answer(has_fault, checked);
      if (contains(checked.runs, true, &ViolatingRun::is_failure)) break;
      sim::BudgetScope::check();
    }
  };
  experiment.add = [&](const CheckedScenario& checked) {
    result.walks += checked.walks;
    result.unsettled_walks += checked.unsettled_walks;
    if (result.gap.empty()) result.gap = checked.gap;
    std::vector endings =
        map_to_vector(checked.runs, std::bind_front(make_scenario_ending, checked.seed));
    for (Ending& each : endings | std::views::drop(1)) each.runs = 0;  // It counts for the worst.
    return endings;
  };
  experiment.shrink = [&](Ending& ending) { generator.tell(ending.examples.front()); };
  run_experiment(experiment, context, result);
  return result;
}

}  // namespace slotlab::fuzz
