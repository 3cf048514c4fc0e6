// The reports of `slotlab fuzz --server`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/fuzz/server/campaign.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {

// `file` is the input, if there is one. REQUIRES: `commands` has one element per finding.
Report make_server_fuzz_report(const std::optional<std::string>& file,
                               const fuzz::server::CampaignResult& result,
                               const std::vector<FindingCommands>& commands);

// Format a trace whose driver is kServerDriver, as it was recorded.
std::string format_server_trace(const sim::Trace& trace, const std::string& path);
Json server_trace_to_json(const sim::Trace& trace, const std::string& path);

}  // namespace slotlab::cli
