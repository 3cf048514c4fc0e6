#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

Json text_or_null(const std::string& text) { return text.empty() ? Json() : Json(text); }

Json severity_or_null(std::optional<sim::Severity> severity) {
  return severity ? Json(sim::severity_name(*severity)) : Json();
}

Json timeline_to_json(const Timeline& timeline) {
  Json events = Json::array();
  for (const TimelineEvent& event : timeline.events) {
    Json json;
    json["text"] = event.label.text();
    if (!event.gained.empty()) json["gained"] = sim::format_fact(event.gained);
    if (!event.lost.empty()) json["lost"] = sim::format_fact(event.lost);
    for (const sim::Note& note : event.notes) json["notes"].push_back(sim::format_note(note));
    for (const auto& reply : event.replies) json["replies"].push_back(format_timeline_reply(reply));
    events.push_back(std::move(json));
  }
  return events;
}

const char* result_status_name(AnalysisStatus status) {
  if (status == AnalysisStatus::passed) return "passed";
  return status == AnalysisStatus::failed ? "failed" : "inconclusive";
}

Json make_json_header(const CheckTarget& target, const char* format) {
  return {{"format", format},
          {"target", target.name},
          {"title", target.title},
          {"dialect", text_or_null(target.dialect)}};
}

std::string format_json(const Json& json) {
  return json.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

}  // namespace slotlab::cli
