// A single run of the random search. One seed determines both the scheduler and the fault plan.
//
// The plan specifies how often each fault rule fires and the earliest event for each injection. A
// due fault is injected as soon as it is enabled, so narrow windows are hit. From a random event
// on, an actor may also stop taking the steps that fairness does not require (EnabledStep::fair).
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "sim/drive/random.h"
#include "sim/drive/run.h"

namespace slotlab::sim {

struct PlannedFault {
  std::size_t rule = 0;  // Index into SystemSpec::faults.
  std::uint64_t due = 0;  // Inject at the first opportunity after this many events.
  bool fired = false;
  bool operator==(const PlannedFault&) const = default;
};

struct HuntOptions {
  std::uint64_t seed = 1;
  std::uint64_t events_max = 300;  // At least 1.
  Choice choice = Choice::uniform;  // Uniform, or PCT with random parameters.
  // Evaluated after each event. Returning true ends the run with a violation.
  Until violated = {};
  // Evaluated before each event. Returning true ends the run without a result.
  std::function<bool()> cancelled = {};
  // For liveness properties: after the random events, continue round-robin without further faults
  // until a state repeats.
  bool settle = false;
};

struct HuntRun {
  std::vector<Action> actions;
  std::vector<PlannedFault> plan;
  bool violated = false;  // Ended by RandomSearchOptions::violated.
  bool cancelled = false;  // Ended by RandomSearchOptions::cancelled.
  bool settled = false;  // A state repeated, or no action was left.
  // If `settled`, the index of the first action of the cycle. SIZE_MAX if there is no cycle.
  std::size_t cycle_start = SIZE_MAX;
};

HuntRun hunt_once(World world, const HuntOptions& options);

}  // namespace slotlab::sim
