// Fuzzes a scenario on binaries. Random runs may miss a violation that the scenario expects, so the
// model's counterexample is replayed too. See docs/reference/fuzz.md.
#pragma once

#include "tools/analysis/fuzz/server/campaign.h"

namespace slotlab::fuzz::server {

// Runs two tests, in the order that `is_replay_first` selects, and stops at the first that fails:
// - the random runs of fuzz_servers();
// - if `options.scenario` expects a violation, a search for it in the model, and a directed replay
//   of the counterexample. This fails if the binary follows it and does not recover.
CampaignResult fuzz_with_counterexample(const CampaignOptions& options, bool is_replay_first,
                                        const AnalysisContext& context = {});

}  // namespace slotlab::fuzz::server
