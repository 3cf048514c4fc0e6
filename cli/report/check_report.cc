#include "cli/report/check_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "cli/report/assumptions.h"
#include "sim/base/quantities.h"
#include "cli/report/verdicts.h"
#include "cli/report/wrap.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kIndent = 12;

std::string labelled(const std::string& label, const std::vector<std::string>& parts) {
  return wrapped_list(fmt::format("{:<{}}", label, kIndent), parts);
}

std::string events_text(std::uint64_t events) {
  return events == 0 ? "in the initial state" : "after " + counted(events, "event");
}

// Returns the detail printed after a verdict, such as "in all 2,691 states".
std::string meaning(const sim::PropertyResult& property, const sim::ExploreResult& result) {
  const bool sometimes = property.modality == sim::Modality::sometimes;
  const bool explains = !property.explanation.empty();
  const std::string explained = explains ? property.explanation + " " : "";
  switch (property.verdict) {
    case sim::Verdict::holds:
      if (sometimes) return explained + events_text(property.depth.value_or(0));
      return fmt::format("in all {}{}", counted(result.states, "state"),
                         explains ? ", " + property.explanation : "");
    case sim::Verdict::violated:
      if (sometimes) return fmt::format("in none of {}", counted(result.states, "state"));
      if (property.modality == sim::Modality::always) {
        return explained + events_text(property.depth.value_or(0));
      }
      return (explains ? property.explanation + "; " : "") + "this can persist forever";
    case sim::Verdict::inconclusive:
      if (explains) return property.explanation;
      return sometimes ? "not reached in the explored states" : "not violated in the explored states";
  }
  return "";
}

std::string expectation(const Subject& subject, const sim::PropertyResult& property,
                        std::size_t index) {
  if (!subject.expects_something) return "";
  if (property.verdict == subject.expected[index]) return "as expected";
  std::string word = verdict_shown(property.modality, subject.expected[index]);
  for (char& c : word) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return "EXPECTED: " + word;
}

// Estimates the unexplored states, which is possible only once the BFS levels shrink.
std::string left_text(const sim::ExploreResult& result) {
  if (!result.states_left) return "remaining states unknown (the frontier is still growing)";
  return fmt::format("up to about {} left if the frontier keeps shrinking",
                     counted(*result.states_left, "state"));
}

std::string searched_text(const sim::ExploreResult& result) {
  std::vector<std::string> parts = {counted(result.states, "state"),
                                    counted(result.transitions, "transition"),
                                    fmt::format("depth {}", result.depth)};
  if (result.rounds > 1) parts.push_back(counted(result.rounds, "round"));
  if (!result.complete) {
    parts.push_back(fmt::format("INCOMPLETE (reason: {})",
                                result.stopped_by == "interrupt" ? "Ctrl-C" : result.stopped_by));
    parts.push_back(fmt::format("{} in the frontier", counted(result.waiting, "state")));
    parts.push_back(left_text(result));
  } else if (result.bounds.empty()) {
    parts.push_back("complete");
  }
  return labelled("Explored:", parts);
}

std::string bounds_text(const sim::ExploreResult& result) {
  if (result.bounds.empty()) return "";
  std::vector<std::string> parts;
  bool any_hit = false;
  for (const sim::Bound& bound : result.bounds) {
    parts.push_back(bound.name + (bound.hit ? "*" : ""));
    any_hit = any_hit || bound.hit;
  }
  if (result.complete) parts.front().insert(0, "within ");
  std::string text = labelled(result.complete ? "Complete:" : "Bounds:", parts);
  if (any_hit) text += fmt::format("{:{}}(* bound reached: behaviour beyond it was not explored)\n", "", kIndent);
  return text;
}

// Formats the state count and fault bounds for the default, non-verbose report.
std::string brief_text(const Subject& subject, const sim::ExploreResult& result) {
  if (!result.complete) return searched_text(result);
  const std::string states = counted(result.states, "state");
  std::vector<std::string> allowed;
  for (const sim::Bound& bound : result.bounds) {
    if (bound.allows) allowed.push_back(bound.name);
  }
  const std::string faults = allowed.empty()
                                 ? "without faults"
                                 : fmt::format("with at most {}", fmt::join(allowed, ", "));
  return wrapped(fmt::format("{:<{}}", "Explored:", kIndent),
                 subject.system == nullptr
                     ? "all " + states
                     : fmt::format("all interleavings {}: {} (--verbose: bounds and "
                                   "settings)",
                                   faults, states));
}

std::string cost_text(const sim::ExploreResult& result) {
  const double rate =
      result.seconds > 0 ? static_cast<double>(result.transitions) / result.seconds : 0;
  return fmt::format("{:<{}}{}, {} transitions/s, peak memory {}\n", "Resources:", kIndent,
                     seconds_text(result.seconds), grouped(static_cast<std::uint64_t>(rate)),
                     bytes_text(result.peak_memory_bytes));
}

std::string settings_text(const Subject& subject) {
  std::vector<std::string> parts;
  for (const auto& [name, value] : subject.settings) {
    if (name == "version") continue;  // Printed with the assumptions.
    parts.push_back(value.empty() ? name : name + " " + value);
  }
  return parts.empty() ? "" : labelled("Settings:", parts);
}

}  // namespace

std::string verdicts_text(const Subject& subject, const Judgement& judgement) {
  const auto& properties = judgement.result.properties;
  std::size_t name_columns = 0;
  std::size_t verdict_columns = 0;
  for (const sim::PropertyResult& property : properties) {
    name_columns = std::max(name_columns, property.name.size());
    verdict_columns = std::max(
        verdict_columns, std::string(verdict_shown(property.modality, property.verdict)).size());
  }
  std::string text;
  for (std::size_t i = 0; i < properties.size(); ++i) {
    const sim::PropertyResult& property = properties[i];
    const std::string expected = expectation(subject, property, i);
    const std::string verdict =
        fmt::format("{:<{}}", verdict_shown(property.modality, property.verdict), verdict_columns);
    text += fmt::format("{:<{}}  {}  {}{}\n", property.name, name_columns,
                        coloured(property.verdict, verdict),
                        meaning(property, judgement.result),
                        expected.empty() ? "" : " (" + expected + ")");
  }
  return judgement.assumptions.empty() ? text
                                       : text + "\n" + format_assumptions(judgement.assumptions);
}

std::string violation_text(const Judgement& judgement) {
  const auto first = first_violated(judgement);
  if (!first) return "";
  const sim::PropertyResult& property = judgement.result.properties[*first];
  const Timeline& timeline = *judgement.timelines[*first];
  const bool violated = property.verdict == sim::Verdict::violated;
  if (timeline.events.empty()) {
    return fmt::format("{} is {} in the initial state\n", property.name,
                       violated ? "violated" : "reached");
  }
  const std::size_t stem = timeline.cycle_start.value_or(timeline.events.size());
  return fmt::format("Shortest {} for {} ({}{}):\n{}", violated ? "counterexample" : "witness",
                     property.name, counted(stem, "event"),
                     stem < timeline.events.size() ? ", then a cycle" : "", timeline_text(timeline));
}

std::string report_text(const Subject& subject, const Judgement& judgement,
                        const ReportParts& parts) {
  const sim::ExploreResult& result = judgement.result;
  std::string text = subject.title + "\n\n" + verdicts_text(subject, judgement) + "\n";
  for (const std::string& part : {parts.because, violation_text(judgement)}) {
    if (!part.empty()) text += part + "\n";
  }
  text += parts.verbose ? searched_text(result) + bounds_text(result) +
                              settings_text(subject) + cost_text(result)
                        : brief_text(subject, result);
  const auto command = [&](const char* label, const std::string& words) {
    if (!words.empty()) text += fmt::format("{:<{}}{}\n", label, kIndent, words);
  };
  command("Explain:", parts.why);
  command("Replay:", parts.again);
  command("Retry:", parts.farther);
  return text;
}

}  // namespace slotlab::cli
