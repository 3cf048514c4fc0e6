// A target without a scenario is a textbook model, which has nothing to do with Redis.
#include "tools/cli/report/answer_report.h"

#include <fmt/format.h>

#include <set>

#include <algorithm>
#include <string>
#include "models/protocol/dialect.h"
#include "models/scenario/budgets.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/parallel/budget.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/counterexample/violation.h"
#include "tools/check/explanation/need_text.h"
#include "tools/check/question/verdict_text.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/ending_table.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/report.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/cli/report/verdicts.h"

namespace slotlab::cli {
namespace {

// Estimates the unexplored states, which is possible only once the BFS levels shrink.
std::string format_remaining_states(const sim::ExploreResult& result) {
  if (!result.estimated_states_left)
    return "remaining states unknown (the frontier is still growing)";
  return fmt::format("up to about {} left if the frontier keeps shrinking",
                     format_count(*result.estimated_states_left, "state"));
}

std::string format_search_counts(const Coverage& result) {
  const sim::ExploreResult& search = result.search;
  std::vector<std::string> parts = {format_count(search.states, "state"),
                                    format_count(search.transitions, "transition"),
                                    fmt::format("depth {}", search.depth)};
  if (search.rounds > 1) parts.push_back(fmt::format("{} search passes", search.rounds));
  if (search.stopped_by == sim::StopCause::decided) {
    parts.push_back("stopped because the answer is known");
  } else if (result.has_stopped_early()) {
    // The delay bound is left out, because the answer already states it.
    parts.push_back(fmt::format("INCOMPLETE ({})", format_stop_cause(*search.stopped_by)));
    if (search.frontier_size > 0) {
      parts.push_back(format_count(search.frontier_size, "state") + " in the frontier");
      parts.push_back(format_remaining_states(search));
    }
  }
  return wrap_list("Explored:   ", parts);
}

std::string format_search_bounds(const sim::ExploreResult& result) {
  if (result.bounds.empty()) return "";
  const auto mark_if_hit = [](const sim::Bound& each) { return each.name + (each.hit ? "*" : ""); };
  std::string text = wrap_list("Bounds:     ", map_to_vector(result.bounds, mark_if_hit));
  if (std::ranges::none_of(result.bounds, &sim::Bound::hit)) return text;
  return text + "            (* bound reached: behaviour beyond it was not explored)\n";
}

std::string format_search_cost(const sim::ExploreResult& result) {
  const double rate =
      result.seconds > 0 ? static_cast<double>(result.transitions) / result.seconds : 0;
  return fmt::format("Resources:  the search took {}, {} transitions/s, peak memory {}\n",
                     format_seconds(result.seconds),
                     format_number(static_cast<std::uint64_t>(rate)),
                     format_bytes(result.peak_memory_bytes));
}

std::string format_target_settings(const CheckTarget& target) {
  std::vector<std::string> parts;
  for (const auto& [name, value] : target.settings) {
    if (name == "version") continue;  // Printed with the assumptions.
    parts.push_back(value.empty() ? name : name + " " + value);
  }
  return parts.empty() ? "" : wrap_list("Settings:   ", parts);
}

// Returns the run of the search that --verbose has, or null.
const Example* select_detailed_run(const CheckResult& check) {
  if (check.question.property) return check.find_run(*check.question.property);
  if (check.told && check.told_example()->searched) return check.told_example();
  return check.asked_witness() ? check.asked_witness() : check.find_searched_failure();
}

// Formats every event of that run, and the outcome and delays of a violation.
std::string format_run_section(const CheckResult& check) {
  const Example* const example = select_detailed_run(check);
  if (example == nullptr) return {};
  const std::string events = format_counterexample(*example);
  if (!example->searched->result.severity) return events;
  const Finding& violation = example->finding;
  const sim::Severity severity = *example->searched->result.severity;
  std::vector<std::string> needs;
  for (const Need& need : violation.needs.value_or(std::vector<Need>()))
    needs.push_back((need.since.empty() ? "" : "From when " + need.since + ": ") +
                    describe_need(need));
  const std::string delays = violation.needs ? join(needs, "\n") : "not analyzed";
  return events + "\n" +
         format_labelled_paragraph(
             "In the end:", fmt::format("{} ({})", violation.reason, severity_name(severity))) +
         format_labelled_paragraph("Delays:", delays.empty() ? "none needed" : delays);
}

// Formats the size of the search, its bounds, the model's settings and the resources used.
std::string format_search_section(const CheckTarget& target, const Coverage& result) {
  return format_search_counts(result) + format_search_bounds(result.search) +
         format_target_settings(target) + format_search_cost(result.search);
}

// Returns a line for each rule in which the checked server differs from its release, because of
// `settings` or a switch in the dialect's name, as in "redis-7.0-bump-on-import".
std::vector<std::string> list_modified_rules(
    const std::string& dialect, const std::vector<scenario::RuleSetting>& settings = {}) {
  const auto release = protocol::find_dialect(protocol::strip_switches(dialect));
  auto actual = protocol::find_dialect(dialect);
  if (!release || !actual) return {};
  for (const auto& setting : settings)
    actual->rules[static_cast<std::size_t>(setting.rule.value)] = setting.enabled;
  std::vector<std::string> lines;
  for (const protocol::Rule rule : protocol::list_rules()) {
    if (release->has(rule) == actual->has(rule)) continue;
    lines.push_back(fmt::format("{} {}: \"{}\"", actual->has(rule) ? "with" : "without",
                                protocol::rule_name(rule), protocol::rule_description(rule)));
  }
  return lines;
}

// Says how many delays (deviations from the default schedule) the run of a property needs, and with
// which order of config epochs and node IDs it starts.
std::string format_run_origin(const SearchedRun& origin) {
  std::string needs;
  const bool is_violation = !is_goal(origin.result);
  if (is_violation && origin.delays > 0) {
    needs = fmt::format("{}{}. {}", origin.has_exact_delays ? "" : "at least ",
                        format_count(origin.delays, "delay"), explain_delay_bound(origin.delays));
  } else if (is_violation && origin.has_exact_delays) {
    needs = "0 delays. No link, timer or node has to be held back.";
  }
  return format_answer_line("Found with", needs) + format_answer_line("Start", origin.order_text);
}

// Lists the violations that are too mild to be an ending. Beside a failure, they need no mention.
std::string list_mild_violations(const CheckResult& check) {
  std::vector<std::string> lines;
  for (const properties::Violation& mild : check.tolerated) {
    if (!has_failure(check.endings) && !mild.is_documented_damage())
      append_if_absent(lines,
                       fmt::format("{} ({})", format_headline(mild), severity_name(mild.severity)));
  }
  return join_answer_parts(lines);
}

// Returns the limits on faults, such as "1 crash of B". That on elections is an assumption.
std::vector<std::string> list_fault_bounds(const Coverage& result) {
  std::vector<std::string> faults;
  for (const sim::Bound& bound : result.search.bounds) {
    const bool limits_elections = bound.budget.name == scenario::kElectionBudgetName;
    if (bound.budget.max_count > 0 && !limits_elections) faults.push_back(bound.name);
  }
  return faults;
}

// Whether the assumption leaves a part of this scenario unchecked. The others are standard.
bool is_about_input(const scenario::Assumption& assumption) {
  static const std::set<std::string> kNames = {"no-failure-detection",
                                               "suppressed-heartbeats",
                                               "untracked-keys",
                                               "no-keys",
                                               "other-cluster",
                                               "server-only",
                                               "unreached-steps",
                                               "new-id",
                                               "missing-rules",
                                               "predicted-moves",
                                               "unassigned-slots",
                                               "busy-node",
                                               "fix-model",
                                               "opposite-moves",
                                               "initial-replicas",
                                               "empty-masters"};
  return kNames.contains(assumption.name);
}

}  // namespace

std::string format_answer_line(const char* label, const std::string& text) {
  return text.empty() ? text : wrap_text(fmt::format("{:<10} ", label), text);
}

std::string join_unusual_assumptions(const std::vector<scenario::Assumption>& assumptions) {
  return join_assumptions(filter_to_vector(assumptions, is_about_input));
}

std::string join_answer_parts(std::vector<std::string> parts) {
  std::erase(parts, "");
  return join(parts, "\n");
}

std::string format_banner(const std::string& word, const std::string& text) {
  // Wrap with the plain word, as colour codes would count as columns, then swap in the colour.
  const std::string plain = strip_colours(word);
  constexpr std::size_t kIndent = 6;  // A longer word extends into the text.
  const std::string padded = std::string(std::max(plain.size() + 2, kIndent) - kIndent, '-') + text;
  return wrap_text(std::string(kIndent, ' '), padded).replace(0, plain.size() + 2, word + "  ");
}

std::string format_verdicts_and_run(const CheckResult& check) {
  return join_answer_parts(
      {format_verdict_table(check), format_severity_search(check), format_run_section(check)});
}

std::string format_search_details(const CheckResult& check) {
  const CheckTarget& target = check.target();
  const Coverage& result = check.coverage;
  if (!target.scenario) return "\n" + format_search_section(target, result);
  const Example* const shown = select_detailed_run(check);
  std::string text = format_answer_line("Others", list_mild_violations(check)) +
                     format_answer_line("Method", describe_scope(result.scope)) +
                     (shown ? format_run_origin(*shown->searched) : "");
  std::vector<std::string> checked;
  if (result.bounded && !result.scope.all_states)
    checked = {describe_bounded_search(*result.bounded)};
  for (const std::string& bound : list_fault_bounds(result)) checked.push_back("at most " + bound);
  if (result.varies_epochs) checked.emplace_back("every order of config epochs");
  if (result.varies_ids) checked.emplace_back("every order of node IDs");
  text += format_answer_line("Scenario", target.title) +
          format_answer_line(
              "Checked",
              join(checked, "; ") +
                  (shown || !result.completed_delays() || result.scope.all_states
                       ? ""
                       : std::string("\n") + explain_delay_bound(*result.completed_delays())));
  text += format_answer_line("Assumes", join_assumptions(result.assumptions));
  if (shown && shown != check.told_example()) text += format_story(shown->finding);
  return join_answer_parts(
      {text, format_verdicts_and_run(check), format_search_section(target, result)});
}

std::string describe_modified_rules(const CheckTarget& target) {
  if (!target.scenario) return {};
  return join_answer_parts(list_modified_rules(target.dialect, target.scenario->rules));
}

std::string name_server(const CheckTarget& target) {
  const std::string release = format_dialect(protocol::strip_switches(target.dialect));
  return describe_modified_rules(target).empty() ? release : "modified " + release;
}

std::string format_stand_in(const std::string& dialect) {
  const std::string release = protocol::find_stand_in(dialect);
  return release.empty() ? release : " modelled as " + release;
}

std::string format_dialect(const std::string& dialect) {
  std::string text = protocol::strip_switches(dialect);
  if (text == protocol::kHandoverDialect) {
    return text == dialect ? "handover proposal" : "modified handover proposal";
  }
  const std::size_t dash = text.find('-');
  const bool is_known = protocol::find_dialect(text) && protocol::find_dialect(dialect);
  if (!is_known || dash == std::string::npos) return dialect;
  text[0] = static_cast<char>(text[0] - 'a' + 'A');
  text[dash] = ' ';
  text += format_stand_in(dialect);
  return list_modified_rules(dialect).empty() ? text : "modified " + text;
}

const char* explain_delay_bound(std::uint32_t max_delays) {
  return max_delays == 0
             ? "Without delays, every message arrives before the next command, fault or timeout."
             : "A delay suspends a link, timer or node, or lets a command or fault come first.";
}

}  // namespace slotlab::cli
