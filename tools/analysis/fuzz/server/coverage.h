// Runs that never get to the interesting step find no violation, but prove nothing. A campaign
// therefore passes only if each of its goals, such as "step 3 completes", is achieved by some run.
#pragma once

#include "tools/analysis/fuzz/server/actor_group.h"
#include "tools/analysis/fuzz/server/campaign.h"
#include "tools/analysis/fuzz/server/server_context.h"

namespace slotlab::fuzz::server {

// Returns `outcome` with the goals that the operators have achieved, and with their errors.
RunOutcome judge_operators(const ServerContext& context, const ActorGroup& actors,
                           RunOutcome outcome);
// Returns why a campaign has tested too little to pass, such as "no run completed step 3", or "".
std::string find_coverage_gap(const CampaignOptions& options, const CampaignResult& result);

}  // namespace slotlab::fuzz::server
