// Determines which delays a counterexample needs. Its events are replayed with all messages, gossip
// and shorter timers handled promptly, except for a set of delays. That set starts as everything
// and is reduced until any further reduction changes the outcome. Internal to
// tools/analysis/check.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "tools/analysis/check/continuation.h"

namespace slotlab {

struct Delay {
  enum class Kind : std::uint8_t { bus, replication, connection, timers };
  Kind kind = Kind::bus;
  sim::ActorId from = sim::kNoActor, to = sim::kNoActor;  // Equal for timers.
  // The delay is in effect before the events with an index in [first, end).
  std::size_t first = 0, end = 0;
};

// REQUIRES: `actions` is a path, and has_same_outcome() is true for it.
std::vector<Delay> find_needed_delays(Continuation& continuation,
                                      const std::vector<sim::Action>& actions,
                                      const std::function<bool(const sim::Run&)>& has_same_outcome);

}  // namespace slotlab
