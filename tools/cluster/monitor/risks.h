// Lists the contents of keys (a value, an element, or the key's existence or absence) that a crash
// or a failover may have destroyed. Such a risk lasts until the content is seen to have survived.
// Nothing here queries a node. A stale master has been replaced, but does not know it yet.
#pragma once

#include <deque>

#include "tools/cluster/monitor/failovers.h"

namespace slotlab::cluster {

class Risks {
 public:
  Risks(const Cluster& cluster, const NodeObserver& observer, const Failovers& failovers)
      : cluster_(cluster), observer_(observer), failovers_(failovers) {}

  // Adds what a crashing master has, except for what it has `saved` and will load again.
  void add_unsaved(const std::string& name, const Keyspace& saved);
  // Adds what `failover.holder` has, and its successor, last seen with `replica`, has not received.
  void add_unreplicated(const LossFacts& failover, const Keyspace& replica);
  // If the node is a replaced master, these add a write that it has just acknowledged, and whatever
  // `keys` have gained since they had the contents in `before`.
  void add_stale_write(const std::string& name, KnownKey key, const KeyContent& content);
  void add_stale_gains(const std::string& name, const KnownKeys& keys,
                       const std::vector<const KeyContents*>& before);
  // Removes the risks of `keys` whose content has survived on this node.
  void dismiss_survivors(const std::string& name, const KnownKeys& keys);

  bool was_any_added() const { return !causes_.empty(); }
  // Returns those of `keys` that `node` owns, and of which it holds a content that is at risk.
  KnownKeys list_keys_at_risk(const ObservedNode& node, const KnownKeys& keys) const;
  std::optional<LossFacts> find(KnownKey key, const KeyContent& content) const;

 private:
  struct Risk {
    KeyContent content;
    const LossFacts* cause = nullptr;  // in `causes_`
  };

  void add(KnownKey key, const KeyContent& content, const LossFacts& cause);
  std::span<const Risk> list(KnownKey key) const;
  bool is_healthy_owner(const std::string& name, KnownKey key) const;

  const Cluster& cluster_;
  const NodeObserver& observer_;
  const Failovers& failovers_;
  std::deque<LossFacts> causes_;          // without a key, so that many risks share one
  std::vector<std::vector<Risk>> risks_;  // by KnownKey::index
};

}  // namespace slotlab::cluster
