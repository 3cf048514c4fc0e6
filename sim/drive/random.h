// The random driver executes a single run, for the stepper and for tests. A chooser selects one
// enabled action at a time until none is left or the step limit is reached. A run is reproducible
// from its seed. To search for violations, use the walks of sim/bounded.
#pragma once

#include <cstdint>

#include "sim/drive/choosers.h"
#include "sim/drive/recorder.h"
#include "sim/drive/run.h"

namespace slotlab::sim {

struct RandomOptions {
  std::uint64_t seed = 1;
  std::uint64_t max_steps = 1000;  // Counts events of all kinds.
  KindWeights weights = {};
  RecordOptions record = {};
};

// Runs `world` from its current state. The stop reason is no_enabled_action, condition_met or
// event_limit.
RunResult run_random(World& world, const RandomOptions& options);

// Like run_random(), with a custom chooser.
RunResult run_with_chooser(World& world, Chooser& chooser, std::uint64_t max_steps,
                           const RecordOptions& record);

}  // namespace slotlab::sim
