#include "tools/check/answer/check_answer.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "sim/parallel/budget.h"
#include "tools/check/answer/need_text.h"
#include "tools/check/answer/verdict_text.h"
#include "tools/check/counterexample/violation.h"

namespace slotlab {
namespace {

std::string describe_unexpected_verdict(const CheckTarget& target, const SearchResult& result,
                                        std::size_t index) {
  const sim::PropertyResult& property = result.search.properties[index];
  std::string found = to_lower(verdict_label(property.modality, property.verdict));
  if (property.verdict == sim::Verdict::holds && !is_goal(property)) found = "never violated";
  if (property.verdict == sim::Verdict::bounded) found = "not violated within the bound";
  if (property.severity) found = fmt::format("violated ({})", severity_name(*property.severity));
  return fmt::format("{} is {}; expected: {}", property.name, found,
                     describe_expectation(target, index));
}

// Says how far the search went, and which option accepts that.
std::string describe_early_stop(const SearchResult& result) {
  const sim::StopCause cause = *result.search.stopped_by;
  const bool lacks_level = result.bounded && !result.max_delays && !result.completed_delays();
  const char* const advice =
      lacks_level ? "; --delays 0 lets it finish, however long that takes" : "; raise --max-states";
  const std::string text =
      fmt::format("the search stopped after {} ({}){}", format_count(result.search.states, "state"),
                  format_stop_cause(cause), cause == sim::StopCause::states ? advice : "");
  if (!result.unconfirmed_property.empty())
    return fmt::format("{}. It had found a run that violates {}, but not yet confirmed it", text,
                       result.unconfirmed_property);
  if (!result.completed_delays() || result.completed_delays() == result.max_delays) return text;
  return fmt::format("{}. It has covered all runs {}; --delays {} asks for no more", text,
                     sim::format_delay_bound(*result.bounded), *result.completed_delays());
}

// Lists what an inconclusive search has left open.
std::vector<std::string> list_doubts(const CheckTarget& target, const SearchResult& result) {
  std::vector<std::string> clauses = {result.ignored_input};
  if (result.stop) clauses.push_back(format_procedure_stop(*result.stop));  // a stuck operator
  // The default properties would each say only that the search has stopped.
  const bool names_properties = !has_default_checks(target) || !result.has_stopped_early();
  for (std::size_t i = 0; names_properties && i < result.search.properties.size(); ++i) {
    if (meets_expectation(target, result, i)) continue;
    const sim::PropertyResult& property = result.search.properties[i];
    if (property.verdict != sim::Verdict::inconclusive) {
      append_if_absent(clauses, describe_unexpected_verdict(target, result, i));
    } else if (!property.explanation.empty()) {
      append_if_absent(clauses,
                       (is_goal(property) ? property.name + ": " : "") + property.explanation);
    }
  }
  if (result.has_stopped_early()) clauses.push_back(describe_early_stop(result));
  std::erase(clauses, "");
  return clauses;
}

// The reported counterexample comes first. The default properties ask a single question, so only
// those that a scenario names add their own.
std::vector<Finding> list_findings(const CheckTarget& target, const SearchResult& result) {
  std::vector<Finding> findings;
  if (is_documented(result.answer)) {
    findings.push_back(*result.documented);
    findings.back().is_failure = false;
    return findings;
  }
  const auto add = [&](std::size_t index) {
    const sim::PropertyResult& property = result.search.properties[index];
    if (property.verdict != sim::Verdict::violated || is_goal(property)) return;
    Finding finding = result.violations[index].value_or(
        Finding{.headline = property.explanation.empty() ? "a run violates " + property.name
                                                         : property.explanation});
    if (contains(findings, finding.headline, &Finding::headline)) return;
    finding.violation.report_as(property.name);
    finding.property = index;
    if (!result.origins.empty()) {
      finding.delays = result.origins[index].delays;
    }
    findings.push_back(std::move(finding));
  };
  const std::optional<std::size_t> reported = find_reported_property(result);
  if (!reported) return findings;
  add(*reported);
  for (std::size_t i = 0; i < target.properties.size() && !findings.empty(); ++i) {
    if (i != reported && result.violations[i] && !has_default_checks(target)) add(i);
  }
  return findings;
}

}  // namespace

std::string describe_inconclusive(const SearchResult& result) {
  if (!result.describe_unmodelled().empty()) return result.describe_unmodelled();
  if (result.has_stopped_early()) return format_stop_cause(*result.search.stopped_by);
  for (const sim::PropertyResult& property : result.search.properties) {
    const bool is_undecided = property.verdict == sim::Verdict::inconclusive;
    if (is_undecided && !property.explanation.empty()) return property.explanation;
  }
  return result.unreached_step.empty() ? "the search is incomplete" : result.unreached_step;
}

OutcomeKind rate_outcome(const Outcome& outcome, const properties::Violation& violation) {
  return violation.severity == sim::Severity::permanent ? outcome.permanent : outcome.kind();
}

OutcomeKind find_most_frequent(const OutcomeCounts& counts) {
  if (counts.empty()) return OutcomeKind::done;
  return std::ranges::max(properties::kOutcomesWorstFirst, {},
                          [&](OutcomeKind kind) { return find_or_default(counts, kind); });
}

OutcomeKind CheckAnswer::kind() const { return told() ? told()->kind() : find_most_frequent(runs); }

OutcomeKind CheckAnswer::find_worst_outcome() const {
  OutcomeKind worst = runs.empty() ? OutcomeKind::done : runs.rbegin()->first;
  if (stop && stop->open_slot) worst = std::max(worst, OutcomeKind::unfinished);
  for (const Finding& each : findings) worst = std::max(worst, each.worst_kind());
  return worst;
}

std::optional<std::uint32_t> CheckAnswer::count_delays() const {
  if (answer != Answer::fail) return bound;
  return told() && told()->source == Finding::Source::search ? std::optional(told()->delays)
                                                             : std::nullopt;
}

std::uint64_t CheckAnswer::count_runs() const {
  std::uint64_t total = 0;
  for (const auto& [each, count] : runs) total += count;
  return total;
}

std::string format_share_of_runs(std::uint64_t count, std::uint64_t runs) {
  const std::string all = format_count(runs, "run");
  if (runs < kMinRunsForPercentage) return fmt::format("{} of only {}", count, all);
  return count == runs ? "all " + all : format_number(count) + " of " + all;
}

CheckAnswer make_answer(const Finding& failure) {
  return {.answer = Answer::fail,
          .status = AnalysisStatus::failed,
          .findings = {failure},
          .names_outcome = failure.names_outcome};
}

CheckAnswer make_answer(const CheckTarget& target, const SearchResult& result) {
  CheckAnswer answer{.answer = result.answer,
                     .status = result.status,
                     .findings = list_findings(target, result),
                     .names_outcome = checks_outcome(target),
                     .scope = result.scope,
                     .stop = result.stop};
  if (result.answer > Answer::pass && result.answer != Answer::fail)
    answer.bound = result.completed_delays();
  if (result.status == AnalysisStatus::inconclusive) {
    answer.unchecked = describe_inconclusive(result);
    answer.doubts = list_doubts(target, result);
  } else if (!result.ignored_input.empty()) {
    answer.doubts = {result.ignored_input};
  }
  const std::optional<std::size_t> shown = find_reported_property_or_witness(result);
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    const sim::PropertyResult& property = result.search.properties[i];
    // Without an expectation, the finding says all.
    if (is_unexpected_verdict(target, result, i) &&
        (target.has_expectations || (is_goal(property) && !target.is_textbook())))
      answer.unmet.push_back(describe_unexpected_verdict(target, result, i));
    const bool is_final = target.scenario && property.modality == sim::Modality::eventually_always;
    if (!is_goal(property) && property.verdict != sim::Verdict::violated &&
        !has_default_checks(target)) {
      const auto* const mild =
          find_by(result.tolerated, &properties::Violation::property, property.name);
      answer.kept_properties.push_back(
          property.name +
          (mild       ? fmt::format(" (apart from {} violations)", severity_name(mild->severity))
           : is_final ? " (in the end)"
                      : ""));
    }
    if (i == shown && is_goal(property))
      answer.witness = {property.name, result.witness_event, result.witness_table};
  }
  answer.is_expected = target.has_expectations && result.status == AnalysisStatus::passed;
  return answer;
}

void merge_assumptions(const std::vector<scenario::Assumption>& more,
                       std::vector<scenario::Assumption>& list) {
  for (const scenario::Assumption& each : more) {
    if (!contains(list, each.text, &scenario::Assumption::text)) list.push_back(each);
  }
}

std::string describe_headline(const CheckAnswer& answer) {
  SIM_ASSERT(answer.told() != nullptr);
  const Finding& told = *answer.told();
  const OutcomeKind kind = told.worst_kind();
  if (!answer.names_outcome || told.kind() == OutcomeKind::done ||
      told.violation.severity == sim::Severity::transient)
    return told.headline;
  const std::string damage = describe_damage(told);
  if (told.runs > 0 && told.source == Finding::Source::timed_run && !answer.runs.empty()) {
    const std::uint64_t count = kind == OutcomeKind::unfinished ? told.runs : answer.runs.at(kind);
    return fmt::format("{} in {}; for example, {}",
                       kind == OutcomeKind::unfinished ? "a failure" : outcome_name(kind),
                       format_share_of_runs(count, answer.count_runs()), damage);
  }
  if (told.kind() == OutcomeKind::unfinished) return damage;
  const bool is_uncounted = !answer.runs.empty() && answer.is_measurable && told.runs == 0;
  return fmt::format(
      "{}{}: {}", outcome_name(told.kind()),
      is_uncounted
          ? " in none of " + format_count(answer.count_runs(), "timed run") + ", but possible"
          : "",
      damage);
}

std::string describe_damage(const Finding& finding) {
  const properties::Violation& violation = finding.violation;
  const properties::PropertyInfo* const row = properties::find_property(violation.detected_by());
  // An undone failover, a wrong reply and a crash do harm that the end need not show.
  const bool is_harmless = finding.names_outcome &&
                           finding.worst_kind() == OutcomeKind::unfinished &&
                           violation.severity != sim::Severity::transient &&
                           violation.key.empty() && row && row->has_predicate();
  return (is_harmless ? "nothing is lost or down, yet " : "") + finding.headline;
}

std::vector<std::string> list_unjudged_damage(const CheckAnswer& answer) {
  std::vector<std::string> clauses;
  for (const OutcomeKind kind : {OutcomeKind::data_loss, OutcomeKind::outage}) {
    if (answer.names_outcome || !answer.runs.contains(kind)) continue;
    clauses.push_back(fmt::format("the checked properties permit {}, which occurs in {}",
                                  kind == OutcomeKind::outage ? "an outage" : "data loss",
                                  format_share_of_runs(answer.runs.at(kind), answer.count_runs())));
  }
  if (answer.dropped_writes > 0)
    clauses.push_back(
        fmt::format("{} drops up to {}, since {} asynchronous",
                    answer.may_drop_unsaved ? "a restart or a failover" : "a failover",
                    format_count(answer.dropped_writes, "acknowledged write"),
                    answer.may_drop_unsaved ? "snapshots and replication are" : "replication is"));
  return clauses;
}

namespace {

// Returns a clause for each other outcome that the reader of the headline must know of.
std::vector<std::string> list_other_outcomes(const CheckAnswer& answer) {
  std::vector<std::string> clauses;
  for (const OutcomeKind kind : {OutcomeKind::data_loss, OutcomeKind::outage}) {
    const auto has_kind = [&](const Finding& each) { return each.worst_kind() == kind; };
    const Finding& told = *answer.told();
    if (!answer.names_outcome || (has_kind(told) && (told.runs > 0 || !answer.runs.contains(kind))))
      continue;
    if (answer.runs.contains(kind)) {
      clauses.push_back(fmt::format(
          "{}{} in {}", answer.failed_runs.contains(kind) ? "" : "documented ", outcome_name(kind),
          format_share_of_runs(answer.runs.at(kind), answer.count_runs())));
    } else if (kind > told.worst_kind() && std::ranges::any_of(answer.findings, has_kind)) {
      clauses.push_back(fmt::format("{} is possible", outcome_name(kind)));
    }
  }
  if (answer.answer != Answer::fail) {
    append_range(clauses, list_unjudged_damage(answer));
  } else if (!answer.told()->is_failure) {
    clauses.push_back("in a run that fails, " + answer.find_failure()->headline);
  }
  return clauses;
}

}  // namespace

std::string describe_answer(const CheckAnswer& answer) {
  if (answer.answer == Answer::inconclusive)
    return answer.unchecked.empty() ? "it has no answer" : answer.unchecked;
  const AnswerScope& scope = answer.scope;
  const std::string sizes = scope.masters == 0 ? "" : " on " + describe_sizes(scope, answer.bound);
  if (answer.answer == Answer::found)
    return answer.witness && !answer.witness->event.empty() ? answer.witness->event
                                                            : "a run reaches the goal";
  if (answer.answer == Answer::pass) {
    const std::string conditions = describe_conditions(scope);
    return "all runs were searched" + sizes + (conditions.empty() ? "" : "; this " + conditions);
  }
  if (answer.answer == Answer::no_failure_found) {
    if (!answer.bound) return "a sample of the runs was searched";
    std::vector<std::string> clauses = list_unjudged_damage(answer);
    if (!answer.runs.empty()) {
      clauses.insert(
          clauses.begin(),
          fmt::format("{} in {}", outcome_name(answer.kind()),
                      format_share_of_runs(answer.runs.at(answer.kind()), answer.count_runs())));
    }
    clauses.push_back(
        fmt::format("all runs with up to {} from the default schedule were searched{}{}{}",
                    format_count(*answer.bound, "delay"), sizes,
                    scope.kept_slots.empty() ? "" : ", with " + scope.kept_slots,
                    scope.masters > 0 && scope.clients == 0 ? ", without clients" : ""));
    return join(clauses, "; ");
  }
  const Finding* const told = answer.told();
  if (!told || (answer.answer == Answer::fail && !answer.find_failure()))
    return answer.unmet.empty() ? "a property does not have its expected verdict" : answer.unmet[0];
  std::string text = describe_headline(answer);
  if (told->violation.severity == sim::Severity::transient)
    text = told->violation.property + " is violated, but nothing is lost";
  if (scope.needs_more_masters()) text += ", on " + format_count(scope.masters, "master");
  if (scope.needs_refusal) text += " if the destination refuses MIGRATE";
  if (told->needs && told->runs == 0) text += " (needs " + summarize_needs(*told->needs) + ")";
  for (const std::string& other : list_other_outcomes(answer)) text += "; " + other;
  return answer.unchecked.empty() ? text : text + "; inconclusive: " + answer.unchecked;
}

std::size_t find_worst_answer(std::span<const CheckAnswer> answers) {
  SIM_ASSERT(!answers.empty());
  const auto rank = [](const CheckAnswer& brief) {  // The least rank is the worst.
    const auto negate = [](auto value) { return -static_cast<int>(value); };
    return std::tuple(brief.status != AnalysisStatus::failed,
                      brief.status != AnalysisStatus::inconclusive, brief.failed_runs.empty(),
                      negate(brief.told() ? brief.told()->outcome.permanent : OutcomeKind::done),
                      negate(brief.answer), brief.count_delays(),
                      brief.scope.larger ? brief.scope.larger->delays : std::optional(UINT32_MAX));
  };
  return static_cast<std::size_t>(std::ranges::min_element(answers, {}, rank) - answers.begin());
}

}  // namespace slotlab
