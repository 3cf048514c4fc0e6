// Queries about the slots, roles and members in a snapshot.
#pragma once

#include <string>
#include <vector>

#include "models/properties/snapshot.h"
#include "models/protocol/slot_ranges.h"

namespace slotlab::test {

using properties::ClusterSnapshot;
using properties::NodeSnapshot;

// Encodes every node's view of slot owners, open slots, membership and roles, but not epochs or
// keys. The result is only meant to be compared with another one of the same cluster.
std::string encode_topology(const ClusterSnapshot& snapshot);

// Returns the slots that any view assigns, together with `slots`, as ascending, disjoint ranges.
protocol::SlotRanges list_assigned_slots(const ClusterSnapshot& snapshot,
                                         protocol::SlotRanges slots = {});

// Returns the name of each node's master, or "" for a node that is not known to be a replica.
std::vector<std::string> list_masters(const ClusterSnapshot& snapshot);

// Describes each node as it sees itself: "A 1-5461; B 0 5462-10922; A1 replica of A".
std::string describe_roles(const ClusterSnapshot& snapshot);

// Returns whether every node is up and its view is known.
bool are_all_running(const ClusterSnapshot& snapshot);

// Finds the slots that only a master which is down claims, and returns the first of each master.
// The kind is `promoted_without_slot` if one of its replicas has replaced it.
std::vector<properties::Violation> find_unserved_slots(const ClusterSnapshot& snapshot);

}  // namespace slotlab::test
