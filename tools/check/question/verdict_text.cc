#include "tools/check/question/verdict_text.h"

#include <fmt/format.h>

#include <fmt/ranges.h>
#include <cmath>

#include "models/properties/violation_text.h"
#include "models/protocol/reason_text.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/check/answer/searched_run.h"
#include "tools/check/counterexample/event_clause.h"

namespace slotlab {
namespace {

std::string format_event_depth(std::uint64_t events) {
  return events == 0 ? "in the initial state" : "after " + format_count(events, "event");
}

std::string describe_property_result(const sim::PropertyResult& property,
                                     const sim::ExploreResult& result) {
  const bool sometimes = is_goal(property);  // a state to reach
  const bool has_explanation = !property.explanation.empty();
  const std::string prefix = has_explanation ? property.explanation + " " : "";
  switch (property.verdict) {
    case sim::Verdict::holds:
      if (sometimes) return prefix + format_event_depth(property.depth.value_or(0));
      return fmt::format("in all {}{}", format_count(result.states, "state"),
                         has_explanation ? ", " + property.explanation : "");
    case sim::Verdict::violated:
      if (sometimes)
        return fmt::format("not reached in any of {}", format_count(result.states, "state"));
      if (property.modality == sim::Modality::always) {
        return prefix + format_event_depth(property.depth.value_or(0));
      }
      return (has_explanation ? property.explanation + "; " : "") + "this can persist forever";
    case sim::Verdict::bounded:  // No violation within the bound, which the explanation states.
      return property.explanation;
    case sim::Verdict::inconclusive:
      if (has_explanation) return property.explanation;
      return sometimes ? "not reached in the explored states"
                       : "not violated in the explored states";
  }
  return "";
}

// A file's 'expect' section applies to the dialects that the file lists. Another release borrows it
// from the closest listed one, its `expected_dialect`. A dialect with modified rules borrows none.
bool expects_only_of_other_dialects(const CheckTarget& target) {
  if (!target.scenario || target.scenario->expects.empty()) return false;
  return !is_listed_dialect(*target.scenario, target.dialect) && target.expected_dialect.empty();
}

}  // namespace

const char* verdict_label(sim::Modality modality, sim::Verdict verdict) {
  const bool sometimes = modality == sim::Modality::sometimes;
  if (verdict == sim::Verdict::violated) return sometimes ? "UNREACHABLE" : "VIOLATED";
  return verdict == sim::Verdict::holds && sometimes ? "reached" : verdict_name(verdict);
}

const char* verdict_name(sim::Verdict verdict) {
  constexpr std::array kNames = {"holds", "violated", "inconclusive", "bounded"};
  return kNames.at(static_cast<std::size_t>(verdict));
}

std::string describe_verdict(const CheckResult& result, const sim::PropertyResult& property) {
  const CheckTarget& target = result.target();
  const bool is_violated = property.verdict == sim::Verdict::violated;
  std::string text = is_violated && !property.run && !is_goal(property)
                         ? property.explanation
                         : describe_property_result(property, result.coverage.search);
  if (property.severity) text = fmt::format("{}: {}", severity_name(*property.severity), text);
  if (!target.has_expectations) {
    if (is_violated && expects_only_of_other_dialects(target))
      text += " (not expected: the file lists other rules)";
    return text;
  }
  // The file expects a violation in `expected_dialect`, but none was found in this other release.
  const ExpectedVerdict expected =
      find_or_default(make_expectation(result.question).properties, property.name);
  if (expected.may_hold && expected.verdict == sim::Verdict::violated && !is_violated) {
    if (property.verdict == sim::Verdict::inconclusive) return text;
    return fmt::format("{} (unlike in {})", text, target.expected_dialect);
  }
  if (is_as_expected(result, property)) return text + " (as expected)";
  return fmt::format("{} (EXPECTED: {})", text, describe_expectation(result, property));
}

std::string describe_expectation(const CheckResult& result, const sim::PropertyResult& property) {
  const ExpectedVerdict expected =
      find_or_default(make_expectation(result.question).properties, property.name);
  return expected.severity ? sim::severity_name(*expected.severity)
                           : to_lower(verdict_label(property.modality, expected.verdict));
}

bool is_as_expected(const CheckResult& result, const sim::PropertyResult& property) {
  const bool is_open = property.verdict == sim::Verdict::inconclusive ||
                       contains(result.decision.undecided, property.name);
  const bool is_default_failure =
      result.coverage.has_default_checks && property.verdict == sim::Verdict::violated;
  return is_default_failure ? result.decision.is_expected
                            : !is_open && !contains(result.decision.unexpected, property.name);
}

std::string describe_bounded_search(const sim::BoundedSummary& summary) {
  std::string text = "no level complete";  // Level N has the runs with up to N delays.
  if (!summary.level_states.empty()) {
    text =
        fmt::format("all runs {} from the default schedule ({})", sim::format_delay_bound(summary),
                    format_count(summary.level_states.back(), "state"));
  }
  return summary.walks == 0 ? text : text + "; " + format_count(summary.walks, "random run");
}

std::string describe_reductions(const CheckTarget& target) {
  if (!target.obstacle.empty()) return {};
  std::vector<std::string> sentences;
  if (!target.kept_nodes.empty()) sentences.push_back(make_sentence(target.kept_nodes));
  if (!target.kept_slots.empty()) {
    sentences.push_back(
        fmt::format("{} keeps {}.", sentences.empty() ? "The search" : "It", target.kept_slots));
  }
  return join_with_spaces(sentences);
}

std::string describe_severity_search(const Coverage& result) {
  std::vector<std::string> parts;
  if (result.completed_delays()) parts.push_back(sim::format_delay_bound(*result.bounded));
  if (result.bounded && result.bounded->walks > 0) {
    parts.push_back("in " + format_count(result.bounded->walks, "walk"));
  }
  if (parts.empty()) return "no search for a worse violation was completed";
  return fmt::format("no worse violation found {}", fmt::join(parts, " or "));
}

bool is_shortest_run(const sim::PropertyResult& property) {
  if (property.found_by != sim::SearchStage::exhaustive) return false;  // Only it is breadth-first.
  // An invariant fails after `depth` events, but its run may have been extended to show the damage.
  const bool is_invariant = property.modality == sim::Modality::always;
  const bool was_extended = is_invariant && property.depth != property.run->actions.size();
  return !was_extended;
}

std::string format_procedure_stop(const ProcedureStop& stop) {
  if (stop.awaits_fault)
    return "the procedure waits for a fault" +
           (stop.step.empty() ? "" : " at step " + oper::quote_label(stop.step));
  std::string text = stop.needs_fault ? "after a fault, " : "";
  if (stop.needs_delay && !stop.needs_fault) text = "when a message is late, ";
  const char* const may_stop = stop.is_endless ? "can stay forever" : "can stop";
  text += fmt::format("the procedure {}", stop.is_in_every_run ? "stops" : may_stop);
  if (!stop.step.empty()) text += " at step " + oper::quote_label(stop.step);
  text += !stop.reply.empty() ? fmt::format(" with \"{}\"", stop.reply)
          : stop.wait.empty() ? " without the reply that it waits for"
                              : ", because " + stop.wait;
  if (stop.open_slot) text += fmt::format(", which leaves {} open", format_slots(*stop.open_slot));
  if (!stop.causes.empty()) {
    text += ". Before that poll, " + protocol::describe_reasons(stop.causes);
    text.pop_back();  // the full stop
  }
  return text;
}

std::string format_counterexample(const Example& example) {
  const sim::PropertyResult& property = example.searched->result;
  const Timeline timeline = make_example_timeline(example);
  const bool violated = property.verdict == sim::Verdict::violated;
  if (timeline.events.empty()) {
    return fmt::format("{} is {} in the initial state\n", property.name,
                       violated ? "violated" : "reached");
  }
  const std::size_t stem = timeline.cycle_start.value_or(timeline.events.size());  // before a cycle
  return fmt::format(
      "{} {} for {} ({}{}):\n{}", is_shortest_run(property) ? "Shortest" : "Shrunk",
      violated ? "counterexample" : "witness", property.name, format_count(stem, "event"),
      stem < timeline.events.size() ? ", then a cycle" : "", format_timeline(timeline));
}

std::string format_percentage(double probability, Rounding rounding) {
  SIM_ASSERT(probability >= 0 && probability <= 1);
  const double percent = 100 * probability, distance = std::min(percent, 100 - percent);
  int decimals = 0;
  double scale = 1;
  if (distance > 0 && (percent < 2 || percent > 99)) {
    for (; distance * scale < 10; scale *= 10) ++decimals;
  }
  double units = std::nearbyint(percent * scale);
  if (rounding == Rounding::down) units = std::floor(percent * scale);
  if (rounding == Rounding::up) units = std::ceil(percent * scale);
  for (double rest = units; decimals > 0 && std::fmod(rest, 10) == 0; rest /= 10) --decimals;
  return fmt::format("{:.{}f} %", units / scale, decimals);
}

std::string format_percentage(std::uint64_t count, std::uint64_t total) {
  return format_percentage(static_cast<double>(count) / static_cast<double>(total));
}

}  // namespace slotlab
