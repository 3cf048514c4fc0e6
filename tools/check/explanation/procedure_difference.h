// Compares an operator's steps with the documented migration procedure: (1) SETSLOT IMPORTING,
// (2) SETSLOT MIGRATING, (3) MIGRATE, and SETSLOT NODE on (4) the destination, (5) the source and
// (6) the other masters.
// SOURCE: the documentation of CLUSTER SETSLOT, "Redis Cluster live resharding explained".
#pragma once

#include <string>
#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab {

// A plan that differs from the operator's in one respect.
struct PlanChange {
  std::string difference = {};  // The flaw in the operator's plan: "step 5 runs before step 4"
  oper::Plan plan;
};

// Returns a change for wrong node arguments, for each pair of steps out of order, for each missing
// step, and for all missing steps together. Covers steps 1 to 5 of each slot's first migration.
std::vector<PlanChange> list_corrections(const scenario::Scenario& scenario,
                                         const oper::Plan& plan);

}  // namespace slotlab
