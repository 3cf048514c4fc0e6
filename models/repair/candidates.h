// Generates candidate repair plans and common unsafe actions for a slot. Candidates are unverified
// until the checker has accepted them (verification.h).
#pragma once

#include <map>
#include <string>
#include <vector>

#include "models/protocol/directory.h"
#include "models/repair/slot_status.h"

namespace slotlab::cli {

// A command to one node.
struct Act {
  std::string to;
  std::string words = {};    // "CLUSTER SETSLOT % NODE 10.0.0.1:7001": % is the slot
  std::string move_to = {};  // if set, MIGRATE all keys of the slot to this node instead
  bool replace = false;      // with REPLACE
  bool counts = false;       // the reply is an integer
  bool operator==(const Act&) const = default;
};

// Config epochs by master name.
using Epochs = std::map<std::string, protocol::Epoch>;

// Returns plans that may leave the slot with one owner that has all its keys. Plans for the
// preferred owner come first, starting with the shortest.
std::vector<std::vector<Act>> generate_repairs(const SlotStatus& status, const Epochs& masters);

struct UnsafeCandidate {
  std::string name;  // "SETSLOT STABLE wherever the slot is open"
  std::vector<Act> acts;
  bool runs_cluster_fix =
      false;  // run redis-cli --cluster fix with concurrent clients, instead of `acts`
};
// Returns the actions that are commonly tried or recommended for a slot in this state.
std::vector<UnsafeCandidate> generate_unsafe_candidates(const SlotStatus& status);

// The command that starts an atomic slot migration, and a safe and an unsafe way to cancel it.
struct CancelPlan {
  Act start;
  std::vector<Act> acts;
  UnsafeCandidate unsafe;
};
CancelPlan make_cancel_plan(const std::string& source, const std::string& target,
                            bool target_driven);

}  // namespace slotlab::cli
