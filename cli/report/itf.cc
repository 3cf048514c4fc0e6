#include "cli/report/itf.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/input_error.h"
#include "sim/base/text.h"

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

// Returns the string at a path of keys.
std::string text_at(const Json& json, const std::vector<std::string>& path,
                    const std::string& file) {
  const Json* at = &json;
  std::string shown;
  for (const std::string& key : path) {
    shown += "/" + key;
    if (!at->is_object() || !at->contains(key)) {
      throw InputError(fmt::format(
          "{}: {}: missing, expected a trace that slotlab show --format itf wrote", file, shown));
    }
    at = &at->at(key);
  }
  if (!at->is_string()) throw InputError(fmt::format("{}: {}: expected a text", file, shown));
  return at->get<std::string>();
}

Json parsed(std::string_view text, const std::string& file) {
  try {
    return Json::parse(text);
  } catch (const Json::parse_error& error) {
    const std::size_t end = std::min(text.size(), std::max<std::size_t>(error.byte, 1) - 1);
    const std::string_view before = text.substr(0, end);
    const auto line = 1 + std::count(before.begin(), before.end(), '\n');
    const std::size_t column =
        end - (before.rfind('\n') == std::string_view::npos ? 0 : before.rfind('\n') + 1) + 1;
    throw InputError(
        fmt::format("{}:{}:{}: no JSON from here on, expected a trace in ITF", file, line, column));
  } catch (const Json::out_of_range&) {
    throw InputError(file, {}, "a number that no trace has; expected at most 20 digits");
  }
}

void read_states(const Json& json, const std::string& file, sim::Trace& trace) {
  if (!json.contains("states") || !json.at("states").is_array()) {
    throw InputError(fmt::format("{}: /states: missing, expected the list of states", file));
  }
  const Json& states = json.at("states");
  for (std::size_t i = 1; i < states.size(); ++i) {
    const Json& state = states.at(i);
    const bool good = state.is_object() && state.contains(kEvent) && state.at(kEvent).is_string() &&
                      !state.at(kEvent).get_ref<const std::string&>().empty();
    if (!good) {
      throw InputError(
          fmt::format("{}: /states/{}/{}: expected the sentence of an event", file, i, kEvent));
    }
    sim::TraceEvent event{.at = {}, .label = state.at(kEvent).get<std::string>()};
    const Json meta = state.value("#meta", Json::object());
    if (meta.is_object() && meta.contains("at_us") && meta.at("at_us").is_number_unsigned()) {
      event.at = sim::Instant{meta.at("at_us").get<std::uint64_t>()};
    }
    trace.events.push_back(std::move(event));
  }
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

sim::Trace parse_itf(std::string_view text, const std::string& file) {
  const Json json = parsed(text, file);
  sim::Trace trace;
  trace.scenario_path = text_at(json, {"#meta", "slotlab", "scenario_path"}, file);
  trace.driver = text_at(json, {"#meta", "slotlab", "driver"}, file);
  trace.property = text_at(json, {"#meta", "slotlab", "property"}, file);
  trace.scenario_text = text_at(json, {"#meta", "slotlab", "scenario_text"}, file);
  const Json& metadata = json.at("#meta").at("slotlab");
  if (metadata.contains("seed")) {
    const std::string seed = text_at(json, {"#meta", "slotlab", "seed"}, file);
    trace.seed = read_number<std::uint64_t>(seed);
    if (!trace.seed) {
      throw InputError(fmt::format("{}: /#meta/slotlab/seed: expected a whole number", file));
    }
  }
  if (metadata.contains("settings") && metadata.at("settings").is_object()) {
    for (const auto& [name, value] : metadata.at("settings").items()) {
      trace.settings.emplace_back(name,
                                  text_at(json, {"#meta", "slotlab", "settings", name}, file));
    }
  }
  read_states(json, file, trace);
  if (json.contains("loop")) {
    const Json& loop = json.at("loop");
    if (!loop.is_number_unsigned() || loop.get<std::uint64_t>() >= trace.events.size()) {
      throw InputError(
          fmt::format("{}: /loop: expected the index of a state before the last", file));
    }
    trace.cycle_start = loop.get<std::size_t>();
  }
  const std::string fault = sim::find_trace_error(trace);
  if (!fault.empty()) throw InputError(fmt::format("{}: {}", file, fault));
  return trace;
}

}  // namespace slotlab::cli
