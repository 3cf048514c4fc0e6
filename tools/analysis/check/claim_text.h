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

// Says why `node` gets no new config epoch when it takes the slot at `taken`. Ends with ". ".
// SOURCE: Redis 7.0.15, the SETSLOT NODE branch of clusterCommand in src/cluster.c.
std::string describe_unchanged_epoch(const RunHistory& history, std::size_t taken,
                                     std::size_t node);

// Returns describe_unchanged_epoch() if that is why `node` loses the slot at `position`, or "".
std::string describe_missing_bump(const RunHistory& history, std::size_t position,
                                  std::size_t node);

// Explains how two masters have each yielded the slot to the other before `end`. Empty unless that
// has ended the last two claims, and both reasons are known.
std::string describe_crossed_claims(const RunHistory& history, std::size_t end);

// Explains why `node` no longer lists `owner` for the slot at `end`. Empty if it never has.
std::string describe_reverted_view(const RunHistory& history, std::size_t end, std::size_t node,
                                   std::size_t owner);

}  // namespace slotlab
