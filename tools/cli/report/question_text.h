// Restates the question of a check, so that its report can be read without its command line.
#pragma once

#include <string>

#include "tools/check/answer/claim.h"
#include "tools/check/experiment/estimate.h"

namespace slotlab::cli {

// Returns a clause such as "B crashes while slot 7 moves from A to B (Redis 8,
// 3 keys)". `scope` has what the answer adds to the question. REQUIRES: `target` is a scenario.
std::string describe_question(const CheckTarget& target, const AnswerScope& scope = {});

// Describes the moves, nodes and keys of the scenario, its traffic if it has had timed runs, and
// the part that the search keeps.
std::string describe_setting(const CheckTarget& target, const timed::Estimate* estimate = nullptr);

// Says which name each address of --nodes has, with a line for each shard. Otherwise returns "".
std::string describe_real_nodes(const scenario::Scenario& scenario);
// Returns a warning for the first paragraph if those nodes seem to be a provider's, or else "".
std::string describe_managed_service(const scenario::Scenario& scenario);
// Likewise, if they are only a part of the dump.
std::string describe_omitted_shards(const scenario::Scenario& scenario);

}  // namespace slotlab::cli
