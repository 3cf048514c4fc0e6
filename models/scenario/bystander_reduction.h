// Bystander reduction. A scenario usually involves two or three nodes of a much larger cluster.
// Masters that no command, fault or view mentions are bystanders: they matter only as
// gossip relays and observers, and through their epochs. The reduction keeps representatives of
// each class of equivalent bystanders. See docs/internals/search.md for the soundness argument.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab::scenario {

struct BystanderReduction {
  Scenario scenario;                // without the pruned nodes
  std::vector<std::string> pruned;  // in file order
  std::string summary;              // "D to T (represented by C)"
};

// Returns nullopt if no node can be pruned, which is always so if majorities matter.
// ERRORS: throws InputError if the dialect is unknown.
std::optional<BystanderReduction> reduce_bystanders(const Scenario& scenario,
                                                    const std::string& dialect);

}  // namespace slotlab::scenario
