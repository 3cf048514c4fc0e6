// Bystander reduction. A scenario usually involves two or three nodes of a much larger cluster.
// Masters that no command, fault or view mentions are bystanders: they matter only as voters,
// gossip relays and observers, and through their epochs. The reduction keeps representatives of
// each class of equivalent bystanders. See docs/internals/reductions.md for the soundness argument.
#pragma once

#include <cstddef>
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

// Returns nullopt if no node can be pruned.
// ERRORS: throws InputError if the dialect is unknown.
std::optional<BystanderReduction> reduce_bystanders(const Scenario& scenario,
                                                    const std::string& dialect);

// Returns the smallest class sizes that preserve majorities: any coalition of whole classes and
// some of the `others` masters is a majority after the reduction exactly if it was one before.
// Returns nullopt if there are too many candidates to try.
std::optional<std::vector<std::size_t>> minimize_class_sizes(
    std::size_t others, const std::vector<std::size_t>& class_sizes);

}  // namespace slotlab::scenario
