// The random driver executes a single run. A chooser selects one enabled action at a time until
// none is left or the step limit is reached. To search for violations, use sim/bounded.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/drive/recorder.h"
#include "sim/drive/run.h"
#include "sim/random/random.h"

namespace slotlab::sim {

class Chooser {
 public:
  virtual ~Chooser() = default;
  // Returns an index into `enabled`. REQUIRES: `enabled` is not empty.
  virtual std::size_t choose(const World& world, const std::vector<Action>& enabled) = 0;
};

// Runs `world` from its current state. The stop reason is no_enabled_action, condition_met or
// event_limit.
RunResult run_with_chooser(World& world, Chooser& chooser, std::uint64_t max_steps,
                           const RecordOptions& record);

}  // namespace slotlab::sim
