#include "tools/cli/web/playground.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/protocol/dialect.h"
#include "sim/base/input_error.h"
#include "sim/drive/replay.h"
#include "sim/trace/event_text.h"
#include "tools/analysis/check/make_trace.h"
#include "tools/analysis/check/trace_replay.h"
#include "tools/analysis/show/extra_faults.h"
#include "tools/cli/report/assumptions.h"

namespace slotlab::cli {
namespace {

// The first states of a trace are expanded in advance, so that they render before the engine
// starts.
constexpr std::size_t kMaxPreExpandedStates = 20;
// Keeps a search in the browser to a few seconds and about 500 MB.
constexpr std::uint64_t kMaxPlaygroundStates = 2'000'000;

std::vector<sim::TraceEvent> read_request_events(const Json& request) {
  std::vector<sim::TraceEvent> events;
  for (const std::string& text : request.value("events", std::vector<std::string>())) {
    const std::optional<sim::EventId> id = sim::parse_event_id(text);
    if (!id) throw InputError(fmt::format("malformed event id '{}'", text));
    events.push_back({.id = *id});
  }
  return events;
}

std::unique_ptr<Playground> open_request_scenario(const Json& request) {
  const std::string dialect = request.value("dialect", "");
  return std::make_unique<Playground>(
      parse_target(request.value("name", ""), request.value("text", ""),
                   dialect.empty() ? std::nullopt : std::optional(dialect), SearchKind::exact));
}

// Returns the scenario and the event indices of a trace file.
Json load_request_trace(const Json& request) {
  const sim::Trace trace = sim::parse_trace(request.value("text", ""), request.value("name", ""));
  CheckTarget target = load_trace_target(trace, SearchKind::exact);
  if (!target.scenario) throw InputError("expected a trace of a scenario, not of a textbook model");
  const Json data = Playground(std::move(target)).make_initial_data({.trace = trace});
  Json response = data.at("playground");
  response["run"] = data.at("run");
  return response;
}

Json make_error_response(const std::string& text, Position position = {}) {
  return {{"error", {{"text", text}, {"line", position.line}, {"column", position.column}}}};
}

}  // namespace

Playground::Playground(CheckTarget target)
    : original_(std::move(target)),
      extended_(show::enable_all_faults(original_)),
      graph_(extended_) {}

Json Playground::make_initial_data(const show::SelectedRun& run) {
  const std::vector<std::size_t> path = graph_.add_trace(run.trace.events);
  const std::size_t count = std::min(graph_.size(), kMaxPreExpandedStates);
  for (std::size_t state = 0; state < count; ++state) graph_.expand(state);
  Json data = make_page_data(original_, graph_, path, run);
  data["dialects"] = protocol::dialect_names();
  data["digest"] = kRulesDigest;
  data["playground"] = {
      {"name", original_.name}, {"text", original_.scenario_text}, {"dialect", original_.dialect}};
  return data;
}

Json Playground::expand(std::size_t state) {
  if (state >= graph_.size()) throw InputError(fmt::format("unknown state {}", state));
  graph_.expand(state);
  return graph_.take_delta();
}

std::vector<sim::TraceEvent> Playground::collect_events(const std::vector<std::size_t>& run) {
  std::vector<sim::TraceEvent> events;
  std::size_t state = graph_.initial_state();
  for (const std::size_t event : run) {
    if (event >= graph_.event_count(state)) throw InputError("event index out of range");
    events.push_back(sim::make_trace_event(graph_.describe(state, event)));
    state = graph_.follow(state, event);
  }
  return events;
}

sim::Trace Playground::to_trace(const std::vector<std::size_t>& run) {
  std::vector<sim::TraceEvent> events = collect_events(run);
  sim::World world(original_.system);
  const bool fits_original = !sim::replay(world, events).error;
  sim::Trace trace = make_empty_trace(fits_original ? original_ : extended_, "replay");
  trace.events = std::move(events);
  return trace;
}

Json Playground::replay(const std::vector<sim::TraceEvent>& events, bool ignore_payload) {
  const std::vector<std::size_t> run = graph_.add_enabled_prefix(events, ignore_payload);
  Json response = graph_.take_delta();
  response["run"] = run;
  if (run.size() < events.size()) response["not_enabled"] = events[run.size()].text();
  return response;
}

Json Playground::find_counterexample(const std::vector<std::size_t>& run,
                                     const AnalysisContext& context) {
  SearchOptions search;
  search.max_states = kMaxPlaygroundStates;
  const CheckTarget target = show::make_continuation(original_, extended_, collect_events(run));
  const show::SelectedRun found =
      run.empty() ? show::select_run(original_, std::nullopt, search, context)
                  : show::select_continuation(target, std::nullopt, search, context);
  Json events = Json::array();
  for (const sim::TraceEvent& event : found.trace.events) {
    events.push_back(sim::format_event_id(event.id));
  }
  return {{"verdict", verdict_name(*found.verdict)},
          {"inconclusive_reason", found.inconclusive_reason},
          {"events", std::move(events)},
          {"explanation", page_explanation_to_json(found.explanation)},
          {"property", found.property},
          {"origin", found.origin},
          {"assumptions", assumptions_to_json(original_.assumptions)}};
}

Json PlaygroundApi::dispatch(const Json& request) {
  if (request.value("digest", kRulesDigest) != kRulesDigest) {
    throw InputError(
        "the engine and the page were built from different sources; run ./dev wasm and generate "
        "the page again");
  }
  const std::string op = request.at("op").get<std::string>();
  if (op == "open") {
    playground_ = open_request_scenario(request);
    show::SelectedRun run;
    run.trace.events = read_request_events(request);
    return playground_->make_initial_data(run);
  }
  if (op == "validate") {
    open_request_scenario(request);
    return Json::object();
  }
  if (op == "search") {
    return open_request_scenario(request)->find_counterexample(
        request.value("run", std::vector<std::size_t>()), context_);
  }
  if (op == "load") return load_request_trace(request);
  if (!playground_) throw InputError("no scenario has been opened");
  if (op == "expand") return playground_->expand(request.at("state").get<std::size_t>());
  if (op == "replay") {
    return playground_->replay(read_request_events(request),
                               request.value("ignore_payload", false));
  }
  if (op == "save") {
    const sim::Trace trace =
        playground_->to_trace(request.at("run").get<std::vector<std::size_t>>());
    return {{"text", sim::format_trace(trace)}};
  }
  throw InputError(fmt::format("unknown operation '{}'", op));
}

std::string PlaygroundApi::handle(const std::string& request) {
  Json response;
  try {
    response = dispatch(Json::parse(request));
  } catch (const InputError& error) {
    response = make_error_response(error.message(), error.at());
  } catch (const std::exception& error) {
    response = make_error_response(error.what());
  }
  return response.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace slotlab::cli
