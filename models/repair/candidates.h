// Generates candidate repair plans and common unsafe actions for a slot. Candidates are unverified
// until the checker has accepted them (verification.h). Steps are numbered and have the error
// policy oper::kStopOnFailure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "models/operator/plan.h"
#include "models/protocol/directory.h"
#include "models/repair/slot_status.h"

namespace slotlab::repair {

// Config epochs by master name.
using Epochs = std::map<std::string, protocol::Epoch>;

// Returns plans that may leave the slot with one owner that has all its keys. Plans for the
// preferred owner come first, starting with the shortest.
std::vector<oper::Plan> generate_repairs(protocol::Slot slot, const SlotStatus& status,
                                         const Epochs& masters);

// Returns a plan that sends CLUSTER MEET for `unknown_node` to each master among `nodes`.
oper::Plan make_meet_plan(const std::string& unknown_node, const std::set<std::string>& nodes,
                          const Epochs& masters);

struct UnsafeCandidate {
  std::string name;  // "SETSLOT STABLE wherever the slot is open"
  oper::Plan plan;
  bool runs_cluster_fix = false;  // instead of `plan`, run redis-cli --cluster fix under traffic
};
// Returns the actions that are commonly tried or recommended for a slot in this state.
std::vector<UnsafeCandidate> generate_unsafe_candidates(protocol::Slot slot,
                                                        const SlotStatus& status);

// The command that starts an atomic slot migration, and a safe and an unsafe way to cancel it.
struct CancelPlan {
  oper::Plan start;
  oper::Plan plan;
  UnsafeCandidate unsafe;
};
CancelPlan make_cancel_plan(protocol::Slot slot, const std::string& source,
                            const std::string& target, bool target_driven);

}  // namespace slotlab::repair
