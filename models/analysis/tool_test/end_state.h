// Inspects a quiescent cluster at the end of a test run.
#pragma once

#include <string>
#include <vector>

#include "models/backend/simulated/simulated_cluster.h"

namespace slotlab::tool_test {

// Encodes every node's view of slot owners, open slots, membership and roles, but not epochs or
// keys. The result is only meant to be compared with another one of the same cluster.
std::string encode_topology(const backend::SimulatedCluster& cluster);

// Returns the cluster's actors without the nodes that are outside it, as after `del-node`: they
// know no peer, and no running peer knows them.
properties::ActorRolesPtr find_cluster_members(const backend::SimulatedCluster& cluster);

// A slot that is claimed only by a master that is down or paused.
struct UnservedSlot {
  std::string text;          // "slot 0 is not served: ..."
  bool failed_over = false;  // a replica of that master was promoted without the slot
};
// Returns the first such slot of each master.
std::vector<UnservedSlot> find_unserved_slots(const backend::SimulatedCluster& cluster);

}  // namespace slotlab::tool_test
