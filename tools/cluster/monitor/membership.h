// Decides which nodes are members of the checked cluster; the others are not judged. A node is
// detached if it started outside the cluster (`joined: false`) or was removed from it. It is not a
// member as long as it knows only other detached nodes, even if they own slots.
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
  Membership() = default;  // no node is detached
  explicit Membership(const scenario::Scenario& scenario);

  void record_removal(const std::string& node) { removed_.insert(node); }
  // Records that a command, such as CLUSTER MEET, claims to have joined these nodes to each other.
  void record_link(const std::vector<std::string>& nodes) { links_.push_back(nodes); }
  // Attaches the unjoined nodes that the links connect to the cluster, directly or through others.
  void attach_linked_nodes();
  // If no initial member is left, the largest cluster that the run has built is checked instead.
  void adopt_new_cluster(Cluster& cluster, const scenario::Scenario& scenario);

  // Returns the snapshot without the nodes that are not members. Besides detached nodes, that is a
  // node without slots that the owners of slots do not know, or that does not know them.
  ClusterSnapshot select_members(ClusterSnapshot snapshot) const;
  // Returns the nodes that have never joined `members`, but own slots in another cluster.
  std::set<std::string> find_foreign_nodes(Cluster& cluster, const ClusterSnapshot& members) const;

 private:
  bool is_detached(const NodeSnapshot& node) const;
  bool is_in_other_cluster(const NodeSnapshot& node, const ClusterSnapshot& snapshot) const;

  std::set<std::string> unjoined_, removed_;  // the two kinds of detached nodes
  std::vector<std::vector<std::string>> links_;
};

}  // namespace slotlab::cluster
