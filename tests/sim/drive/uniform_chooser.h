// Random runs for tests, in which all enabled actions are equally likely.
#pragma once

#include "sim/drive/run.h"
#include "sim/random/random.h"

namespace slotlab::sim {

inline RunResult run_random(World& world, std::uint64_t seed = 1, std::uint64_t max_steps = 1000,
                            const StepObserver& observer = {}) {
  Random random(seed);
  RunResult run;
  for (; run.events < max_steps; ++run.events) {
    const std::vector<Action> enabled = world.enabled_actions();
    if (enabled.empty()) break;
    run.steps.push_back({Instant{}, world.take(enabled[random.below(enabled.size())])});
    if (observer) observer(world, run.steps.back());
  }
  return run;
}

}  // namespace slotlab::sim
