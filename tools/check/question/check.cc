#include "tools/check/question/check.h"

#include <fmt/format.h>

#include "models/scenario/ranges.h"
#include "sim/base/text.h"
#include "tools/check/counterexample/step_coverage.h"
#include "tools/check/explanation/run_summary.h"

namespace slotlab {
namespace {

timed::RecordedRun record_timed_run(const CheckResult& result, const timed::OrdinaryRun& known) {
  timed::RecordedRun run{known};
  const auto stop = sim::finish_within(result.question.search.budget, [&] {
    run = record_ordinary(timed::TimedScenario(result.target()), select_backend(result.question),
                          result.estimate->pilot, known, result.question.wants.plot);
  });
  if (stop)
    run.story = {{{}, fmt::format("The run was not recorded ({}).", format_stop_cause(*stop))}};
  return run;
}

// Whether one operator moves slots or keys, and the scenario has no recovery of its own.
bool has_one_migration(const scenario::Scenario& scenario) {
  const auto recovers = [](const auto& op) { return op.tool && op.tool->is_recovery(); };
  const auto migrates = [&](const auto& op) {
    const auto moves_keys = [](const oper::PlanStep& step) { return step.move.has_value(); };
    return !list_planned_moves(scenario, op).empty() || std::ranges::any_of(op.steps, moves_keys);
  };
  return std::ranges::none_of(scenario.operators, recovers) &&
         std::ranges::count_if(scenario.operators, migrates) == 1;
}

// A counterexample has a target of its own, with its epochs, its node IDs and any added client.
timed::Recoveries recover_runs(const CheckResult& result, const AnalysisContext& context) {
  const SearchOptions& options = result.question.search;
  const Finding* const told = result.answer.told();
  std::optional<std::size_t> shown = told ? told->property : std::nullopt;
  if (!shown && !result.estimate) return {};
  if (!shown && result.server) {  // The tools are tried on the model, after a run that ends alike.
    const std::optional<std::size_t> found = find_reported_property(*result.search);
    if (!found || !told || result.search->violations[*found]->kind() != told->kind()) return {};
    shown = found;
  }
  if (!shown)
    return timed::try_recoveries(result.target(), *result.estimate, nullptr, options, context);
  return timed::try_recoveries(find_run_target(result.target(), *result.search, *shown), {},
                               &*result.search->search.properties[*shown].run, options, context);
}

}  // namespace

CheckResult answer_question(Question given, const AnalysisContext& plain_context) {
  const Question question = prepare_question(std::move(given));
  const std::vector<JobResult> jobs = run_jobs(question, plain_context);
  CheckResult result{make_verdict(question, jobs, plain_context), question, jobs};

  const AnalysisContext context =
      result.answer.answer == Answer::fail ? plain_context.after_failure() : plain_context;
  const WantedEvidence& wants = question.wants;
  if (wants.comparison && result.search)
    result.comparison = compare_with_documented(result.target(), *result.search, question.search);
  const std::optional<timed::OrdinaryRun>& run = result.timed_run;
  if (run && (wants.any_example || (wants.example && result.tells_timed_run())))
    result.example = record_timed_run(result, *run);
  if (result.example && result.tells_timed_run()) {
    Finding& told = result.answer.findings.front();
    told.story = result.example->story;
    add_causes(result.example->chain, result.target().dialect, told);
  }
  if (wants.recoveries && result.search && result.target().scenario &&
      has_one_migration(result.target().whole()) && question.work_per_run <= question.work_share())
    result.recoveries = recover_runs(result, context);
  if (wants.alternatives && !question.servers && result.estimate && !result.estimate->runs.empty())
    result.alternatives = try_alternatives(result.target(), *result.estimate, *wants.alternatives,
                                           question.search, context);
  return result;
}

}  // namespace slotlab
