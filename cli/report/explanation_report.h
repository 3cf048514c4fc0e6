// The explanation of a property violation, and its text and JSON formats.
#pragma once

#include <optional>
#include <string>

#include "cli/commands/options.h"
#include "cli/report/json_report.h"
#include "cli/report/progress.h"
#include "models/analysis/check/target.h"
#include "models/analysis/check/timeline.h"
#include "models/analysis/explain/cause.h"
#include "sim/explain/explain.h"
#include "sim/trace/trace.h"

namespace slotlab::cli {

struct ExplanationReport {
  std::optional<std::size_t> property;  // nullopt if no property is violated.
  std::string violation;                // For example "slot 7 has no owner".
  std::optional<sim::Explanation> explanation;
  sim::EventGraph graph;
  Cause cause;
  std::string suggestion;  // A verified reordering of steps; empty if none was found.
  // Label and scenario line number of each step involved in the cause.
  std::vector<std::pair<std::string, std::uint32_t>> steps;
  Timeline run, safe_run;
  std::string inconclusive_reason;  // Empty if the analysis completed.
  sim::ExploreResult search;
};

// Explores the state space and explains the violation of `property` (default: the first violated
// one). If `trace` is null, a counterexample is chosen automatically.
// REQUIRES: if `trace` is set, it is a run of the target and `property` is set.
ExplanationReport explain_target(const CheckTarget& target, const sim::Trace* trace,
                                 const std::optional<std::string>& property,
                                 const SearchOptions& search, ProgressLine& progress_line);
// Explains a violation found by a complete exact search, without repeating the search.
// REQUIRES: `search` is a result for target.space, and `property` is not a `sometimes` property.
ExplanationReport explain_search_result(const CheckTarget& target, const sim::ExploreResult& search,
                                        std::size_t property, const sim::Budget& budget);
// Returns the explained counterexample as a path in the target's state space.
// REQUIRES: report.explanation is set.
sim::Run make_explained_run(const ExplanationReport& report);

std::string format_explanation(const CheckTarget& target, const ExplanationReport& report);
// Formats only the Cause, Suggestion and Location paragraphs.
// REQUIRES: report.explanation is set.
std::string format_cause_section(const CheckTarget& target, const ExplanationReport& report);
Json explanation_to_json(const CheckTarget& target, const ExplanationReport& report);

// Formats the faults and orderings of a case: "B crashes after step 5 reaches A and before step 4
// reaches B".
std::string format_fault_case(const ExplanationReport& report, const sim::FaultCase& fault_case);
// Returns a one-line summary: "slot 7 has no owner (permanent), because ...".
std::string summarize_explanation(const ExplanationReport& report);

}  // namespace slotlab::cli
