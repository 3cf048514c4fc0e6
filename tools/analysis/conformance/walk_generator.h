// Generates the random walks of the model that `slotlab conform --server` replays.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/analysis/check/target.h"

namespace slotlab::conformance {

struct Walk {
  CheckTarget target;
  std::vector<sim::Action> actions;
  std::vector<std::string> kinds;  // of each action; see classify_event()
};

// Extends a scenario of fuzz::generate_scenario() with replicas, faults, server settings and
// arbitrary commands, and takes up to `events` random events in it. The walk is shorter only if no
// event is enabled. A longer walk from the same seed starts with the shorter one.
// REQUIRES: `dialect` names a dialect.
Walk generate_walk(std::uint64_t seed, const std::string& dialect, std::size_t events);

// Returns the kind of an event, without its nodes, slots and keys: "crash", "deliver UPDATE",
// "step election-due", "send CLUSTER SETSLOT NODE".
std::string classify_event(const sim::EventId& id);

}  // namespace slotlab::conformance
