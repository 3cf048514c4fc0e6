// The text and JSON reports of `slotlab crash-points`.
#pragma once

#include <string>

#include "tools/analysis/crash_points/crash_analysis.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

// `interrupted` attributes incomplete searches to Ctrl-C instead of a limit.
std::string format_crash_report(const CheckTarget& target,
                                const crash_points::CrashAnalysis& analysis, bool interrupted);
// Returns a "slotlab-crash-points/1" object.
Json crash_analysis_to_json(const CheckTarget& target, const crash_points::CrashAnalysis& analysis);

}  // namespace slotlab::cli
