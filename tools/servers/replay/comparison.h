// Compares the state and the replies of a server with those of its model node.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "models/protocol/nodes_text.h"
#include "tools/servers/replay/server_group.h"

namespace slotlab::replay {

using Fields = std::map<Field, std::string>;  // the value of each field
using NodeNamer = std::function<std::string(const std::string& id)>;

// Returns the open slots, and the role, config epoch, port, failure flag and slots of each node.
Fields describe_node_table(const std::vector<protocol::NodeLine>& lines, const NodeNamer& name_of);

// Each compare function returns the first difference, or nullopt if the server agrees.
// REQUIRES: except for compare_replies(), the server is neither down nor blocked in MIGRATE.
class Comparator {
 public:
  Comparator(const ModelExecutor& model, ServerGroup& servers);

  // Compares the current epoch, the open slots, and the role, config epoch, failure flags and slots
  // of every known node. On request, also compares the cluster state (ok or fail).
  std::optional<Divergence> compare_view(ActorId node, const node::NodeState& state,
                                         bool with_cluster_state = false);
  bool is_cluster_ok(ActorId node) { return read_view(node).at(kClusterStateField) == "ok"; }
  // Compares the keys, even in slots of other nodes: their values and whether they have an expiry.
  std::optional<Divergence> compare_keys(ActorId node, const node::NodeState& state);

  // Returns the server's side of compare_view() and compare_keys().
  Fields read_state(ActorId node, const node::NodeState& state);

  // Compares the replies to `command`, ignoring what the protocol leaves open, such as key order.
  std::optional<Divergence> compare_replies(ActorId node, const Args& command, const Reply& model,
                                            const Reply& server);
  // See ReplayResult::uncompared_replies.
  const std::set<std::string>& uncompared_replies() const { return uncompared_replies_; }

 private:
  Fields read_node_table(ActorId node, const std::string& text) const;
  Fields read_view(ActorId node);
  Fields read_keys(ActorId node);
  Fields register_keys(const node::NodeState& state);
  std::string format_comparable(const Args& command, Reply reply);

  const ModelExecutor& model_;
  ServerGroup& servers_;
  std::set<std::string> keys_;                 // all keys that any node has had
  std::map<std::string, std::string> values_;  // maps a server's digest to a printable value
  std::set<std::string> uncompared_replies_;
};

// Returns the upper-case name, such as "GET" or "CLUSTER NODES". REQUIRES: `command` is not empty.
std::string format_command_name(const Args& command);

}  // namespace slotlab::replay
