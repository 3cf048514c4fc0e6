// The analysis behind `check --explain`. It builds the event graph of a fully explored state space
// and compares all violating runs with all safe ones; see sim/explain/explain.h.
#pragma once

#include <optional>
#include <string>

#include "sim/explain/explain.h"
#include "sim/trace/trace.h"
#include "tools/analysis/check/check.h"

namespace slotlab {

// Either `explanation` or `inconclusive_reason` is set, or neither if nothing is violated.
struct ExplanationReport {
  std::optional<std::size_t> property;  // Its index; nullopt if none is selected or violated.
  std::string inconclusive_reason;
  std::optional<sim::Explanation> explanation;

  // The remaining members are valid if `explanation` is set.
  sim::EventGraph graph;
  std::string violation;   // For example "slot 7 has no owner".
  Timeline run, safe_run;  // The counterexample, and a run without the violation if there is one.
};

// Explains the selected or reported property of `result` without repeating the search. If
// uninvolved nodes were pruned (prune_bystanders()), the explanation refers to the smaller cluster.
// `trace` is the run to explain. If it is null, a counterexample with the fewest faults is chosen.
// REQUIRES: `result` is from check_target(target, options) with `needs_graph`. If `trace` is set,
// no node was pruned (target.pruned is null), because the trace may involve any node.
ExplanationReport explain_result(const CheckTarget& target, const CheckResult& result,
                                 const SearchOptions& options, const sim::Trace* trace,
                                 const AnalysisContext& context = {});

// ERRORS: throws InputError for a `sometimes` property, which has no counterexample to explain.
void require_explainable(const CheckTarget& target, std::size_t property);

}  // namespace slotlab
