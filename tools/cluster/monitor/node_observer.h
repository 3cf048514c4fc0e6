// Keeps the last known role, slots and keys of each node, also after the node has stopped.
#pragma once

#include <set>

#include "models/scenario/scenario.h"
#include "sim/base/ranges.h"
#include "tools/cluster/cluster.h"

namespace slotlab::cluster {

// A fact about a key that can be lost on its own. After two APPENDs, a key has four contents: its
// value "a b", its elements "a" and "b", and kKeyExists. A missing key has only kKeyAbsent.
using KeyContent = std::optional<std::string>;
inline constexpr const char* kKeyExists = "\xff any value";  // no scenario can write this text
inline const KeyContent kKeyAbsent = std::nullopt;           // lost if a deleted key reappears

using KeyContents = std::set<KeyContent>;
using Keyspace = std::map<std::string, KeyContents>;  // the keys that exist

struct ObservedNode {
  std::optional<properties::LocalView> view = {};
  bool is_master = true;
  Keyspace keys = {};
  std::set<std::string> unreadable = {};  // keys whose entry in `keys` may be outdated

  bool holds(const std::string& key, const KeyContent& content) const;
  bool owns(const std::string& key) const;
  bool owns_or_imports(const std::string& key) const;
  // Returns what would be lost with this node. If it does not serve the key, clients already cannot
  // read the value, so only the existence of the key counts.
  KeyContents list_losable_contents(const std::string& key) const;
};

class NodeObserver {
 public:
  NodeObserver(Cluster& cluster, const scenario::Scenario& scenario);

  // Makes a key known, by the command that reads it: "GET k" or "SMEMBERS k", for example.
  void add_key(const protocol::Args& read_command);
  // Reads a node's view, and then `keys`, in no virtual time. Returns false if either fails.
  bool refresh(const std::string& name, const std::vector<std::string>& keys);
  void forget_view(const std::string& name) { nodes_.at(name).view.reset(); }

  const std::vector<std::string>& keys() const { return keys_; }
  const std::map<std::string, ObservedNode>& nodes() const { return nodes_; }
  const ObservedNode& node(const std::string& name) const { return nodes_.at(name); }

 private:
  std::optional<KeyContents> find_contents(const std::string& name, const std::string& key,
                                           const StoredKey& stored);

  Cluster& cluster_;
  std::map<std::string, ObservedNode> nodes_;
  std::vector<std::string> keys_;
  std::map<std::string, protocol::Args> read_commands_;    // by key
  std::map<std::string, KeyContents> contents_by_digest_;  // of each value that has been read
};

}  // namespace slotlab::cluster
