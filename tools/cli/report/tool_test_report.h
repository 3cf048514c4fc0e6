// Formats the results of `slotlab test`. Runs with equal outcomes are grouped, and each group lists
// its faults by the command at which they were injected.
#pragma once

#include <string>
#include <vector>

#include "tools/analysis/tool_test/campaign.h"
#include "tools/cli/exit_status.h"
#include "tools/cli/report/json_report.h"
#include "tools/cli/report/test_reports.h"

namespace slotlab::cli {

std::string format_campaign(const tool_test::ToolTestOptions& options,
                            const tool_test::CampaignResult& result);
Json campaign_to_json(const tool_test::ToolTestOptions& options,
                      const tool_test::CampaignResult& result);
// Returns one case per run, except passing runs with an inapplicable fault, and one for an
// interrupt.
std::vector<TestReportCase> make_test_cases(const tool_test::ToolTestOptions& options,
                                            const tool_test::CampaignResult& result);

}  // namespace slotlab::cli
