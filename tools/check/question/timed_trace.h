// The trace of a timed run, and its replay.
#pragma once

#include <optional>
#include <string>

#include "tools/check/timed/ordinary_run.h"

namespace slotlab {

// Returns the trace of a timed run of `target`, with the settings "backend", "answer", "ending",
// "outcome", "cause" and "unchecked". It names a property if the run is a failure.
sim::Trace make_timed_trace(const CheckTarget& target, const timed::RecordedRun& run,
                            const std::string& server, std::optional<sim::Severity> fail_on);

// Returns the binary on which the run was recorded, or "" for the model.
std::string find_timed_server(const sim::Trace& trace);

struct TimedReplay {
  sim::Trace trace;                                // of the run as it is now
  std::optional<sim::TraceDifference> difference;  // in an event, or after the last in the ending
  CheckTarget target;
  timed::RecordedRun run;
};
// ERRORS: throws InputError if the trace's scenario is invalid, and as the backend does.
TimedReplay replay_timed_trace(const sim::Trace& saved, const timed::Backend& backend);

}  // namespace slotlab
