#include "tools/check/question/check.h"

#include <fmt/format.h>

#include "models/scenario/ranges.h"
#include "tools/check/answer/searched_run.h"
#include "tools/check/question/collect.h"
#include "tools/check/question/plan.h"
#include "tools/check/question/timed_trace.h"

namespace slotlab {
namespace {

// The binaries get the cluster and the runs that the search would report.
JobResult run_on_binaries(const Question& question, const SearchJob& job, JobResults earlier,
                          const AnalysisContext& context) {
  JobResult result{job, nullptr};
  Question reported = question;
  if (question.target) {
    result.model = std::make_shared<const CheckResult>(
        collect_results(question, earlier, context, /*has_timed_runs=*/false));
    result.target = result.model->searched;
    reported.target = *result.target;
  }
  result.server = question.servers->confirm(reported, result.model.get(), context);
  return result;
}

JobResult run_job(const Question& question, const SearchJob& job, JobResults earlier,
                  const AnalysisContext& context) {
  if (job.engine == Engine::binaries) return run_on_binaries(question, job, earlier, context);
  JobResult result{job,
                   std::make_shared<const CheckTarget>(make_variant_target(
                       *question.target, job.variant, question.is_unreduced, job.link_capacity))};
  if (job.is_search()) {
    result.search = run_search_job(*result.target, job, question.search, context);
    return result;
  }
  result.estimate = std::make_shared<const timed::Estimate>(timed::estimate_frequency(
      *result.target,
      {question.runs, question.seed.value_or(1), select_backend(question), job.max_work},
      question.search, context));
  return result;
}

// Returns what a check will do if its size makes it take long, or else "".
std::string describe_long_check(const Question& question) {
  constexpr std::size_t kManyNodes = 50;
  if (question.is_oversized()) {
    return fmt::format(
        "one timed run of this size uses up the budget of a check, and can take minutes. There "
        "will be only that run{}.",
        find_requested_delays(question) ? "" : ", and no search with a late message");
  }
  if (!needs_timed_runs(question)) return {};
  const CheckTarget& target = *question.target;
  if (target.whole().nodes.size() < kManyNodes) return {};
  return fmt::format("this check can take a minute. It makes timed runs of {} nodes{}.",
                     target.whole().nodes.size(),
                     target.obstacle.empty()
                         ? fmt::format(", and then searches the orders of events on {} of them",
                                       target.scenario->nodes.size())
                         : "");
}

AnalysisContext select_context(const Question& question, JobResults results,
                               const AnalysisContext& context) {
  const auto has_failed_run = [](const JobResult& each) {
    return !count_failures(each.estimate.get()).empty();
  };
  const bool has_failed = std::ranges::any_of(results, has_failed_run) ||
                          (question.target && !list_failures(question, results).empty());
  return has_failed ? context.after_failure() : context;
}

void tell_timed_example(const CheckResult& result, Example& example) {
  timed::RecordedRun& run = *example.timed;
  const auto stop = sim::finish_within(result.question.search.budget, [&] {
    run = record_ordinary(timed::TimedScenario(result.target()), select_backend(result.question),
                          result.estimate->pilot, run, result.question.wants.plot);
  });
  if (stop) {
    example.finding.story = {
        {{}, fmt::format("The run was not recorded ({}).", format_stop_cause(*stop))}};
    return;
  }
  run.told.names_outcome = example.finding.names_outcome;
  run.told.server = example.finding.server;
  example.finding = run.told;
  add_causes(run.chain, result.target().dialect, example.finding);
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

// The tools are tried on the model, so after a run of binaries they need one that ends alike.
timed::Recoveries recover_runs(const CheckResult& result, const AnalysisContext& context) {
  const SearchOptions& options = result.question.search;
  const Example* example = result.told_example();
  if (example && result.server())
    example = result.endings[*result.told].find_example(&Example::searched);
  if (example && example->searched && example->finding.is_failure) {
    const SearchedRun& run = *example->searched;
    return timed::try_recoveries(*run.target, {}, &*run.result.run, options, context);
  }
  if (!result.estimate || result.server()) return {};
  return timed::try_recoveries(result.target(), *result.estimate, nullptr, options, context);
}

}  // namespace

const Example* CheckResult::find_searched_failure() const {
  const Example* found = nullptr;
  for (std::size_t i = 0; i < endings.size(); ++i) {
    const Example* const own = endings[i].find_example(&Example::searched);
    if (own && endings[i].is_failure && i == told) return own;
    if (own && endings[i].is_failure && !own->is_side_risk) found = own;
  }
  return found;
}

std::vector<const Example*> CheckResult::list_searched_failures() const {
  std::vector examples = {find_searched_failure()};
  for (const sim::PropertyResult& each : verdicts()) {
    if (!coverage.has_default_checks)
      append_if_absent(examples, find_counterexample(endings, each.name));
  }
  std::erase(examples, nullptr);
  return examples;
}

const Example* CheckResult::find_run(const std::string& property) const {
  const auto is_its = [&](const Example& each) { return each.searched->result.name == property; };
  const Example* const witness = find_first_if(coverage.witnesses, is_its);
  return witness ? witness : find_counterexample(endings, property);
}

std::vector<JobResult> run_jobs(const Question& question, const AnalysisContext& context) {
  if (const std::string plan = describe_long_check(question); !plan.empty())
    context.on_notice(plan);
  std::vector<JobResult> results;
  while (const std::optional<SearchJob> job = choose_next_job(question, results)) {
    results.push_back(run_job(question, *job, results, select_context(question, results, context)));
  }
  return results;
}

CheckResult make_result(const Question& question, JobResults results,
                        const AnalysisContext& context) {
  CheckResult result =
      collect_results(question, results, select_context(question, results, context));
  result.jobs.assign(results.begin(), results.end());
  for (std::size_t i = 0; i < result.endings.size(); ++i) {
    Example& example = result.endings[i].examples.front();
    const bool is_wanted = question.wants.all_stories || (question.wants.story && i == result.told);
    if (example.timed && is_wanted) tell_timed_example(result, example);
  }
  return result;
}

CheckResult answer_question(Question given, const AnalysisContext& plain_context) {
  const Question question = prepare_question(std::move(given));
  CheckResult result = make_result(question, run_jobs(question, plain_context), plain_context);
  if (!result.searched) return result;

  const AnalysisContext context = select_context(question, result.jobs, plain_context);
  const WantedEvidence& wants = question.wants;
  if (wants.comparison) result.comparison = compare_with_documented(result);
  if (wants.recoveries && result.target().scenario && has_one_migration(result.target().whole()) &&
      question.work_per_run <= question.work_share())
    result.recoveries = recover_runs(result, context);
  if (wants.alternatives && !question.servers && result.estimate && !result.estimate->runs.empty())
    result.alternatives = try_alternatives(result.target(), *result.estimate, *wants.alternatives,
                                           question.search, context);
  return result;
}

CheckResult search_target(CheckTarget target, const SearchOptions& options,
                          const AnalysisContext& context, bool is_unreduced) {
  return answer_question({.target = std::move(target),
                          .search = options,
                          .is_unreduced = is_unreduced,
                          .timed_runs = TimedRuns::none},
                         context);
}

std::optional<sim::Trace> make_example_trace(const CheckResult& result, const Example& example) {
  if (example.searched) return make_searched_trace(example);
  if (!example.timed || example.timed->events.empty()) return std::nullopt;
  return make_timed_trace(result.target(), *example.timed, result.estimate->server,
                          result.question.search.fail_on);
}

}  // namespace slotlab
