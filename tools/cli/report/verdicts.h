// Formats the verdicts of a search or of a single run.
#pragma once

#include <string>
#include <vector>

#include "tools/analysis/check/run_verdicts.h"
#include "tools/analysis/check/verdict_text.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

// Colours `text` green (holds), red (violated) or yellow (inconclusive).
std::string colour_by_verdict(sim::Verdict verdict, std::string_view text);

// Formats one line per property.
std::string format_run_verdicts(const std::vector<RunVerdict>& verdicts);
Json run_verdicts_to_json(const std::vector<RunVerdict>& verdicts);

}  // namespace slotlab::cli
