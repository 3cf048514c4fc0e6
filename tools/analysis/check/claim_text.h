// Words the claims and config epochs that decide who owns the slot of a run. Internal to
// tools/analysis/check.
// SOURCE: Redis 7.0.15, clusterUpdateSlotsConfigWith in src/cluster.c.
#pragma once

#include <cstddef>
#include <string>

#include "tools/analysis/check/run_history.h"

namespace slotlab {

// For example "an epoch collision": how `node` got the config epoch that it has at `position`.
// Empty if it has had it from the start.
std::string describe_epoch_origin(const RunHistory& history, std::size_t position,
                                  std::size_t node);

// For example "A still claims slot 7 with a higher config epoch (4 > 3, from an epoch collision)".
// REQUIRES: at `position`, a message makes `node` assign history.slot() to another node.
std::string describe_winning_claim(const RunHistory& history, std::size_t position,
                                   std::size_t node);

// Explains why `node` no longer lists `owner` for the slot at `end`. Empty if it never has.
std::string describe_reverted_view(const RunHistory& history, std::size_t end, std::size_t node,
                                   std::size_t owner);

}  // namespace slotlab
