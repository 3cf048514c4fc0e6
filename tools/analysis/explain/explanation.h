// Explains a property violation: builds the event graph of a fully explored state space, analyses
// it with sim/explain, and relates the result to the scenario.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/explain/explain.h"
#include "sim/trace/trace.h"
#include "tools/analysis/check/check.h"
#include "tools/analysis/explain/cause.h"

namespace slotlab::explain {

// Default state limit. It is lower than that of a search, because the graph stores all transitions.
inline constexpr std::uint64_t kDefaultMaxGraphStates = 200'000;
// Up to this size, an explanation is cheap enough to compute without being requested.
inline constexpr std::uint64_t kMaxCheapGraphStates = 20'000;

struct StepLocation {
  std::string label;
  std::uint32_t line = 0;  // In the scenario file; 1-based.
};

// There are three outcomes: `explanation` is set, `inconclusive_reason` is set, or neither is set
// because there is no violation to explain.
struct ExplanationReport {
  sim::ExploreResult search;
  std::optional<std::size_t> property;  // nullopt if none was selected and none is violated.
  std::string inconclusive_reason;
  std::optional<sim::Explanation> explanation;

  // The remaining members are valid if `explanation` is set.
  sim::EventGraph graph;
  std::string violation;  // For example "slot 7 has no owner".
  Cause cause;
  std::vector<StepLocation> steps;  // The operator steps named in the cause.
  Timeline run, safe_run;
};

struct ExplainOptions {
  // A run of the target to explain. If null, a counterexample with the fewest faults is chosen.
  const sim::Trace* trace = nullptr;
  std::uint64_t max_states = kDefaultMaxGraphStates;  // Larger state spaces are inconclusive.
  sim::Budget budget = {};
};

// Explains the selected or reported property of `result` without repeating the search. If the
// bystander reduction was applied, the explanation refers to the reduced cluster.
// REQUIRES: `result` is from check_target(target). With options.trace, target.reduced is null.
ExplanationReport explain_result(const CheckTarget& target, const CheckResult& result,
                                 const ExplainOptions& options,
                                 const AnalysisContext& context = {});

// Explores target.space and explains the violation of `property` (default: the first violated one).
// All runs in the report are paths in target.space.
// REQUIRES: target.reduced is null. If `trace` is set, it is a run of the target and `property` is
// set.
// ERRORS: throws InputError if `property` is not checked or is a `sometimes` property.
ExplanationReport explain_target(const CheckTarget& target, const sim::Trace* trace,
                                 const std::optional<std::string>& property,
                                 const SearchOptions& search, const AnalysisContext& context = {});

// ERRORS: throws InputError for a `sometimes` property, which has no counterexample to explain.
void require_explainable(const CheckTarget& target, std::size_t property);

// Returns the explained counterexample as a path in the explored state space.
// REQUIRES: report.explanation is set.
sim::Run make_explained_run(const ExplanationReport& report);

}  // namespace slotlab::explain
