// Formats the results of `slotlab test`.
#pragma once

#include <string>
#include "tools/cli/report/report.h"
#include "tools/servers/test/campaign.h"
#include "tools/servers/test/options.h"

namespace slotlab::cli {

// The command line that repeats a run of `slotlab test`.

std::string format_replay_command(const test::ToolTestOptions& options, const test::TestRun& run);

// Has a finding for each ending that fails, and a JUnit case for each applicable run.
CommandReport make_test_report(const test::ToolTestOptions& options,
                               const test::TestAnswer& result);

}  // namespace slotlab::cli
