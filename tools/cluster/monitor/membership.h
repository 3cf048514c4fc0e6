// Decides which nodes are members of the checked cluster; the others are not judged.
//
// A run can have several clusters. The checked one is that of the core nodes, which are all nodes
// but those that have not joined yet or were removed. A member meets two conditions:
//   1. It is a core node, or is linked to one.
//   2. It owns slots, or it and some owner of slots know each other.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"
#include "tools/cluster/cluster.h"

namespace slotlab::cluster {

using properties::ClusterSnapshot, properties::NodeSnapshot;

bool is_member(const std::string& name, const ClusterSnapshot& members);

class Membership {
 public:
  Membership() = default;  // all nodes are core nodes
  explicit Membership(const scenario::Scenario& scenario)
      : unjoined_(scenario.list_outside_nodes()) {}

  void record_removal(const std::string& node) { removed_.insert(node); }
  // Records that a command, such as CLUSTER MEET, has promised to join these nodes to each other.
  void record_join(const std::vector<std::string>& nodes) { joins_.push_back(nodes); }

  // Call these two in this order before the checks. If no initial member is left, the first makes
  // the largest cluster that the run has formed the checked one.
  void adopt_new_cluster(Cluster& cluster, const scenario::Scenario& scenario);
  // Treats the nodes that were promised to join as joined, so the checks notice if they have not.
  void mark_promised_nodes_joined();

  // Returns the snapshot of the members, and adds the rest to `others`. Ignores a condition that no
  // node meets.
  ClusterSnapshot select_members(ClusterSnapshot snapshot,
                                 std::vector<NodeSnapshot>* others = nullptr) const;
  // Returns the nodes that have never joined `members`, but own slots in another cluster.
  std::set<std::string> find_foreign_nodes(Cluster& cluster, const ClusterSnapshot& members) const;

 private:
  bool is_core(const NodeSnapshot& node) const;
  bool is_linked_to_core(const NodeSnapshot& node, const ClusterSnapshot& snapshot) const;

  std::set<std::string> unjoined_, removed_;  // all other nodes are core nodes
  std::vector<std::vector<std::string>> joins_;
};

}  // namespace slotlab::cluster
