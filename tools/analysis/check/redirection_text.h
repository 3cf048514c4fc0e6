// Explains why a client is redirected too often. Internal to tools/analysis/check.
// SOURCE: Redis 7.0.15, getNodeByQuery in src/cluster.c.
#pragma once

#include <string>
#include <vector>

#include "tools/analysis/check/run_history.h"

namespace slotlab {

// Returns a clause for each of the first two kinds of redirection in the run.
std::vector<std::string> describe_redirections(const RunHistory& history);

}  // namespace slotlab
