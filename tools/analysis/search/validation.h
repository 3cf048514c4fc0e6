// A search may omit ("prune") uninvolved masters. Each of its runs is replayed on the full cluster
// before it is reported, with the pruned nodes only executing operator commands.
#pragma once

#include <optional>

#include "tools/analysis/search/target.h"
#include "tools/analysis/search/timeline.h"

namespace slotlab {

// Replays `timeline` on the unreduced `target`, inserting the operators' commands to pruned nodes
// where needed. Returns nullopt if the replay fails or is not a counterexample or witness for
// `property`. A liveness violation must persist when all nodes then run to quiescence.
std::optional<sim::Run> validate_counterexample(const CheckTarget& target, const Timeline& timeline,
                                                std::size_t property);

}  // namespace slotlab
