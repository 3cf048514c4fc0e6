// Bystander reduction. A scenario usually involves two or three shards of a much larger cluster.
// The others are bystanders: they matter only as voters, gossip relays and observers, and through
// their epochs. The reduction keeps representatives of the shards that have the same role, and
// enough voters to preserve the majorities. See docs/internals/search.md for the argument.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab::scenario {

struct BystanderReduction {
  Scenario scenario;
  std::vector<std::string> pruned;  // the missing nodes, in file order
  std::string summary;              // "the search keeps 8 of 50 nodes: A to E, A1 to C1"
};

// Returns nullopt if no node can be pruned. REQUIRES: the scenario has no ranges; see ranges.h.
std::optional<BystanderReduction> reduce_bystanders(const Scenario& scenario);

}  // namespace slotlab::scenario
