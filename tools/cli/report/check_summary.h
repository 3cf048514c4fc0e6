// The result of `slotlab check` on one target, in the form that all commands share.
#pragma once

#include "tools/cli/report/report.h"
#include "tools/cli/report/server_report.h"

namespace slotlab::cli {

// Returns a "slotlab-check/3" report without text. It has a finding for each property that is
// violated or contradicts its expectation.
Report summarize_check(const CheckTarget& target, const CheckResult& result);

// Adds the replays on a server binary. The report becomes inconclusive unless all are confirmed.
void add_server_result(Report& report, const ServerReport& server);

}  // namespace slotlab::cli
