// Formats the results of `slotlab test`. Runs with equal outcomes are grouped, and each group lists
// its faults by the command at which they were injected.
#pragma once

#include <string>
#include <vector>

#include "cli/exit_status.h"
#include "cli/report/json_report.h"
#include "cli/report/test_reports.h"
#include "models/analysis/tool_test/campaign.h"

namespace slotlab::cli {

// The verdict that all report formats share. A violation takes precedence over inconclusive.
ExitStatus compute_exit_status(const ToolTestOptions& options, const CampaignResult& result);

std::string format_campaign(const ToolTestOptions& options, const CampaignResult& result);
Json campaign_to_json(const ToolTestOptions& options, const CampaignResult& result);
// Returns one case per run, except passing runs with an inapplicable fault, and one for an
// interrupt.
std::vector<TestReportCase> make_test_cases(const ToolTestOptions& options,
                                            const CampaignResult& result);

}  // namespace slotlab::cli
