// Fuzzes a scenario on binaries. Random runs may miss a violation that the scenario expects, so the
// model's counterexample is replayed too. See docs/reference/fuzz.md.
#pragma once

#include "tools/analysis/fuzz/server/campaign.h"

namespace slotlab::fuzz::server {

// Like fuzz_servers(). If the model can run `options.scenario` and the scenario
// expects a violation, this also searches the model with the measured rules of the binary. It
// continues each counterexample until the cluster is quiescent, and replays all of that. A failure
// in one part skips the other; `is_replay_first` selects their order.
CampaignResult fuzz_with_counterexample(const CampaignOptions& options, bool is_replay_first,
                                        const AnalysisContext& context = {});

}  // namespace slotlab::fuzz::server
