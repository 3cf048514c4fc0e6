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
  std::size_t rule = 0;   // Index into SystemSpec::faults.
  std::uint64_t due = 0;  // Inject at the first opportunity after this many events.
  bool fired = false;
  bool operator==(const PlannedFault&) const = default;
};

struct RandomSearchOptions {
  std::uint64_t seed = 1;
  std::uint64_t max_events = 300;                   // At least 1.
  ChooserKind chooser_kind = ChooserKind::uniform;  // Uniform, or PCT with random parameters.
  // Evaluated after each event. Returning true ends the run with a violation.
  StopCondition violated = {};
  // Evaluated before each event. Returning true ends the run without a result.
  std::function<bool()> cancelled = {};
  // For liveness properties: after the random events, continue round-robin without further faults
  // until a state repeats.
  bool settle = false;
};

struct RandomSearchResult {
  std::vector<Action> actions;
  std::vector<PlannedFault> plan;
  bool violated = false;   // Ended by RandomSearchOptions::violated.
  bool cancelled = false;  // Ended by RandomSearchOptions::cancelled.
  bool settled = false;    // A state repeated, or no action was left.
  // If `settled`, the index of the first action of the cycle. SIZE_MAX if there is no cycle.
  std::size_t cycle_start = SIZE_MAX;
};

RandomSearchResult run_random_search(World world, const RandomSearchOptions& options);

}  // namespace slotlab::sim
