#include "tools/cluster/monitor/risks.h"

namespace slotlab::cluster {

void Risks::add(const std::string& key, const KeyContent& content, LossFacts cause) {
  cause.key = key;
  risks_[key][content] = std::move(cause);
}

void Risks::add_unsaved(const std::string& name, const Keyspace& saved) {
  const ObservedNode& node = observer_.node(name);
  if (!node.is_master || failovers_.is_stale(name)) return;  // if stale, its failover has the risks
  for (const std::string& key : observer_.keys()) {
    for (const KeyContent& content : node.list_losable_contents(key)) {
      if (saved.contains(key) && saved.at(key).contains(content)) continue;
      add(key, content, {.holder = name, .holder_was_master = true, .was_volatile = true});
    }
  }
}

void Risks::add_unreplicated(const LossFacts& failover, const ObservedNode& replica) {
  const ObservedNode& successor = observer_.node(failover.successor);
  for (const std::string& key : observer_.keys()) {
    if (successor.unreadable.contains(key)) continue;  // an unknown fact excuses nothing
    for (const KeyContent& content : observer_.node(failover.holder).list_losable_contents(key)) {
      // At its promotion, a replica may itself delete the keys of a slot that its shard has lost.
      const bool is_dropped = !successor.owns_or_imports(key) && successor.holds(key, kKeyAbsent);
      const bool was_discarded = is_dropped && content != kKeyAbsent && replica.holds(key, content);
      if (!was_discarded && !successor.holds(key, content)) add(key, content, failover);
      if (was_discarded && find(key, content)) risks_.at(key).erase(content);
    }
  }
}

void Risks::add_stale_write(const std::string& name, const std::string& key,
                            const KeyContent& content) {
  const std::optional<LossFacts> failover = failovers_.explain_lost_write(name, key);
  if (!failover) return;
  add(key, content, *failover);
  if (content != kKeyAbsent && !observer_.node(failover->successor).holds(key, kKeyExists))
    add(key, kKeyExists, *failover);  // the whole key can be lost, not only this value
}

void Risks::add_stale_gains(const std::string& name, const ObservedNode& before) {
  for (const auto& [key, contents] : observer_.node(name).keys) {
    const std::optional<LossFacts> failover = failovers_.explain_lost_write(name, key);
    for (const KeyContent& content : contents) {
      if (failover && !before.holds(key, content)) add(key, content, *failover);
    }
  }
}

// Whether the node owns the key and can be expected to keep it. A partitioned owner cannot if a
// rival also serves the key, since the rival may win the slot when the partition heals.
bool Risks::is_healthy_owner(const std::string& name, const std::string& key) const {
  if (!observer_.node(name).owns(key)) return false;
  const auto is_rival = [&](const auto& entry) {
    const auto& [other, node] = entry;
    return other != name && !failovers_.is_stale(other) && node.owns_or_imports(key);
  };
  return !cluster_.is_partitioned(name) || std::ranges::none_of(observer_.nodes(), is_rival);
}

void Risks::dismiss_survivors(const std::string& name, const std::vector<std::string>& keys) {
  const ObservedNode& node = observer_.node(name);
  if (!node.is_master || failovers_.is_stale(name)) return;  // its keys may yet be discarded
  for (const std::string& key : keys) {
    const auto has_survived = [&](const auto& risk) {
      const auto& [content, cause] = risk;
      if (!node.holds(key, content)) return false;
      if (is_healthy_owner(name, key)) return true;
      // B crashes while it imports a key. If the restarted B or its successor has the key, it has
      // survived, although they do not own the slot. That they lack a key proves nothing.
      const bool is_unsaved_data = cause.was_volatile && content != kKeyAbsent;
      return is_unsaved_data &&
             (name == cause.holder || failovers_.has_replaced(name, cause.holder));
    };
    if (risks_.contains(key)) std::erase_if(risks_.at(key), has_survived);
  }
}

std::vector<std::string> Risks::list_keys_at_risk(const ObservedNode& node) const {
  std::vector<std::string> keys;
  for (const auto& [key, risks] : risks_) {
    const auto is_held = [&](const auto& risk) { return node.holds(key, risk.first); };
    if (node.owns(key) && std::ranges::any_of(risks, is_held)) keys.push_back(key);
  }
  return keys;
}

const LossFacts* Risks::find(const std::string& key, const KeyContent& content) const {
  return risks_.contains(key) ? find_or_null(risks_.at(key), content) : nullptr;
}

}  // namespace slotlab::cluster
