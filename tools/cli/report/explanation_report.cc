// Formats a sim::Explanation, which describes a violating run in three parts:
//   - The point of no return is the 1-based number of the event that makes the violation certain.
//   - The safe run is equal to the violating run before that event, whose 0-based index is `fork`.
//   - Each fault case lists faults, and the orders of events in which they cause the violation.
#include "tools/cli/report/explanation_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "sim/base/quantities.h"
#include "tools/analysis/check/event_clause.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {

namespace {

constexpr std::ptrdiff_t kMaxOrderings = 2;  // Longer conditions are too hard to read.

std::string format_graph_event(const ExplanationReport& report, sim::LabelId label) {
  return format_event_clause(report.graph.event_labels[label], report.graph.kind[label]);
}

// Formats the event on an edge of the graph, with the command if it is an operator step.
std::string format_graph_edge(const ExplanationReport& report, std::uint32_t edge) {
  const sim::LabelId label = report.graph.label[edge];
  return format_event_clause_with_command(report.graph.event_labels[label],
                                          report.graph.kind[label]);
}

// For example "step 5 reaches A before step 4 reaches B".
std::string format_ordering(const ExplanationReport& report, const sim::Ordering& ordering) {
  const std::string first = format_graph_event(report, ordering.before);
  return ordering.after == sim::kNoLabel
             ? first
             : first + " before " + format_graph_event(report, ordering.after);
}

bool involves_fault(const sim::FaultCase& fault_case, const sim::Ordering& ordering) {
  return std::ranges::count(fault_case.faults, ordering.before) > 0 ||
         std::ranges::count(fault_case.faults, ordering.after) > 0;
}

// Formats the faults and orderings of a case: "B crashes after step 5 reaches A and before step 4
// reaches B".
std::string format_fault_case(const ExplanationReport& report, const sim::FaultCase& fault_case) {
  std::vector<sim::Ordering> orderings = fault_case.orderings;
  orderings.insert(orderings.end(), fault_case.fault_window.begin(), fault_case.fault_window.end());
  std::vector<std::string> parts;
  for (const sim::LabelId fault : fault_case.faults) {
    std::string text = format_graph_event(report, fault);
    std::vector<std::string> constraints;
    for (const sim::Ordering& ordering : orderings) {
      if (ordering.after == fault)
        constraints.push_back("after " + format_graph_event(report, ordering.before));
    }
    for (const sim::Ordering& ordering : orderings) {
      if (ordering.before == fault && ordering.after != sim::kNoLabel)
        constraints.push_back("before " + format_graph_event(report, ordering.after));
    }
    parts.push_back(
        constraints.empty() ? text : fmt::format("{} {}", text, fmt::join(constraints, " and ")));
  }
  for (const sim::Ordering& ordering : orderings) {
    if (!involves_fault(fault_case, ordering)) parts.push_back(format_ordering(report, ordering));
  }
  if (parts.empty()) parts.push_back("any interleaving: no run is safe");
  return fmt::format("{}{}", fmt::join(parts, ", and "),
                     fault_case.exact ? "" : " (not sufficient)");
}

std::size_t find_fork_index(const sim::Explanation& explanation) {
  return explanation.point_of_no_return - 1;  // Events are numbered from 1.
}

// Names an event of the safe run, from the fork on, that changes an actor's view. Prefers the first
// such event at `receiver`, where the violating run continues, and else takes the first anywhere.
std::string format_safe_alternative(const ExplanationReport& report) {
  const sim::Explanation& explanation = *report.explanation;
  if (!explanation.safe_run) return "";
  const std::size_t fork = find_fork_index(explanation);
  const std::string& receiver = report.run.events[fork].label.to;
  const auto format_example = [&](std::size_t i) {
    return ", for example if " + format_graph_edge(report, (*explanation.safe_run)[i]);
  };
  std::optional<std::size_t> first_change;
  for (std::size_t i = fork; i < explanation.safe_run->size(); ++i) {
    const TimelineEvent& event = report.safe_run.events[i];
    if (format_event_changes(event).empty()) continue;
    if (!receiver.empty() && event.label.to == receiver) return format_example(i);
    if (!first_change) first_change = i;
  }
  return first_change ? format_example(*first_change) : "";
}

std::string format_point_of_no_return(const ExplanationReport& report) {
  const sim::Explanation& explanation = *report.explanation;
  if (explanation.point_of_no_return == 0) return "the initial state: no run is safe";
  std::string text =
      fmt::format("event {}: {}", explanation.point_of_no_return,
                  format_graph_edge(report, explanation.run[find_fork_index(explanation)]));
  text += "; before it, the violation is avoidable" + format_safe_alternative(report);
  if (!explanation.is_final) text += "; after it, only a further fault could make the run safe";
  return text;
}

// Says when the property first became false, if that was before the point of no return.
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

std::string format_safe_run(const ExplanationReport& report) {
  const sim::Explanation& explanation = *report.explanation;
  if (!explanation.safe_run) return "none";
  const std::size_t fork = find_fork_index(explanation);
  if (explanation.safe_run->size() <= fork) {
    return fmt::format("identical up to event {}, where it ends", fork);
  }
  std::string text = fmt::format("identical up to event {}, then", fork);
  for (std::size_t i = fork; i < explanation.safe_run->size(); ++i) {
    text += fmt::format("{} {}", i == fork ? "" : ";",
                        format_graph_event(report, report.graph.label[(*explanation.safe_run)[i]]));
  }
  return text;
}

Json event_to_json(const ExplanationReport& report, sim::LabelId label) {
  return {{"event", report.graph.event_labels[label].text()},
          {"text", format_graph_event(report, label)}};
}

Json orderings_to_json(const ExplanationReport& report,
                       const std::vector<sim::Ordering>& orderings) {
  Json json = Json::array();
  for (const sim::Ordering& ordering : orderings) {
    json.push_back({{"before", report.graph.event_labels[ordering.before].text()},
                    {"after", ordering.after == sim::kNoLabel
                                  ? Json()
                                  : Json(report.graph.event_labels[ordering.after].text())},
                    {"text", format_ordering(report, ordering)}});
  }
  return json;
}

Json fault_cases_to_json(const ExplanationReport& report) {
  Json json = Json::array();
  for (const sim::FaultCase& fault_case : report.explanation->cases) {
    Json faults = Json::array();
    for (const sim::LabelId fault : fault_case.faults) {
      faults.push_back(report.graph.event_labels[fault].text());
    }
    json.push_back(
        {{"faults", faults},
         {"exact", fault_case.exact},
         {"orderings", orderings_to_json(report, fault_case.orderings)},
         {"also_in_every_violating_run", orderings_to_json(report, fault_case.fault_window)},
         {"individually_decisive", orderings_to_json(report, fault_case.decisive)},
         {"text", format_fault_case(report, fault_case)}});
  }
  return json;
}

Json point_of_no_return_to_json(const ExplanationReport& report) {
  const sim::Explanation& explanation = *report.explanation;
  Json json;
  json["event"] = explanation.point_of_no_return;
  json["label"] = Json();
  if (explanation.point_of_no_return > 0) {
    const auto edge = explanation.run[find_fork_index(explanation)];
    json["label"] = report.graph.event_labels[report.graph.label[edge]].text();
  }
  json["text"] = format_point_of_no_return(report);
  return json;
}

Json safe_run_to_json(const ExplanationReport& report) {
  const sim::Explanation& explanation = *report.explanation;
  if (!explanation.safe_run) return Json();
  const std::size_t fork = find_fork_index(explanation);
  Json json;
  json["first_difference"] = explanation.point_of_no_return;
  json["instead_of"] = event_to_json(report, report.graph.label[explanation.run[fork]]);
  json["alternative"] =
      explanation.safe_run->size() > fork
          ? event_to_json(report, report.graph.label[(*explanation.safe_run)[fork]])
          : Json();
  json["text"] = format_safe_run(report);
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

// For example "slot 7 has no owner (no recovery)".
std::string format_violation_clause(const ExplanationReport& report) {
  switch (report.explanation->violation_kind) {
    case sim::ViolationKind::permanent:
      return report.violation + " (no recovery)";
    case sim::ViolationKind::any_state:
      return report.violation + " in a reachable state";
    case sim::ViolationKind::fair_cycle:
      return report.violation + " (can persist forever)";
  }
  return report.violation;
}

// Whether the case is exact (its orderings suffice for the violation) and short enough to print.
bool is_concise_case(const sim::FaultCase& fault_case) {
  if (!fault_case.exact) return false;
  if (fault_case.faults.empty() && fault_case.orderings.empty()) return false;
  const auto is_separate = [&](const auto& each) { return !involves_fault(fault_case, each); };
  return std::ranges::count_if(fault_case.orderings, is_separate) <= kMaxOrderings;
}

// Formats the necessary and sufficient condition for the violation. Returns an empty string if no
// concise condition is known.
std::string format_exact_condition(const ExplanationReport& report) {
  const sim::Explanation& explanation = *report.explanation;
  if (!std::ranges::all_of(explanation.cases, is_concise_case)) return "";
  // `exact` is unset if runs with other faults were not tested. Only a sole case is then trusted.
  const bool holds_with_any_faults = explanation.exact.value_or(explanation.cases.size() == 1);
  std::string text = holds_with_any_faults ? "" : "without other faults, ";
  if (explanation.violation_kind == sim::ViolationKind::permanent) text += "permanently ";
  text += "violated exactly when";
  for (std::size_t i = 0; i < explanation.cases.size(); ++i) {
    text += fmt::format("{}{}", i == 0 ? "\n" : "\nor ",
                        format_fault_case(report, explanation.cases[i]));
  }
  return text;
}

std::string format_missing_explanation(const CheckTarget& target, const ExplanationReport& report) {
  if (!report.inconclusive_reason.empty()) {
    return wrap_text("",
                     "The analysis of all runs was skipped: " + report.inconclusive_reason + ".");
  }
  if (!report.property) return "Nothing to explain: there is no counterexample.\n";
  return fmt::format("Nothing to explain: {} is not violated.\n",
                     target.space->property_name(*report.property));
}

std::string format_explained_run(const CheckTarget& target, const ExplanationReport& report) {
  const sim::Explanation& explanation = *report.explanation;
  std::string text = fmt::format(
      "Counterexample for {} ({}):\n{}\n", target.space->property_name(*report.property),
      format_count(explanation.run.size(), "event"), format_timeline(report.run));
  const auto append = [&](const char* label, const std::string& paragraph) {
    text += format_labelled_paragraph(label, paragraph);
  };
  append("Violation:", format_violation_clause(report));
  if (explanation.given_length > 0 && explanation.given_length < explanation.run.size()) {
    append("Extended:", fmt::format("the trace ends at event {}, where recovery is still "
                                    "possible; the later events were appended",
                                    explanation.given_length));
  }
  append("Onset:", format_first_violation(report));
  append("Trigger:", format_point_of_no_return(report));
  append("Condition:", format_exact_condition(report));
  if (!explanation.cases_complete) {
    append("Incomplete:",
           "the analysis reached a limit; other faults may also cause the violation");
  }
  return text;
}

}  // namespace

std::string format_explanation(const CheckTarget& target, const ExplanationReport& report) {
  return report.explanation ? format_explained_run(target, report)
                            : format_missing_explanation(target, report);
}

Json explanation_to_json(const CheckTarget& target, const ExplanationReport& report) {
  const bool inconclusive = !report.inconclusive_reason.empty();
  Json json;
  const char* const missing_status = inconclusive ? "inconclusive" : "no-counterexample";
  json["status"] = report.explanation ? "explained" : missing_status;
  json["property"] = report.property ? Json(target.space->property_name(*report.property)) : Json();
  json["inconclusive_reason"] = text_or_null(report.inconclusive_reason);
  if (!report.explanation) return json;
  const sim::Explanation& explanation = *report.explanation;
  json["violation_kind"] = violation_kind_name(explanation.violation_kind);
  json["violation"] = report.violation;
  json["exact"] = value_or_null(explanation.exact);
  json["all_fault_sets_tried"] = explanation.cases_complete;
  json["events"] = timeline_to_json(report.run);
  json["point_of_no_return"] = point_of_no_return_to_json(report);
  json["deciding_orderings"] = fault_cases_to_json(report);
  json["unavoidable_steps"] = Json::array();
  for (const sim::LabelId label : explanation.unavoidable) {
    json["unavoidable_steps"].push_back(event_to_json(report, label));
  }
  json["nearest_safe_run"] = safe_run_to_json(report);
  return json;
}

}  // namespace slotlab::cli
