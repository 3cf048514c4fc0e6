// Generates the random walks of the model that `slotlab compare` replays.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/check/target/target.h"

namespace slotlab::compare {

inline constexpr std::size_t kWalkEvents = 80;
inline constexpr std::size_t kScenarioWalkEvents = 200;  // so that its procedures can end

struct Walk {
  CheckTarget target;
  std::vector<sim::Action> actions;
};

// Extends a scenario of fuzz::generate_scenario() with replicas, faults, server settings and
// arbitrary commands, and takes up to kWalkEvents random events in it. The walk is shorter only if
// no event is enabled. REQUIRES: `dialect` names a dialect.
Walk generate_walk(std::uint64_t seed, const std::string& dialect);

// Takes up to kScenarioWalkEvents random events in a given scenario. Its checks are not evaluated.
// ERRORS: throws InputError if the scenario cannot be built in `dialect`.
Walk generate_walk(std::uint64_t seed, const std::string& dialect, scenario::Scenario scenario);

}  // namespace slotlab::compare
