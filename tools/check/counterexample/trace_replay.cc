#include "tools/check/counterexample/trace_replay.h"

#include <fmt/format.h>

#include "models/scenario/write.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/search/run_path.h"
#include "sim/shrink.h"
#include "sim/trace/event_text.h"
#include "sim/trace/trace_keywords.h"

namespace slotlab {
namespace {

std::optional<sim::Action> find_action_by_id(const sim::Space& space,
                                             const std::vector<std::uint32_t>& state,
                                             const sim::EventId& id) {
  for (const auto& entry : sim::list_successors(space, state).entries) {
    if (space.describe(state, entry.action).id == id) return entry.action;
  }
  return std::nullopt;
}

}  // namespace

std::string locate_trace_event(const std::string& path, const sim::TraceEvent& event) {
  if (event.position.line == 0) return path;
  return fmt::format("{}:{}:{}", path, event.position.line, event.position.column);
}

InputError locate_in_trace(const InputError& error) {
  const std::string line = error.at().line == 0 ? "" : fmt::format("line {} of ", error.at().line);
  return InputError(fmt::format("{}the scenario embedded in the trace: {}", line, error.message()));
}

CheckTarget load_trace_target(const sim::Trace& trace, SearchKind search) {
  if (trace.driver == sim::kServerDriver) {
    throw InputError("the model cannot replay a run on server binaries; use 'slotlab show'");
  }
  if (trace.driver == sim::kTimedRunDriver)
    throw InputError("a timed run cannot be replayed event by event; use 'slotlab show'");
  if (trace.driver == sim::kSessionDriver) {
    throw InputError(
        "traces recorded by 'slotlab serve' are not supported here; "
        "replay them with 'slotlab show'");
  }
  if (is_textbook(trace.scenario_path)) return load_target(trace.scenario_path, {}, search);
  CheckTarget target;
  try {
    target = parse_target(trace.scenario_path, trace.scenario_text, trace.find_setting("dialect"),
                          search, trace.defaults);
    target.judges_ends = trace.property == properties::kNoLastingDamage;
  } catch (const InputError& error) {
    throw locate_in_trace(error);
  }
  for (const auto& [name, value] : trace.settings) {
    if (name == "keys") target.has_fewer_keys = true;
    if (name == "slots") target.has_fewer_slots = true;
    if (name == "kept-slots") target.kept_slots = printable(value);
    if (name == "kept-nodes") target.kept_nodes = printable(value);
  }
  if (!trace.property.empty()) find_trace_property(*target.space, trace);  // throws if none
  return target;
}

FollowedTrace follow_trace(const sim::Space& space, const sim::Trace& trace) {
  sim::Run run{.actions = {}, .cycle_start = trace.cycle_start.value_or(SIZE_MAX)};
  std::vector<std::uint32_t> state = space.initial().front();
  for (const sim::TraceEvent& event : trace.events) {
    const auto action = find_action_by_id(space, state, event.id);
    if (!action) {
      sim::TraceDifference difference{run.actions.size()};
      for (const auto& entry : sim::list_successors(space, state).entries)
        difference.instead.push_back({.id = space.describe(state, entry.action).id});
      return {run, difference};
    }
    run.actions.push_back(*action);
    state = successor(space, state, *action);
  }
  return {run};
}

sim::Run resolve_trace_actions(const sim::Space& space, const sim::Trace& trace,
                               const std::string& path) {
  const auto [run, difference] = follow_trace(space, trace);
  if (!difference) return run;
  const sim::TraceEvent& event = trace.events[difference->event];
  throw InputError(fmt::format(
      "{}: event {} is not enabled: {}; 'slotlab show' prints the trace "
      "as it was recorded",
      locate_trace_event(path, event), difference->event + 1, sim::format_event_id(event.id)));
}

std::size_t find_property_index(const sim::Space& space, const std::string& name,
                                const std::string& flag) {
  std::vector<std::string> names;
  for (std::size_t i = 0; i < space.property_count(); ++i) {
    if (space.property_name(i) == name) return i;
    names.push_back(space.property_name(i));
  }
  throw InputError(fmt::format("{}: {} is not a checked property{}", flag, quote_input(name),
                               format_name_hint(name, names)));
}

std::size_t find_trace_property(const sim::Space& space, const sim::Trace& trace) {
  if (trace.property == properties::kNoLastingDamage) return kNoProperty;
  return find_property_index(space, trace.property, "property of the trace");
}

sim::Trace make_trace(const CheckTarget& target, const std::string& driver,
                      const Timeline& timeline) {
  sim::Trace trace;
  trace.scenario_path = target.name;
  trace.driver = driver;
  if (!target.dialect.empty()) trace.settings.emplace_back("dialect", target.dialect);
  if (target.has_fewer_keys) trace.settings.emplace_back("keys", "sample");
  if (target.has_fewer_slots) trace.settings.emplace_back("slots", "sample");
  if (!target.kept_slots.empty() && target.obstacle.empty())
    trace.settings.emplace_back("kept-slots", target.kept_slots);
  if (!target.kept_nodes.empty()) trace.settings.emplace_back("kept-nodes", target.kept_nodes);
  trace.scenario_text =
      target.unreduced ? scenario::to_yaml(*target.scenario) : target.scenario_text();
  for (const TimelineEvent& event : timeline.events) {
    trace.events.push_back(sim::make_trace_event(event.label));
  }
  trace.cycle_start = timeline.cycle_start;
  return trace;
}

}  // namespace slotlab
