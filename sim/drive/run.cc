#include "sim/drive/run.h"

#include "sim/base/assert.h"

namespace slotlab::sim {

std::string_view to_text(StopReason reason) {
  switch (reason) {
    case StopReason::nothing_possible:
      return "no action is enabled";
    case StopReason::until:
      return "the stop condition holds";
    case StopReason::quiet:
      return "the system is quiescent";
    case StopReason::horizon:
      return "the time limit was reached";
    case StopReason::steps:
      return "the event limit was reached";
    case StopReason::list_end:
      return "the end of the trace was reached";
    case StopReason::not_possible:
      return "the next event is not enabled";
  }
  SIM_ASSERT(false, std::string("invalid stop reason"));
}

std::vector<TraceEvent> trace_events(const RunResult& run, Clock clock) {
  std::vector<TraceEvent> events;
  events.reserve(run.steps.size());
  for (const RunStep& step : run.steps) {
    TraceEvent event;
    if (clock == Clock::virtual_time) event.at = step.at;
    event.sentence = step.event.sentence.text();
    events.push_back(std::move(event));
  }
  return events;
}

std::vector<RunStep> follow(World& world, std::span<const Action> actions, Telling telling) {
  std::vector<RunStep> steps;
  steps.reserve(actions.size());
  for (const Action action : actions) {
    steps.push_back({Instant{}, world.take(action, telling)});
  }
  return steps;
}

}  // namespace slotlab::sim
