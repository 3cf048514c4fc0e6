#include "cli/web/playground.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/commands/show/run_selection.h"
#include "cli/report/assumptions.h"
#include "models/analysis/check/make_trace.h"
#include "models/protocol/dialect.h"
#include "models/scenario/load.h"
#include "models/scenario/write.h"
#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/behaviour/system_space.h"
#include "sim/drive/replay.h"

namespace slotlab::cli {
namespace {

constexpr std::uint8_t kPlaygroundFaultBudget = 99;  // effectively unlimited for interactive use
// Keeps a search in the browser to a few seconds and about 500 MB.
constexpr std::uint64_t kMaxPlaygroundStates = 2'000'000;

// Returns whether the faults that the playground adds subsume `fault`.
bool is_subsumed_fault(const scenario::FaultSpec& fault) {
  const bool is_split = fault.kind == sim::FaultKind::partition && fault.actors.size() > 2;
  return !is_split && fault.kind != sim::FaultKind::drop_reply && fault.recovers &&
         fault.symmetric && !fault.power_loss;
}

// Returns the scenario as YAML, with crashes, partitions, pauses and aborts enabled everywhere.
std::string enable_all_faults(const std::string& text, const std::string& name) {
  scenario::Scenario scenario = scenario::load_text(text, name);
  std::erase_if(scenario.faults, is_subsumed_fault);
  for (scenario::OperatorSpec& op : scenario.operators) op.may_abort = false;
  const auto allow = [&](sim::FaultKind kind) {
    scenario::FaultSpec fault;
    fault.kind = kind;
    fault.any = true;
    fault.max_count = kPlaygroundFaultBudget;
    scenario.faults.push_back(fault);
  };
  allow(sim::FaultKind::crash);
  if (scenario.nodes.size() > 1) allow(sim::FaultKind::partition);
  allow(sim::FaultKind::pause);
  if (!scenario.operators.empty()) allow(sim::FaultKind::abort);
  return scenario::to_yaml(scenario);
}

// Removes the " (fault N)" suffixes that distinguish overlapping fault rules in event labels. The
// playground merges such rules into one.
std::string strip_rule_suffixes(std::string text) {
  constexpr std::string_view kPrefix = " (fault ";
  for (std::size_t position = 0; (position = text.find(kPrefix, position)) != std::string::npos;) {
    const std::size_t digits = position + kPrefix.size();
    const std::size_t end = text.find_first_not_of("0123456789", digits);
    if (end != std::string::npos && end > digits && text[end] == ')') {
      text.erase(position, end + 1 - position);
    } else {
      position = digits;
    }
  }
  return text;
}

// The state space of a system, starting from a given state.
class ContinuationSpace : public sim::SystemSpace {
 public:
  ContinuationSpace(const sim::World& current, std::shared_ptr<const sim::System> system,
                    const std::vector<sim::Property>& properties, bool drop_inert)
      : SystemSpace(std::move(system), properties, {.drop_inert = drop_inert}), start_(current) {}
  std::vector<std::vector<std::uint32_t>> initial() const override {
    return {intern_state(start_)};
  }

 private:
  sim::World start_;
};

Json make_error_response(const std::string& text, Position position = {}) {
  return {{"error", {{"text", text}, {"line", position.line}, {"column", position.column}}}};
}

}  // namespace

Playground::Playground(const std::string& name, const std::string& text,
                       const std::optional<std::string>& dialect)
    : original_(parse_target(name, text, dialect, SearchKind::exact)),
      extended_(
          parse_target(name, enable_all_faults(text, name), original_.dialect, SearchKind::exact)),
      graph_(extended_) {}

Json Playground::initial_data() {
  graph_.expand(graph_.initial_state());
  Json data = make_page_data(extended_, graph_, {}, {});
  data["dialects"] = protocol::dialect_names();
  return data;
}

Json Playground::expand(std::size_t state) {
  if (state >= graph_.size()) throw InputError(fmt::format("unknown state {}", state));
  graph_.expand(state);
  return graph_.take_delta();
}

static std::vector<std::string> extract_labels(const sim::Trace& trace) {
  std::vector<std::string> labels;
  for (const sim::TraceEvent& event : trace.events) labels.push_back(event.label);
  return labels;
}

std::vector<sim::TraceEvent> Playground::collect_events(const std::vector<std::size_t>& run) {
  std::vector<sim::TraceEvent> events;
  sim::World world(extended_.system);
  for (const std::size_t event : run) {
    const std::vector<sim::Action> enabled = world.enabled_actions();
    if (event >= enabled.size()) throw InputError("event index out of range");
    events.push_back(sim::make_trace_event(world.take(enabled[event]).label));
  }
  return events;
}

sim::Trace Playground::to_trace(const std::vector<std::size_t>& run) {
  const std::vector<sim::TraceEvent> events = collect_events(run);
  sim::World world(original_.system);
  const bool fits_original = !sim::replay(world, events).error;
  sim::Trace trace = make_empty_trace(fits_original ? original_ : extended_, "replay");
  trace.events = events;
  return trace;
}

Json Playground::replay(const std::vector<std::string>& labels, bool ignore_payload) {
  Json response;
  std::vector<std::size_t> run;
  std::size_t state = graph_.initial_state();
  for (const std::string& label : labels) {
    auto event = graph_.find_event(state, label);
    if (!event) event = graph_.find_event(state, strip_rule_suffixes(label));
    if (!event && ignore_payload) event = graph_.find_similar_delivery(state, label);
    if (!event) {
      response["not_enabled"] = label;
      break;
    }
    run.push_back(*event);
    state = graph_.follow(state, *event);
    graph_.expand(state);
  }
  response["run"] = run;
  response.update(graph_.take_delta());
  return response;
}

// Uses the original scenario. Faults that the user injected can recover, but cannot recur.
CheckTarget Playground::make_continuation(const std::vector<std::size_t>& run) {
  const std::vector<sim::TraceEvent> prefix = collect_events(run);
  sim::World extended_world(extended_.system);
  sim::replay(extended_world, prefix);
  CheckTarget target =
      parse_target(original_.name, original_.scenario_text, original_.dialect, SearchKind::exact);
  sim::SystemSpec spec = target.system->spec();
  for (std::size_t rule = 0; rule < extended_world.environment().faults_used.size(); ++rule) {
    const std::uint8_t uses = extended_world.environment().faults_used[rule];
    if (uses == 0) continue;
    spec.faults.push_back(extended_.system->spec().faults[rule]);
    spec.faults.back().max_count = uses;
  }
  target.system = std::make_shared<const sim::System>(std::move(spec));

  sim::World current(target.system);
  for (const sim::TraceEvent& event : prefix) {
    const std::string& label = event.label;
    std::vector<sim::Action> enabled = current.enabled_actions();
    std::ranges::reverse(enabled);  // Prefer the rules appended above.
    const auto match = std::ranges::find_if(enabled, [&](sim::Action action) {
      return strip_rule_suffixes(current.describe(action).text()) == strip_rule_suffixes(label);
    });
    SIM_ASSERT(match != enabled.end(), label);
    current.take(*match, sim::TraceLevel::none);
  }
  const auto space = [current, system = target.system,
                      properties = target.properties](bool drop_inert) {
    return std::make_unique<ContinuationSpace>(current, system, properties, drop_inert);
  };
  target.full_space = [space] { return space(false); };
  target.space = space(true);
  return target;
}

Json Playground::find_counterexample(const std::vector<std::size_t>& run) {
  SearchOptions search;
  search.max_states = kMaxPlaygroundStates;
  const SelectedRun found = select_run(make_continuation(run), std::nullopt, search);
  const Json response = {{"labels", extract_labels(found.trace)},
                         {"explanation", page_explanation_to_json(found.explanation)},
                         {"property", found.property},
                         {"origin", found.origin},
                         {"holds", found.verdict == sim::Verdict::holds},
                         {"violated", found.verdict == sim::Verdict::violated},
                         {"assumptions", assumptions_to_json(original_.assumptions)}};
  return Json::parse(strip_rule_suffixes(response.dump()));
}

Json PlaygroundApi::dispatch(const Json& request) {
  const std::string op = request.at("op").get<std::string>();
  const auto get_string = [&](const char* key) { return request.value(key, std::string()); };
  const auto get_optional = [&](const char* key) {
    return get_string(key).empty() ? std::nullopt : std::optional(get_string(key));
  };
  const auto make_playground = [&] {
    return std::make_unique<Playground>(get_string("name"), get_string("text"),
                                        get_optional("dialect"));
  };
  if (op == "open") {
    playground_ = make_playground();
    return playground_->initial_data();
  }
  if (op == "validate") {
    make_playground();
    return Json::object();
  }
  if (op == "search") {
    return make_playground()->find_counterexample(request.value("run", std::vector<std::size_t>()));
  }
  if (op == "load") {  // Returns a trace's scenario and event indices.
    const sim::Trace trace = sim::parse_trace(get_string("text"), get_string("name"));
    std::string dialect;
    for (const auto& [name, value] : trace.settings) {
      if (name == "dialect") dialect = value;
    }
    Playground playground(trace.scenario_path, trace.scenario_text,
                          dialect.empty() ? std::nullopt : std::optional(dialect));
    const Json replayed = playground.replay(extract_labels(trace));
    if (replayed.contains("not_enabled")) {
      throw InputError(fmt::format("event {} is not enabled: {}", replayed.at("run").size() + 1,
                                   replayed.at("not_enabled").get<std::string>()));
    }
    return {{"name", trace.scenario_path},
            {"text", trace.scenario_text},
            {"dialect", dialect},
            {"run", replayed.at("run")}};
  }
  if (!playground_) throw InputError("no scenario has been opened");
  if (op == "expand") return playground_->expand(request.at("state").get<std::size_t>());
  if (op == "replay") {
    return playground_->replay(request.at("labels").get<std::vector<std::string>>(),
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
