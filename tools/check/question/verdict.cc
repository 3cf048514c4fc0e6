#include "tools/check/question/verdict.h"

#include <fmt/format.h>

#include "tools/check/explanation/run_summary.h"
#include "tools/check/question/plan.h"
#include "tools/check/question/summary.h"

namespace slotlab {
namespace {

bool has_counted_outcome(JobResults results, const KeptRun& failure) {
  const bool has_more_masters = failure.result->job.variant.has_more_masters;
  return count_failures(find_estimate(results, has_more_masters).get()).contains(failure.kind());
}

// Shrinks the reported runs and, if the caller wants that, finds their causes.
SearchResult describe_runs(const Question& question, JobResults results,
                           const SearchSummary& summary, const AnalysisContext& context) {
  context.on_progress("explaining the result");
  const WantedEvidence& wants = question.wants;
  const Failures failures = list_failures(question, select_relevant_results(results));
  const bool is_counted = !failures.empty() && !question.property && !question.servers &&
                          has_counted_outcome(results, select_failure(failures, results));
  return replay_runs(summary, select_replay_budget(question.search, context),
                     is_counted                                        ? wants.counted_causes
                     : summary.result.status == AnalysisStatus::passed ? wants.expected_causes
                                                                       : wants.causes);
}

// The binaries get the cluster and the runs that the earlier jobs would report.
JobResult run_on_binaries(const Question& question, const SearchJob& job, JobResults earlier,
                          const AnalysisContext& context) {
  JobResult result{job, nullptr};
  Question reported = question;
  if (question.target) {
    const SearchSummary summary = summarize_search(question, earlier);
    result.target = summary.target;
    result.replayed = describe_runs(question, earlier, summary, context);
    reported.target = *summary.target;
  }
  result.server = question.servers->confirm(reported, result.replayed, context);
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

bool has_failure(const Question& question, JobResults results) {
  const auto has_failed_run = [](const JobResult& each) {
    return !count_failures(each.estimate.get()).empty();
  };
  return std::ranges::any_of(results, has_failed_run) ||
         (question.target && !list_failures(question, results).empty());
}

// A failure ends the search at the usual level, unless the scenario expects it.
std::uint32_t count_delays_after_failure(const Question& question) {
  const std::uint32_t delays = find_requested_delays(question).value_or(kUsualDelays);
  return find_expected_outcome(question) ? delays : std::min(delays, kUsualDelays);
}

// Returns why the search may have missed something worse than its counterexamples, or "".
std::string describe_unsearched(const Question& question, JobResults results,
                                const CheckVerdict& found) {
  const bool has_loss = found.counterexamples.contains(OutcomeKind::data_loss);
  Variant variant = list_failures(question, results).begin()->second.result->job.variant;
  variant.added_command.clear();
  const SearchEvidence evidence = gather_evidence(results, variant);
  const std::optional<sim::StopCause> cause = find_cancellation(results);
  const std::uint32_t delays = count_delays_after_failure(question);
  if ((has_loss && found.unowned_slot) || (!cause && evidence.has_level(delays))) return {};
  return fmt::format("the search for {} is incomplete ({})",
                     has_loss ? "a slot without an owner" : "data loss",
                     format_stop_cause(cause.value_or(sim::StopCause::states)));
}

// Returns nullopt if the budget ends first. Timed runs may stand for it, and then its end suffices.
std::optional<Finding> describe_failure(const Question& question, JobResults results,
                                        const KeptRun& failure, bool is_counted,
                                        const AnalysisContext& context) {
  if (is_counted && !question.wants.counted_causes)
    return summarize_outcome(*failure.found->target, *failure.found->end);
  const SearchSummary summary = summarize_search(question, results, &failure);
  const CheckAnswer answer = make_answer(
      *summary.target, replay_runs(summary, select_replay_budget(question.search, context),
                                   question.wants.causes && !is_counted));
  if (answer.answer != Answer::fail || !answer.told()) return std::nullopt;
  Finding finding = *answer.told();
  finding.property.reset();  // The result of the search has another run.
  return finding;
}

// `shown` has the failure of select_failure().
std::map<OutcomeKind, Finding> list_counterexamples(const Question& question, JobResults results,
                                                    const CheckAnswer& shown,
                                                    const AnalysisContext& context) {
  std::map<OutcomeKind, Finding> found;
  const Failures failures = list_failures(question, results);
  for (const auto& [kind, failure] : failures) {
    if (kind == OutcomeKind::done || question.property) continue;
    if (&failure == &select_failure(failures, results)) {
      if (shown.answer == Answer::fail && shown.told()) found[kind] = *shown.told();
    } else if (const auto other = describe_failure(
                   question, results, failure, has_counted_outcome(results, failure), context)) {
      found[kind] = *other;
    }
  }
  return found;
}

bool has_counted_unowned_slot(const CheckVerdict& found) {
  return found.estimate && found.estimate->max(timed::Measure::unowned_slots) > 0;
}

std::optional<Finding> select_unowned_slot(const Question& question, JobResults results,
                                           const CheckVerdict& found,
                                           const AnalysisContext& context) {
  const bool is_counted = has_counted_unowned_slot(found);
  for (const auto& [kind, each] : found.counterexamples) {
    if (has_unowned_slot(each.outcome) &&
        (is_counted || !count_failures(found.estimate.get()).contains(kind)))
      return each;
  }
  const std::optional<KeptRun> failure = find_unowned_slot(question, results);
  const auto finding =
      failure ? describe_failure(question, results, *failure, is_counted, context) : std::nullopt;
  return finding && has_unowned_slot(finding->outcome) ? finding : std::nullopt;
}

// A pass does not count if some work has no result. Documented damage that was found stands.
CheckAnswer add_unchecked(CheckAnswer answer, const std::string& reason) {
  if (reason.empty() || answer.status != AnalysisStatus::passed) return answer;
  if (!is_documented(answer.answer)) answer.answer = Answer::inconclusive;
  answer.status = AnalysisStatus::inconclusive;
  answer.unchecked = reason;
  answer.doubts.push_back(reason);
  answer.is_expected = false;
  return answer;
}

// Whether the search has a counterexample for the property that a timed run violates, and the
// scenario expects none that is milder than that run.
bool has_counterexample(const CheckVerdict& result, const timed::OrdinaryRun& run) {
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
const properties::Violation* find_refutation(const timed::OrdinaryRun& run,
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
std::optional<timed::OrdinaryRun> find_contradiction(const CheckVerdict& result) {
  std::optional<timed::OrdinaryRun> least;
  for (const auto* runs : {&result.estimate->runs, &result.estimate->other_runs}) {
    for (const timed::OrdinaryRun& run : *runs) {
      const properties::Violation* const refutation = find_refutation(run, result);
      if (refutation && (!least || run.departure < least->departure))
        least.emplace(run).violation = *refutation;
    }
  }
  return least;
}

// The timed runs that end alike, as far as a report tells them apart.
using RunGroup = std::vector<const timed::OrdinaryRun*>;

// Returns the groups of the counted runs that have a violation, the largest first.
std::vector<RunGroup> group_damaged_runs(const timed::Estimate& estimate) {
  std::map<std::tuple<OutcomeKind, OutcomeKind, bool>, RunGroup, std::greater<>> groups;
  for (const timed::OrdinaryRun& run : estimate.runs) {
    if (run.violation &&
        (run.failure != OutcomeKind::done || run.outcome.kind() >= OutcomeKind::outage))
      groups[{run.failure, run.outcome.kind(), !run.outcome.unowned_slots.empty()}].push_back(&run);
  }
  auto list = map_to_vector(groups, [](const auto& each) { return each.second; });
  std::ranges::stable_sort(list, std::greater(), &RunGroup::size);
  return list;
}

// Returns the worst of those runs that have the group's most frequent kind of violation.
const timed::OrdinaryRun& select_example(const RunGroup& group) {
  const auto identify = [](const timed::OrdinaryRun* run) {
    return std::pair(run->violation->detected_by(), run->get(timed::Measure::failovers));
  };
  std::map<decltype(identify(nullptr)), std::size_t> counts;
  for (const timed::OrdinaryRun* run : group) ++counts[identify(run)];
  return **std::ranges::max_element(group, {}, [&](const timed::OrdinaryRun* run) {
    return std::pair(counts[identify(run)], run->outcome.rank());
  });
}

// REQUIRES: there are timed runs.
const timed::OrdinaryRun* select_timed_run(const CheckVerdict& result) {
  const timed::Estimate& estimate = *result.estimate;
  const SearchResult& search = *result.search;
  // An expected violation must not hide the failure of another property.
  const auto is_unexpected = [&](const timed::OrdinaryRun& run) {
    return run.failure != OutcomeKind::done && !has_counterexample(result, run);
  };
  for (const auto* runs : {&estimate.runs, &estimate.other_runs}) {
    if (search.verdict != sim::Verdict::violated || search.status == AnalysisStatus::failed) break;
    if (const auto* run = find_first_if(*runs, is_unexpected)) return run;
  }
  const OutcomeKind failure = find_most_frequent(count_failures(&estimate));
  const timed::OrdinaryRun* const worst = estimate.find_worst(failure);
  for (const RunGroup& group : group_damaged_runs(estimate)) {
    if (group.front()->failure == failure && failure != OutcomeKind::done)
      return &select_example(group);
  }
  // A run that is not counted can fail too.
  const timed::OrdinaryRun* const failing = estimate.find_worst();
  if (failing && failing->failure != OutcomeKind::done) return failing;
  for (const RunGroup& group : group_damaged_runs(estimate)) {
    if (group.front()->outcome.kind() == worst->outcome.kind()) return &select_example(group);
  }
  return worst;
}

// Whether the report tells `run`, and not the finding of `untimed`, the answer of the other jobs.
bool tells_timed_run(const CheckVerdict& result, const CheckAnswer& untimed,
                     const timed::OrdinaryRun& run, bool is_asked_run) {
  if (!run.violation) return false;
  const Finding* const other = untimed.told();
  if (run.failure == OutcomeKind::done) {
    if (untimed.answer != Answer::fail)
      return run.outcome.kind() >= (other ? other->worst_kind() : OutcomeKind::outage);
    // What usually happens comes before a rare failure that is no worse.
    const std::uint64_t count =
        find_or_default(result.estimate->count_outcomes(), run.outcome.kind());
    return !result.counterexamples.empty() && !result.server && other &&
           run.outcome.kind() >= other->worst_kind() && 2 * count > result.estimate->runs.size();
  }
  // A violation that the scenario expects is no failure, except on a binary.
  const bool has_failed = (!result.server && has_counterexample(result, run)) ||
                          (untimed.status == AnalysisStatus::failed && (result.server || other));
  if (!has_failed || (!result.server && result.contradiction)) return true;
  if (!untimed.names_outcome || untimed.status != AnalysisStatus::failed || is_asked_run)
    return false;
  return !result.server || !result.server->shows_runs;  // A failing random run has been shrunk.
}

// Returns the findings in the order of a report: `told`, and then the worse before the milder.
// Of those that a reader could not tell apart, only the first remains.
std::vector<Finding> arrange_findings(std::vector<Finding> all) {
  if (all.empty() || !all.front().names_outcome) return all;
  const auto rank = [](const Finding& each) {
    return std::tuple(each.worst_kind(), each.runs > 0, each.is_failure, each.runs);
  };
  std::stable_sort(all.begin() + 1, all.end(),
                   [&](const Finding& a, const Finding& b) { return rank(a) > rank(b); });
  std::vector<Finding> kept;
  for (Finding& each : all) {
    Finding* const same = find_first_if(kept, [&](const Finding& other) {
      if (each.source == Finding::Source::random_run || each.property) return false;
      if (has_unowned_slot(each.outcome) && other.outcome.unowned_slots.empty()) return false;
      if (each.runs > 0 && other.runs == 0 && each.is_failure != other.is_failure) return false;
      if (each.runs == 0 && other.runs > 0 && each.worst_kind() == OutcomeKind::unfinished &&
          each.violation.detected_by() == other.violation.detected_by())
        return true;  // The headline of the counted run has it as well.
      // A counted run with a lasting failure stands for the runs of the search that have it.
      return other.is_failure >= each.is_failure && other.kind() == each.kind() &&
             (other.worst_kind() == each.worst_kind() ||
              (each.runs == 0 && other.worst_kind() > each.worst_kind()));
    });
    if (same == nullptr) {
      kept.push_back(std::move(each));
    } else if (same->is_failure == each.is_failure) {
      same->runs += each.runs;
    }
  }
  return kept;
}

// Timed runs stand for a failure of the search that has their outcome.
std::vector<Finding> omit_counted_failures(std::vector<Finding> findings, const auto& is_covered) {
  const std::vector<Finding> searched = filter_to_vector(findings, is_covered);
  std::set<OutcomeKind> counted;
  for (Finding& each : findings) {
    if (each.source != Finding::Source::timed_run || !each.is_failure || each.runs == 0) continue;
    counted.insert(each.kind());
    each.occurs_without_fault = std::ranges::any_of(searched, [&](const Finding& other) {
      return other.faults == 0 && other.worst_kind() == each.worst_kind();
    });
  }
  std::erase_if(findings, [&](const Finding& each) {
    return is_covered(each) && each.is_failure && counted.contains(each.kind());
  });
  return findings;
}

// Returns what the timed runs have left unchecked, or "". Those that only try a proof need not be
// possible, nor finish the procedure.
std::string describe_timed_gap(const Question& question, const timed::Estimate& estimate) {
  if (!needs_timed_runs(question) && !estimate.is_stopped) return {};
  const std::string stop = estimate.scenario.expects.empty() && !estimate.scenario.expected_outcome
                               ? estimate.describe_usual_stop()
                               : "";
  return stop.empty() ? estimate.unchecked : stop;
}

// Returns the answer of all jobs. `untimed` is that of all but the timed runs.
CheckAnswer merge_answers(const Question& question, const CheckVerdict& result,
                          CheckAnswer answer) {
  const std::optional<timed::OrdinaryRun>& run = result.timed_run;
  const bool is_timed = run && tells_timed_run(result, answer, *run, question.property.has_value());
  std::vector<Finding> findings = std::exchange(answer.findings, {});
  const auto is_covered = [&](const Finding& each) {
    return each.source == Finding::Source::search && (is_timed || each.server.empty()) &&
           (has_default_checks(result.target()) || (is_timed && answer.names_outcome));
  };
  if (is_timed) {
    const bool is_failure = run->failure != OutcomeKind::done;
    for (Finding& each : findings) {
      if (is_covered(each)) each.property.reset();
    }
    findings.insert(findings.begin(), make_timed_finding(*run, is_failure));
    if (is_failure) {
      answer.answer = Answer::fail;
      answer.status = AnalysisStatus::failed;
      answer.unchecked.clear();
      answer.doubts = {result.server ? "" : result.search->ignored_input};
      std::erase(answer.doubts, "");
      answer.is_expected = false;
    } else if (answer.answer != Answer::fail) {
      answer.answer = make_documented_answer(run->outcome.kind());
    }
  }
  const bool lists_outcomes = result.search && !findings.empty() && answer.names_outcome;
  std::vector<RunGroup> groups;
  if (result.estimate && lists_outcomes) groups = group_damaged_runs(*result.estimate);
  for (const RunGroup& group : groups) {
    const timed::OrdinaryRun& example = select_example(group);
    const auto is_told = [&](auto* each) { return is_timed && each->seed == run->seed; };
    if (std::ranges::none_of(group, is_told))
      findings.push_back(make_timed_finding(example, example.failure != OutcomeKind::done));
    (std::ranges::any_of(group, is_told) ? findings.front() : findings.back()).runs = group.size();
  }
  // A binary that has left the model's runs says nothing about them.
  if (lists_outcomes && answer.answer == Answer::fail &&
      !(result.server && result.server->shows_runs)) {
    for (const auto& [kind, each] : result.counterexamples) findings.push_back(each);
    if (is_timed) findings = omit_counted_failures(std::move(findings), is_covered);
    if (result.unowned_slot && !has_counted_unowned_slot(result))
      findings.push_back(*result.unowned_slot);
    for (std::size_t i = 1; i < findings.size(); ++i) {
      if (is_covered(findings[i])) findings[i].property.reset();
    }
  }
  for (Finding& each : findings) {
    if (each.source != Finding::Source::timed_run) continue;
    each.names_outcome = answer.names_outcome;
    each.server = result.estimate->server;
  }
  answer.findings = arrange_findings(std::move(findings));
  if (!result.estimate) return answer;
  const timed::Estimate& estimate = *result.estimate;
  answer.runs = estimate.count_outcomes();
  answer.may_drop_unsaved =
      can_restart_node(estimate.scenario) && !estimate.scenario.servers.has_aof();
  answer.dropped_writes = estimate.max(timed::Measure::unreplicated_writes);
  answer.failed_runs = count_failures(&estimate);
  const bool has_clients = !estimate.scenario.clients.sessions.empty() || estimate.size.traffic > 0;
  answer.is_measurable =
      !answer.scope.needs_refusal && (has_clients || !answer.told() || !answer.told()->has_client);
  if (answer.answer == Answer::fail) return answer;
  return add_unchecked(std::move(answer), describe_timed_gap(question, estimate));
}

// A failure of the search displaces its runs with permitted damage, which can be worse.
std::optional<Finding> find_hidden_risk(const Question& question, JobResults results,
                                        const CheckVerdict& result,
                                        const AnalysisContext& context) {
  if (!result.search || !result.answer.find_failure() || question.property ||
      (result.server && result.server->shows_runs))
    return std::nullopt;
  const std::optional<KeptRun> run = find_worst_known_risk(question, results);
  if (!run || run->found->end->outcome.kind() <= result.answer.find_worst_outcome())
    return std::nullopt;
  Finding finding = summarize_known_risk(*run->found->target, *run->found->end);
  if (question.wants.causes) {
    finding.needs = find_needs(*run->found->target, run->property, run->found->result,
                               select_replay_budget(question.search, context));
  }
  return finding;
}

// Returns why the check may have missed a worse outcome than it has found, or "". After a failure,
// the other jobs no longer say so. `untimed` is the answer of all but the timed runs.
std::string describe_gap(const Question& question, const CheckVerdict& result,
                         const CheckAnswer& untimed) {
  if (!result.search->ignored_input.empty()) return result.search->ignored_input;
  if (result.answer.find_worst_outcome() == OutcomeKind::data_loss) return {};
  if (!untimed.unsearched.empty()) return untimed.unsearched + "; state 'max-delays' to bound it";
  if (untimed.status == AnalysisStatus::inconclusive) return untimed.unchecked;
  if (!result.search->describe_unmodelled().empty()) return result.search->describe_unmodelled();
  const scenario::Scenario& scenario = question.target->whole();
  if (result.answer.find_failure() && add_refusal(scenario))
    return "the steps go on if MIGRATE is refused, which was not tried; list the fault "
           "'out-of-memory' for the destination";
  if (!result.estimate) return {};
  // Without a fault, such a stop is what the scenario is about.
  const std::string stop = scenario.faults.empty() ? "" : result.estimate->describe_usual_stop();
  return stop.empty() ? result.estimate->unchecked : stop;
}

// Compares the worst outcome of the report with the one that the scenario expects.
CheckAnswer compare_with_outcome(CheckAnswer answer, OutcomeKind expected, const std::string& gap,
                                 bool is_on_binary) {
  const OutcomeKind worst = answer.find_worst_outcome();
  // Such a failure is no mere stop: a failover is undone, for example.
  if (worst == OutcomeKind::unfinished && answer.find_failure()) {
    answer.unmet = {
        fmt::format("the scenario expects the outcome '{}', but a run fails without an outage",
                    outcome_name(expected))};
    return answer;
  }
  if (std::max(worst, expected) <= OutcomeKind::unfinished && answer.runs.empty())
    return add_unchecked(std::move(answer), "only timed runs tell 'done' from 'unfinished'");
  if (worst > expected ||
      (worst < expected && gap.empty() && answer.status != AnalysisStatus::inconclusive)) {
    answer.unmet = {fmt::format("the scenario expects the outcome '{}', but the worst is '{}'",
                                outcome_name(expected), outcome_name(worst))};
    answer.answer = Answer::fail;
    answer.status = AnalysisStatus::failed;
    answer.unchecked.clear();
    return answer;
  }
  if (answer.status == AnalysisStatus::inconclusive) return answer;
  answer.is_expected = worst == expected;
  if (is_on_binary && answer.find_failure()) return answer;  // That has exit status 1 in any case.
  const Answer found = answer.answer;
  answer.status = AnalysisStatus::passed;
  answer.doubts.clear();
  answer = add_unchecked(std::move(answer), gap);
  if (found == Answer::fail) answer.answer = found;
  return answer;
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
  if (question.is_oversized()) {
    context.on_notice(fmt::format(
        "one timed run of this size uses up the budget of a check, and can take minutes. There "
        "will be only that run{}.",
        find_requested_delays(question) ? "" : ", and no search with a late message"));
  }
  std::vector<JobResult> results;
  while (const std::optional<SearchJob> job = choose_next_job(question, results)) {
    results.push_back(run_job(question, *job, results,
                              has_failure(question, results) ? context.after_failure() : context));
  }
  return results;
}

CheckVerdict make_verdict(const Question& question, JobResults results,
                          const AnalysisContext& given) {
  const AnalysisContext context = has_failure(question, results) ? given.after_failure() : given;
  CheckVerdict result;
  CheckAnswer untimed;
  if (question.servers) {
    const JobResult& last = results.back();
    std::tie(result.searched, result.search, result.server) =
        std::tie(last.target, last.replayed, last.server);
    untimed = result.server->answer;
  } else {
    const SearchSummary summary = summarize_search(question, results);
    result.searched = summary.target;
    result.search = describe_runs(question, results, summary, context);
    untimed = make_answer(result.target(), *result.search);
  }
  results = select_relevant_results(results);
  if (result.search) {
    result.estimate = find_estimate(results, result.search->scope.needs_more_masters());
    result.counterexamples = list_counterexamples(
        question, results, make_answer(result.target(), *result.search), context);
  }
  if (!result.counterexamples.empty()) {
    result.unowned_slot = select_unowned_slot(question, results, result, context);
    untimed.unsearched = describe_unsearched(question, results, result);
    if (find_expected_outcome(question) && untimed.unsearched.empty())
      untimed.scope.delays = count_delays_after_failure(question);
  }
  if (result.estimate) result.timed_run = find_contradiction(result);
  if (result.timed_run) {
    result.contradiction = result.timed_run->departure;
  } else if (const auto* run = result.estimate ? select_timed_run(result) : nullptr) {
    result.timed_run = *run;
  }
  result.answer = merge_answers(question, result, untimed);
  const bool is_failure = result.answer.answer == Answer::fail;
  const std::optional<Finding> risk = question.wants.known_risks || find_expected_outcome(question)
                                          ? find_hidden_risk(question, results, result, context)
                                          : std::nullopt;
  // Such a risk does not fail a check, unless a timed run has it. But a scenario may expect it.
  const bool is_risk_expected = risk && risk->worst_kind() == find_expected_outcome(question);
  const auto add_risk = [&] {
    result.answer.findings.insert(result.answer.findings.begin() + 1, *risk);
  };
  if (is_risk_expected) add_risk();
  if (const std::optional<OutcomeKind> expected = find_expected_outcome(question)) {
    result.answer =
        compare_with_outcome(result.answer, *expected, describe_gap(question, result, untimed),
                             result.server.has_value());
  }
  if (risk && !is_risk_expected) add_risk();
  if (question.runs && result.estimate && result.estimate->is_stopped) {
    // Not even an expected failure passes without the runs that the user has asked for.
    result.answer = add_unchecked(result.answer, result.estimate->unchecked);
    if (is_failure) result.answer.answer = Answer::fail;
  }
  if (!result.search || !is_failure) return result;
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

Finding make_timed_finding(const timed::OrdinaryRun& run, bool is_failure) {
  return {.source = Finding::Source::timed_run,
          .is_failure = is_failure,
          .violation = run.violation.value(),
          .outcome = run.outcome,
          .headline = describe_end(run.outcome, *run.violation),
          .reason = format_with_excuse(*run.violation),
          .faults = run.fault_count,
          .seed = run.seed};
}

timed::Backend select_backend(const Question& question) {
  return question.servers ? question.servers->make_backend() : timed::make_model_backend();
}

}  // namespace slotlab
