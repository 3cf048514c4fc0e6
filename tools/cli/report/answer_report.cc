// A report has a banner (the opening PASS or FAIL paragraph), a table of the reported run, and
// labelled lines such as "Fix:". Start at AnswerWriter::write(). A goal is a `sometimes` property,
// and a witness is a run that reaches it. A scenario that lists no properties has the default
// checks, which fail only on permanent damage; milder violations are `tolerated`. A delay is one
// deviation from the default schedule. A target without a scenario is a textbook (non-Redis) model.
// A scenario can expect a verdict for each property; a different one is a mismatch. If the user has
// changed the documented migration steps, `comparison` says what harm only that change does.
#include "tools/cli/report/answer_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "models/properties/names.h"
#include "models/properties/violation_text.h"
#include "models/protocol/rules.h"
#include "models/scenario/budgets.h"
#include "models/scenario/default_checks.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/analysis/cause/run_summary.h"
#include "tools/analysis/check/event_clause.h"
#include "tools/analysis/check/stop_text.h"
#include "tools/analysis/check/verdict_text.h"
#include "tools/analysis/check/violation.h"
#include "tools/cli/report/assumptions.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/explanation_report.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/cli/report/verbose_sections.h"
#include "tools/cli/report/verdicts.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

constexpr std::ptrdiff_t kMaxBannerLines = 4;

std::string format_answer_line(const char* label, const std::string& text) {
  return text.empty() ? text : wrap_text(fmt::format("{:<10}", label), text);
}

void add_distinct_text(std::vector<std::string>& list, const std::string& text) {
  if (!text.empty() && std::ranges::count(list, text) == 0) list.push_back(text);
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
  for (std::size_t i = 0; i < protocol::kRuleCount; ++i) {
    if (release->rules[i] == actual->rules[i]) continue;
    const auto rule = static_cast<protocol::Rule>(i);
    lines.push_back(fmt::format("{} {}: \"{}\"", actual->rules[i] ? "with" : "without",
                                protocol::rule_name(rule), protocol::rule_description(rule)));
  }
  return lines;
}

// Whether the operator has ended without moving its slots.
bool leaves_slots_unmoved(const properties::Violation& violation) {
  return violation.row() == properties::kSlotsMoved;
}

// Joins the parts that are not empty with newlines.
std::string join_answer_parts(std::vector<std::string> parts) {
  std::erase(parts, "");
  return fmt::format("{}", fmt::join(parts, "\n"));
}

class AnswerWriter {
 public:
  AnswerWriter(const CheckTarget& target, const CheckResult& result, const AnswerParts& parts)
      : target_(target),
        result_(result),
        parts_(parts),
        properties_(result.search.properties),
        has_default_checks_(target.scenario && scenario::has_default_checks(*target.scenario)),
        modified_rules_(target.scenario
                            ? list_modified_rules(target.dialect, target.scenario->rules)
                            : std::vector<std::string>{}),
        reported_(find_displayed_property(result)) {}

  std::string write() const {
    std::vector<std::string> sections = {format_banners(), format_context()};
    // A textbook model has no other summary of its properties, and no table of its run.
    if (parts_.verbose || !target_.scenario) {
      sections.push_back(format_verdict_table(target_, result_));
      sections.push_back(format_severity_search(result_));
      sections.push_back(format_run_section(result_));
    }
    if (parts_.verbose) sections.push_back(format_search_section(target_, result_));
    if (parts_.explanation) sections.push_back(format_explanation(target_, *parts_.explanation));
    return join_answer_parts(sections);
  }

 private:
  bool is_delay_bounded() const {
    const auto is_bounded = [](const auto& each) { return each.verdict == sim::Verdict::bounded; };
    return std::ranges::any_of(properties_, is_bounded);
  }
  bool shows_violation() const {
    return reported_ && properties_[*reported_].verdict == sim::Verdict::violated;
  }
  bool is_inconclusive() const {
    return result_.status == Status::inconclusive || !parts_.server_problem.empty();
  }
  bool shows_unexpected_violation() const {
    return shows_violation() && (!target_.has_expectations || result_.unexpected[*reported_]);
  }
  // Whether the check fails for a reason that no run shows, such as a goal that is not reached.
  bool fails_without_counterexample() const {
    return result_.status == Status::failed && !shows_unexpected_violation();
  }

  // Most reports have one banner. An inconclusive check can also have found a loss or a run, and a
  // check with a mismatch can also have found the run that it expects.
  std::string format_banners() const {
    const std::string doubts = is_inconclusive() ? format_inconclusive() : "";
    if (result_.answer == Answer::documented_loss) return format_documented_loss() + doubts;
    if (fails_without_counterexample())
      return doubts + format_banner("FAIL", red, list_mismatches()) + format_reported_run();
    if (reported_ || is_inconclusive()) return doubts + format_reported_run();
    return format_pass();
  }

  // Returns the banner and the table of the counterexample or witness, if there is one.
  std::string format_reported_run() const {
    if (!reported_) return {};
    return shows_violation() ? format_violation(*reported_) : format_witness(*reported_);
  }

  // Returns the labelled lines, such as "Fix:" and "Checked:", that follow the table of the run.
  std::string format_context() const {
    std::string text = parts_.server + format_conditions();
    text += format_answer_line("Fix:", join_answer_parts(parts_.fixes));
    // The name of a default property is omitted, because the user did not choose that property.
    if (shows_violation() && !has_default_checks_) {
      text += format_answer_line("Violates:", properties_[*reported_].name);
    }
    text += format_answer_line("Also:", list_other_results());
    text += format_answer_line(target_.scenario ? "Scenario:" : "Model:", target_.title);
    text += format_answer_line("Modified:", join_answer_parts(modified_rules_));
    // A counterexample is valid whatever the bounds are.
    const bool depends_on_bounds = !shows_violation() || result_.status == Status::inconclusive;
    if (depends_on_bounds || parts_.verbose || parts_.explanation) text += format_bounds();
    return text + format_answer_line("Expected:", compare_with_expectation()) + format_watch_line();
  }

  // Says whether the scenario expects the violation that is shown.
  std::string compare_with_expectation() const {
    if (!shows_violation() || !target_.has_expectations) return {};
    if (result_.status == Status::passed) return "this result, so the exit status is 0";
    return shows_unexpected_violation() ? list_mismatches() : "";
  }

  // Returns how many delays the reported run needs, and its order of config epochs and node IDs.
  std::string format_conditions() const {
    if (!reported_ || result_.origins.empty()) return {};
    const RunOrigin& origin = result_.origins[*reported_];
    std::string needs;
    if (shows_violation() && origin.delays > 0) {
      needs = fmt::format("{}{}. {}", origin.has_exact_delays ? "" : "at least ",
                          format_count(origin.delays, "delay"), explain_delay_bound(origin.delays));
    } else if (shows_violation() && origin.has_exact_delays) {
      needs = "0 delays. No link, timer or node has to be held back.";
    }
    return format_answer_line("Needs:", needs) + format_answer_line("Start:", origin.order);
  }

  // Says where the operator can get stuck or leave slots unmoved, and adds the comparison.
  std::string format_procedure_notes() const {
    std::string text =
        result_.stop ? "\n" + make_sentence(format_procedure_stop(*result_.stop)) : "";
    for (const properties::Violation& each : result_.tolerated) {
      if (!leaves_slots_unmoved(each)) continue;
      text += "\nAfter a fault, the procedure can end without an error although " +
              properties::format_violation(each) + ".";
    }
    return parts_.comparison.effect.empty() ? text : text + "\n" + parts_.comparison.effect;
  }

  std::string format_watch_line() const {
    if (!reported_ || (parts_.trace.empty() && !parts_.suggests_trace)) return {};
    const std::string command = parts_.trace.empty()
                                    ? "add --trace run.trace, then: slotlab show run.trace"
                                    : "slotlab show " + shell_quote(parts_.trace);
    return "Watch:    " + command + (target_.scenario ? " --open\n" : "\n");
  }

  // Returns a suffix such as " (permanent, Redis 8)", where `detail` is "permanent".
  std::string format_version(const std::string& detail = {}) const {
    if (!target_.scenario) return {};
    return fmt::format(" ({}{}{}{})", detail, detail.empty() ? "" : ", ",
                       modified_rules_.empty() ? "" : "modified ",
                       format_dialect(protocol::strip_switches(target_.dialect)));
  }

  // Returns the INCONCLUSIVE banner with each distinct reason.
  std::string format_inconclusive() const {
    std::vector<std::string> reasons;
    const auto add = [&](const std::string& clause) {
      if (!clause.empty()) add_distinct_text(reasons, make_sentence(clause));
    };
    add(parts_.server_problem);
    add(result_.unhonoured);  // The part of the scenario that the model ignores.
    if (result_.stop) add(format_procedure_stop(*result_.stop));
    const std::optional<sim::StopCause> cause = result_.search.stopped_by;
    const bool stopped_early =  // Neither finished within the delay bound, nor sure of the answer.
        cause && cause != sim::StopCause::delays && cause != sim::StopCause::decided;
    // After an early stop, each of the default properties would only repeat how far the search
    // went.
    if (!has_default_checks_ || !stopped_early) {
      for (std::size_t i = 0; i < properties_.size(); ++i) {
        if (!meets_expectation(target_, result_, i)) add(describe_unmet_expectation(i));
      }
    }
    if (result_.status == Status::inconclusive && stopped_early) add(describe_early_stop(*cause));
    reasons.push_back(parts_.comparison.effect);
    return format_banner("INCONCLUSIVE", yellow, join_answer_parts(reasons));
  }

  // Says how far the search went, and which option accepts that.
  std::string describe_early_stop(sim::StopCause cause) const {
    const std::string text = fmt::format(
        "the search stopped after {} ({}){}", format_count(result_.search.states, "state"),
        format_stop_cause(cause), cause == sim::StopCause::states ? "; raise --max-states" : "");
    if (!result_.completed_delays()) return text;
    return fmt::format("{}. It has covered all runs {}; use --delays {} to accept that", text,
                       sim::format_delay_bound(*result_.bounded), *result_.completed_delays());
  }

  std::string describe_unmet_expectation(std::size_t index) const {
    const sim::PropertyResult& property = properties_[index];
    if (property.verdict != sim::Verdict::inconclusive) return describe_mismatch(index);
    const bool is_goal = property.modality == sim::Modality::sometimes;
    return is_goal && !property.explanation.empty() ? property.name + ": " + property.explanation
                                                    : property.explanation;
  }

  std::string describe_mismatch(std::size_t index) const {
    const sim::PropertyResult& property = properties_[index];
    const bool is_goal = property.modality == sim::Modality::sometimes;
    std::string found = to_lower(verdict_label(property.modality, property.verdict));
    if (property.verdict == sim::Verdict::holds && !is_goal) found = "never violated";
    if (property.verdict == sim::Verdict::bounded) found = "not violated within the bound";
    if (property.severity) found = fmt::format("violated ({})", severity_name(*property.severity));
    return fmt::format("{} is {}; expected: {}", property.name, found,
                       describe_expectation(target_, index));
  }

  std::string list_mismatches() const {
    std::vector<std::string> lines;
    for (std::size_t i = 0; i < properties_.size(); ++i) {
      const bool is_violated = properties_[i].verdict == sim::Verdict::violated;
      if (target_.has_expectations ? result_.unexpected[i] : is_violated) {
        lines.push_back(describe_mismatch(i));
      }
    }
    return join_answer_parts(lines);
  }

  std::string format_violation(std::size_t index) const {
    const sim::PropertyResult& property = properties_[index];
    if (!target_.scenario) {
      const std::string& clause = property.explanation;
      return format_banner(
          "FAIL", red, make_sentence(clause.empty() ? "a run violates " + property.name : clause));
    }
    const ViolationSummary& violation = *result_.violations[index];
    std::string detail = severity_name(*property.severity);
    if (property.severity == sim::Severity::documented) detail += " risk";
    const std::string headline = make_sentence(violation.headline + format_version(detail));
    std::string text = explain_failure(headline, violation.cause);
    if (result_.stop && result_.stop->is_in_every_run) {  // No run finishes the procedure.
      text += "\n" + make_sentence(format_procedure_stop(*result_.stop));
    }
    return format_banner("FAIL", red, text) + format_run_table(violation.table);
  }

  std::string explain_failure(const std::string& headline, const std::string& cause) const {
    const std::string& effect = parts_.comparison.effect;
    if (parts_.comparison.shares_failure) {  // The user's change is not at fault; say so first.
      return join_answer_parts({headline + " The documented order has this failure too.", effect,
                                cause.empty() ? "" : "The failure of both: " + cause});
    }
    // The cause has a paragraph of its own, unless that makes the banner too long.
    const std::string apart = join_answer_parts({headline, cause});
    const auto lines = std::ranges::count(format_banner("FAIL", red, apart), '\n');
    return join_answer_parts({lines <= kMaxBannerLines ? apart : headline + " " + cause, effect});
  }

  std::string format_witness(std::size_t index) const {
    const sim::PropertyResult& property = properties_[index];
    std::string text = make_sentence("a run reaches " + property.name + format_version());
    if (!target_.scenario) return format_banner("FOUND", green, text);
    const std::string& description = target_.scenario->description;
    if (!description.empty() && !result_.selected_property) text += "\n" + description;
    const CheckTarget& start = find_run_target(target_, result_, index);  // Has the run's epochs.
    const RunTable table = tabulate_witness(start, index, *property.run);
    return format_banner("FOUND", green, text) + format_run_table(table);
  }

  // Returns the subject of a sentence on all searched runs, such as "no run with up to 1 delay".
  std::string format_searched_runs() const {
    if (!is_delay_bounded()) return "no run";
    const std::string runs = "no run " + sim::format_delay_bound(*result_.bounded);
    if (result_.bounded->walks == 0) return runs;
    return fmt::format("{}, and none of {} with more,", runs,
                       format_count(result_.bounded->walks, "random run"));
  }

  std::string format_documented_loss() const {
    std::vector<std::string> losses, reasons;
    for (const properties::Violation& each : result_.tolerated) {
      if (!each.is_documented_loss()) continue;
      // Name the first loss and each lost key. The rest, such as a cluster that is down, follow.
      const bool is_consequence = !losses.empty() && each.key.empty();
      if (is_consequence) continue;
      add_distinct_text(losses, properties::format_violation(each));
      add_distinct_text(reasons, format_excuse(each.excuse));  // Such as asynchronous replication.
    }
    std::string text = make_sentence(join_with_and(losses) + format_version("documented risk"));
    for (const std::string& reason : reasons) text += "\n" + make_sentence(reason);
    if (result_.status != Status::inconclusive) {
      text += format_procedure_notes();
      text += "\n" + make_sentence(format_searched_runs() + " does worse damage");
    }
    return format_banner(answer_name(result_.answer), yellow, text);
  }

  std::string format_pass() const {
    const std::string scope = format_searched_runs();
    const char* const word =
        answer_name(is_delay_bounded() ? Answer::no_failure_found : Answer::pass);
    if (has_default_checks_) {
      std::string answer =
          make_sentence(scope + " loses a slot or does other permanent damage" + format_version());
      const bool can_stop = std::ranges::count(target_.scenario->faults, sim::FaultKind::abort,
                                               &scenario::FaultSpec::kind) > 0;
      if (can_stop ||
          std::ranges::any_of(target_.scenario->operators, &scenario::OperatorSpec::may_abort)) {
        answer += "\nAn operator that stops can leave the slot open, which counts as no damage.";
      }
      return format_banner(word, green, answer + format_procedure_notes());
    }
    std::string text;
    for (const sim::PropertyResult& property : properties_) {
      if (property.modality == sim::Modality::sometimes) continue;
      const properties::PropertyInfo* const info =
          target_.scenario ? properties::find_property(property.name) : nullptr;
      text += "\n" + property.name;
      if (info == nullptr) continue;
      text += fmt::format(": {}", info->description);
      if (property.modality == sim::Modality::eventually_always) text += " (In the end.)";
    }
    const std::string headline = text.empty() ? "no run reaches the goal, as expected"
                                              : scope + " violates these properties";
    return format_banner(word, green, make_sentence(headline + format_version()) + text);
  }

  // Whether the scenario expects a violation of another release, and this release does not have it.
  bool is_fixed_in_this_release(std::size_t index) const {
    const sim::Verdict verdict = properties_[index].verdict;
    if (!target_.has_expectations || verdict == sim::Verdict::inconclusive) return false;
    const auto expected_here = find_expected_verdict(target_, index, verdict);
    return expected_here != target_.expected[index];
  }

  // Returns the tolerated violations that still deserve a mention. Next to a failure, none does.
  std::vector<properties::Violation> list_minor_violations() const {
    if (shows_violation()) return {};
    std::vector<properties::Violation> minor = result_.tolerated;
    // Omit those in the banner: from format_documented_loss(), and from format_procedure_notes().
    std::erase_if(minor, [](const auto& each) { return each.is_documented_loss(); });
    if (result_.status != Status::inconclusive) std::erase_if(minor, leaves_slots_unmoved);
    return minor;
  }

  // Lists the results that no banner has. Several properties can have one outcome, which is said
  // once.
  std::string list_other_results() const {
    std::set<std::string> said;
    if (reported_ && result_.violations[*reported_])
      said.insert(result_.violations[*reported_]->headline);
    std::vector<std::string> lines;
    const auto add = [&](const std::string& outcome, const std::string& detail) {
      if (said.insert(outcome).second) lines.push_back(fmt::format("{} ({})", outcome, detail));
    };
    for (std::size_t i = 0; i < properties_.size(); ++i) {
      const sim::PropertyResult& property = properties_[i];
      if (const auto& violation = result_.violations[i])
        add(violation->headline, property.name + ", " + severity_name(*property.severity));
      if (is_fixed_in_this_release(i))
        add(property.name + " is not violated", "unlike in " + target_.expected_dialect);
    }
    for (const properties::Violation& violation : list_minor_violations())
      add(format_headline(violation), severity_name(violation.severity));
    return join_answer_parts(lines);
  }

  std::string format_bounds() const {
    std::vector<std::string> faults;  // The limit on elections appears under "Assumes:".
    for (const sim::Bound& bound : result_.search.bounds) {
      const bool limits_elections = bound.budget.name == scenario::kElectionBudgetName;
      if (bound.budget.max_count > 0 && !limits_elections) faults.push_back(bound.name);
    }
    const char* const without_budgets = target_.scenario ? "without faults" : "of the model";
    std::string limits = faults.empty() ? without_budgets : "with at most " + join_with_and(faults);
    std::vector<std::string> varied;
    if (result_.varies_epochs) varied.emplace_back("config epochs");
    if (result_.varies_ids) varied.emplace_back("node IDs");
    if (!varied.empty()) limits += ", in every order of " + join_with_and(varied);
    std::string text;
    if (result_.search.complete && !is_delay_bounded()) {
      text = fmt::format("all runs {} ({})", limits, format_count(result_.search.states, "state"));
    } else if (const auto delays = result_.completed_delays()) {
      text = fmt::format("{}, {}\n{}", describe_bounded_search(*result_.bounded), limits,
                         explain_delay_bound(*delays));
    }
    return format_answer_line("Checked:", text) +
           format_answer_line("Assumes:", join_assumptions(result_.assumptions));
  }

  const CheckTarget& target_;
  const CheckResult& result_;
  const AnswerParts& parts_;
  const std::vector<sim::PropertyResult>& properties_;
  const bool has_default_checks_;
  const std::vector<std::string> modified_rules_;
  std::optional<std::size_t> reported_;  // The index of the property whose run is shown.
};

}  // namespace

std::string format_banner(const std::string& word, std::string (*colour)(std::string_view),
                          const std::string& text) {
  // Wrap with the plain word, as colour codes would count as columns, then swap in the colour.
  return wrap_text(word + "  ", text).replace(0, word.size(), colour(word));
}

std::string format_answer(const CheckTarget& target, const CheckResult& result,
                          const AnswerParts& parts) {
  return AnswerWriter(target, result, parts).write();
}

std::string format_dialect(const std::string& dialect) {
  std::string text = protocol::strip_switches(dialect);
  if (text == protocol::kHandoverDialect) {
    return text == dialect ? "handover proposal" : "modified handover proposal";
  }
  const std::size_t dash = text.find('-');
  if (dash == std::string::npos || !protocol::find_dialect(text) ||
      !protocol::find_dialect(dialect)) {
    return dialect;
  }
  text[0] = static_cast<char>(text[0] - 'a' + 'A');
  text[dash] = ' ';
  return list_modified_rules(dialect).empty() ? text : "modified " + text;
}

const char* explain_delay_bound(std::uint32_t max_delays) {
  return max_delays == 0
             ? "Without delays, every message arrives before the next command, fault or timeout."
             : "A delay suspends a link, timer or node, or lets a command or fault come first.";
}

}  // namespace slotlab::cli
