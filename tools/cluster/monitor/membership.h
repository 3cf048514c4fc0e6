// Decides which nodes are members of the checked cluster; the others are not judged.
//
// A node is expected outside if it has not joined the cluster yet, or was removed from it. Suppose
// that this holds for D and E. A node is a member unless one of two rules excludes it:
//   1. D and E are excluded while they know only each other, since they form another cluster.
//   2. Any node without slots is excluded, unless it and some owner of slots know each other.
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
  Membership() = default;  // no node is expected outside
  explicit Membership(const scenario::Scenario& scenario);

  void record_removal(const std::string& node) { removed_.insert(node); }
  // Records that a command, such as CLUSTER MEET, has promised to join these nodes to each other.
  void record_join(const std::vector<std::string>& nodes) { joins_.push_back(nodes); }

  // Call these two in this order before the checks. If no initial member is left, the first makes
  // the largest cluster that the run has formed the checked one.
  void adopt_new_cluster(Cluster& cluster, const scenario::Scenario& scenario);
  // Treats the nodes that were promised to join as joined, so the checks notice if they have not.
  void mark_promised_nodes_joined();

  // Returns the snapshot without the nodes that the two rules above exclude.
  ClusterSnapshot select_members(ClusterSnapshot snapshot) const;
  // Returns the nodes that have never joined `members`, but own slots in another cluster.
  std::set<std::string> find_foreign_nodes(Cluster& cluster, const ClusterSnapshot& members) const;

 private:
  void adopt_cluster_of_removed_nodes(std::vector<NodeSnapshot> nodes);
  void exclude_all_but_largest_cluster(const std::vector<NodeSnapshot>& nodes);
  bool is_expected_outside(const NodeSnapshot& node) const;
  bool is_in_other_cluster(const NodeSnapshot& node, const ClusterSnapshot& snapshot) const;

  std::set<std::string> unjoined_, removed_;  // the nodes that are expected outside
  std::vector<std::vector<std::string>> joins_;
};

}  // namespace slotlab::cluster
