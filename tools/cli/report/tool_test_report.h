// Formats the results of `slotlab test`. Runs with equal outcomes are grouped, and each group lists
// its faults by the command at which they were injected.
#pragma once

#include "tools/analysis/tool_test/campaign.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {

// There is one finding per failing property and severity. There is one case per run, except passing
// runs with an inapplicable fault, and one for an interrupt.
Report make_tool_test_report(const tool_test::ToolTestOptions& options,
                             const tool_test::CampaignResult& result);

}  // namespace slotlab::cli
