// Formats a diagnosis as text or JSON.
#pragma once

#include <string>

#include "tools/analysis/diagnose/plan/planner.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {

// `explain`: include the checks of each step, and counterexamples.
std::string format_diagnosis(const repair::Assessment& assessment, bool explain);
// Returns the last paragraph of `slotlab diagnose`, or an empty string.
std::string format_next_step(const repair::Assessment& assessment);
// docs/reference/formats.md describes the report. It has no text.
Report summarize_diagnosis(const repair::Assessment& assessment, bool explain);

// Returns "a repair requires that ..., but ...", without a final period.
std::string describe_unmet_condition(const repair::UnmetCondition& unmet);
// Returns the first few facts about unhealthy nodes, under the label "Nodes:".
std::string format_unhealthy_nodes(const repair::Diagnosis& diagnosis);

}  // namespace slotlab::cli
