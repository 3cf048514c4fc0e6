// Types shared by all drivers: run results, stop conditions and observers. A driver takes only
// enabled actions, so every run is a path in the graph that the exhaustive search explores.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "sim/system/world.h"
#include "sim/time/instant.h"
#include "sim/trace/trace.h"

namespace slotlab::sim {

// An event and its virtual time. The time is 0 for drivers without a clock.
struct RunStep {
  Instant at;
  World::Event event;
};

enum class StopReason : std::uint8_t {
  no_enabled_action,  // No action is enabled, or none is scheduled.
  condition_met,      // The caller's stop condition returned true.
  quiescent,          // Nothing changed for the requested period.
  horizon,            // The virtual time limit was reached.
  event_limit,        // The maximum number of events was reached.
};
std::string_view to_text(StopReason reason);  // For example, "no action is enabled".

// Evaluated before the first event and after each event. Returning true ends the run.
using StopCondition = std::function<bool(const World&)>;
// Called after each event, before the stop condition is evaluated.
using StepObserver = std::function<void(const World&, const RunStep&)>;

struct RunResult {
  std::vector<RunStep> steps;  // Empty unless RecordOptions::keep_steps is set.
  std::uint64_t events = 0;    // Number of events executed, even if `steps` is empty.
  Instant end;                 // The time at which the run stopped.
  StopReason stop_reason = StopReason::no_enabled_action;
};

// Converts the steps of a run to trace events with times.
std::vector<TraceEvent> trace_events(const RunResult& run);

// Executes the actions in order, for example to obtain the events of a Run found by the search.
// REQUIRES: each action is enabled on its turn.
std::vector<RunStep> execute_actions(World& world, std::span<const Action> actions);

}  // namespace slotlab::sim
