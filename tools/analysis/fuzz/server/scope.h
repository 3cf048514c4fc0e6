// Describes the scope of a campaign for its report. Private to this directory.
#pragma once

#include <string>
#include <vector>

#include "tools/analysis/fuzz/server/campaign.h"

namespace slotlab::fuzz::server {

// Returns the names of the checks that runs of `scenario` evaluate, sorted.
std::vector<std::string> list_checks(const scenario::Scenario& scenario, bool is_generated);
// Names the parts of the scenario that runs on binaries do not honour, or returns "".
std::string describe_unhonoured(const scenario::Scenario& scenario);
std::vector<scenario::Assumption> list_assumptions(const CampaignOptions& options);

}  // namespace slotlab::fuzz::server
