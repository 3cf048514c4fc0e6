#include "tools/analysis/check/verdict.h"

#include <fmt/format.h>

#include "tools/analysis/cause/run_summary.h"
#include "tools/analysis/check/plan.h"
#include "tools/analysis/check/summary.h"

namespace slotlab {
namespace {

// Shrinks the reported runs and, if the caller wants that, finds their causes.
SearchResult describe_runs(const Question& question, const SearchSummary& summary,
                           const AnalysisContext& context) {
  context.on_progress("explaining the result");
  SearchResult result = replay_runs(summary, select_replay_budget(question.search, context));
  if (result.status == Status::passed ? question.wants.expected_causes : question.wants.causes)
    explain_violations(*summary.target, question.search.budget, result);
  return result;
}

// The binaries get the cluster and the runs that the earlier jobs would report.
JobResult run_on_binaries(const Question& question, const Job& job, JobResults earlier,
                          const AnalysisContext& context) {
  JobResult result{job, nullptr};
  Question reported = question;
  if (question.target) {
    const SearchSummary summary = summarize_search(question, earlier);
    result.target = summary.target;
    result.replayed = describe_runs(question, summary, context);
    reported.target = *summary.target;
  }
  result.server = question.servers->confirm(reported, result.replayed, context);
  return result;
}

JobResult run_job(const Question& question, const Job& job, JobResults earlier,
                  const AnalysisContext& context) {
  if (job.engine == Engine::binaries) return run_on_binaries(question, job, earlier, context);
  JobResult result{job,
                   std::make_shared<const CheckTarget>(make_variant_target(
                       *question.target, job.variant, question.is_unreduced, job.link_capacity))};
  if (job.is_search()) {
    result.search = run_search_job(*result.target, job, question.search, context);
    return result;
  }
  result.estimate = std::make_shared<const frequency::Estimate>(frequency::estimate_frequency(
      *result.target,
      {question.runs, question.seed.value_or(1), select_backend(question), job.max_work},
      question.search, context));
  return result;
}

bool has_failure(const Question& question, JobResults results) {
  const auto has_failed_run = [](const JobResult& each) {
    return !count_failures(each.estimate.get()).empty();
  };
  return std::ranges::any_of(results, has_failed_run) ||
         (question.target && !list_failures(question, results).empty());
}

// Returns why the search may have missed something worse than its counterexamples, or "".
std::string describe_unsearched(const Question& question, JobResults results,
                                const CheckVerdict& found) {
  const bool has_loss = found.counterexamples.contains(OutcomeKind::data_loss);
  Variant variant = list_failures(question, results).begin()->second.result->job.variant;
  variant.added_command.clear();
  const Evidence evidence = gather_evidence(results, variant);
  const std::optional<sim::StopCause> cause = find_cancellation(results);
  const std::uint32_t delays =
      std::min(find_requested_delays(question).value_or(kUsualDelays), kUsualDelays);
  if ((has_loss && found.unowned_slot) || (!cause && evidence.has_level(delays))) return {};
  return fmt::format("the search for {} is incomplete ({})",
                     has_loss ? "a slot without an owner" : "data loss",
                     format_stop_cause(cause.value_or(sim::StopCause::states)));
}

BriefAnswer replay_failure(const Question& question, JobResults results, const KeptRun& failure,
                           const AnalysisContext& context) {
  return make_brief_answer(replay_runs(summarize_search(question, results, &failure),
                                       select_replay_budget(question.search, context)));
}

// `shown` has the failure of select_failure().
std::map<OutcomeKind, BriefAnswer> list_counterexamples(const Question& question,
                                                        JobResults results,
                                                        const SearchResult& shown,
                                                        const AnalysisContext& context) {
  std::map<OutcomeKind, BriefAnswer> found;
  const Failures failures = list_failures(question, results);
  for (const auto& [kind, failure] : failures) {
    if (kind == OutcomeKind::done || question.property) continue;
    const BriefAnswer brief = &failure == &select_failure(failures, results)
                                  ? make_brief_answer(shown)
                                  : replay_failure(question, results, failure, context);
    if (brief.answer == Answer::fail) found[kind] = brief;
  }
  return found;
}

std::optional<BriefAnswer> select_unowned_slot(const Question& question, JobResults results,
                                               const CheckVerdict& found,
                                               const AnalysisContext& context) {
  for (const auto& [kind, brief] : found.counterexamples) {
    if (has_unowned_slot(brief.outcome)) return brief;
  }
  const std::optional<KeptRun> failure = find_unowned_slot(question, results);
  if (!failure) return std::nullopt;
  const BriefAnswer brief = replay_failure(question, results, *failure, context);
  return has_unowned_slot(brief.outcome) ? std::optional(brief) : std::nullopt;
}

// A pass does not count if some work has no result. Documented damage that was found stands.
BriefAnswer add_unchecked(BriefAnswer verdict, const std::string& reason) {
  if (reason.empty() || verdict.status != Status::passed) return verdict;
  if (!is_documented(verdict.answer)) verdict.answer = Answer::inconclusive;
  verdict.status = Status::inconclusive;
  verdict.unchecked = reason;
  return verdict;
}

// Whether the search has a counterexample for the property that a timed run violates, and the
// scenario expects none that is milder than that run.
bool has_counterexample(const CheckVerdict& result, const frequency::OrdinaryRun& run) {
  const std::vector<sim::PropertyResult>& properties = result.search->search.properties;
  const auto index = find_index(properties, run.violation->property, &sim::PropertyResult::name);
  if (!index || !result.search->violations[*index]) return false;
  const CheckTarget& target = result.target();
  return !target.has_expectations || !target.expected_severity[*index] ||
         run.violation->severity <= target.expected_severity[*index];
}

bool is_proof(const sim::PropertyResult& property) {
  return property.verdict == sim::Verdict::holds && !is_goal(property);
}

// Returns the violation of a failing run that the search has ruled out, or null. The default
// properties ask a single question, so one of them alone is no such claim.
const properties::Violation* find_refutation(const frequency::OrdinaryRun& run,
                                             const CheckVerdict& result) {
  if (run.failure == OutcomeKind::done) return nullptr;
  const SearchResult& search = *result.search;
  if (search.answer == Answer::pass) return &*run.violation;
  return find_first_if(run.named_violations, [&](const properties::Violation& each) {
    const auto* own = find_by(search.search.properties, &sim::PropertyResult::name, each.property);
    return own && is_proof(*own);
  });
}

// Returns the timed run that contradicts a proof with the least departure from its assumptions.
// Its `violation` is the one that does so. REQUIRES: there are timed runs.
std::optional<frequency::OrdinaryRun> find_contradiction(const CheckVerdict& result) {
  std::optional<frequency::OrdinaryRun> least;
  for (const auto* runs : {&result.estimate->runs, &result.estimate->other_runs}) {
    for (const frequency::OrdinaryRun& run : *runs) {
      const properties::Violation* const refutation = find_refutation(run, result);
      if (refutation && (!least || run.departure < least->departure))
        least.emplace(run).violation = *refutation;
    }
  }
  return least;
}

// REQUIRES: there are timed runs.
const frequency::OrdinaryRun* select_timed_run(const CheckVerdict& result) {
  const frequency::Estimate& estimate = *result.estimate;
  const SearchResult& search = *result.search;
  // An expected violation must not hide the failure of another property.
  const auto is_unexpected = [&](const frequency::OrdinaryRun& run) {
    return run.failure != OutcomeKind::done && !has_counterexample(result, run);
  };
  for (const auto* runs : {&estimate.runs, &estimate.other_runs}) {
    if (search.verdict != sim::Verdict::violated || search.status == Status::failed) break;
    if (const auto* run = find_first_if(*runs, is_unexpected)) return run;
  }
  const OutcomeCounts failures = count_failures(&estimate);
  return failures.empty() ? estimate.find_worst()
                          : estimate.find_worst(find_most_frequent(failures));
}

// Returns the verdict of all jobs. A timed run is explained only if no counterexample is like it.
BriefAnswer merge_verdicts(const CheckVerdict& result) {
  BriefAnswer verdict = result.untimed_verdict;
  if (!result.estimate) return verdict;
  const frequency::Estimate& estimate = *result.estimate;
  const std::optional<frequency::OrdinaryRun>& run = result.timed_run;
  // A violation that the scenario expects is no failure, except on a binary.
  const bool is_expected = !result.server && run && run->failure != OutcomeKind::done &&
                           has_counterexample(result, *run);
  const bool has_failed =
      is_expected || (verdict.status == Status::failed && (result.server || verdict.violation));
  const bool can_yield =
      !result.counterexamples.empty() && !(result.server && result.server->shows_runs);
  const std::string stop = estimate.scenario.expects.empty() ? estimate.describe_usual_stop() : "";
  // The search's run is no example of the timed runs if it has slots down, and they have none.
  const bool is_atypical = run && run->outcome.kind() == verdict.outcome.kind() &&
                           !verdict.outcome.list_down_slots().empty() &&
                           estimate.max(frequency::Measure::down_slots) == 0;
  if (run && run->failure != OutcomeKind::done &&
      (!has_failed || (can_yield && run->failure != verdict.kind()) ||
       (!result.server && result.contradiction))) {
    verdict = make_timed_answer(*run, /*has_failed=*/true);
  } else if (run && run->violation && verdict.answer != Answer::fail &&
             (run->outcome.kind() > verdict.outcome.kind() || is_atypical) &&
             (!is_documented(verdict.answer) ||
              make_documented_answer(run->outcome.kind()) >= verdict.answer)) {
    verdict = add_unchecked(make_timed_answer(*run, /*has_failed=*/false), verdict.unchecked);
    verdict.status = result.untimed_verdict.status;
  }
  verdict.names_outcome = checks_outcome(result.target());
  verdict.runs = estimate.count_outcomes();
  verdict.stopped_runs = estimate.count([](const auto& each) { return !each.stop.empty(); });
  verdict.dropped_writes = estimate.max(frequency::Measure::unreplicated_writes);
  verdict.failed_runs = count_failures(&estimate);
  if (has_failed && !result.counterexamples.empty())
    verdict.worst_failure = result.counterexamples.rbegin()->first;
  if (run) verdict.worst_failure = std::max(verdict.worst_failure, estimate.find_worst()->failure);
  const bool has_clients = !estimate.scenario.clients.sessions.empty() || estimate.size.traffic > 0;
  verdict.is_measurable = !verdict.scope.needs_refusal && (has_clients || !verdict.has_client);
  return verdict.answer == Answer::fail
             ? verdict
             : add_unchecked(verdict, stop.empty() ? estimate.unchecked : stop);
}

void withdraw_proofs(const std::string& reason, SearchResult& search) {
  for (sim::PropertyResult& each : search.search.properties) {
    if (!is_proof(each)) continue;
    each = withdraw_verdict(each, reason);
    search.verdict = sim::Verdict::violated;
  }
}

}  // namespace

std::vector<JobResult> run_jobs(const Question& question, const AnalysisContext& context) {
  std::vector<JobResult> results;
  while (const std::optional<Job> job = choose_next_job(question, results)) {
    results.push_back(run_job(question, *job, results,
                              has_failure(question, results) ? context.after_failure() : context));
  }
  return results;
}

CheckVerdict make_verdict(const Question& question, JobResults results,
                          const AnalysisContext& given) {
  const AnalysisContext context = has_failure(question, results) ? given.after_failure() : given;
  CheckVerdict result;
  if (question.servers) {
    const JobResult& last = results.back();
    std::tie(result.searched, result.search, result.server) =
        std::tie(last.target, last.replayed, last.server);
    result.untimed_verdict = result.server->verdict;
  } else {
    const SearchSummary summary = summarize_search(question, results);
    result.searched = summary.target;
    result.search = describe_runs(question, summary, context);
    result.untimed_verdict = make_brief_answer(*result.search);
  }
  results = select_relevant_results(results);
  if (result.search) {
    result.estimate = find_estimate(results, result.search->scope.needs_more_masters());
    result.counterexamples = list_counterexamples(question, results, *result.search, context);
  }
  if (!result.counterexamples.empty()) {
    result.unowned_slot = select_unowned_slot(question, results, result, context);
    result.unsearched = describe_unsearched(question, results, result);
  }
  if (result.estimate) result.timed_run = find_contradiction(result);
  if (result.timed_run) {
    result.contradiction = result.timed_run->departure;
  } else if (const auto* run = result.estimate ? select_timed_run(result) : nullptr) {
    result.timed_run = *run;
  }
  result.verdict = merge_verdicts(result);
  if (!result.search || result.verdict.answer != Answer::fail) return result;
  const bool has_failed_run = !count_failures(result.estimate.get()).empty();
  if (result.contradiction || (has_failed_run && has_default_checks(result.target()))) {
    withdraw_proofs("a timed run fails", *result.search);
  } else if (result.server && result.search->answer == Answer::pass) {
    withdraw_proofs("a run on the binary fails", *result.search);
  }
  if (result.contradiction && !result.server) result.search->scope.all_states.reset();
  return result;
}

SearchResult search_target(CheckTarget target, const SearchOptions& options,
                           const AnalysisContext& context, bool is_unreduced) {
  const Question question = prepare_question({.target = std::move(target),
                                              .search = options,
                                              .is_unreduced = is_unreduced,
                                              .timed_runs = TimedRuns::none});
  return *make_verdict(question, run_jobs(question, context), context).search;
}

BriefAnswer make_timed_answer(const frequency::OrdinaryRun& run, bool has_failed) {
  return {.answer = has_failed ? Answer::fail : make_documented_answer(run.outcome.kind()),
          .status = has_failed ? Status::failed : Status::passed,
          .violation = run.violation,
          .headline = describe_end(run.outcome, *run.violation),
          .outcome = run.outcome,
          .seed = run.seed};
}

frequency::Backend select_backend(const Question& question) {
  return question.servers ? question.servers->make_backend() : frequency::make_model_backend();
}

}  // namespace slotlab
