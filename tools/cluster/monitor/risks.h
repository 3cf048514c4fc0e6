// Lists the contents of keys (a value, an element, or the key's existence or absence) that a crash
// or a failover may have destroyed. Such a risk lasts until the content is seen to have survived.
// Nothing here queries a node. A stale master has been replaced, but does not know it yet.
#pragma once

#include "tools/cluster/monitor/failovers.h"

namespace slotlab::cluster {

class Risks {
 public:
  Risks(const Cluster& cluster, const NodeObserver& observer, const Failovers& failovers)
      : cluster_(cluster), observer_(observer), failovers_(failovers) {}

  // Adds what a crashing master has, except for what it has `saved` and will load again.
  void add_unsaved(const std::string& name, const Keyspace& saved);
  // Adds what `failover.holder` has, and its successor, last seen as `replica`, has not received.
  void add_unreplicated(const LossFacts& failover, const ObservedNode& replica);
  // If the node is a replaced master, these add a write that it has just acknowledged, and whatever
  // it has gained since `before`.
  void add_stale_write(const std::string& name, const std::string& key, const KeyContent& content);
  void add_stale_gains(const std::string& name, const ObservedNode& before);
  // Removes the risks of `keys` whose content has survived on this node.
  void dismiss_survivors(const std::string& name, const std::vector<std::string>& keys);

  bool was_any_added() const { return !risks_.empty(); }
  // Returns the keys that `node` owns, and of which it holds a content that is at risk.
  std::vector<std::string> list_keys_at_risk(const ObservedNode& node) const;
  const LossFacts* find(const std::string& key, const KeyContent& content) const;  // or null

 private:
  void add(const std::string& key, const KeyContent& content, LossFacts cause);
  bool is_healthy_owner(const std::string& name, const std::string& key) const;

  const Cluster& cluster_;
  const NodeObserver& observer_;
  const Failovers& failovers_;
  std::map<std::string, std::map<KeyContent, LossFacts>> risks_;  // by key; keys are never erased
};

}  // namespace slotlab::cluster
