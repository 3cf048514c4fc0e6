#include "tools/analysis/answer/brief_answer.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/parallel/budget.h"
#include "tools/analysis/answer/verdict_text.h"
#include "tools/analysis/judge/violation.h"

namespace slotlab {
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

OutcomeKind BriefAnswer::kind() const {
  return violation ? rate_outcome(outcome, *violation) : find_most_frequent(runs);
}

std::uint64_t BriefAnswer::count_runs() const {
  std::uint64_t total = 0;
  for (const auto& [each, count] : runs) total += count;
  return total;
}

std::string BriefAnswer::format_share(OutcomeKind of) const {
  return format_percentage(find_or_default(answer == Answer::fail ? failed_runs : runs, of),
                           count_runs());
}

std::string format_share_of_runs(std::uint64_t count, std::uint64_t runs) {
  return runs < kMinRunsForPercentage
             ? fmt::format("{} of only {}", count, format_count(runs, "run"))
             : format_percentage(count, runs) + " of runs";
}

BriefAnswer make_brief_answer(const ViolationSummary& summary) {
  return {.answer = Answer::fail,
          .violation = summary.violation,
          .headline = summary.headline,
          .outcome = summary.outcome,
          .names_outcome = summary.names_outcome};
}

BriefAnswer make_brief_answer(const SearchResult& result) {
  const auto reported = find_reported_property(result);
  const bool has_counterexample =
      result.answer == Answer::fail && reported && result.violations[*reported];
  BriefAnswer brief{.headline = result.witness_event};
  if (is_documented(result.answer)) brief = make_brief_answer(*result.documented);
  if (has_counterexample) {
    brief = make_brief_answer(*result.violations[*reported]);
    brief.violation->report_as(result.search.properties[*reported].name);
    const RunOrigin& origin = result.origins.at(*reported);
    brief.delays = origin.delays;
    brief.may_need_more = !origin.has_exact_delays;
    brief.has_client = !origin.target->scenario->clients.sessions.empty();
  } else if (result.answer > Answer::pass && result.answer != Answer::fail) {
    brief.delays = result.completed_delays();
  }
  std::tie(brief.answer, brief.status, brief.scope) =
      std::tie(result.answer, result.status, result.scope);
  if (result.status == Status::inconclusive) brief.unchecked = describe_inconclusive(result);
  return brief;
}

void merge_assumptions(const std::vector<scenario::Assumption>& more,
                       std::vector<scenario::Assumption>& list) {
  for (const scenario::Assumption& each : more) {
    if (!contains(list, each.text, &scenario::Assumption::text)) list.push_back(each);
  }
}

namespace {

// Returns "outage in 74 % of runs" or "outage is possible". The name is qualified if other runs
// have the same outcome without failing.
std::string describe_share(const BriefAnswer& brief, OutcomeKind kind) {
  const OutcomeCounts& counts = brief.answer == Answer::fail ? brief.failed_runs : brief.runs;
  std::string name = outcome_name(kind);
  if (kind == OutcomeKind::unfinished && brief.answer == Answer::fail) {
    name += " with a defect";
  } else if (find_or_default(counts, kind) < find_or_default(brief.runs, kind)) {
    name.insert(0, "undocumented ");
  }
  if (counts.contains(kind))
    return fmt::format("{} in {}", name, format_share_of_runs(counts.at(kind), brief.count_runs()));
  if (kind != brief.kind()) return name + " is possible";
  if (brief.runs.empty() || !brief.is_measurable) return name;
  return name + (brief.seed ? " in a timed run in which a fault could not occur"
                            : " found by the search, but in no timed run");
}

}  // namespace

std::string describe_headline(const BriefAnswer& brief) {
  const std::string damage =
      brief.headline.empty() ? format_headline(brief.violation.value()) : brief.headline;
  const OutcomeKind kind = brief.kind();
  const properties::Violation& violation = *brief.violation;
  if (!brief.names_outcome || kind == OutcomeKind::done ||
      violation.severity == sim::Severity::transient)
    return damage;
  const bool is_example =
      (brief.answer == Answer::fail ? brief.failed_runs : brief.runs).contains(kind);
  const properties::PropertyInfo* const row = properties::find_property(violation.detected_by());
  // An undone failover, a wrong reply and a crash do harm that the end need not show.
  const bool is_harmless = brief.outcome.kind() == OutcomeKind::unfinished &&
                           violation.key.empty() && row && row->has_predicate();
  return describe_share(brief, kind) + (is_example ? "; for example, " : ": ") +
         (is_harmless ? "nothing is lost or down, yet " : "") + damage;
}

std::vector<std::string> list_other_outcomes(const BriefAnswer& brief) {
  std::vector<std::string> clauses;
  for (const OutcomeKind kind : {OutcomeKind::data_loss, OutcomeKind::outage}) {
    const std::uint64_t all = find_or_default(brief.runs, kind),
                        failed = find_or_default(brief.failed_runs, kind);
    if (kind != brief.kind() && (failed > 0 || kind == brief.worst_failure))
      clauses.push_back(describe_share(brief, kind));
    if (all > failed && (kind != brief.kind() || brief.answer == Answer::fail))
      clauses.push_back(fmt::format("documented {} in {}", outcome_name(kind),
                                    format_share_of_runs(all - failed, brief.count_runs())));
  }
  if (brief.answer != Answer::fail && find_most_frequent(brief.runs) == OutcomeKind::unfinished)
    clauses.push_back(describe_share(brief, OutcomeKind::unfinished));
  if (!brief.names_outcome) clauses.clear();
  if (brief.answer != Answer::fail) append_range(clauses, list_unjudged_damage(brief));
  return clauses;
}

std::vector<std::string> list_unjudged_damage(const BriefAnswer& brief) {
  std::vector<std::string> clauses;
  for (const OutcomeKind kind : {OutcomeKind::data_loss, OutcomeKind::outage}) {
    if (brief.names_outcome || !brief.runs.contains(kind)) continue;
    clauses.push_back(fmt::format("the checked properties permit {}, which occurs in {}",
                                  kind == OutcomeKind::outage ? "an outage" : "data loss",
                                  format_share_of_runs(brief.runs.at(kind), brief.count_runs())));
  }
  if (brief.dropped_writes > 0)
    clauses.push_back(fmt::format("a failover drops up to {}, since replication is asynchronous",
                                  format_count(brief.dropped_writes, "acknowledged write")));
  return clauses;
}

std::string describe_answer(const BriefAnswer& brief) {
  if (brief.answer == Answer::inconclusive)
    return brief.unchecked.empty() ? "it has no answer" : brief.unchecked;
  const std::string sizes =
      brief.scope.masters == 0 ? "" : " on " + describe_sizes(brief.scope, brief.delays);
  if (brief.answer == Answer::found)
    return brief.headline.empty() ? "a run reaches the goal" : brief.headline;
  if (brief.answer == Answer::pass) {
    const std::string conditions = describe_conditions(brief.scope);
    return "all runs were searched" + sizes + (conditions.empty() ? "" : "; this " + conditions);
  }
  const std::string delays = format_count(brief.delays.value_or(0), "delay");
  if (brief.answer == Answer::no_failure_found) {
    const std::string& kept = brief.scope.kept_slots;
    std::string usual = brief.runs.empty() ? "" : describe_share(brief, brief.kind()) + "; ";
    for (const std::string& damage : list_unjudged_damage(brief)) usual += damage + "; ";
    if (!brief.delays) return "a sample of the runs was searched";
    return usual + "all runs with up to " + delays + " from the default schedule were searched" +
           sizes + (kept.empty() ? "" : ", with " + kept) +
           (brief.scope.masters > 0 && brief.scope.clients == 0 ? ", without clients" : "");
  }
  if (!brief.violation) return "a property does not have its expected verdict";
  std::string text = describe_headline(brief);
  if (brief.violation->severity == sim::Severity::transient) {
    text = brief.violation->property + " is violated, but nothing is lost";
  }
  if (brief.scope.needs_more_masters())
    text += ", on " + format_count(brief.scope.masters, "master");
  if (brief.scope.needs_refusal) text += " if the destination refuses MIGRATE";
  if (brief.answer == Answer::fail && brief.delays)  // A timed run has no such number.
    text += (brief.may_need_more ? " (at least " : " (") + delays + ")";
  for (const std::string& other : list_other_outcomes(brief)) text += "; " + other;
  return brief.unchecked.empty() ? text : text + "; inconclusive: " + brief.unchecked;
}

std::size_t find_worst_answer(std::span<const BriefAnswer> answers) {
  SIM_ASSERT(!answers.empty());
  const auto rank = [](const BriefAnswer& brief) {  // The least rank is the worst.
    const auto negate = [](auto value) { return -static_cast<int>(value); };
    return std::tuple(brief.status != Status::failed, brief.status != Status::inconclusive,
                      brief.failed_runs.empty(), negate(brief.outcome.permanent),
                      negate(brief.answer), brief.delays,
                      brief.scope.larger ? brief.scope.larger->delays : std::optional(UINT32_MAX));
  };
  return static_cast<std::size_t>(std::ranges::min_element(answers, {}, rank) - answers.begin());
}

}  // namespace slotlab
