// Selects the run that `slotlab show` and its web page display: that of a check, or a saved one.
// Both yield a trace, the common input of all output formats.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/trace/trace.h"
#include "tools/check/context.h"
#include "tools/check/counterexample/run_verdicts.h"
#include "tools/check/counterexample/timeline.h"
#include "tools/check/counterexample/violation.h"
#include "tools/check/explanation/run_summary.h"
#include "tools/check/question/check.h"
#include "tools/check/target/target.h"

namespace slotlab::show {

struct SelectedRun {
  sim::Trace trace = {};                     // trace.property names the violated property, if any
  std::string origin = {};                   // e.g. "a saved trace"
  std::optional<sim::Verdict> verdict = {};  // of the check, or of a saved liveness violation
};

// Returns a witness of a `sometimes` property, or else a run with the faults.
SelectedRun select_harmless_run(const CheckResult& result);

// Returns the run that `slotlab check` reports, which can be a timed run. If it reports none,
// returns a witness of a `sometimes` property or else a run with the faults; `origin` and
// `verdict` then have the result of the check. The trace has the run's own config epochs and node
// IDs. REQUIRES: the question is about a scenario, and wants a story if it has timed runs.
SelectedRun select_checked_run(const CheckResult& result);
// Wraps a trace that was read from `path`, and finds the liveness properties that it violates.
// If the trace violates `property`, the result's trace.property is set to `property`.
// ERRORS: throws InputError if the trace does not replay, or `property` is not checked.
SelectedRun select_saved_run(const CheckTarget& target, const sim::Trace& trace,
                             const std::optional<std::string>& property, const std::string& path);

// Finds the severity and the cause of the run, if it is a counterexample for run.trace.property.
// REQUIRES: `target` is a scenario, and `run` was selected for it.
std::optional<Finding> summarize_selected_run(const CheckTarget& target, const SelectedRun& run);

// Continues a counterexample to the state of its headline, if the scenario's bounds allow that.
sim::Trace extend_trace(const CheckTarget& target, const sim::Trace& trace);

struct EvaluatedRun {
  Timeline timeline;
  std::vector<RunVerdict> properties;  // evaluated on this run only
  // `holds` only if the run came from a complete search, since one run cannot prove a property.
  sim::Verdict verdict = sim::Verdict::inconclusive;
  std::string membership_change = {};  // the first; see describe_membership_change()
  bool has_unknown_property = false;   // See RunVerdict::unknown.
};

// Replays the run to compute the effects of its events and the values of the properties.
// REQUIRES: `run` was selected for `target`.
EvaluatedRun evaluate_selected_run(const CheckTarget& target, const SelectedRun& run);

}  // namespace slotlab::show
