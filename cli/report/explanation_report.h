// What `explain` found, between the search and the page: the graph, the explanation read off it and
// the runs told.
#pragma once

#include <optional>
#include <string>

#include "models/analysis/explain/cause.h"
#include "cli/report/json_report.h"
#include "cli/report/progress.h"
#include "models/analysis/check/timeline.h"
#include "models/analysis/check/target.h"
#include "cli/commands/options.h"
#include "sim/explain/explain.h"
#include "sim/trace/trace.h"

namespace slotlab::cli {

struct ExplanationReport {
  std::optional<std::size_t> property;  // none: nothing is violated
  std::string what;                     // "slot 7 has no owner"
  std::optional<sim::Explanation> why;
  sim::EventGraph graph;
  Cause cause;
  std::string remedy;  // another order of steps that holds; empty: none was found
  // The steps that the cause is about, with their lines in the scenario file.
  std::vector<std::pair<std::string, std::uint32_t>> steps;
  Timeline run, safe_run;
  std::string gave_up;  // why there is no explanation; empty: there is
  sim::ExploreResult search;
};

// Searches all runs and reads the explanation off their graph. `trace` may be null: then a run is
// chosen. `property`: what to explain; none: the first that is violated.
// REQUIRES: `trace` is a run of the subject; `property` is set if there is a trace.
ExplanationReport explain_subject(const Subject& subject, const sim::Trace* trace,
                                  const std::optional<std::string>& property,
                                  const SearchOptions& search, ProgressLine& line);
// What a complete exact search found violated, explained without searching again.
// REQUIRES: `found` is of subject.space, and `property` is no `sometimes`.
ExplanationReport explain_found(const Subject& subject, const sim::ExploreResult& found,
                                std::size_t property, const sim::Budget& budget);
// The run explained, as a path of subject.space. REQUIRES: there is an explanation.
sim::Run run_explained(const ExplanationReport& explained);

std::string explanation_text(const Subject& subject, const ExplanationReport& explained);
// Of it the lines that answer: because of what, what would help, and where in the file.
// REQUIRES: there is an explanation.
std::string because_text(const Subject& subject, const ExplanationReport& explained);
Json explanation_json(const Subject& subject, const ExplanationReport& explained);

// What the cases say, one clause each: "B crashes after step 5 reaches A and before step 4 reaches
// B".
std::string case_text(const ExplanationReport& explained, const sim::FaultCase& one);
// The answer in one sentence: "slot 7 has no owner, for good, because ...".
std::string answer_text(const ExplanationReport& explained);

}  // namespace slotlab::cli
