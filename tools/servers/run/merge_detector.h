// Detects harmful merges of two clusters. Suppose that X, a node of another cluster, restarts at
// the old address of B, and A accepts X as a peer. They were not asked to meet, so this merge is
// accidental. A merge that was asked for is harmful too, if both clusters own the same slot.
#pragma once

#include "tools/servers/run/observed_node.h"

namespace slotlab::run {

// The number of the cluster of each node, by name. The initial cluster has the number 0.
using ClusterNumbers = std::map<std::string, unsigned>;

class MergeDetector {
 public:
  using Node = ObservedNode;

  explicit MergeDetector(sim::Duration handshake_timeout) : handshake_timeout_(handshake_timeout) {}

  // Puts a node into the initial cluster, or else into a new cluster of its own.
  void place_node(const std::string& node, bool is_in_initial_cluster);
  // A node has a new ID. If it has also forgotten all peers, it is now a cluster of its own.
  void record_reset(const Node& node);

  // A request asks `nodes` to meet. It is a CLUSTER MEET, or a tool that may send one. `name` is
  // the text of the command or the name of the tool, so several open requests can share it.
  void begin_request(const std::string& name, const std::vector<std::string>& nodes);
  void end_request(const std::string& name, bool is_refused, sim::Instant now);
  // Once all handshakes have timed out, separates the nodes that were asked to meet but have not.
  void expire_requests(sim::Instant now);

  // Call when `node` has learned of `peer`. `before` is the previous view of `node`, and `is_edit`
  // means that the script has written the peer into nodes.conf. Returns the merge if it is harmful.
  std::optional<protocol::Reason> record_new_peer(const Node& node,
                                                  const properties::LocalView& before,
                                                  const Node& peer, bool is_edit);

 private:
  bool were_asked_to_meet(const Node& a, const Node& b) const;

  sim::Duration handshake_timeout_;
  ClusterNumbers actual_;    // Nodes share a number if they have met.
  ClusterNumbers intended_;  // Nodes share a number if they have met, or were asked to meet.
  unsigned last_number_ = 0;
  std::set<std::string> reset_nodes_;
  std::multimap<std::string, std::vector<std::string>> open_requests_;  // their nodes, by name
  sim::Instant last_accepted_request_ = {};
};

}  // namespace slotlab::run
