// Selects the run that `slotlab show` displays: a counterexample, a witness or a timed simulation.
// Each is converted to a trace, the common input of all output formats.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/commands/options.h"
#include "cli/web/page_data.h"
#include "models/analysis/check/target.h"
#include "sim/trace/trace.h"

namespace slotlab::cli {

struct SelectedRun {
  sim::Trace trace;
  std::string origin;  // e.g. "a run in virtual time, seed 32"
  std::optional<PageExplanation> explanation;
  std::string property;                      // the violated or reached property, or empty
  std::optional<sim::Verdict> verdict = {};  // none: no search, and no liveness violation
};

// Returns the counterexample with the fewest faults for `property` (default: any property). If
// there is none or the search is incomplete, returns a witness or a timed run; `origin` and
// `verdict` report which.
SelectedRun select_run(const CheckTarget& target, const std::optional<std::string>& property,
                       SearchOptions search);
// Simulates at most `steps` events in virtual time. `seed` determines both delays and faults.
SelectedRun simulate_timed_run(const CheckTarget& target, std::uint64_t seed, std::uint64_t steps);
// Explains how `trace` violates `property`, which defaults to the property recorded in the trace,
// then to the first violated one. Returns nullopt if there is no violation or the search exceeds
// its budget.
std::optional<PageExplanation> explain_trace_for_page(const CheckTarget& target,
                                                      const sim::Trace& trace,
                                                      const std::string& path,
                                                      const std::optional<std::string>& property,
                                                      const SearchOptions& search);

}  // namespace slotlab::cli
