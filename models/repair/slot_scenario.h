// Reduces an imported cluster to the initial state of a model check of one slot.
#pragma once

#include <set>
#include <string>

#include "models/repair/slot_status.h"
#include "sim/search/budget.h"

namespace slotlab::repair {

// The slot and the cluster state from which a check starts.
struct SlotContext {
  const scenario::Scenario& cluster;  // the imported state
  const SlotStatus& status;
  protocol::Slot slot = 0;
  std::string dialect;
  std::set<std::string> retired;  // failed masters without slots; omitted like replicas
  sim::Budget budget;             // an exhausted budget makes a check incomplete
};

// Returns the live masters with the one slot and sample keys, without operators or properties.
scenario::Scenario reduce_to_slot(const SlotContext& context);

// The views of a damaged cluster, and plans derived from them, can be contradictory or refer to
// nodes that reduce_to_slot() omits.
// ERRORS: throws InputError if the model cannot represent `reduced`.
void require_representable(const scenario::Scenario& reduced);

// Returns a key that hashes to `slot`, a different one for each `number` >= 0.
std::string make_key_in_slot(protocol::Slot slot, int number);

}  // namespace slotlab::repair
