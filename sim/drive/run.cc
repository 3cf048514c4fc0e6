#include "sim/drive/run.h"

#include "sim/base/assert.h"

namespace slotlab::sim {

std::string_view to_text(StopReason reason) {
  switch (reason) {
    case StopReason::no_enabled_action:
      return "no action is enabled";
    case StopReason::condition_met:
      return "the stop condition holds";
    case StopReason::quiescent:
      return "the system is quiescent";
    case StopReason::horizon:
      return "the time limit was reached";
    case StopReason::event_limit:
      return "the event limit was reached";
  }
  SIM_ASSERT(false, std::string("invalid stop reason"));
}

std::vector<TraceEvent> trace_events(const RunResult& run) {
  std::vector<TraceEvent> events;
  events.reserve(run.steps.size());
  for (const RunStep& step : run.steps)
    events.push_back(make_trace_event(step.event.label, step.at));
  return events;
}

std::vector<RunStep> execute_actions(World& world, std::span<const Action> actions) {
  std::vector<RunStep> steps;
  steps.reserve(actions.size());
  for (const Action action : actions) {
    steps.push_back({Instant{}, world.take(action)});
  }
  return steps;
}

}  // namespace slotlab::sim
