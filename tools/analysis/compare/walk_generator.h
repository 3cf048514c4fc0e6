// Generates the random walks of the model that `slotlab compare` replays.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/analysis/check/target.h"

namespace slotlab::compare {

inline constexpr std::size_t kWalkEvents = 80;

struct Walk {
  CheckTarget target;
  std::vector<sim::Action> actions;
};

// Extends a scenario of fuzz::generate_scenario() with replicas, faults, server settings and
// arbitrary commands, and takes up to kWalkEvents random events in it. The walk is shorter only if
// no event is enabled. REQUIRES: `dialect` names a dialect.
Walk generate_walk(std::uint64_t seed, const std::string& dialect);

}  // namespace slotlab::compare
