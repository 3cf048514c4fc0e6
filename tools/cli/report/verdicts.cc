// A CheckResult has the verdicts on all runs. A RunVerdict, from `show`, is about a single run.
#include "tools/cli/report/verdicts.h"

#include <fmt/ranges.h>

#include <fmt/format.h>
#include <algorithm>
#include <cmath>

#include "models/protocol/server_text.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/check/answer/searched_run.h"
#include "tools/check/question/verdict_text.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/ending_table.h"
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
      return verdict.event ? red("VIOLATED") + " " + when + detail : "not violated by these events";
    case sim::Modality::sometimes:
      return verdict.event ? green("reached") + " " + when : "not reached by these events";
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

const char* search_stage_name(sim::SearchStage stage) {
  if (stage == sim::SearchStage::exhaustive) return "exhaustive";
  return stage == sim::SearchStage::level ? "level" : "walk";
}

Json bounded_search_to_json(const Coverage& result) {
  if (!result.bounded) return Json();
  return {{"requested_delays", value_or_null(result.max_delays)},
          {"completed_delays", value_or_null(result.completed_delays())},
          {"level_states", result.bounded->level_states},
          {"walks", result.bounded->walks}};
}

double round_to_microseconds(double seconds) { return std::round(seconds * 1e6) / 1e6; }

}  // namespace

std::string format_verdict_table(const CheckResult& check) {
  return format_table(map_to_vector(check.verdicts(), [&](const sim::PropertyResult& each) {
    return TableRow{each.name,
                    colour_by_verdict(each.verdict, verdict_label(each.modality, each.verdict)),
                    describe_verdict(check, each)};
  }));
}

std::string format_severity_search(const CheckResult& check) {
  std::vector<std::string> names;
  for (const sim::PropertyResult& property : check.verdicts()) {
    if (property.severity && property.severity != sim::Severity::permanent)
      names.push_back(property.name);
  }
  if (names.empty()) return "";
  return format_labelled_paragraph(
      "Severity:",
      fmt::format("{}: {}", fmt::join(names, ", "), describe_severity_search(check.coverage)));
}

std::string format_verdicts(const CheckResult& check) {
  const std::string text = format_verdict_table(check);
  if (check.coverage.assumptions.empty()) return text;
  return text + "\n" + format_severity_search(check) +
         format_assumptions(check.coverage.assumptions);
}

Json verdict_to_json(const CheckResult& check, const sim::PropertyResult& property) {
  const Expectation expectation = make_expectation(check.question);
  const ExpectedVerdict expected = find_or_default(expectation.properties, property.name);
  const Example* const example = check.find_run(property.name);
  // Only a finished exhaustive search counts the states that decide the verdict.
  const bool is_counted =
      property.found_by == sim::SearchStage::exhaustive &&
      (property.verdict == sim::Verdict::holds ||
       (property.verdict == sim::Verdict::violated && (property.run || is_goal(property))));
  const bool may_be_worse = property.severity && property.severity != sim::Severity::permanent;
  Json json = {
      {"name", property.name},
      {"modality", sim::modality_name(property.modality)},
      {"verdict", verdict_name(property.verdict)},
      {"expected", expectation.is_stated ? Json(verdict_name(expected.verdict)) : Json()},
      {"expected_severity", severity_or_null(expected.severity)},
      {"states", is_counted ? Json(property.states) : Json()},
      {"found_by", property.run ? Json(search_stage_name(property.found_by)) : Json()},
      {"depth", value_or_null(property.depth)},
      {"explanation", property.explanation},
      {"severity", severity_or_null(property.severity)},
      {"severity_search", may_be_worse ? Json(describe_severity_search(check.coverage)) : Json()}};
  for (const char* key : {"outcome", "cause", "headline", "extent", "chain", "mechanism", "finding",
                          "needs", "min_delays", "order", "trace", "cycle_start"})
    json[key] = nullptr;
  if (example == nullptr) return json;
  const Timeline timeline = make_example_timeline(*example);
  json.update({{"order", text_or_null(example->searched->order_text)},
               {"trace", format_event_labels(timeline)},
               {"cycle_start", value_or_null(timeline.cycle_start)}});
  if (!example->searched->result.severity) return json;
  const Finding& finding = example->finding;
  const auto link_to_json = [](const Finding::Link& link) {
    return Json{
        {"event", link.event}, {"node", link.node}, {"reason", link.kind}, {"text", link.text}};
  };
  json.update({{"outcome", finding.reason},
               {"cause", text_or_null(join_with_spaces(finding.list_causes()))},
               {"headline", finding.headline},
               {"extent", extent_to_json(finding.outcome)},
               {"chain", map_to_vector(finding.chain, link_to_json)},
               {"mechanism", text_or_null(finding.mechanism)},
               {"finding", value_or_null(finding.entry)},  // in docs/findings.md
               {"needs", needs_to_json(finding.needs)},
               {"min_delays", example->searched->delays}});
  return json;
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

Json sizes_to_json(const AnswerScope& scope) {
  std::vector sizes = {scope.masters, scope.other_masters};
  std::erase(sizes, 0u);
  return sizes;
}

Json search_to_json(const CheckResult& check) {
  const CheckTarget& target = check.target();
  const Coverage& result = check.coverage;
  const sim::ExploreResult& search = result.search;
  Json json;
  sim::Verdict worst =
      target.is_whole() && !result.has_unproved_ends ? sim::Verdict::holds : sim::Verdict::bounded;
  for (const sim::Verdict each :
       {sim::Verdict::bounded, sim::Verdict::inconclusive, sim::Verdict::violated}) {
    for (const sim::PropertyResult& property : list_verdicts(check.endings, result)) {
      if (property.verdict == each && !(target.is_textbook() && is_goal(property))) worst = each;
    }
  }
  json["verdict"] = verdict_name(worst);
  json["procedure_stop"] =  // where an operator can get stuck
      result.stop ? Json{{"step", result.stop->step}, {"reply", result.stop->reply}} : Json();
  json["properties"] =
      map_to_vector(check.verdicts(), std::bind_front(verdict_to_json, std::cref(check)));
  json["tolerated"] = map_to_vector(check.tolerated, tolerated_to_json);
  json["bounded"] = bounded_search_to_json(result);
  json["states"] = search.states;
  json["transitions"] = search.transitions;
  json["states_generated"] =
      search.states == 0 ? 0 : search.transitions + target.space->initial().size();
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
  const Example* const reported =
      check.question.property || check.question.goal
          ? check.find_run(check.question.property.value_or(search.properties.front().name))
          : check.find_searched_failure();
  json["trace"] = reported ? Json(format_event_labels(make_example_timeline(*reported))) : Json();
  json["seconds"] = round_to_microseconds(search.seconds);
  json["cpu_seconds"] = round_to_microseconds(search.cpu_seconds);
  json["peak_memory_bytes"] = search.peak_memory_bytes;
  json["visited_bytes"] = search.visited_bytes;
  json["states_bytes"] = search.states_bytes;
  json["tables_bytes"] = search.tables_bytes;
  json["sent_bytes"] = search.sent_bytes;
  return json;
}

}  // namespace slotlab::cli
