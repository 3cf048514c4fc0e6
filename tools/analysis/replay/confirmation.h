// Replays the counterexamples of a check, or a saved trace, on a server binary.
#pragma once

#include "sim/trace/trace.h"
#include "tools/analysis/check/check.h"
#include "tools/analysis/replay/replay.h"

namespace slotlab::replay {

struct Confirmation {
  std::string property;            // empty for a trace that violates none
  bool is_counterexample = false;  // otherwise a witness or an arbitrary run
  bool has_cycle = false;          // the run ends in a cycle, which was replayed once
  ReplayResult replay = {};
};

// ERRORS: throws InputError if the target is a textbook model (one without Redis nodes), or if the
// scenario names a server binary whose dialect the model does not know.
void require_replayable(const CheckTarget& target);

// Replays each counterexample, in the order of the properties. If `result.selected_property` has a
// witness (a run that reaches the wanted state), replays that too. `options.stop_at` applies only
// to the run of find_reported_property().
// ERRORS: throws InputError as require_replayable() and replay_on_servers() do, or if that run
// has no event `options.stop_at`.
std::vector<Confirmation> confirm_counterexamples(const CheckTarget& target,
                                                  const CheckResult& result,
                                                  const cluster::ServerBinary& binary,
                                                  const ReplayOptions& options = {});

struct TraceConfirmation {
  Confirmation confirmation;
  bool as_expected = true;  // false for a counterexample that the scenario does not expect
};

// Replays a trace in the dialect that it records. `path` is used in error messages.
// REQUIRES: `target` is from load_trace_target().
// ERRORS: throws InputError as confirm_counterexamples() does, or if the trace cannot be executed
// or does not violate the property that it names.
TraceConfirmation confirm_trace(const CheckTarget& target, const sim::Trace& trace,
                                const std::string& path, const cluster::ServerBinary& binary,
                                const ReplayOptions& options = {});

}  // namespace slotlab::replay
