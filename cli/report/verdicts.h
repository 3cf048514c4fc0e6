// Formats the verdicts of a search or of a single run.
#pragma once

#include <string>
#include <vector>

#include "cli/report/json_report.h"
#include "models/analysis/check/run_verdicts.h"

namespace slotlab::cli {

// Returns "holds", "VIOLATED", "reached", "NOT REACHED" or "inconclusive".
const char* verdict_shown(sim::Modality modality, sim::Verdict verdict);
// Colours `text` green (holds), red (violated) or yellow (inconclusive).
std::string coloured(sim::Verdict verdict, std::string_view text);

// Formats one line per property.
std::string run_verdicts_text(const std::vector<RunVerdict>& observed);
Json run_verdicts_json(const std::vector<RunVerdict>& observed);

}  // namespace slotlab::cli
