// Compares an operator's steps with the documented migration procedure. Internal to
// tools/analysis/cause.
// Its steps: 1 IMPORTING, 2 MIGRATING, 3 MIGRATE, then NODE on 4 the destination, 5 the source and
// 6 the other masters.
// SOURCE: the documentation of CLUSTER SETSLOT, "Redis Cluster live resharding explained".
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab {

// A plan that differs from the operator's in one respect.
struct PlanChange {
  std::string difference;      // of the operator's plan: "step 5 runs before step 4"
  std::string advice;          // "send step 4 before step 5"
  std::uint32_t line = 0;      // in the scenario file
  bool is_unfinished = false;  // The operator's plan merely ends before the added steps.
  oper::Plan plan;
  // For each step of the operator's plan, and for its end: the index in `plan` of the step that
  // runs at that time, or kDropped.
  std::vector<std::size_t> positions;
  static constexpr std::size_t kDropped = SIZE_MAX;
};

// Returns a change for each two steps that are out of order, then for each step that is missing,
// then for all missing steps together. Covers steps 1 to 5 of the first migration of each slot.
std::vector<PlanChange> list_corrections(const scenario::Scenario& scenario,
                                         const oper::Plan& plan);

// Whether plan[index] is one of steps 1 to 6 for some slot. A lone SETSLOT NODE is no migration.
bool is_documented_step(const oper::Plan& plan, std::size_t index);

// Returns the plan without the step at `index`. Does not set `difference` and `advice`.
PlanChange drop_step(const oper::Plan& plan, std::size_t index);

}  // namespace slotlab
