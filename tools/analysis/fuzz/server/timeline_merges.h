// Detects that two clusters merge by accident, as when a foreign node takes over a member's old
// address. Nodes that have been asked to meet, or have met, get the same Node::cluster. A merge is
// accidental if a node learns of a peer with a different one.
#pragma once

#include "tools/analysis/cause/history.h"

namespace slotlab::fuzz::server {

class MergeDetector {
 public:
  using Node = cause::History::Node;

  // Maintains Node::cluster in `nodes`. All are in one cluster until separate() is called.
  MergeDetector(std::vector<Node>& nodes, sim::Duration handshake_timeout)
      : nodes_(nodes), handshake_timeout_(handshake_timeout) {}

  void separate(Node& node);  // makes it a cluster of its own
  void record_new_id(Node& node);
  // A request to join `nodes` is a CLUSTER MEET or a tool that may send one. `id` identifies it.
  void begin_request(const std::string& id, const std::vector<std::string>& nodes);
  void end_request(const std::string& id, bool is_refused, sim::Instant now);
  // Once all handshakes have timed out, separates the nodes that were asked to meet but have not.
  void expire_requests(sim::Instant now);

  // Joins the clusters of `node` and of `peer`, which its view `before` did not list. Returns a
  // merge if that is accidental, or if both clusters have owners for a slot. `is_edit` means that
  // the script has deliberately written the peer into the node's nodes.conf.
  std::optional<cause::Change> record_new_peer(const Node& node,
                                               const properties::LocalView& before,
                                               const Node& peer, bool is_edit);

 private:
  unsigned get_cluster(const std::string& node) const;
  bool were_asked_to_meet(const Node& a, const Node& b) const;
  void join_clusters(unsigned from, unsigned to);

  std::vector<Node>& nodes_;
  sim::Duration handshake_timeout_;
  std::map<std::string, unsigned> met_groups_;  // by node; equal only if they have really met
  std::set<std::string> nodes_with_new_id_;
  std::multimap<std::string, std::vector<std::string>> open_requests_;  // their nodes, by `id`
  sim::Instant last_accepted_request_ = {};
  unsigned last_cluster_ = 0;
};

}  // namespace slotlab::fuzz::server
