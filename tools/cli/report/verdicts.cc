// A SearchResult has the verdicts on all runs. A RunVerdict, from `show`, is about a single run.
#include "tools/cli/report/verdicts.h"

#include <fmt/ranges.h>

#include <fmt/format.h>
#include <algorithm>
#include <cmath>

#include "models/protocol/server_text.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/check/answer/need_text.h"
#include "tools/check/answer/verdict_text.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {
namespace {

std::string format_run_verdict(const RunVerdict& verdict) {
  const auto event = verdict.event.value_or(0);  // The first that violates or reaches it.
  const std::string when =
      event == 0 ? "in the initial state" : fmt::format("after event {}", event);
  const std::string detail = verdict.explanation.empty() ? "" : ": " + verdict.explanation;
  if (!verdict.unknown.empty()) return "unknown: " + verdict.unknown;
  switch (verdict.modality) {
    case sim::Modality::always:
      return verdict.event ? red("VIOLATED") + " " + when + detail : "not violated in this run";
    case sim::Modality::sometimes:
      return verdict.event ? green("reached") + " " + when : "not reached in this run";
    case sim::Modality::eventually_always:
      if (verdict.violated) return red("VIOLATED") + ": the run repeats forever" + detail;
      return verdict.holds_at_end ? "true at the end" : "false at the end" + detail;
    case sim::Modality::leads_to:
      return "not evaluated on a single run";
  }
  return "";
}

std::string colour_by_verdict(sim::Verdict verdict, std::string_view text) {
  if (verdict == sim::Verdict::holds) return green(text);
  return verdict == sim::Verdict::violated ? red(text) : yellow(text);
}

// Converts the result of a check to a CommandReport. docs/reference/formats.md defines the JSON
// keys.

const char* search_stage_name(sim::SearchStage stage) {
  if (stage == sim::SearchStage::exhaustive) return "exhaustive";
  return stage == sim::SearchStage::level ? "level" : "walk";
}

Json needs_to_json(const std::optional<std::vector<Need>>& needs) {
  if (!needs) return {};
  return map_to_vector(*needs, [](const Need& need) {
    return Json{{"kind", need_kind_name(need.kind)}, {"subject", need_subject_name(need.subject)},
                {"from", text_or_null(need.from)},   {"to", need.to},
                {"since", text_or_null(need.since)}, {"until", text_or_null(need.until)},
                {"least_us", need.least.us},         {"enough_us", need.enough.us},
                {"text", describe_need(need)}};
  });
}

Json bounded_search_to_json(const SearchResult& result) {
  if (!result.bounded) return Json();
  return {{"requested_delays", value_or_null(result.max_delays)},
          {"completed_delays", value_or_null(result.completed_delays())},
          {"level_states", result.bounded->level_states},
          {"walks", result.bounded->walks}};
}

Json property_result_to_json(const CheckTarget& target, const SearchResult& result,
                             std::size_t index) {
  const sim::PropertyResult& property = result.search.properties[index];
  Json json;
  json["name"] = property.name;
  json["modality"] = sim::modality_name(property.modality);
  json["verdict"] = verdict_name(property.verdict);
  json["expected"] = target.has_expectations ? Json(verdict_name(target.expected[index])) : Json();
  const bool expects_severity = target.has_expectations && target.expected_severity[index];
  json["expected_severity"] = expects_severity ? Json(describe_expectation(target, index)) : Json();
  // Only a finished exhaustive search counts the states that decide the verdict.
  const bool is_counted = property.verdict != sim::Verdict::inconclusive &&
                          property.verdict != sim::Verdict::bounded &&
                          property.found_by == sim::SearchStage::exhaustive;
  json["states"] = is_counted ? Json(property.states) : Json();
  json["found_by"] = property.run ? Json(search_stage_name(property.found_by)) : Json();
  json["depth"] = value_or_null(property.depth);
  json["explanation"] = property.explanation;
  const std::optional<Finding>& violation = result.violations[index];
  const bool may_be_worse = violation && property.severity != sim::Severity::permanent;
  json["severity"] = violation ? Json(severity_name(*property.severity)) : Json();
  json["severity_search"] = may_be_worse ? Json(describe_severity_search(result)) : Json();
  json["outcome"] = violation ? Json(violation->reason) : Json();
  json["cause"] = violation ? text_or_null(join_with_spaces(violation->list_causes())) : Json();
  json["headline"] = violation ? Json(violation->headline) : Json();
  json["extent"] = violation ? extent_to_json(violation->outcome) : Json();
  json["chain"] = violation ? Json::array() : Json();
  for (std::size_t i = 0; violation && i < violation->chain.size(); ++i) {
    const auto& [event, row, node, kind, text, epoch_nodes] = violation->chain[i];
    json["chain"].push_back(
        {{"event", event}, {"row", row}, {"node", node}, {"reason", kind}, {"text", text}});
  }
  json["mechanism"] = violation ? text_or_null(violation->mechanism) : Json();
  json["finding"] = violation ? value_or_null(violation->entry) : Json();  // in docs/findings.md
  json["needs"] = violation ? needs_to_json(violation->needs) : Json();
  // An origin has the fewest delays that a run needs, and its order of config epochs and node IDs.
  const bool has_origin = property.run && !result.origins.empty();
  json["min_delays"] = has_origin && violation ? Json(result.origins[index].delays) : Json();
  json["order"] = has_origin ? text_or_null(result.origins[index].order_text) : Json();
  const auto& timeline = result.timelines[index];
  json["trace"] = timeline ? Json(format_event_labels(*timeline)) : Json();
  json["cycle_start"] = timeline ? value_or_null(timeline->cycle_start) : Json();
  return json;
}

double round_to_microseconds(double seconds) { return std::round(seconds * 1e6) / 1e6; }

// Adds a finding if the property is violated, or if it holds although a violation is expected.
void add_property_finding(const CheckTarget& target, const SearchResult& result, std::size_t index,
                          CommandReport& report) {
  const sim::PropertyResult& property = result.search.properties[index];
  // An unreached `sometimes` property is a violation for a scenario, but not a textbook model.
  const bool is_violated =
      property.verdict == sim::Verdict::violated && (!target.is_textbook() || !is_goal(property));
  if (!is_violated && !result.unexpected[index]) return;
  const std::optional<Finding>& violation = result.violations[index];
  report.findings.push_back(
      {.property = property.name,
       .severity = property.severity,
       .outcome = violation ? violation->headline : describe_verdict(target, result, index),
       .cause = violation ? join_with_spaces(violation->list_causes()) : "",
       .details = {{"expected", meets_expectation(target, result, index)}}});
}

// Lists the property as unchecked if it has no verdict, or if the search ended before it could
// confirm the expected one, such as a violation that needs more delays.
void add_if_undecided(const CheckTarget& target, const SearchResult& result, std::size_t index,
                      CommandReport& report) {
  const sim::PropertyResult& property = result.search.properties[index];
  const bool is_unconfirmed =
      result.status == AnalysisStatus::inconclusive && !meets_expectation(target, result, index);
  if (property.verdict != sim::Verdict::inconclusive && !is_unconfirmed) return;
  // What the model omits leaves every property without a run open. summarize_check() lists it once.
  if (!result.describe_unmodelled().empty() && !property.run) return;
  report.unchecked.push_back(fmt::format("{} is {}: {}", property.name,
                                         verdict_name(property.verdict),
                                         describe_verdict(target, result, index)));
}

}  // namespace

std::string format_verdict_table(const CheckTarget& target, const SearchResult& result) {
  std::vector<TableRow> rows;
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    const sim::PropertyResult& property = result.search.properties[i];
    const char* const label = verdict_label(property.modality, property.verdict);
    rows.push_back({property.name, colour_by_verdict(property.verdict, label),
                    describe_verdict(target, result, i)});
  }
  return format_table(rows);
}

std::string format_severity_search(const SearchResult& result) {
  std::vector<std::string> names;
  for (const sim::PropertyResult& property : result.search.properties) {
    if (property.severity && property.severity != sim::Severity::permanent) {
      names.push_back(property.name);
    }
  }
  if (names.empty()) return "";
  return format_labelled_paragraph(
      "Severity:", fmt::format("{}: {}", fmt::join(names, ", "), describe_severity_search(result)));
}

std::string format_verdicts(const CheckTarget& target, const SearchResult& result) {
  std::string text = format_verdict_table(target, result);
  // Say what the model ignores, unless the table does so in the row of a property without a run.
  const auto has_run = [](const sim::PropertyResult& property) { return property.run.has_value(); };
  if (!result.ignored_input.empty() && std::ranges::all_of(result.search.properties, has_run)) {
    text += "\n" + wrap_text("INCONCLUSIVE: ", result.ignored_input);
  }
  if (result.assumptions.empty()) return text;
  return text + "\n" + format_severity_search(result) + format_assumptions(result.assumptions);
}

Json run_verdict_to_json(const RunVerdict& verdict) {
  return {{"name", verdict.name},
          {"modality", sim::modality_name(verdict.modality)},
          {"violated", verdict.violated},
          {"severity", severity_or_null(verdict.severity)},
          {"event", value_or_null(verdict.event)},
          {"holds_at_end", verdict.holds_at_end},
          {"explanation", verdict.explanation}};
}

std::string format_run_verdicts(const std::vector<RunVerdict>& verdicts) {
  std::vector<TableRow> rows;
  for (const RunVerdict& verdict : verdicts) {
    std::string text = format_run_verdict(verdict);
    if (verdict.severity) text += fmt::format(" ({})", severity_name(*verdict.severity));
    rows.push_back({verdict.name, text});
  }
  return format_table(rows);
}

Json extent_to_json(const Outcome& outcome) {
  using properties::SlotKeys;
  return {{"outcome", outcome_name(outcome.kind())},
          {"slots_without_owner", count_slots(outcome.unowned_slots)},
          {"slots_down", count_slots(outcome.list_down_slots())},
          {"slots_lost", count_slots(outcome.lost_slots)},
          {"keys_lost", outcome.count(&SlotKeys::lost)},
          {"keys_unreadable", outcome.count_unreadable_keys()},
          {"writes_lost", outcome.count(&SlotKeys::lost_writes)}};
}

Json finding_to_json(const Finding& finding) {
  constexpr std::array kSources = {"search", "timed-run", "random-run"};
  const auto line_to_json = [](const StoryLine& line) {
    return Json{{"at_us", line.time ? Json(line.time->us) : Json()}, {"text", line.text}};
  };
  const bool has_extent = finding.source != Finding::Source::random_run;
  return {{"source", kSources.at(static_cast<std::size_t>(finding.source))},
          {"server", text_or_null(finding.server)},
          {"property", text_or_null(finding.violation.property)},
          {"failure", finding.is_failure},
          {"outcome", outcome_name(finding.worst_kind())},
          {"damage", finding.headline},
          {"extent", has_extent ? extent_to_json(finding.outcome) : Json()},
          {"runs", finding.runs},
          {"seed", value_or_null(finding.seed)},
          {"needs", needs_to_json(finding.needs)},
          {"story", map_to_vector(finding.story, line_to_json)}};
}

Json sizes_to_json(const AnswerScope& scope) {
  std::vector sizes = {scope.masters, scope.other_masters};
  std::erase(sizes, 0u);
  return sizes;
}

CommandReport summarize_check(const CheckTarget& target, const SearchResult& result) {
  const sim::ExploreResult& search = result.search;
  CommandReport report = make_target_report(target, kCheckFormat, result.status);
  report.assumptions = result.assumptions;
  const std::string& omission = result.describe_unmodelled();
  if (!omission.empty()) report.unchecked.push_back(omission);
  Json& json = report.details;
  json["answer"] = answer_name(result.answer);
  json["verdict"] = verdict_name(result.verdict);
  json["procedure_stop"] =  // where an operator can get stuck
      result.stop ? Json{{"step", result.stop->step}, {"reply", result.stop->reply}} : Json();
  json["as_expected"] =
      target.has_expectations ? Json(result.status == AnalysisStatus::passed) : Json();
  json["properties"] = Json::array();
  for (std::size_t i = 0; i < search.properties.size(); ++i) {
    add_property_finding(target, result, i, report);
    add_if_undecided(target, result, i, report);
    json["properties"].push_back(property_result_to_json(target, result, i));
  }
  json["tolerated"] = map_to_vector(result.tolerated, tolerated_to_json);
  json["bounded"] = bounded_search_to_json(result);
  json["states"] = search.states;
  json["transitions"] = search.transitions;
  json["states_generated"] = search.transitions + target.space->initial().size();
  json["depth"] = search.depth;
  json["levels"] = search.states > 0 ? search.depth + 1 : 0;
  json["rounds"] = search.rounds;
  json["complete"] = search.complete;
  json["stopped_by"] = search.stopped_by ? Json(sim::to_text(*search.stopped_by)) : Json();
  json["frontier_size"] = search.frontier_size;
  json["states_left_estimate"] = value_or_null(search.estimated_states_left);
  json["bounds_hit"] = Json::array();
  json["bounds"] = Json::array();
  for (const sim::Bound& bound : search.bounds) {
    if (bound.hit) json["bounds_hit"].push_back(bound.name);
    json["bounds"].push_back({{"name", bound.name}, {"hit", bound.hit}});
  }
  json["masters"] = sizes_to_json(result.scope);
  json["needs_refusal"] = result.scope.needs_refusal;
  json["pruned_nodes"] = target.pruned_nodes;
  json["settings"] = Json::object();
  for (const auto& [name, value] : target.settings) json["settings"][name] = value;
  json["statistics"] = Json::object();
  for (const auto& each : search.statistics) json["statistics"][each.name] = each.value;
  json["collision_probability"] = search.collision_probability;
  const auto reported = find_reported_property(result);
  json["trace"] = reported ? Json(format_event_labels(*result.timelines[*reported])) : Json();
  json["seconds"] = round_to_microseconds(search.seconds);
  json["cpu_seconds"] = round_to_microseconds(search.cpu_seconds);
  json["peak_memory_bytes"] = search.peak_memory_bytes;
  json["visited_bytes"] = search.visited_bytes;
  json["states_bytes"] = search.states_bytes;
  json["tables_bytes"] = search.tables_bytes;
  json["sent_bytes"] = search.sent_bytes;
  return report;
}

}  // namespace slotlab::cli
