// Describes the scope of a campaign for its report. Private to this directory.
#pragma once

#include <string>
#include <vector>

#include "tools/analysis/fuzz/server/campaign.h"

namespace slotlab::fuzz::server {

// Returns the names of the checks that runs of `scenario` evaluate, sorted.
std::vector<std::string> list_checks(const scenario::Scenario& scenario, bool is_generated);
std::vector<scenario::Assumption> list_assumptions(const CampaignOptions& options);

// Returns the goal of an operator's step that can silently do nothing: slot_moved or nodes_joined.
std::optional<Goal> find_effect_goal(const oper::Step& step);
// Returns why a campaign has tested too little to pass, such as "no run completed step 3", or "".
std::string find_coverage_gap(const CampaignOptions& options, const CampaignResult& result);

}  // namespace slotlab::fuzz::server
