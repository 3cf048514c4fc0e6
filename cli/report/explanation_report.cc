// Text and JSON formatting of explanations.
#include "cli/report/explanation_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "cli/report/assumptions.h"
#include "models/analysis/explain/event_clause.h"
#include "sim/base/quantities.h"
#include "cli/report/wrap.h"
#include "models/analysis/check/check.h"

namespace slotlab::cli {
namespace {

constexpr std::ptrdiff_t kOrderingsMax = 2;  // Longer conditions are too hard to read.

std::string paragraph(const std::string& label, const std::string& words) {
  return wrapped(fmt::format("{:<12}", label), words);
}

struct Teller {
  const ExplanationReport& explained;

  std::string clause(sim::Label label) const {
    return cli::clause(explained.graph.sentences[label], explained.graph.kind[label]);
  }
  std::string command(sim::Label label) const {
    return clause_with_command(explained.graph.sentences[label], explained.graph.kind[label]);
  }
  sim::Label label_at(const std::vector<std::uint32_t>& run, std::size_t event) const {
    return explained.graph.label[run[event]];
  }
  std::string ordering(const sim::Ordering& o) const {
    if (o.after == sim::kNoLabel) return clause(o.before);
    return fmt::format("{} before {}", clause(o.before), clause(o.after));
  }
};

// Names an event of the safe run that avoids the violation. Prefers the first view-changing event
// at the receiver of the decisive event, and falls back to the first one at any actor.
std::string instead_text(const ExplanationReport& explained, const Teller& tell) {
  const sim::Explanation& why = *explained.why;
  if (!why.safe_run) return "";
  const std::size_t fork = why.no_return - 1;
  const std::string& actor = explained.run.events[fork].sentence.to;
  std::optional<std::size_t> first;
  for (std::size_t i = fork; i < why.safe_run->size(); ++i) {
    const TimelineEvent& event = explained.safe_run.events[i];
    if (change_lines(event).empty()) continue;
    if (!first || (event.sentence.to == actor && !actor.empty())) first = i;
    if (event.sentence.to == actor) break;
  }
  return first ? ", for example if " + tell.command(tell.label_at(*why.safe_run, *first)) : "";
}

std::string no_return_text(const ExplanationReport& explained, const Teller& tell) {
  const sim::Explanation& why = *explained.why;
  if (why.no_return == 0) return "the initial state: no run is safe";
  std::string text = fmt::format("event {}: {}", why.no_return,
                                 tell.command(tell.label_at(why.run, why.no_return - 1)));
  text += "; before it, the violation is avoidable" + instead_text(explained, tell);
  if (!why.is_final) text += "; after it, only a further fault could make the run safe";
  return text;
}

std::string first_text(const ExplanationReport& explained) {
  const sim::Explanation& why = *explained.why;
  if (why.question == sim::Question::at_any_moment || !why.first_without) return "";
  if (*why.first_without >= why.no_return) return "";
  const std::string when = *why.first_without == 0
                               ? std::string("in the initial state")
                               : fmt::format("after event {}", *why.first_without);
  return fmt::format("{} {}, but recovery is still possible", explained.what, when);
}

std::string safe_text(const ExplanationReport& explained, const Teller& tell) {
  const sim::Explanation& why = *explained.why;
  if (!why.safe_run) return "none";
  const std::size_t at = why.no_return - 1;
  if (why.safe_run->size() <= at) {
    return fmt::format("identical up to event {}, where it ends", at);
  }
  std::string text = fmt::format("identical up to event {}, then", at);
  for (std::size_t i = at; i < why.safe_run->size(); ++i) {
    text += fmt::format("{} {}", i == at ? "" : ";", tell.clause(tell.label_at(*why.safe_run, i)));
  }
  return text;
}

Json label_json(const Teller& tell, sim::Label label) {
  return {{"event", tell.explained.graph.sentences[label].text()}, {"text", tell.clause(label)}};
}

Json orderings_json(const Teller& tell, const std::vector<sim::Ordering>& orderings) {
  Json json = Json::array();
  for (const sim::Ordering& each : orderings) {
    json.push_back({{"before", tell.explained.graph.sentences[each.before].text()},
                    {"after", each.after == sim::kNoLabel
                                  ? Json()
                                  : Json(tell.explained.graph.sentences[each.after].text())},
                    {"text", tell.ordering(each)}});
  }
  return json;
}

Json cases_json(const ExplanationReport& explained, const Teller& tell) {
  Json json = Json::array();
  for (const sim::FaultCase& one : explained.why->cases) {
    Json faults = Json::array();
    for (const sim::Label fault : one.faults) {
      faults.push_back(explained.graph.sentences[fault].text());
    }
    json.push_back({{"faults", faults},
                    {"exact", one.exact},
                    {"orderings", orderings_json(tell, one.orderings)},
                    {"also_in_every_violating_run", orderings_json(tell, one.around)},
                    {"individually_decisive", orderings_json(tell, one.single)},
                    {"text", case_text(explained, one)}});
  }
  return json;
}

Json no_return_json(const ExplanationReport& explained, const Teller& tell) {
  const sim::Explanation& why = *explained.why;
  Json json;
  json["event"] = why.no_return;
  json["label"] =
      why.no_return == 0
          ? Json()
          : Json(explained.graph.sentences[tell.label_at(why.run, why.no_return - 1)].text());
  json["text"] = no_return_text(explained, tell);
  return json;
}

Json safe_json(const ExplanationReport& explained, const Teller& tell) {
  const sim::Explanation& why = *explained.why;
  if (!why.safe_run) return Json();
  const std::size_t at = why.no_return - 1;
  Json json;
  json["first_difference"] = why.no_return;
  json["instead_of"] = label_json(tell, tell.label_at(why.run, at));
  json["alternative"] =
      why.safe_run->size() > at ? label_json(tell, tell.label_at(*why.safe_run, at)) : Json();
  json["text"] = safe_text(explained, tell);
  json["events"] = timeline_json(explained.safe_run);
  return json;
}

const char* question_word(sim::Question question) {
  switch (question) {
    case sim::Question::for_good:
      return "permanent";
    case sim::Question::at_any_moment:
      return "any-state";
    case sim::Question::staying:
      return "fair-cycle";
  }
  return "";
}

std::string head(const Subject& subject) {
  return fmt::format("{}{}\n", subject.title,
                     subject.dialect.empty() ? "" : ", " + subject.dialect);
}

std::string searched_text(const ExplanationReport& explained) {
  std::vector<std::string> bounds;
  for (const sim::Bound& bound : explained.search.bounds) bounds.push_back(bound.name);
  std::string text =
      fmt::format("all complete runs through {}, {}", counted(explained.search.states, "state"),
                  counted(explained.search.transitions, "transition"));
  if (!bounds.empty()) text += fmt::format(", within {}", fmt::join(bounds, ", "));
  return text;
}

// For example "slot 7 has no owner (permanent)".
std::string violation_clause(const ExplanationReport& explained) {
  switch (explained.why->question) {
    case sim::Question::for_good:
      return explained.what + " (permanent)";
    case sim::Question::at_any_moment:
      return explained.what + " in a reachable state";
    case sim::Question::staying:
      return explained.what + " (can persist forever)";
  }
  return explained.what;
}

// Formats the necessary and sufficient condition for the violation. Returns an empty string if no
// concise condition is known.
std::string exactly_text(const ExplanationReport& explained) {
  const sim::Explanation& why = *explained.why;
  const bool each = std::all_of(why.cases.begin(), why.cases.end(), [](const sim::FaultCase& one) {
    const auto is_fault = [&](sim::Label label) {
      return std::find(one.faults.begin(), one.faults.end(), label) != one.faults.end();
    };
    const auto others = std::count_if(
        one.orderings.begin(), one.orderings.end(),
        [&](const sim::Ordering& o) { return !is_fault(o.before) && !is_fault(o.after); });
    return one.exact && !(one.faults.empty() && one.orderings.empty()) && others <= kOrderingsMax;
  });
  if (!each) return "";
  const bool all = why.exact.value_or(why.cases.size() == 1);
  std::string text = all ? "violated exactly when" : "without other faults, violated exactly when";
  for (std::size_t i = 0; i < why.cases.size(); ++i) {
    text += fmt::format("{}{}", i == 0 ? "\n" : "\nor ", case_text(explained, why.cases[i]));
  }
  return text;
}

}  // namespace

std::string answer_text(const ExplanationReport& explained) {
  return fmt::format("{}, because {}", violation_clause(explained), explained.cause.text);
}

std::string case_text(const ExplanationReport& explained, const sim::FaultCase& one) {
  const Teller tell{explained};
  std::vector<sim::Ordering> all = one.orderings;
  all.insert(all.end(), one.around.begin(), one.around.end());
  std::vector<std::string> parts;
  for (const sim::Label fault : one.faults) {
    std::string text = tell.clause(fault);
    std::vector<std::string> sides;
    for (const sim::Ordering& o : all) {
      if (o.after == fault) sides.push_back("after " + tell.clause(o.before));
    }
    for (const sim::Ordering& o : all) {
      if (o.before == fault && o.after != sim::kNoLabel)
        sides.push_back("before " + tell.clause(o.after));
    }
    parts.push_back(sides.empty() ? text : fmt::format("{} {}", text, fmt::join(sides, " and ")));
  }
  const auto is_fault = [&](sim::Label label) {
    return std::find(one.faults.begin(), one.faults.end(), label) != one.faults.end();
  };
  for (const sim::Ordering& o : all) {
    if (!is_fault(o.before) && (o.after == sim::kNoLabel || !is_fault(o.after)))
      parts.push_back(tell.ordering(o));
  }
  if (parts.empty()) parts.push_back("any interleaving: no run is safe");
  return fmt::format("{}{}", fmt::join(parts, ", and "), one.exact ? "" : " *");
}

std::string because_text(const Subject& subject, const ExplanationReport& explained) {
  std::string text = paragraph("Cause:", explained.cause.text);
  if (!explained.remedy.empty()) text += paragraph("Suggestion:", explained.remedy);
  std::vector<std::string> places;
  for (const auto& [step, line] : explained.steps) {
    places.push_back(fmt::format("{}:{} step {}", subject.name, line, step));
  }
  return places.empty() ? text : text + wrapped_list(fmt::format("{:<12}", "Location:"), places);
}

std::string explanation_text(const Subject& subject, const ExplanationReport& explained) {
  std::string text = head(subject);
  if (!explained.gave_up.empty()) {
    return text + fmt::format("\nNo explanation: {}{}\n", explained.gave_up,
                              explained.search.complete
                                  ? ""
                                  : "; raise --max-states or --max-memory");
  }
  if (!explained.property || !explained.why) {
    return text +
           fmt::format("\nNothing to explain: {} in {}\n",
                       explained.property
                           ? fmt::format("'{}' is not violated",
                                         subject.space->property_name(*explained.property))
                           : std::string("no property is violated"),
                       counted(explained.search.states, "state")) +
           format_assumptions(subject.assumptions);
  }
  const Teller tell{explained};
  const sim::Explanation& why = *explained.why;
  text += fmt::format("{}: {}\n", subject.space->property_name(*explained.property),
                      violation_clause(explained));
  text += because_text(subject, explained);
  text += fmt::format("\n{}\n", timeline_text(explained.run));
  if (why.given > 0 && why.given < why.run.size()) {
    text += paragraph("Extended:", fmt::format("events from {} on were appended, because recovery is "
                                           "still possible at the end of the trace",
                                           why.given + 1));
  }
  if (const std::string first = first_text(explained); !first.empty()) {
    text += paragraph("Onset:", first);
  }
  text += paragraph("Trigger:", no_return_text(explained, tell));
  if (const std::string when = exactly_text(explained); !when.empty()) {
    text += paragraph("Condition:", when);
  }
  return text + paragraph("Explored:", searched_text(explained)) +
         format_assumptions(subject.assumptions);
}

Json explanation_json(const Subject& subject, const ExplanationReport& explained) {
  Json json = json_about(subject, "slotlab-explain/2");
  json["property"] =
      explained.property ? Json(subject.space->property_name(*explained.property)) : Json();
  json["inconclusive_reason"] = explained.gave_up.empty() ? Json() : Json(explained.gave_up);
  json["assumptions"] = assumptions_to_json(subject.assumptions);
  json["states"] = explained.search.states;
  json["transitions"] = explained.search.transitions;
  if (!explained.why) {
    for (const char* key : {"violation_kind", "violation", "summary", "events", "point_of_no_return",
                            "deciding_orderings", "unavoidable_steps", "nearest_safe_run"}) {
      json[key] = Json();
    }
    return json;
  }
  const Teller tell{explained};
  const sim::Explanation& why = *explained.why;
  json["violation_kind"] = question_word(why.question);
  json["violation"] = explained.what;
  json["summary"] = answer_text(explained);
  json["cause"] = explained.cause.text;
  json["suggestion"] = explained.remedy.empty() ? Json() : Json(explained.remedy);
  json["steps"] = Json::array();
  for (const auto& [step, line] : explained.steps) {
    json["steps"].push_back({{"step", step}, {"line", line}});
  }
  json["exact"] = why.exact ? Json(*why.exact) : Json();
  json["all_fault_sets_tried"] = why.cases_complete;
  json["events"] = timeline_json(explained.run);
  json["point_of_no_return"] = no_return_json(explained, tell);
  json["deciding_orderings"] = cases_json(explained, tell);
  json["unavoidable_steps"] = Json::array();
  for (const sim::Label label : why.unavoidable) {
    json["unavoidable_steps"].push_back(label_json(tell, label));
  }
  json["nearest_safe_run"] = safe_json(explained, tell);
  return json;
}

}  // namespace slotlab::cli
