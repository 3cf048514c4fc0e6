// The default report of `slotlab crash-points`: the worst outcome of each failure at each step.
#pragma once

#include <optional>
#include <string>

#include "tools/analysis/crash_points/crash_analysis.h"

namespace slotlab::cli {

// `check_command` checks the same scenario, and is completed to replay the worst cell. It is unset
// if there is no such command.
std::string format_crash_grid(const CheckTarget& target,
                              const crash_points::CrashAnalysis& analysis,
                              const std::optional<std::string>& check_command);

}  // namespace slotlab::cli
