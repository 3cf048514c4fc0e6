// Selects the run that `slotlab show` displays: a counterexample, a witness or a timed simulation.
// Each is converted to a trace, the common input of all output formats.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/trace/trace.h"
#include "tools/analysis/check/run_verdicts.h"
#include "tools/analysis/check/target.h"
#include "tools/analysis/check/timeline.h"
#include "tools/analysis/check/violation.h"
#include "tools/analysis/context.h"

namespace slotlab::show {

inline constexpr std::uint64_t kDefaultTimedEvents = 200;

// The explanation of a violation. Position n is the state after n events of the trace.
struct TraceExplanation {
  std::string violation;                      // e.g. "slot 7 has no owner"
  std::string cause;                          // may be empty
  std::optional<std::size_t> no_return = {};  // from here on, the violation is inevitable
  std::vector<std::size_t> deciding = {};     // positions after the events whose order decides it
  RunSummary summary = {};
  std::string severity_search = {};  // how far the search for a worse violation went; may be empty
};

struct SelectedRun {
  sim::Trace trace = {};
  std::string origin = {};  // e.g. "a run in virtual time, seed 32"
  std::optional<TraceExplanation> explanation = {};
  std::string property = {};                 // the violated or reached property, or empty
  std::optional<sim::Verdict> verdict = {};  // none: no search, and no liveness violation
  std::string inconclusive_reason = {};      // set if the verdict is inconclusive or bounded
};

// Returns the worst counterexample that is found for `property` (default: any property). If
// there is none or the search is incomplete, returns a witness or a timed run; `origin` and
// `verdict` report which.
SelectedRun select_run(const CheckTarget& target, const std::optional<std::string>& property,
                       const SearchOptions& search, const AnalysisContext& context = {});
// Like select_run(), but runs a single search: exhaustive, or delay-bounded without shrinking.
SelectedRun select_continuation(const CheckTarget& target,
                                const std::optional<std::string>& property,
                                const SearchOptions& search, const AnalysisContext& context = {});
// Simulates at most `steps` events in virtual time. `seed` determines both delays and faults.
SelectedRun simulate_timed_run(const CheckTarget& target, std::uint64_t seed, std::uint64_t steps);
// Wraps a trace that was read from `path`, and determines which property it violates, if any.
// ERRORS: throws InputError if the trace does not replay.
SelectedRun select_saved_run(const CheckTarget& target, const sim::Trace& trace,
                             const std::string& path);

// Explains how `trace` violates `property`. Returns nullopt if it does not.
// REQUIRES: `trace` replays on `target`.
std::optional<TraceExplanation> explain_trace(const CheckTarget& target, const sim::Trace& trace,
                                              const std::string& property,
                                              const SearchOptions& search,
                                              const AnalysisContext& context = {});

struct EvaluatedRun {
  Timeline timeline;
  std::vector<RunVerdict> properties;  // evaluated on this run only
  // `holds` only if the run came from a complete search, since one run cannot prove a property.
  sim::Verdict verdict = sim::Verdict::inconclusive;
};

// Replays the run to compute the effects of its events and the values of the properties.
// REQUIRES: `run` was selected for `target`.
EvaluatedRun evaluate_selected_run(const CheckTarget& target, const SelectedRun& run);

}  // namespace slotlab::show
