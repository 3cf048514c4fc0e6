#include "tools/check/answer/decision.h"

#include <array>

namespace slotlab {
namespace {

using sim::PropertyResult, sim::Verdict;

// A search without a violation counts as `holds` even if it is bounded.
bool meets(const PropertyResult& found, const ExpectedVerdict& expected) {
  if (expected.is_optional) return true;
  if (found.verdict == Verdict::inconclusive) return false;
  if (found.verdict != Verdict::violated)
    return expected.verdict == Verdict::holds || expected.may_hold;
  return expected.verdict == Verdict::violated &&
         (!expected.severity || expected.severity == found.severity);
}

// A binary need not have the violation that is expected of the model, but must not have damage.
bool meets_on_binary(const PropertyResult& found, const ExpectedVerdict& expected) {
  return found.verdict != Verdict::violated ||
         (expected.verdict == Verdict::violated && found.severity == sim::Severity::transient);
}

// Whether a longer search could still give the property its expected verdict and severity.
bool may_yet_meet(const PropertyResult& found, const ExpectedVerdict& expected,
                  const Coverage& coverage) {
  if (found.verdict == Verdict::inconclusive || found.verdict == Verdict::bounded) return true;
  const bool has_reached_users_bound =
      coverage.max_delays && coverage.search.stopped_by == sim::StopCause::delays;
  const bool is_too_mild = found.severity && found.severity < expected.severity;
  return is_too_mild && !coverage.search.complete && !has_reached_users_bound;
}

Decision compare_verdicts(Endings endings, const Coverage& coverage,
                          const Expectation& expectation) {
  Decision decision;
  const bool is_on_binary = !coverage.server.empty();
  for (const PropertyResult& found : list_verdicts(endings, coverage)) {
    const ExpectedVerdict expected = find_or_default(expectation.properties, found.name);
    if (is_on_binary && !is_goal(found)) {
      if (!meets_on_binary(found, expected)) decision.unexpected.push_back(found.name);
    } else if (!meets(found, expected)) {
      (may_yet_meet(found, expected, coverage) ? decision.undecided : decision.unexpected)
          .push_back(found.name);
    }
  }
  if (is_on_binary) decision.undecided.clear();  // Its job says whether they leave a doubt.
  return decision;
}

// A risk that only the search finds beside a failure counts only if the scenario expects it.
OutcomeKind find_worst_outcome(Endings endings, const Coverage& coverage, OutcomeKind expected) {
  const bool can_stay_open = coverage.stop && coverage.stop->open_slot;
  OutcomeKind worst = can_stay_open ? OutcomeKind::unfinished : OutcomeKind::done;
  for (const Ending& each : endings) {
    if (!each.examples.front().is_side_risk || each.outcome == expected)
      worst = std::max(worst, each.outcome);
  }
  return worst;
}

// With an expected outcome, a failure is no reason for the status. `is_open` is as in decide().
Decision compare_outcome(Endings endings, const Coverage& coverage, OutcomeKind expected,
                         bool is_open) {
  const OutcomeKind worst = find_worst_outcome(endings, coverage, expected);
  std::string gap = coverage.ignored_input;
  if (gap.empty() && worst != OutcomeKind::data_loss) gap = coverage.outcome_gap;
  // Such a failure is no mere stop: a failover is undone, for example.
  if (worst == OutcomeKind::unfinished && has_failure(endings))
    return {.unexpected_outcome = worst};
  if (std::max(worst, expected) <= OutcomeKind::unfinished && count_runs(endings) == 0)
    return {.gap = is_open ? "" : "only timed runs tell 'done' from 'unfinished'"};
  if (worst > expected || (worst < expected && gap.empty() && !is_open))
    return {.unexpected_outcome = worst};
  return {.is_expected = worst == expected, .gap = is_open ? "" : gap};
}

// REQUIRES: the check has not failed. `lacks_verdict` says that an expected failure is in doubt.
Answer choose_answer(Endings endings, const Coverage& coverage, bool is_open, bool lacks_verdict) {
  if (has_failure(endings) && lacks_verdict) return Answer::inconclusive;
  if (has_failure(endings)) return coverage.asked_witness ? Answer::found : Answer::fail;
  OutcomeKind documented = OutcomeKind::done;
  for (const Ending& each : endings) {
    if (each.has_documented_damage()) documented = std::max(documented, each.outcome);
  }
  if (documented != OutcomeKind::done) return make_documented_answer(documented);
  if (is_open) return Answer::inconclusive;
  if (coverage.is_server_sample) return Answer::no_failure_found;
  if (coverage.asked_witness) return Answer::found;
  return coverage.is_exhaustive() ? Answer::pass : Answer::no_failure_found;
}

}  // namespace

Decision decide(Endings endings, const Coverage& coverage, const Expectation& expectation) {
  const bool is_on_binary = !coverage.server.empty(), has_failed_run = has_failure(endings);
  Decision decision = compare_verdicts(endings, coverage, expectation);
  // Even an expected counterexample may depend on what the model has ignored.
  bool lacks_verdict = is_on_binary
                           ? coverage.has_server_doubt
                           : !decision.undecided.empty() || !coverage.ignored_input.empty();
  if (!has_failed_run && !lacks_verdict) decision.gap = coverage.timed_gap;
  if (expectation.outcome) {
    lacks_verdict &= !has_failed_run;
    const Decision outcome = compare_outcome(endings, coverage, *expectation.outcome,
                                             lacks_verdict || !decision.gap.empty());
    if (!is_on_binary) decision.unexpected.clear();
    if (has_failed_run) decision.undecided.clear();
    if (decision.gap.empty()) decision.gap = outcome.gap;
    decision.unexpected_outcome = outcome.unexpected_outcome;
    decision.is_expected = outcome.is_expected;
  }
  // Not even an expected failure passes without the runs that the user has asked for.
  if (coverage.lacks_requested_runs && decision.gap.empty()) decision.gap = coverage.timed_gap;

  if (!decision.unexpected.empty() || decision.unexpected_outcome) {
    decision.answer = Answer::fail;
    decision.status = AnalysisStatus::failed;
    decision.gap.clear();
    return decision;
  }
  const bool is_open = lacks_verdict || !decision.gap.empty();
  decision.answer = choose_answer(endings, coverage, is_open, lacks_verdict);
  decision.status = is_open ? AnalysisStatus::inconclusive : AnalysisStatus::passed;
  decision.is_expected = !is_open && (decision.is_expected || expectation.is_stated);
  return decision;
}

std::vector<PropertyResult> list_verdicts(Endings endings, const Coverage& coverage) {
  std::vector<PropertyResult> verdicts = coverage.search.properties;
  bool refutes_search = coverage.has_default_checks && has_failure(endings);
  for (const Ending& ending : endings) {
    if (!ending.is_failure) continue;
    for (const auto& [name, severity] : ending.violated) {
      PropertyResult* verdict = find_by(verdicts, &PropertyResult::name, name);
      refutes_search |= verdict ? verdict->verdict == Verdict::holds : coverage.is_exhaustive();
      if (verdict == nullptr)
        verdict = &verdicts.emplace_back(PropertyResult{.name = name, .explanation = {}});
      if (verdict->verdict == Verdict::violated && verdict->severity >= severity) continue;
      const Example* const example = find_counterexample(endings, name);
      if (example && example->searched->result.severity.value_or(severity) == severity) {
        *verdict = example->searched->result;
      } else {
        *verdict = {.name = name,
                    .modality = verdict->modality,
                    .verdict = Verdict::violated,
                    .explanation = ending.finding().headline,
                    .severity = severity};
      }
    }
  }
  for (PropertyResult& each : verdicts) {
    const bool claims_absence = each.verdict == Verdict::holds ||
                                (each.verdict == Verdict::bounded && coverage.has_default_checks);
    if (refutes_search && claims_absence && !is_goal(each))
      each = withdraw_verdict(each, kEndedAtFailure);
  }
  return verdicts;
}

const char* answer_name(Answer answer) {
  constexpr std::array kNames = {
      "FOUND",        "PASS", "NO FAILURE FOUND", "DOCUMENTED OUTAGE", "DOCUMENTED LOSS",
      "INCONCLUSIVE", "FAIL"};
  return kNames.at(static_cast<std::size_t>(answer));
}

}  // namespace slotlab
