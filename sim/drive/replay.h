// The replay driver. Executes a list of events in order and stops at the first one that is not
// enabled, reporting the alternatives. Replay is deterministic, so any trace can serve as a
// regression test.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/drive/recorder.h"
#include "sim/drive/run.h"

namespace slotlab::sim {

struct ReplayError {
  std::size_t step = 0;  // Zero-based index of the event that was not enabled.
  EventId event;
  std::vector<EventId> enabled;   // The first 10 enabled events, in canonical order.
  std::size_t enabled_count = 0;  // Total number of enabled events.
  std::string text() const;       // A multi-line error message.
};

struct ReplayResult {
  // The executed prefix. Its stop reason is end_of_trace, condition_met or not_enabled.
  RunResult run;
  std::optional<ReplayError> error;
};

// Returns the enabled action with the given identity, or nullopt.
std::optional<Action> find_action(const World& world, const EventId& id);

// Returns the first enabled action, in canonical order, that injects `fault` or recovers from it,
// or nullopt. The matching FaultRule determines the details, such as whether a crash is permanent.
// The sides of a symmetric partition may be given in either order. For FaultKind::drop_reply, the
// action is a call by `fault.actor`.
std::optional<Action> find_action(const World& world, const Fault& fault);

// Uses only the identities and the order of the events, not their labels or timestamps.
ReplayResult replay(World& world, const std::vector<TraceEvent>& events,
                    const RecordOptions& record = {});

}  // namespace slotlab::sim
