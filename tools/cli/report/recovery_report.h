// Says what the recoveries have made of the interrupted runs.
#pragma once

#include <string>

#include "tools/analysis/frequency/estimate.h"
#include "tools/cli/report/verdicts.h"

namespace slotlab::cli {

// These return "" or null if no run has needed a recovery.
std::string describe_recoveries(const frequency::Recoveries& recoveries);
std::string format_recovery_commands(const frequency::Recoveries& recoveries);  // of the first run
Json recoveries_to_json(const frequency::Recoveries& recoveries);

}  // namespace slotlab::cli
