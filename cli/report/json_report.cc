#include "cli/report/json_report.h"

#include <cmath>

#include "cli/report/assumptions.h"

namespace slotlab::cli {
namespace {

Json property_json(const Subject& subject, const Judgement& judgement, std::size_t index) {
  const sim::PropertyResult& property = judgement.result.properties[index];
  Json json;
  json["name"] = property.name;
  json["modality"] = modality_word(property.modality);
  json["verdict"] = verdict_word(property.verdict);
  json["expected"] =
      subject.expects_something ? Json(verdict_word(subject.expected[index])) : Json();
  const bool open = property.verdict == sim::Verdict::inconclusive;
  json["states"] = open ? Json() : Json(property.states);
  json["depth"] = property.depth ? Json(*property.depth) : Json();
  json["explanation"] = property.explanation;
  json["trace"] =
      judgement.timelines[index] ? Json(sentences(*judgement.timelines[index])) : Json();
  const bool lasso = judgement.timelines[index] && judgement.timelines[index]->cycle_start;
  json["cycle_start"] = lasso ? Json(*judgement.timelines[index]->cycle_start) : Json();
  return json;
}

double rounded(double seconds) { return std::round(seconds * 1e6) / 1e6; }

}  // namespace

Json timeline_json(const Timeline& timeline) {
  Json events = Json::array();
  for (const TimelineEvent& event : timeline.events) {
    Json json;
    if (event.at) json["at_us"] = event.at->us;
    json["text"] = event.sentence.text();
    if (!event.gained.empty()) json["gained"] = sim::told(event.gained);
    if (!event.lost.empty()) json["lost"] = sim::told(event.lost);
    if (!event.notes.empty()) json["notes"] = event.notes;
    for (const auto& reply : event.replies) json["replies"].push_back(reply_text(reply));
    events.push_back(std::move(json));
  }
  return events;
}

Json json_about(const Subject& subject, const char* format) {
  return {{"format", format},
          {"target", subject.name},
          {"title", subject.title},
          {"dialect", subject.dialect.empty() ? Json() : Json(subject.dialect)}};
}

Json check_json(const Subject& subject, const Judgement& judgement) {
  const sim::ExploreResult& result = judgement.result;
  Json json = json_about(subject, "slotlab-check/3");
  json["verdict"] = verdict_word(judgement.verdict);
  json["as_expected"] = judgement.as_expected ? Json(*judgement.as_expected) : Json();
  json["properties"] = Json::array();
  for (std::size_t i = 0; i < result.properties.size(); ++i) {
    json["properties"].push_back(property_json(subject, judgement, i));
  }
  json["assumptions"] = assumptions_to_json(judgement.assumptions);
  json["states"] = result.states;
  json["transitions"] = result.transitions;
  json["states_generated"] = result.transitions + judgement.initial_states;
  json["depth"] = result.depth;
  json["levels"] = result.states > 0 ? result.depth + 1 : 0;
  json["rounds"] = result.rounds;
  json["complete"] = result.complete;
  json["stopped_by"] = result.stopped_by.empty() ? Json() : Json(result.stopped_by);
  json["frontier_size"] = result.waiting;
  json["states_left_estimate"] = result.states_left ? Json(*result.states_left) : Json();
  json["bounds_hit"] = Json::array();
  json["bounds"] = Json::array();
  for (const sim::Bound& bound : result.bounds) {
    if (bound.hit) json["bounds_hit"].push_back(bound.name);
    json["bounds"].push_back({{"name", bound.name}, {"hit", bound.hit}});
  }
  json["pruned_nodes"] = subject.left_out;
  json["settings"] = Json::object();
  for (const auto& [name, value] : subject.settings) json["settings"][name] = value;
  json["statistics"] = Json::object();
  for (const sim::Space::Figure& figure : result.figures) {
    json["statistics"][figure.name] = figure.value;
  }
  json["collision_probability"] = result.collision_probability;
  const auto first = first_violated(judgement);
  json["trace"] = first ? Json(sentences(*judgement.timelines[*first])) : Json();
  json["seconds"] = rounded(result.seconds);
  json["cpu_seconds"] = rounded(result.cpu_seconds);
  json["peak_memory_bytes"] = result.peak_memory_bytes;
  json["spilled_bytes"] = result.spilled_bytes;
  json["visited_bytes"] = result.visited_bytes;
  json["states_bytes"] = result.states_bytes;
  json["tables_bytes"] = result.tables_bytes;
  json["sent_bytes"] = result.sent_bytes;
  return json;
}

std::string json_text(const Json& json) {
  return json.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

}  // namespace slotlab::cli
