// Reduces a diagnosed cluster to the initial state of a model check of one slot.
#pragma once

#include <string>

#include "models/operator/plan.h"
#include "sim/parallel/budget.h"
#include "tools/analysis/diagnose/findings/slot_status.h"

namespace slotlab::repair {

struct VerificationCache;

// The slot and the cluster state from which a plan starts.
struct SlotContext {
  const Evidence& evidence;
  const Topology& topology;
  SlotStatus status;
  protocol::Slot slot = 0;
  sim::Budget budget = {};  // an exhausted budget makes a check inconclusive
  VerificationCache* cache = nullptr;

  // Returns the running masters that own slots, and so can vote, by descending config epoch.
  std::vector<std::string> list_voters() const;
  // Returns the running masters that claim the slot, have its keys or take part in its migration.
  Names list_involved() const;
};

// Returns a scenario with the slot, sample keys and, unless `plan` is empty, an operator. Its nodes
// are those of list_involved(), the master with the highest epoch, and further masters until three
// own slots, which an election requires. `with_replicas` adds one running replica of each master.
// The operator omits the steps of `plan` that address other nodes.
// ERRORS: throws InputError if the model cannot represent the state or the plan.
scenario::Scenario reduce_to_slot(const SlotContext& context, const oper::Plan& plan,
                                  bool with_replicas);

}  // namespace slotlab::repair
