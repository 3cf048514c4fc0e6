// choose_banners() decides which banners appear, and a describe_*() function words each of them.
// A target without a scenario is a textbook model, which has nothing to do with Redis.
// If the user has changed the documented migration steps, both versions are checked. The sentence
// `comparison.effect` then names the harm of the change, such as a client's redirection loop.
#include "tools/cli/report/answer_banner.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "models/properties/names.h"
#include "models/properties/violation_text.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/parallel/budget.h"
#include "tools/analysis/answer/brief_answer.h"
#include "tools/analysis/answer/verdict_text.h"
#include "tools/analysis/cause/run_summary.h"
#include "tools/analysis/judge/event_clause.h"
#include "tools/cli/report/colour.h"
#include "tools/cluster/run/random_faults.h"

namespace slotlab::cli {
namespace {

constexpr const char* kDocumentedRisk = "documented risk";

enum class Banner { documented, inconclusive, unexpected_verdicts, violation, goal, pass };

// Returns the banners in the order in which they are printed. The first has the word of the answer.
std::vector<Banner> choose_banners(const CheckTarget& target, const SearchResult& result,
                                   const AnswerParts& parts) {
  if (parts.is_confirmed_failure) return {Banner::violation};
  std::vector<Banner> banners;
  if (is_documented(result.answer)) banners.push_back(Banner::documented);
  if (result.status == Status::inconclusive) banners.push_back(Banner::inconclusive);
  // A check can fail for a reason that no run shows, such as a goal that is not reached.
  if (result.status == Status::failed && !shows_unexpected_violation(target, result))
    banners.push_back(Banner::unexpected_verdicts);
  // A violation is shown even if it is expected.
  if (!is_documented(result.answer) && find_reported_property_or_witness(result))
    banners.push_back(shows_violation(result) ? Banner::violation : Banner::goal);
  return banners.empty() ? std::vector{Banner::pass} : banners;
}

// Whether the operator has ended without moving its slots.
bool leaves_slots_unmoved(const properties::Violation& violation) {
  return violation.detected_by() == properties::kSlotsMoved;
}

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

// Returns a suffix such as " (permanent, Redis 8)", where `details` has "permanent".
std::string format_version(const CheckTarget& target, std::vector<std::string> details = {}) {
  if (!target.scenario) return {};
  const std::string release = format_dialect(protocol::strip_switches(target.dialect));
  details.push_back(describe_modified_rules(target).empty() ? release : "modified " + release);
  return fmt::format(" ({})", fmt::join(details, ", "));
}

// Says how far the search went, and which option accepts that.
std::string describe_early_stop(const SearchResult& result) {
  const sim::StopCause cause = *result.search.stopped_by;
  const std::string text = fmt::format(
      "the search stopped after {} ({}){}", format_count(result.search.states, "state"),
      format_stop_cause(cause), cause == sim::StopCause::states ? "; raise --max-states" : "");
  if (!result.unconfirmed_property.empty())
    return fmt::format("{}. It had found a run that violates {}, but not yet confirmed it", text,
                       result.unconfirmed_property);
  if (!result.completed_delays() || result.completed_delays() == result.max_delays) return text;
  return fmt::format("{}. It has covered all runs {}; --delays {} asks for no more", text,
                     sim::format_delay_bound(*result.bounded), *result.completed_delays());
}

// Returns a clause for each property that lacks its expected verdict.
std::vector<std::string> list_unmet_expectations(const CheckTarget& target,
                                                 const SearchResult& result) {
  // The default properties would each say only that the search has stopped.
  if (has_default_checks(target) && result.has_stopped_early()) return {};
  std::vector<std::string> clauses;
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    if (meets_expectation(target, result, i)) continue;
    const sim::PropertyResult& property = result.search.properties[i];
    if (property.verdict != sim::Verdict::inconclusive) {
      clauses.push_back(describe_unexpected_verdict(target, result, i));
    } else if (!property.explanation.empty()) {
      const std::string goal_name = is_goal(property) ? property.name + ": " : "";
      clauses.push_back(goal_name + property.explanation);
    }
  }
  return clauses;
}

// Lists what the search has left open.
std::string describe_uncertainty(const CheckTarget& target, const SearchResult& result,
                                 const AnswerParts& parts) {
  std::vector<std::string> clauses = {result.ignored_input};
  if (result.stop) clauses.push_back(format_procedure_stop(*result.stop));  // a stuck operator
  append_range(clauses, list_unmet_expectations(target, result));
  const bool needs_longer_search =
      result.has_stopped_early() && result.status == Status::inconclusive;
  if (needs_longer_search) clauses.push_back(describe_early_stop(result));
  std::erase(clauses, "");
  std::vector<std::string> sentences;
  for (const std::string& clause : clauses) append_if_absent(sentences, make_sentence(clause));
  sentences.push_back(parts.comparison.effect);
  return join_answer_parts(sentences);
}

// Starts a headline with what the damage needs, although the user has not asked for it.
std::string describe_added_conditions(const AnswerScope& scope) {
  return (scope.needs_more_masters()
              ? fmt::format("on {} masters (not on {}), ", scope.masters, scope.other_masters)
              : "") +
         (scope.needs_refusal ? "if the destination refuses MIGRATE, " : "");
}

std::string describe_shown_violation(const CheckTarget& target, const SearchResult& result,
                                     const AnswerParts& parts) {
  const std::size_t index = *find_reported_property_or_witness(result);
  const sim::PropertyResult& property = result.search.properties[index];
  if (!target.scenario) {
    if (property.explanation.empty()) return fmt::format("A run violates {}.", property.name);
    return make_sentence(property.explanation);
  }
  const ViolationSummary& violation = *result.violations[index];
  std::string text = join_answer_parts(
      {describe_violation(target,
                          parts.verdict.violation ? parts.verdict : make_brief_answer(violation)),
       parts.comparison.shares_failure ? "The documented order has this failure too." : "",
       parts.comparison.effect});
  if (violation.mechanism.empty() && !violation.chain.empty())
    text += "\nNo cause is known; the list has the last changes.";
  if (!result.ignored_input.empty() && !parts.is_confirmed_failure)
    text += "\n" + make_sentence(result.ignored_input);
  const bool is_always_stuck = result.stop && result.stop->is_in_every_run;
  return is_always_stuck ? text + "\n" + make_sentence(format_procedure_stop(*result.stop)) : text;
}

std::string describe_reached_goal(const CheckTarget& target, const SearchResult& result) {
  const auto& goal = result.search.properties[*find_reported_property_or_witness(result)];
  const std::string text =
      result.witness_event.empty()
          ? fmt::format("A run reaches {}{}.", goal.name, format_version(target))
          : fmt::format("{}{}. This reaches the goal {}.", result.witness_event,
                        format_version(target), goal.name);
  const bool is_scenario_goal = target.scenario && !result.selected_property;  // not from an option
  return is_scenario_goal ? join_answer_parts({text, target.scenario->description}) : text;
}

std::string format_shown_run_table(const CheckTarget& target, const SearchResult& result) {
  if (!target.scenario) return {};
  const std::size_t index = *find_reported_property_or_witness(result);
  if (const auto& violation = result.violations[index])
    return format_causes(violation->list_causes()) + format_run_table(violation->table);
  const CheckTarget& start = find_run_target(target, result, index);  // Has the run's epochs.
  return format_run_table(tabulate_witness(start, index, *result.search.properties[index].run));
}

// Returns the start of a sentence on all searched runs: "On 3 and 5 masters, no run".
std::string format_no_run(const SearchResult& result) {
  if (result.scope.masters == 0) return "No run";
  // Only a proof claims more for one size than for the other.
  const auto& larger = result.scope.larger;
  const auto delays = larger && result.answer != Answer::pass ? larger->delays : std::nullopt;
  return "On " + describe_sizes(result.scope, delays) + ", no run";
}

// Says where the operator can get stuck or leave slots unmoved, and what changed steps cause.
std::string format_procedure_notes(const SearchResult& result, const AnswerParts& parts) {
  std::vector<std::string> notes;
  const std::string effects =
      join_answer_parts({parts.comparison.effect,
                         result.client_error.empty() ? "" : make_sentence(result.client_error)});
  if (parts.verdict.runs.contains(OutcomeKind::unfinished) && !parts.verbose)
    return effects;  // The line "Outcomes" says how often it stops, and where.
  if (result.stop && result.stop->needs_fault &&
      !parts.verbose) {  // The error is no surprise then.
    const auto& slot = result.stop->open_slot;
    notes.push_back(fmt::format("After a fault, the procedure can stop{}{}.",
                                result.stop->step.empty() ? "" : " at step " + result.stop->step,
                                slot ? ", with " + format_slots(*slot) + " open" : ""));
  } else if (result.stop) {
    notes.push_back(make_sentence(format_procedure_stop(*result.stop)));
  }
  for (const auto& unmoved : filter_to_vector(result.tolerated, leaves_slots_unmoved)) {
    notes.push_back(
        fmt::format("After a fault, the procedure can end with {} unmoved, but no error.",
                    format_slots(unmoved)));
  }
  if (!notes.empty() && parts.verdict.runs.size() == 1 &&
      parts.verdict.kind() == OutcomeKind::done && parts.verdict.stopped_runs == 0 &&
      !(result.stop && result.stop->awaits_fault))
    notes.back() += " No timed run does.";
  notes.push_back(effects);
  return join_answer_parts(notes);
}

std::string describe_documented_damage(const CheckTarget& target, const SearchResult& result,
                                       const AnswerParts& parts) {
  const BriefAnswer brief = parts.verdict.violation ? parts.verdict : make_brief_answer(result);
  const std::string text = describe_violation(target, brief);
  if (result.status == Status::inconclusive) return text;
  return join_answer_parts({text + " " + format_no_run(result) + " that was tried does worse.",
                            format_procedure_notes(result, parts)});
}

std::string format_conditions(const SearchResult& result) {
  const std::string conditions = describe_conditions(result.scope);
  return conditions.empty() ? conditions : "This " + conditions + ".";
}

std::string describe_default_pass(const CheckTarget& target, const SearchResult& result,
                                  const AnswerParts& parts) {
  const BriefAnswer& verdict = parts.verdict;
  std::string text =
      fmt::format("{}{} ends in an outage or data loss{}.", format_no_run(result),
                  result.answer == Answer::pass ? "" : " that was tried", format_version(target));
  if (!verdict.runs.empty())
    text.insert(0, make_sentence(fmt::format(
                       "{} in {}", outcome_name(verdict.kind()),
                       format_share_of_runs(find_or_default(verdict.runs, verdict.kind()),
                                            verdict.count_runs()))) +
                       " ");
  else if (contains(run::list_fault_rules(*target.scenario), sim::FaultKind::abort,
                    &scenario::FaultSpec::kind))
    text += "\nAn operator that stops can leave the slot open, which is no failure.";
  return join_answer_parts({text, format_conditions(result), describe_unjudged_damage(verdict),
                            format_procedure_notes(result, parts)});
}

std::string describe_passed_properties(const CheckTarget& target, const SearchResult& result) {
  const std::string version = format_version(target);
  if (std::ranges::all_of(result.search.properties, is_goal))
    return fmt::format("{} reaches the goal, as expected{}.", format_no_run(result), version);
  std::vector<std::string> names;
  for (const sim::PropertyResult& property : result.search.properties) {
    const bool is_final = target.scenario && property.modality == sim::Modality::eventually_always;
    if (!is_goal(property) && property.verdict != sim::Verdict::violated)
      names.push_back(property.name + (is_final ? " (in the end)" : ""));
  }
  return fmt::format("{}{} violates these properties{}:\n{}", format_no_run(result),
                     result.answer == Answer::pass ? "" : " that was tried", version,
                     join(names, ", "));
}

}  // namespace

std::string format_banners(const CheckTarget& target, const SearchResult& result,
                           const AnswerParts& parts) {
  std::string text;
  for (const Banner banner : choose_banners(target, result, parts)) {
    switch (banner) {
      case Banner::documented:
        text += format_banner(yellow(answer_name(result.answer)),
                              describe_documented_damage(target, result, parts));
        break;
      case Banner::inconclusive:
        text += format_banner(yellow("INCONCLUSIVE"), describe_uncertainty(target, result, parts));
        break;
      case Banner::unexpected_verdicts:
        text += format_banner(red("FAIL"), list_unexpected_verdicts(target, result));
        break;
      case Banner::violation:
        text += format_banner(red("FAIL"), describe_shown_violation(target, result, parts));
        text += format_shown_run_table(target, result);
        break;
      case Banner::goal:
        text +=
            format_banner(green(answer_name(Answer::found)), describe_reached_goal(target, result));
        text += format_shown_run_table(target, result);
        break;
      case Banner::pass:
        text += format_banner(green(answer_name(result.answer)),
                              has_default_checks(target)
                                  ? describe_default_pass(target, result, parts)
                                  : join_answer_parts({describe_passed_properties(target, result),
                                                       format_conditions(result),
                                                       describe_unjudged_damage(parts.verdict)}));
        break;
    }
  }
  return text;
}

std::string describe_violation(const CheckTarget& target, const BriefAnswer& brief) {
  const properties::Violation& violation = brief.violation.value();
  std::vector<std::string> details;
  if (!brief.names_outcome ||
      (brief.answer == Answer::fail && violation.severity != sim::Severity::permanent))
    details = {violation.excuse.empty() ? severity_name(violation.severity) : kDocumentedRisk};
  std::string text = make_sentence(describe_added_conditions(brief.scope) +
                                   describe_headline(brief) + format_version(target, details));
  if (is_documented(brief.answer)) text += " " + make_sentence(format_excuse(violation.excuse));
  for (const std::string& other : list_other_outcomes(brief)) text += " " + make_sentence(other);
  return text;
}

std::string describe_unjudged_damage(const BriefAnswer& brief) {
  return join_with_spaces(map_to_vector(list_unjudged_damage(brief), make_sentence));
}

bool shows_violation(const SearchResult& result) {
  const std::optional<std::size_t> index = find_reported_property_or_witness(result);
  return index && result.search.properties[*index].verdict == sim::Verdict::violated;
}

bool shows_unexpected_violation(const CheckTarget& target, const SearchResult& result) {
  if (!shows_violation(result)) return false;
  return is_unexpected_verdict(target, result, *find_reported_property_or_witness(result));
}

std::string list_unexpected_verdicts(const CheckTarget& target, const SearchResult& result) {
  std::vector<std::string> lines;
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    if (is_unexpected_verdict(target, result, i))
      lines.push_back(describe_unexpected_verdict(target, result, i));
  }
  return join_answer_parts(lines);
}

bool is_mentioned_in_banner(const SearchResult& result, const properties::Violation& tolerated) {
  if (tolerated.is_documented_damage()) return true;
  // format_procedure_notes() names the unmoved slots, but an inconclusive check omits those notes.
  return leaves_slots_unmoved(tolerated) && result.status != Status::inconclusive;
}

std::string join_answer_parts(std::vector<std::string> parts) {
  std::erase(parts, "");
  return join(parts, "\n");
}

}  // namespace slotlab::cli
