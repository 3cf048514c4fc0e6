// Formats a sim::Explanation, which compares a violating run with all other runs. Its parts are:
//   - The point of no return: the event that makes the violation certain, such as "B crashes".
//     Reports number events from 1; `fork` is the index of that event from 0.
//   - The safe run, which is the same up to that event, but then avoids the violation.
//   - The fault cases. Each has faults and the orderings ("X before Y") in which they cause the
//     violation. A case is exact if these suffice for it.
// A run is a list of edges of the state graph. graph.label[edge] identifies the event of an edge.
#include "tools/cli/report/explanation_report.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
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
  const sim::EventLabel& event = report.graph.event_labels[label];
  const std::string text = format_graph_event(report, label);
  return event.step.empty() ? text : fmt::format("{} ({})", text, event.description);
}

// For example "step 5 reaches A before step 4 reaches B".
std::string format_ordering(const ExplanationReport& report, const sim::Ordering& ordering) {
  const std::string first = format_graph_event(report, ordering.before);
  if (ordering.after == sim::kNoLabel) return first;  // It only requires that event to occur.
  return first + " before " + format_graph_event(report, ordering.after);
}

bool involves_fault(const sim::FaultCase& fault_case, const sim::Ordering& ordering) {
  return contains(fault_case.faults, ordering.before) ||
         contains(fault_case.faults, ordering.after);
}

// Returns " after X and before Y" for the orderings that involve `fault`, or "" if none does.
std::string format_fault_time(const ExplanationReport& report, sim::LabelId fault,
                              const std::vector<sim::Ordering>& orderings) {
  std::vector<std::string> limits;
  for (const sim::Ordering& each : orderings) {
    if (each.after == fault) limits.push_back(" after " + format_graph_event(report, each.before));
  }
  for (const sim::Ordering& each : orderings) {
    if (each.before == fault && each.after != sim::kNoLabel)
      limits.push_back(" before " + format_graph_event(report, each.after));
  }
  return join(limits, " and");
}

// Formats the faults and orderings of a case: "B crashes after step 5 reaches A and before step 4
// reaches B". Its `fault_window` has further orderings, which bound the time of each fault.
std::string format_fault_case(const ExplanationReport& report, const sim::FaultCase& fault_case) {
  std::vector<sim::Ordering> orderings = fault_case.orderings;
  append_range(orderings, fault_case.fault_window);
  std::vector<std::string> parts;
  for (const sim::LabelId fault : fault_case.faults) {
    parts.push_back(format_graph_event(report, fault) +
                    format_fault_time(report, fault, orderings));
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

// Returns ", for example if X", where X is the first event after the fork in the safe run that
// changes a view. An event at the receiver of the fatal event is preferred: it shows the race.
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
  if (explanation.violation_kind == sim::ViolationKind::any_state) return "";
  const auto event = explanation.first_violation;
  if (!event || *event >= explanation.point_of_no_return) return "";
  const auto when = *event == 0 ? "in the initial state" : fmt::format("after event {}", *event);
  return fmt::format("{} {}, but recovery is still possible", report.violation, when);
}

Json event_to_json(const ExplanationReport& report, sim::LabelId label) {
  return {{"event", report.graph.event_labels[label].text()},
          {"text", format_graph_event(report, label)}};
}

Json orderings_to_json(const ExplanationReport& report,
                       const std::vector<sim::Ordering>& orderings) {
  return map_to_vector(orderings, [&](const sim::Ordering& ordering) -> Json {
    Json after;
    if (ordering.after != sim::kNoLabel) after = report.graph.event_labels[ordering.after].text();
    return {{"before", report.graph.event_labels[ordering.before].text()},
            {"after", after},
            {"text", format_ordering(report, ordering)}};
  });
}

Json fault_case_to_json(const ExplanationReport& report, const sim::FaultCase& fault_case) {
  const auto name_event = [&](sim::LabelId id) { return report.graph.event_labels[id].text(); };
  return {{"faults", map_to_vector(fault_case.faults, name_event)},
          {"exact", fault_case.exact},
          {"orderings", orderings_to_json(report, fault_case.orderings)},
          {"also_in_every_violating_run", orderings_to_json(report, fault_case.fault_window)},
          {"individually_decisive", orderings_to_json(report, fault_case.decisive)},
          {"text", format_fault_case(report, fault_case)}};
}

Json point_of_no_return_to_json(const ExplanationReport& report) {
  const sim::Explanation& explanation = *report.explanation;
  Json label;  // Null if no run is safe.
  if (explanation.point_of_no_return > 0) {
    const auto edge = explanation.run[find_fork_index(explanation)];
    label = report.graph.event_labels[report.graph.label[edge]].text();
  }
  return {{"event", explanation.point_of_no_return},
          {"label", label},
          {"text", format_point_of_no_return(report)}};
}

Json safe_run_to_json(const ExplanationReport& report) {
  const sim::Explanation& explanation = *report.explanation;
  if (!explanation.safe_run) return Json();
  const std::size_t fork = find_fork_index(explanation);
  Json json;
  json["first_difference"] = explanation.point_of_no_return;
  json["instead_of"] = event_to_json(report, report.graph.label[explanation.run[fork]]);
  std::vector<std::string> clauses;  // the events of the safe run from the fork on
  json["alternative"] = Json();
  for (std::size_t i = fork; i < explanation.safe_run->size(); ++i) {
    const sim::LabelId label = report.graph.label[(*explanation.safe_run)[i]];
    if (i == fork) json["alternative"] = event_to_json(report, label);
    clauses.push_back(format_graph_event(report, label));
  }
  json["text"] = fmt::format("identical up to event {}, {}{}", fork,
                             clauses.empty() ? "where it ends" : "then ", fmt::join(clauses, "; "));
  json["events"] = timeline_to_json(report.safe_run);
  return json;
}

struct ViolationKindText {
  const char* name;    // for JSON
  const char* suffix;  // follows a violation such as "slot 7 has no owner"
};

ViolationKindText describe_violation_kind(sim::ViolationKind kind) {
  if (kind == sim::ViolationKind::permanent) return {"permanent", " (no recovery)"};
  if (kind == sim::ViolationKind::any_state) return {"any-state", " in a reachable state"};
  return {"fair-cycle", " (can persist forever)"};
}

bool is_exact_and_concise(const sim::FaultCase& fault_case) {
  if (!fault_case.exact) return false;
  if (fault_case.faults.empty() && fault_case.orderings.empty()) return false;
  // The orderings of a fault do not count, since they share its clause: "B crashes after step 4".
  const auto is_separate = [&](const auto& each) { return !involves_fault(fault_case, each); };
  return std::ranges::count_if(fault_case.orderings, is_separate) <= kMaxOrderings;
}

// Formats the necessary and sufficient condition for the violation, or "" if none is concise.
std::string format_exact_condition(const ExplanationReport& report) {
  const sim::Explanation& explanation = *report.explanation;
  if (explanation.cases.empty()) return "";  // The analysis reached a limit before the first case.
  if (!std::ranges::all_of(explanation.cases, is_exact_and_concise)) return "";
  // Each case was tested with its own faults only. `explanation.exact` says whether the cases also
  // predict the runs with other faults. If that was not tested, it is assumed for a single case.
  const bool holds_with_any_faults = explanation.exact.value_or(explanation.cases.size() == 1);
  std::string text = holds_with_any_faults ? "" : "without other faults, ";
  if (explanation.violation_kind == sim::ViolationKind::permanent) text += "permanently ";
  std::vector<std::string> cases;
  for (const auto& each : explanation.cases) cases.push_back(format_fault_case(report, each));
  return text + fmt::format("violated exactly when\n{}", fmt::join(cases, "\nor "));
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

}  // namespace

std::string format_explanation(const CheckTarget& target, const ExplanationReport& report) {
  if (!report.explanation) return format_missing_explanation(target, report);
  const sim::Explanation& explanation = *report.explanation;
  std::string text = fmt::format(
      "Counterexample for {} ({}):\n{}\n", target.space->property_name(*report.property),
      format_count(explanation.run.size(), "event"), format_timeline(report.run));
  const auto append = [&](const char* label, const std::string& paragraph) {
    text += format_labelled_paragraph(label, paragraph);
  };
  append("Violation:",
         report.violation + describe_violation_kind(explanation.violation_kind).suffix);
  const std::size_t trace_length = explanation.given_length;  // The analysis may append events.
  if (trace_length > 0 && trace_length < explanation.run.size()) {
    append("Extended:", fmt::format("the trace ends at event {}, where recovery is still "
                                    "possible; the later events were appended",
                                    trace_length));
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

Json explanation_to_json(const CheckTarget& target, const ExplanationReport& report) {
  Json json;
  json["status"] = report.inconclusive_reason.empty() ? "no-counterexample" : "inconclusive";
  if (report.explanation) json["status"] = "explained";
  json["property"] = report.property ? Json(target.space->property_name(*report.property)) : Json();
  json["inconclusive_reason"] = text_or_null(report.inconclusive_reason);
  if (!report.explanation) return json;
  const sim::Explanation& explanation = *report.explanation;
  json["violation_kind"] = describe_violation_kind(explanation.violation_kind).name;
  json["violation"] = report.violation;
  json["exact"] = value_or_null(explanation.exact);
  json["all_fault_sets_tried"] = explanation.cases_complete;
  json["events"] = timeline_to_json(report.run);
  json["point_of_no_return"] = point_of_no_return_to_json(report);
  json["deciding_orderings"] = map_to_vector(
      explanation.cases, [&](const auto& each) { return fault_case_to_json(report, each); });
  json["unavoidable_steps"] = map_to_vector(
      explanation.unavoidable, [&](sim::LabelId label) { return event_to_json(report, label); });
  json["nearest_safe_run"] = safe_run_to_json(report);
  return json;
}

}  // namespace slotlab::cli
