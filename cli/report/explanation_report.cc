// Text and JSON formatting of explanations.
#include "cli/report/explanation_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "cli/report/assumptions.h"
#include "cli/report/wrap.h"
#include "models/analysis/check/check.h"
#include "models/analysis/explain/event_clause.h"
#include "sim/base/quantities.h"

namespace slotlab::cli {
namespace {

constexpr std::ptrdiff_t kMaxOrderings = 2;  // Longer conditions are too hard to read.

std::string format_labelled_paragraph(const std::string& label, const std::string& text) {
  return wrap_text(fmt::format("{:<12}", label), text);
}

struct ExplanationFormatter {
  const ExplanationReport& report;

  std::string format_event(sim::LabelId label) const {
    return cli::format_event_clause(report.graph.event_labels[label], report.graph.kind[label]);
  }
  std::string format_event_with_command(sim::LabelId label) const {
    return format_event_clause_with_command(report.graph.event_labels[label],
                                            report.graph.kind[label]);
  }
  sim::LabelId label_at(const std::vector<std::uint32_t>& run, std::size_t event) const {
    return report.graph.label[run[event]];
  }
  std::string format_ordering(const sim::Ordering& ordering) const {
    if (ordering.after == sim::kNoLabel) return format_event(ordering.before);
    return fmt::format("{} before {}", format_event(ordering.before), format_event(ordering.after));
  }
};

// Names an event of the safe run that avoids the violation. Prefers the first view-changing event
// at the receiver of the decisive event, and falls back to the first one at any actor.
std::string format_safe_alternative(const ExplanationReport& report,
                                    const ExplanationFormatter& formatter) {
  const sim::Explanation& explanation = *report.explanation;
  if (!explanation.safe_run) return "";
  const std::size_t fork = explanation.point_of_no_return - 1;
  const std::string& actor = report.run.events[fork].label.to;
  std::optional<std::size_t> first;
  for (std::size_t i = fork; i < explanation.safe_run->size(); ++i) {
    const TimelineEvent& event = report.safe_run.events[i];
    if (format_event_changes(event).empty()) continue;
    if (!first || (event.label.to == actor && !actor.empty())) first = i;
    if (event.label.to == actor) break;
  }
  return first ? ", for example if " + formatter.format_event_with_command(
                                           formatter.label_at(*explanation.safe_run, *first))
               : "";
}

std::string format_point_of_no_return(const ExplanationReport& report,
                                      const ExplanationFormatter& formatter) {
  const sim::Explanation& explanation = *report.explanation;
  if (explanation.point_of_no_return == 0) return "the initial state: no run is safe";
  std::string text = fmt::format("event {}: {}", explanation.point_of_no_return,
                                 formatter.format_event_with_command(formatter.label_at(
                                     explanation.run, explanation.point_of_no_return - 1)));
  text += "; before it, the violation is avoidable" + format_safe_alternative(report, formatter);
  if (!explanation.is_final) text += "; after it, only a further fault could make the run safe";
  return text;
}

std::string format_first_violation(const ExplanationReport& report) {
  const sim::Explanation& explanation = *report.explanation;
  if (explanation.violation_kind == sim::ViolationKind::any_state || !explanation.first_violation)
    return "";
  if (*explanation.first_violation >= explanation.point_of_no_return) return "";
  const std::string when = *explanation.first_violation == 0
                               ? std::string("in the initial state")
                               : fmt::format("after event {}", *explanation.first_violation);
  return fmt::format("{} {}, but recovery is still possible", report.violation, when);
}

std::string format_safe_run(const ExplanationReport& report,
                            const ExplanationFormatter& formatter) {
  const sim::Explanation& explanation = *report.explanation;
  if (!explanation.safe_run) return "none";
  const std::size_t fork = explanation.point_of_no_return - 1;
  if (explanation.safe_run->size() <= fork) {
    return fmt::format("identical up to event {}, where it ends", fork);
  }
  std::string text = fmt::format("identical up to event {}, then", fork);
  for (std::size_t i = fork; i < explanation.safe_run->size(); ++i) {
    text += fmt::format("{} {}", i == fork ? "" : ";",
                        formatter.format_event(formatter.label_at(*explanation.safe_run, i)));
  }
  return text;
}

Json event_to_json(const ExplanationFormatter& formatter, sim::LabelId label) {
  return {{"event", formatter.report.graph.event_labels[label].text()},
          {"text", formatter.format_event(label)}};
}

Json orderings_to_json(const ExplanationFormatter& formatter,
                       const std::vector<sim::Ordering>& orderings) {
  Json json = Json::array();
  for (const sim::Ordering& ordering : orderings) {
    json.push_back(
        {{"before", formatter.report.graph.event_labels[ordering.before].text()},
         {"after", ordering.after == sim::kNoLabel
                       ? Json()
                       : Json(formatter.report.graph.event_labels[ordering.after].text())},
         {"text", formatter.format_ordering(ordering)}});
  }
  return json;
}

Json fault_cases_to_json(const ExplanationReport& report, const ExplanationFormatter& formatter) {
  Json json = Json::array();
  for (const sim::FaultCase& fault_case : report.explanation->cases) {
    Json faults = Json::array();
    for (const sim::LabelId fault : fault_case.faults) {
      faults.push_back(report.graph.event_labels[fault].text());
    }
    json.push_back(
        {{"faults", faults},
         {"exact", fault_case.exact},
         {"orderings", orderings_to_json(formatter, fault_case.orderings)},
         {"also_in_every_violating_run", orderings_to_json(formatter, fault_case.fault_window)},
         {"individually_decisive", orderings_to_json(formatter, fault_case.decisive)},
         {"text", format_fault_case(report, fault_case)}});
  }
  return json;
}

Json point_of_no_return_to_json(const ExplanationReport& report,
                                const ExplanationFormatter& formatter) {
  const sim::Explanation& explanation = *report.explanation;
  Json json;
  json["event"] = explanation.point_of_no_return;
  json["label"] = explanation.point_of_no_return == 0
                      ? Json()
                      : Json(report.graph
                                 .event_labels[formatter.label_at(
                                     explanation.run, explanation.point_of_no_return - 1)]
                                 .text());
  json["text"] = format_point_of_no_return(report, formatter);
  return json;
}

Json safe_run_to_json(const ExplanationReport& report, const ExplanationFormatter& formatter) {
  const sim::Explanation& explanation = *report.explanation;
  if (!explanation.safe_run) return Json();
  const std::size_t fork = explanation.point_of_no_return - 1;
  Json json;
  json["first_difference"] = explanation.point_of_no_return;
  json["instead_of"] = event_to_json(formatter, formatter.label_at(explanation.run, fork));
  json["alternative"] =
      explanation.safe_run->size() > fork
          ? event_to_json(formatter, formatter.label_at(*explanation.safe_run, fork))
          : Json();
  json["text"] = format_safe_run(report, formatter);
  json["events"] = timeline_to_json(report.safe_run);
  return json;
}

const char* violation_kind_name(sim::ViolationKind kind) {
  switch (kind) {
    case sim::ViolationKind::permanent:
      return "permanent";
    case sim::ViolationKind::any_state:
      return "any-state";
    case sim::ViolationKind::fair_cycle:
      return "fair-cycle";
  }
  return "";
}

std::string format_explanation_title(const CheckTarget& target) {
  return fmt::format("{}{}\n", target.title, target.dialect.empty() ? "" : ", " + target.dialect);
}

std::string format_explanation_scope(const ExplanationReport& report) {
  std::vector<std::string> bounds;
  for (const sim::Bound& bound : report.search.bounds) bounds.push_back(bound.name);
  std::string text =
      fmt::format("all complete runs through {}, {}", format_count(report.search.states, "state"),
                  format_count(report.search.transitions, "transition"));
  if (!bounds.empty()) text += fmt::format(", within {}", fmt::join(bounds, ", "));
  return text;
}

// For example "slot 7 has no owner (permanent)".
std::string format_violation_clause(const ExplanationReport& report) {
  switch (report.explanation->violation_kind) {
    case sim::ViolationKind::permanent:
      return report.violation + " (permanent)";
    case sim::ViolationKind::any_state:
      return report.violation + " in a reachable state";
    case sim::ViolationKind::fair_cycle:
      return report.violation + " (can persist forever)";
  }
  return report.violation;
}

// Formats the necessary and sufficient condition for the violation. Returns an empty string if no
// concise condition is known.
std::string format_exact_condition(const ExplanationReport& report) {
  const sim::Explanation& explanation = *report.explanation;
  const bool all_concise = std::all_of(
      explanation.cases.begin(), explanation.cases.end(), [](const sim::FaultCase& fault_case) {
        const auto is_fault = [&](sim::LabelId label) {
          return std::find(fault_case.faults.begin(), fault_case.faults.end(), label) !=
                 fault_case.faults.end();
        };
        const auto others =
            std::count_if(fault_case.orderings.begin(), fault_case.orderings.end(),
                          [&](const sim::Ordering& ordering) {
                            return !is_fault(ordering.before) && !is_fault(ordering.after);
                          });
        return fault_case.exact && !(fault_case.faults.empty() && fault_case.orderings.empty()) &&
               others <= kMaxOrderings;
      });
  if (!all_concise) return "";
  const bool is_exact = explanation.exact.value_or(explanation.cases.size() == 1);
  std::string text =
      is_exact ? "violated exactly when" : "without other faults, violated exactly when";
  for (std::size_t i = 0; i < explanation.cases.size(); ++i) {
    text += fmt::format("{}{}", i == 0 ? "\n" : "\nor ",
                        format_fault_case(report, explanation.cases[i]));
  }
  return text;
}

}  // namespace

std::string summarize_explanation(const ExplanationReport& report) {
  return fmt::format("{}, because {}", format_violation_clause(report), report.cause.text);
}

std::string format_fault_case(const ExplanationReport& report, const sim::FaultCase& fault_case) {
  const ExplanationFormatter formatter{report};
  std::vector<sim::Ordering> orderings = fault_case.orderings;
  orderings.insert(orderings.end(), fault_case.fault_window.begin(), fault_case.fault_window.end());
  std::vector<std::string> parts;
  for (const sim::LabelId fault : fault_case.faults) {
    std::string text = formatter.format_event(fault);
    std::vector<std::string> constraints;
    for (const sim::Ordering& ordering : orderings) {
      if (ordering.after == fault)
        constraints.push_back("after " + formatter.format_event(ordering.before));
    }
    for (const sim::Ordering& ordering : orderings) {
      if (ordering.before == fault && ordering.after != sim::kNoLabel)
        constraints.push_back("before " + formatter.format_event(ordering.after));
    }
    parts.push_back(
        constraints.empty() ? text : fmt::format("{} {}", text, fmt::join(constraints, " and ")));
  }
  const auto is_fault = [&](sim::LabelId label) {
    return std::find(fault_case.faults.begin(), fault_case.faults.end(), label) !=
           fault_case.faults.end();
  };
  for (const sim::Ordering& ordering : orderings) {
    if (!is_fault(ordering.before) &&
        (ordering.after == sim::kNoLabel || !is_fault(ordering.after)))
      parts.push_back(formatter.format_ordering(ordering));
  }
  if (parts.empty()) parts.push_back("any interleaving: no run is safe");
  return fmt::format("{}{}", fmt::join(parts, ", and "), fault_case.exact ? "" : " *");
}

std::string format_cause_section(const CheckTarget& target, const ExplanationReport& report) {
  std::string text = format_labelled_paragraph("Cause:", report.cause.text);
  if (!report.suggestion.empty())
    text += format_labelled_paragraph("Suggestion:", report.suggestion);
  std::vector<std::string> locations;
  for (const auto& [step, line] : report.steps) {
    locations.push_back(fmt::format("{}:{} step {}", target.name, line, step));
  }
  return locations.empty() ? text : text + wrap_list(fmt::format("{:<12}", "Location:"), locations);
}

std::string format_explanation(const CheckTarget& target, const ExplanationReport& report) {
  std::string text = format_explanation_title(target);
  if (!report.inconclusive_reason.empty()) {
    return text + fmt::format("\nNo explanation: {}{}\n", report.inconclusive_reason,
                              report.search.complete ? "" : "; raise --max-states or --max-memory");
  }
  if (!report.property || !report.explanation) {
    return text +
           fmt::format("\nNothing to explain: {} in {}\n",
                       report.property ? fmt::format("'{}' is not violated",
                                                     target.space->property_name(*report.property))
                                       : std::string("no property is violated"),
                       format_count(report.search.states, "state")) +
           format_assumptions(target.assumptions);
  }
  const ExplanationFormatter formatter{report};
  const sim::Explanation& explanation = *report.explanation;
  text += fmt::format("{}: {}\n", target.space->property_name(*report.property),
                      format_violation_clause(report));
  text += format_cause_section(target, report);
  text += fmt::format("\n{}\n", format_timeline(report.run));
  if (explanation.given_length > 0 && explanation.given_length < explanation.run.size()) {
    text += format_labelled_paragraph(
        "Extended:", fmt::format("events from {} on were appended, because recovery is "
                                 "still possible at the end of the trace",
                                 explanation.given_length + 1));
  }
  if (const std::string first = format_first_violation(report); !first.empty()) {
    text += format_labelled_paragraph("Onset:", first);
  }
  text += format_labelled_paragraph("Trigger:", format_point_of_no_return(report, formatter));
  if (const std::string when = format_exact_condition(report); !when.empty()) {
    text += format_labelled_paragraph("Condition:", when);
  }
  return text + format_labelled_paragraph("Explored:", format_explanation_scope(report)) +
         format_assumptions(target.assumptions);
}

Json explanation_to_json(const CheckTarget& target, const ExplanationReport& report) {
  Json json = make_json_header(target, "slotlab-explain/2");
  json["property"] = report.property ? Json(target.space->property_name(*report.property)) : Json();
  json["inconclusive_reason"] =
      report.inconclusive_reason.empty() ? Json() : Json(report.inconclusive_reason);
  json["assumptions"] = assumptions_to_json(target.assumptions);
  json["states"] = report.search.states;
  json["transitions"] = report.search.transitions;
  if (!report.explanation) {
    for (const char* key :
         {"violation_kind", "violation", "summary", "events", "point_of_no_return",
          "deciding_orderings", "unavoidable_steps", "nearest_safe_run"}) {
      json[key] = Json();
    }
    return json;
  }
  const ExplanationFormatter formatter{report};
  const sim::Explanation& explanation = *report.explanation;
  json["violation_kind"] = violation_kind_name(explanation.violation_kind);
  json["violation"] = report.violation;
  json["summary"] = summarize_explanation(report);
  json["cause"] = report.cause.text;
  json["suggestion"] = report.suggestion.empty() ? Json() : Json(report.suggestion);
  json["steps"] = Json::array();
  for (const auto& [step, line] : report.steps) {
    json["steps"].push_back({{"step", step}, {"line", line}});
  }
  json["exact"] = explanation.exact ? Json(*explanation.exact) : Json();
  json["all_fault_sets_tried"] = explanation.cases_complete;
  json["events"] = timeline_to_json(report.run);
  json["point_of_no_return"] = point_of_no_return_to_json(report, formatter);
  json["deciding_orderings"] = fault_cases_to_json(report, formatter);
  json["unavoidable_steps"] = Json::array();
  for (const sim::LabelId label : explanation.unavoidable) {
    json["unavoidable_steps"].push_back(event_to_json(formatter, label));
  }
  json["nearest_safe_run"] = safe_run_to_json(report, formatter);
  return json;
}

}  // namespace slotlab::cli
