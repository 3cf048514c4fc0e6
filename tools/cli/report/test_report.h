// Formats the results of `slotlab test`. Runs with equal outcomes are grouped, and each group lists
// its faults by the command at which they were injected.
#pragma once

#include "tools/analysis/test/campaign.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {

// There is one finding per failing property and severity. There is one case per run, except passing
// runs with an inapplicable fault, and one for an interrupt.
Report make_test_report(const test::ToolTestOptions& options, const test::CampaignResult& result);

}  // namespace slotlab::cli
