// Selects what a run samples, and which of its violations it reports. These are pure functions of
// its history.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/analysis/fuzz/server/run_request.h"
#include "tools/cluster/monitor/checks.h"

namespace slotlab::fuzz::server {

// Returns the `sometimes` properties that have not held yet, and the checks "P leads to Q".
std::vector<scenario::CheckSpec> list_sampled_goals(const cluster::History& history);
std::vector<scenario::CheckSpec> list_sampled_invariants(const cluster::History& history,
                                                         const RunRequest& request);

struct EndVerdict {
  std::vector<RunViolation> violations = {};
  std::set<std::string> unchecked = {};  // see RunOutcome
  bool is_complete = false;
};

// Of the sampled and the final violations, these report only the first of the highest severity,
// because the others are usually its consequences. The second is for a cluster that has not become
// quiescent.
EndVerdict judge_run(const cluster::Evidence& end, const RunRequest& request);
EndVerdict judge_samples(const cluster::History& history, const RunRequest& request);

}  // namespace slotlab::fuzz::server
