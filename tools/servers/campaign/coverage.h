// Runs that never get to the interesting step find no violation, but prove nothing. A campaign
// therefore passes only if each of its goals, such as "step 3 completes", is achieved by some run.
#pragma once

#include <string>
#include <vector>
#include "tools/servers/campaign/campaign.h"

namespace slotlab::run {

// Returns why a campaign has tested too little to pass, such as "no run completed step 3", or "".
std::string find_coverage_gap(const CampaignOptions& options, const CampaignResult& result);

// Lists what a campaign of random runs checks and what it assumes, for its report.

// Returns the names of the checks that runs of `scenario` evaluate, sorted.
std::vector<std::string> list_checks(const scenario::Scenario& scenario, bool is_generated);
std::vector<scenario::Assumption> list_assumptions(const CampaignOptions& options);

}  // namespace slotlab::run
