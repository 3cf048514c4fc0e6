// The parts of a report that describe random runs on binaries, for `check` and `fuzz`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/cli/report/answer_text.h"
#include "tools/cli/report/report.h"
#include "tools/servers/campaign/campaign.h"

namespace slotlab::cli {

// `lines` end the text. Each of `doubts` is a reason, outside the runs, for which the answer is
// inconclusive unless a run fails.
CommandReport make_campaign_report(const run::CampaignResult& result,
                                   std::function<FindingCommands(const Example&)> make_commands,
                                   const std::string& lines = {},
                                   const std::vector<std::string>& doubts = {});

// Returns why runs without a failure are inconclusive, as clauses.
std::vector<std::string> list_campaign_doubts(const run::CampaignResult& result);
// Returns what some runs have not checked.
std::vector<LabelledLine> list_campaign_gaps(const run::CampaignResult& result);

// Returns the operations, the checks and the assumptions.
std::string format_campaign_details(const run::CampaignResult& result);

// Returns a phrase such as "50 runs with random timing on Redis 8.8.0".
std::string describe_campaign(const run::CampaignResult& result);

}  // namespace slotlab::cli
