#include "tools/check/question/decision_text.h"

#include <fmt/format.h>

#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/check/answer/ending_text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/explanation/need_text.h"
#include "tools/check/question/verdict_text.h"

namespace slotlab {
namespace {

std::string describe_unexpected_verdict(const CheckResult& result,
                                        const sim::PropertyResult& property) {
  std::string found = to_lower(verdict_label(property.modality, property.verdict));
  if (property.verdict == sim::Verdict::holds && !is_goal(property)) found = "never violated";
  if (property.verdict == sim::Verdict::bounded) found = "not violated within the bound";
  if (property.severity) found = fmt::format("violated ({})", severity_name(*property.severity));
  return fmt::format("{} is {}; expected: {}", property.name, found,
                     describe_expectation(result, property));
}

// Says how far the search went, and which option accepts that.
std::string describe_early_stop(const Coverage& result) {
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
  // After an interrupt, the jobs with a client may be missing at each level.
  if (cause != sim::StopCause::states || !result.completed_delays() ||
      result.completed_delays() == result.max_delays)
    return text;
  return fmt::format("{}. It has covered all runs {}; --delays {} asks for no more", text,
                     sim::format_delay_bound(*result.bounded), *result.completed_delays());
}

std::string name_with_article(OutcomeKind kind) {
  if (kind <= OutcomeKind::unfinished) return "a failure without an outage";
  return kind == OutcomeKind::data_loss ? "data loss" : "an outage";
}

// Returns "data loss in 2 of 200 runs, and an outage in 20", or else how the harmless runs end.
std::string count_timed_runs(const CheckResult& result, const char* noun) {
  const OutcomeCounts counts = count_outcomes(result.endings);
  const std::uint64_t total = count_runs(result.endings);
  std::uint64_t harmless_failures = 0;
  for (const Ending& each : result.endings)
    harmless_failures += each.is_failure && each.outcome < OutcomeKind::outage ? each.runs : 0;
  std::vector<std::string> parts;
  const auto add = [&](std::string what, std::uint64_t count) {
    std::string share = parts.empty() ? format_share_of_runs(count, total) : format_number(count);
    replace_all(share, " run", noun);
    if (count > 0) parts.push_back(what + " in " + share);
  };
  add("data loss", find_or_default(counts, OutcomeKind::data_loss));
  add(parts.empty() ? "outage" : "an outage", find_or_default(counts, OutcomeKind::outage));
  add(parts.empty() ? name_with_article(OutcomeKind::unfinished) : "another failure",
      harmless_failures);
  if (parts.empty()) add("unfinished", find_or_default(counts, OutcomeKind::unfinished));
  if (parts.size() > 1) parts.back().insert(0, "and ");
  if (parts.empty()) add("done", total);
  return join(parts, ", ") + (result.estimate && !result.estimate->server.empty()
                                  ? " on " + result.estimate->server
                                  : "");
}

std::string describe_named_failure(const CheckResult& result) {
  std::vector<std::string> names;
  for (const sim::PropertyResult& each : result.verdicts()) {
    if (each.verdict == sim::Verdict::violated && !is_goal(each)) names.push_back(each.name);
  }
  return "a run violates " + join_with_and(names);
}

std::string describe_all_clear(const CheckResult& result) {
  const std::string subject = result.coverage.is_server_sample
                                  ? "no run that was tried on " + result.coverage.server
                              : result.decision.answer == Answer::pass ? "no run"
                                                                       : "no run that was tried";
  if (result.coverage.has_default_checks) return subject + " ends in an outage or loses data";
  std::vector<std::string> kept;
  for (const sim::PropertyResult& each : result.verdicts()) {
    const auto* const mild = find_by(result.tolerated, &properties::Violation::property, each.name);
    const bool is_final =
        result.target().scenario && each.modality == sim::Modality::eventually_always;
    if (is_goal(each)) continue;
    kept.push_back(each.name +
                   (mild ? fmt::format(" (apart from {} violations)", severity_name(mild->severity))
                    : is_final ? " (in the end)"
                               : ""));
  }
  if (!kept.empty()) return subject + " violates these properties: " + join(kept, ", ");
  return subject + (result.coverage.witnesses.empty() ? " reaches the goal" : " fails");
}

// Returns the ending that decides the first word, or null for an all-clear.
const Ending* find_deciding_ending(const CheckResult& result) {
  const Ending* worst = nullptr;
  const auto rank = [](const Ending& each) {
    return std::tuple(each.is_failure, each.is_failure && each.runs > 0,
                      each.is_failure ? each.failure : each.outcome, each.runs);
  };
  for (const Ending& each : result.endings) {
    if ((each.is_failure || each.has_documented_damage()) && (!worst || rank(each) > rank(*worst)))
      worst = &each;
  }
  return worst;
}

}  // namespace

std::string format_share_of_runs(std::uint64_t count, std::uint64_t runs) {
  const std::string all = format_count(runs, "run");
  if (runs < kMinRunsForPercentage) return fmt::format("{} of only {}", count, all);
  return count == runs ? "all " + all : format_number(count) + " of " + all;
}

bool is_rare(const CheckResult& result, const Ending& ending) {
  return ending.runs == 0 && count_runs(result.endings) >= kMinRunsForPercentage &&
         !result.coverage.scope.needs_refusal && needs_only_timing(ending, result.target().whole());
}

std::string describe_headline(const CheckResult& result) {
  if (const Example* const witness = result.told_witness()) {
    const std::string &event = witness->finding.headline, &goal = witness->searched->result.name;
    return event.empty() ? fmt::format("A run reaches {}.", goal)
                         : fmt::format("{}. This reaches the goal {}.", event, goal);
  }
  const Ending* const worst = find_deciding_ending(result);
  if (worst && (!result.searched || result.target().is_textbook()))
    return make_sentence(worst->finding().headline);
  const bool has_runs = count_runs(result.endings) > 0;
  std::vector<std::string> clauses = {has_runs ? count_timed_runs(result, " run") : ""};
  if (worst == nullptr) {
    if (result.searched && result.decision.answer != Answer::inconclusive)
      clauses.push_back(describe_all_clear(result));
  } else if (worst->is_failure && !worst->finding().names_outcome) {
    const bool has_damage = worst->runs == 0 && worst->outcome >= OutcomeKind::outage;
    clauses.insert(clauses.begin(),
                   describe_named_failure(result) +
                       (has_damage ? ", and ends in " + name_with_article(worst->outcome) : ""));
  } else if (!has_runs) {
    const OutcomeKind kind = worst->is_failure ? worst->failure : worst->outcome;
    clauses = {fmt::format("{} is possible: {}",
                           kind >= OutcomeKind::outage ? name_with_article(kind) : "a failure",
                           describe_damage(*worst))};
  } else if (worst->runs == 0) {
    const std::string name = name_with_article(worst->is_failure ? worst->failure : worst->outcome);
    clauses = {is_rare(result, *worst) ? "only with rare timing: " + name : name + " is possible",
               count_timed_runs(result, " ordinary run")};
    // The line must not suggest that such damage is rare if ordinary runs have it too.
    if (count_outcomes(result.endings).rbegin()->first >= OutcomeKind::outage) {
      const bool is_permitted = worst->is_failure && result.coverage.has_default_checks;
      clauses = {
          count_timed_runs(result, " run") + (is_permitted ? ", which Redis Cluster permits" : ""),
          (is_rare(result, *worst) ? "only with rare timing: " : "also possible: ") + name +
              (is_permitted ? " that it does not permit" : "")};
    }
  }
  std::erase(clauses, "");
  return join_with_spaces(map_to_vector(clauses, make_sentence));
}

std::string describe_answer(const CheckResult& result) {
  const std::string gap = describe_inconclusive(result);
  if (result.decision.answer == Answer::inconclusive) return gap.empty() ? "it has no answer" : gap;
  const std::vector<std::string> unmet = list_unmet_expectations(result);
  if (!has_failure(result.endings) && !unmet.empty()) return unmet.front();
  const AnswerScope& scope = result.coverage.scope;
  std::vector<std::string> clauses = {describe_headline(result)};
  if (const Finding* const told = result.told_finding()) {
    const Ending& ending = result.endings[*result.told];
    // Without timed runs, the headline has the damage.
    if (count_runs(result.endings) == 0 && told->names_outcome) clauses.clear();
    clauses.push_back(
        (clauses.empty() ? describe_finding(*told) : describe_damage(ending)) +
        (scope.needs_more_masters() ? ", on " + format_count(scope.masters, "master") : "") +
        (scope.needs_refusal ? " if the destination refuses MIGRATE" : "") +
        (told->needs && ending.runs == 0 ? " (needs " + summarize_needs(*told->needs) + ")" : ""));
  } else if (result.decision.answer != Answer::found) {
    clauses.push_back(describe_extent(scope, /*names_option=*/false));
    if (!scope.conditions.empty()) clauses.push_back("this " + describe_conditions(scope));
  }
  if (result.estimate && result.decision.answer != Answer::fail)
    clauses.push_back(describe_dropped_writes(*result.estimate));
  if (!gap.empty()) clauses.push_back("Inconclusive: " + gap);
  std::erase(clauses, "");
  return join_with_spaces(map_to_vector(clauses, make_sentence));
}

std::vector<std::string> list_unmet_expectations(const CheckResult& result) {
  if (const std::optional<OutcomeKind> worst = result.decision.unexpected_outcome) {
    const bool is_hidden = worst == OutcomeKind::unfinished && has_failure(result.endings);
    return {fmt::format("the scenario expects the outcome '{}', but {}",
                        outcome_name(*find_expected_outcome(result.question)),
                        is_hidden ? "a run fails without an outage"
                                  : fmt::format("the worst is '{}'", outcome_name(*worst)))};
  }
  std::vector<std::string> clauses;
  for (const sim::PropertyResult& each : result.verdicts()) {
    // Without an expectation, an ending says all.
    const bool is_stated =
        result.searched && result.target().has_expectations && result.coverage.server.empty();
    if (contains(result.decision.unexpected, each.name) && (is_stated || is_goal(each)))
      clauses.push_back(describe_unexpected_verdict(result, each));
  }
  return clauses;
}

std::vector<std::string> list_doubts(const CheckResult& result) {
  const Coverage& coverage = result.coverage;
  const bool is_on_model = coverage.server.empty();
  std::vector<std::string> clauses = {is_on_model ? coverage.ignored_input : ""};
  if (result.decision.status == AnalysisStatus::inconclusive && is_on_model &&
      result.decision.gap.empty()) {
    if (coverage.stop) clauses.push_back(format_procedure_stop(*coverage.stop));
    // The default properties would each say only that the search has stopped.
    const bool names_properties = !coverage.has_default_checks || !coverage.has_stopped_early();
    for (const sim::PropertyResult& each : list_verdicts(result.endings, coverage)) {
      if (!names_properties || !contains(result.decision.undecided, each.name)) continue;
      if (each.verdict != sim::Verdict::inconclusive) {
        append_if_absent(clauses, describe_unexpected_verdict(result, each));
      } else if (!each.explanation.empty()) {
        append_if_absent(clauses, (is_goal(each) ? each.name + ": " : "") + each.explanation);
      }
    }
    if (coverage.has_stopped_early()) clauses.push_back(describe_early_stop(coverage));
  }
  append_if_absent(clauses, result.decision.gap);
  std::erase(clauses, "");
  return clauses;
}

std::string describe_inconclusive(const Coverage& result) {
  if (!result.describe_unmodelled().empty()) return result.describe_unmodelled();
  if (result.has_stopped_early()) return format_stop_cause(*result.search.stopped_by);
  for (const sim::PropertyResult& property : result.search.properties) {
    const bool is_undecided = property.verdict == sim::Verdict::inconclusive;
    if (is_undecided && !property.explanation.empty() && property.explanation != kViolatedOnModel)
      return property.explanation;
  }
  return result.unreached_step.empty() ? "the search is incomplete" : result.unreached_step;
}

std::string describe_inconclusive(const CheckResult& result) {
  if (result.decision.status != AnalysisStatus::inconclusive) return {};
  const bool is_of_search = result.decision.gap.empty() && result.coverage.server.empty();
  return is_of_search ? describe_inconclusive(result.coverage) : result.decision.gap;
}

std::string describe_dropped_writes(const timed::Estimate& estimate) {
  const std::uint64_t writes = estimate.max(timed::Measure::unreplicated_writes);
  if (writes == 0) return {};
  const bool may_drop_unsaved =
      can_restart_node(estimate.scenario) && !estimate.scenario.servers.has_aof();
  return fmt::format(
      "{} drops up to {} of the traffic that had not reached {}the replica; the outcomes do not "
      "count that",
      may_drop_unsaved ? "a restart or a failover" : "a failover",
      format_count(writes, "acknowledged write"), may_drop_unsaved ? "the disk or " : "");
}

std::optional<std::uint32_t> count_delays(const CheckResult& result) {
  const Answer answer = result.decision.answer;
  if (answer != Answer::fail)
    return answer > Answer::pass ? result.coverage.completed_delays() : std::nullopt;
  const Example* const told = result.told_example();
  return told && told->searched ? std::optional(told->searched->delays) : std::nullopt;
}

bool is_worse(const CheckResult& one, const CheckResult& other) {
  const auto rank = [](const CheckResult& result) {  // The least is the worst.
    const auto negate = [](auto value) { return -static_cast<int>(value); };
    const auto is_counted_failure = [](const Ending& each) {
      return each.is_failure && each.runs > 0;
    };
    const Finding* const told = result.told_finding();
    const std::optional<Claim>& larger = result.coverage.scope.larger;
    return std::tuple(result.decision.status != AnalysisStatus::failed,
                      result.decision.status != AnalysisStatus::inconclusive,
                      std::ranges::none_of(result.endings, is_counted_failure),
                      negate(told ? told->outcome.permanent : OutcomeKind::done),
                      negate(result.decision.answer), count_delays(result),
                      larger ? larger->delays : std::optional(UINT32_MAX));
  };
  return rank(one) < rank(other);
}

}  // namespace slotlab
