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
  std::string label;
  std::vector<std::string> enabled;  // The first 10 enabled events, in canonical order.
  std::size_t enabled_count = 0;     // Total number of enabled events.
  std::string text() const;          // A multi-line error message.
};

struct ReplayResult {
  // The executed prefix. Its stop reason is end_of_trace, condition_met or not_enabled.
  RunResult run;
  std::optional<ReplayError> error;
};

// Returns the first enabled action, in canonical order, with the given event label, or nullopt.
// System and Actor give distinct labels to actions with different effects.
std::optional<Action> find_action(const World& world, const std::string& label);

ReplayResult replay(World& world, const std::vector<std::string>& labels,
                    const RecordOptions& record = {});

// Returns the event labels of a trace. Replay uses only their order and ignores timestamps.
std::vector<std::string> extract_labels(const Trace& trace);

}  // namespace slotlab::sim
