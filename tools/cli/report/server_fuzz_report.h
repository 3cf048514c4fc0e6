// The reports of `slotlab fuzz --server`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/fuzz/server/campaign.h"
#include "tools/cli/report/fuzz_report.h"

namespace slotlab::cli {

// REQUIRES: in these three functions, `commands` has one element per finding.
std::string format_campaign_report(const fuzz::server::CampaignResult& result,
                                   const std::vector<FindingCommands>& commands);
// Returns a "slotlab-fuzz-server/1" object. `file` is the input, if there is one.
Json campaign_to_json(const std::optional<std::string>& file,
                      const fuzz::server::CampaignResult& result,
                      const std::vector<FindingCommands>& commands);
// Returns JUnit XML with one test case per check.
std::string format_campaign_junit(const fuzz::server::CampaignResult& result,
                                  const std::vector<FindingCommands>& commands);

// Format a trace whose driver is kServerDriver, as it was recorded.
std::string format_server_trace(const sim::Trace& trace, const std::string& path);
Json server_trace_to_json(const sim::Trace& trace, const std::string& path);

}  // namespace slotlab::cli
