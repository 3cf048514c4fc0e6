// Decides which nodes are members of the checked cluster; the others are not judged.
//
// A node is detached if it is not expected to be a member: it started outside the cluster, or was
// removed from it. Suppose that D and E are detached. While they know only each other, they form
// another cluster. Once D knows a node that is not detached, D counts as a member all the same.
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
  // Records that a command, such as CLUSTER MEET, has promised to join these nodes to each other.
  void record_join(const std::vector<std::string>& nodes) { joins_.push_back(nodes); }
  // Call before the checks. The new nodes that were promised to join the cluster cease to be
  // detached, so that the checks notice if they have failed to join.
  void require_promised_joins();
  // Call before the checks. If no initial member is left, they apply to the largest new cluster.
  void adopt_new_cluster(Cluster& cluster, const scenario::Scenario& scenario);

  // Removes the nodes of other clusters from the snapshot. A node without slots stays only if it
  // and some owner of slots know each other.
  ClusterSnapshot select_members(ClusterSnapshot snapshot) const;
  // Returns the nodes that have never joined `members`, but own slots in another cluster.
  std::set<std::string> find_foreign_nodes(Cluster& cluster, const ClusterSnapshot& members) const;

 private:
  bool is_detached(const NodeSnapshot& node) const;
  bool is_in_other_cluster(const NodeSnapshot& node, const ClusterSnapshot& snapshot) const;

  std::set<std::string> unjoined_, removed_;  // the two kinds of detached nodes
  std::vector<std::vector<std::string>> joins_;
};

}  // namespace slotlab::cluster
