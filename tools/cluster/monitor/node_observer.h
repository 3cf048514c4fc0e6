// Keeps the last known role, slots and keys of each node, also after the node has stopped.
#pragma once

#include <set>
#include <span>

#include "models/scenario/scenario.h"
#include "sim/base/ranges.h"
#include "tools/cluster/cluster.h"
#include "tools/cluster/monitor/key_table.h"

namespace slotlab::cluster {

// A fact about a key that can be lost on its own. After two APPENDs, a key has four contents: its
// value "a b", its elements "a" and "b", and kKeyExists. A missing key has only kKeyAbsent.
using KeyContent = std::optional<std::string>;
inline constexpr const char* kKeyExists = "\xff any value";  // no scenario can write this text
inline const KeyContent kKeyAbsent = std::nullopt;           // lost if a deleted key reappears

using KeyContents = std::set<KeyContent>;

// The contents of each key that exists. They belong to the NodeObserver, which has each set once.
class Keyspace {
 public:
  const KeyContents* find(KnownKey key) const {  // null if the key is missing
    return key.index < contents_.size() ? contents_[key.index] : nullptr;
  }
  void set(KnownKey key, const KeyContents* contents);
  bool holds(KnownKey key, const KeyContent& content) const;

 private:
  std::vector<const KeyContents*> contents_;  // by KnownKey::index
};

struct ObservedNode {
  std::optional<properties::LocalView> view = {};
  bool is_master = true;
  Keyspace keys = {};
  std::set<KnownKey> unreadable = {};  // keys whose entry in `keys` may be outdated

  bool holds(KnownKey key, const KeyContent& content) const { return keys.holds(key, content); }
  bool owns(KnownKey key) const;
  bool owns_or_imports(KnownKey key) const;
  // Returns what would be lost with this node. If it does not serve the key, clients already cannot
  // read the value, so only the existence of the key counts.
  const KeyContents& list_losable_contents(KnownKey key) const;
};

class NodeObserver {
 public:
  NodeObserver(Cluster& cluster, const scenario::Scenario& scenario, const KeyTable& keys);

  // A key is read with GET, unless it has another command, such as "SMEMBERS k".
  void set_read_command(KnownKey key, const protocol::Args& command);
  // These read `keys` on a node, and the first also its view, in no virtual time. They return false
  // if that fails.
  bool refresh(const std::string& name, const KnownKeys& keys);
  bool refresh_keys(const std::string& name, const KnownKeys& keys);
  void forget_view(const std::string& name) { nodes_.at(name).view.reset(); }

  const KeyTable& keys() const { return keys_; }
  const std::map<std::string, ObservedNode>& nodes() const { return nodes_; }
  const ObservedNode& node(const std::string& name) const { return nodes_.at(name); }

 private:
  bool read_batch(const std::string& name, std::span<const KnownKey> keys);
  const KeyContents* find_contents(const std::string& name, KnownKey key, const StoredKey& stored);

  Cluster& cluster_;
  const KeyTable& keys_;
  std::map<std::string, ObservedNode> nodes_;
  std::map<KnownKey, protocol::Args> read_commands_;
  const KeyContents initial_contents_, unknown_contents_ = {KeyContent(kKeyExists)};
  std::map<std::string, KeyContents> contents_by_digest_;  // of each value that has been read
};

}  // namespace slotlab::cluster
