#include "tools/check/fuzz/fuzz.h"

#include "models/scenario/write.h"
#include "sim/base/quantities.h"
#include "tools/check/explanation/run_summary.h"
#include "tools/check/fuzz/scenario_generator.h"
#include "tools/check/question/decision_text.h"

namespace slotlab::fuzz {
namespace {

struct CheckedScenario {
  std::uint64_t seed = 0, walks = 0, unsettled_walks = 0;
  std::uint64_t events = 0;  // of the run with the violation
  bool has_fault = false, is_failure = false;
  properties::Violation violation = {};
  OutcomeKind outcome = OutcomeKind::done;
  std::string headline = {}, mechanism = {}, gap = {};
  std::string scenario = {};  // of a failure, with only its property
  auto members() {
    return std::tie(seed, walks, unsettled_walks, events, has_fault, is_failure, violation, outcome,
                    headline, mechanism, gap, scenario);
  }
};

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
    const CheckResult result = check(all.seed, has_fault, /*tells=*/false);
    const Coverage& coverage = result.coverage;
    all.walks += coverage.bounded.value().walks;
    all.unsettled_walks += coverage.bounded->unsettled_walks;
    const bool is_open = result.decision.status == AnalysisStatus::inconclusive;
    if (is_open && (!coverage.has_stopped_early() || !coverage.unconfirmed_property.empty()))
      all.gap = describe_inconclusive(result);
    const Example* const told = result.told_example();
    if (told == nullptr) return;
    const SearchedRun& run = *told->searched;
    all.events = run.result.run->actions.size();
    all.has_fault = has_fault;
    all.is_failure = told->finding.is_failure;
    all.violation = told->finding.violation;
    all.outcome = told->finding.worst_kind();
    all.headline = told->finding.headline;
    if (!all.is_failure) return;
    all.mechanism = name_mechanism(*run.target, run.property, *run.result.run);
    scenario::Scenario scenario = result.target().whole();
    scenario.checks = {scenario.checks.at(run.property)};
    scenario.expects.clear();
    all.scenario = scenario::to_yaml(scenario);
  }

  void tell(Example& example) const {
    const std::uint64_t seed = example.finding.seed.value();
    const CheckResult result = check(seed, example.finding.faults > 0, /*tells=*/true);
    if (!result.told) return;  // The time is up.
    const Example& told = *result.told_example();
    const std::uint64_t runs = std::exchange(example.finding, told.finding).runs;
    example.finding.seed = seed;
    example.finding.names_outcome = false;  // Its row names the property.
    example.finding.runs = runs;
    example.saved.trace = make_example_trace(result, told);
    example.searched = told.searched;
  }
};

Ending make_scenario_ending(const CheckedScenario& checked) {
  Example example{make_sampled_finding(checked.violation, checked.is_failure, checked.outcome)};
  example.size = static_cast<std::size_t>(checked.events);
  example.finding.outcome.permanent = std::max(checked.outcome, OutcomeKind::unfinished);
  example.finding.headline = checked.headline;
  example.finding.faults = checked.has_fault ? 1 : 0;
  example.finding.seed = checked.seed;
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
      if (checked.is_failure) break;
      sim::BudgetScope::check();
    }
  };
  experiment.add = [&](const CheckedScenario& checked) {
    result.walks += checked.walks;
    result.unsettled_walks += checked.unsettled_walks;
    if (result.gap.empty()) result.gap = checked.gap;
    return checked.violation.property.empty() ? std::vector<Ending>()
                                              : std::vector{make_scenario_ending(checked)};
  };
  experiment.shrink = [&](Ending& ending) { generator.tell(ending.examples.front()); };
  run_experiment(experiment, context, result);
  return result;
}

}  // namespace slotlab::fuzz
