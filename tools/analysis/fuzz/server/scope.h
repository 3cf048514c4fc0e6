// Lists what a campaign of random runs checks and what it assumes, for its report.
#pragma once

#include <string>
#include <vector>

#include "tools/analysis/fuzz/server/campaign.h"

namespace slotlab::fuzz::server {

// Returns the names of the checks that runs of `scenario` evaluate, sorted.
std::vector<std::string> list_checks(const scenario::Scenario& scenario, bool is_generated);
std::vector<scenario::Assumption> list_assumptions(const CampaignOptions& options);

}  // namespace slotlab::fuzz::server
