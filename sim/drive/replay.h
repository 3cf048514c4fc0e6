// Finds actions by the identities of their events, and replays a trace with them.
#pragma once

#include <optional>
#include <vector>

#include "sim/drive/run.h"

namespace slotlab::sim {

// Returns the enabled action with the given identity, or nullopt.
std::optional<Action> find_action(const World& world, const EventId& id);

// Returns the first enabled action, in canonical order, that injects `fault` or recovers from it,
// or nullopt. Its FaultRule has the details that `fault` asks for, such as a permanent crash, and
// determines the others.
// The sides of a symmetric partition may be given in either order. For FaultKind::drop_reply, the
// action is a call by `fault.actor`.
std::optional<Action> find_action(const World& world, const Fault& fault);

// Executes the events in order, by their identities alone. Stops at the first one that is not
// enabled, and returns it. Returns nullopt if all were executed.
std::optional<EventId> replay(World& world, const std::vector<TraceEvent>& events);

}  // namespace slotlab::sim
