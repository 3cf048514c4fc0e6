#include "tools/cli/report/itf.h"

namespace slotlab::cli {
namespace {

constexpr const char* kItfSpecUrl = "https://apalache.informal.systems/docs/adr/015adr-trace.html";
constexpr const char* kEvent = "event";

Json make_itf_settings(const sim::Trace& trace) {
  Json settings = Json::object();
  for (const auto& [name, value] : trace.settings) settings[name] = value;
  return settings;
}

Json make_itf_state(const sim::AnnotatedRun& run, std::size_t index) {
  Json state;
  state["#meta"] = {{"index", index}};
  state[kEvent] = index == 0 ? "initial state" : run.events[index - 1].label;
  for (std::size_t a = 0; a < run.actors.size(); ++a) {
    if (a + 1 == run.actors.size()) continue;  // The environment has no local view.
    Json lines = Json::array();
    for (const sim::Fact& fact : run.local_views[index]) {
      if (fact.actor == run.actors[a]) lines.push_back(fact.text);
    }
    state[run.actors[a]] = lines;
  }
  return state;
}

}  // namespace

Json trace_to_itf(const sim::Trace& trace, const sim::AnnotatedRun& run) {
  Json json;
  Json metadata;
  metadata["scenario_path"] = trace.scenario_path;
  metadata["driver"] = trace.driver;
  if (trace.seed) metadata["seed"] = std::to_string(*trace.seed);
  metadata["property"] = trace.property;
  metadata["settings"] = make_itf_settings(trace);
  metadata["scenario_text"] = trace.scenario_text;
  json["#meta"] = {{"format", "ITF"},
                   {"format-description", kItfSpecUrl},
                   {"description", "Slotlab trace"},
                   {"slotlab", metadata}};
  json["vars"] = Json::array({kEvent});
  for (std::size_t a = 0; a + 1 < run.actors.size(); ++a) json["vars"].push_back(run.actors[a]);
  if (trace.cycle_start) json["loop"] = *trace.cycle_start;
  json["states"] = Json::array();
  for (std::size_t i = 0; i < run.local_views.size(); ++i) {
    json["states"].push_back(make_itf_state(run, i));
    if (i > 0 && run.events[i - 1].at) {
      json["states"].back()["#meta"]["at_us"] = run.events[i - 1].at->us;
    }
  }
  return json;
}

}  // namespace slotlab::cli
