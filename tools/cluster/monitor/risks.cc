#include "tools/cluster/monitor/risks.h"

namespace slotlab::cluster {

void Risks::add(KnownKey key, const KeyContent& content, const LossFacts& cause) {
  if (causes_.empty() || causes_.back() != cause) causes_.push_back(cause);
  if (key.index >= risks_.size()) risks_.resize(key.index + 1);
  std::erase_if(risks_[key.index], [&](const Risk& risk) { return risk.content == content; });
  risks_[key.index].push_back({content, &causes_.back()});
}

std::span<const Risks::Risk> Risks::list(KnownKey key) const {
  return key.index < risks_.size() ? risks_[key.index] : std::span<const Risk>();
}

void Risks::add_unsaved(const std::string& name, const Keyspace& saved) {
  const ObservedNode& node = observer_.node(name);
  if (!node.is_master || failovers_.is_stale(name)) return;  // if stale, its failover has the risks
  const LossFacts cause{.holder = name, .holder_was_master = true, .was_volatile = true};
  for (const KnownKey key : observer_.keys().all()) {
    for (const KeyContent& content : node.list_losable_contents(key)) {
      if (!saved.find(key) || !saved.holds(key, content)) add(key, content, cause);
    }
  }
}

void Risks::add_unreplicated(const LossFacts& failover, const Keyspace& replica) {
  const ObservedNode& holder = observer_.node(failover.holder);
  const ObservedNode& successor = observer_.node(failover.successor);
  for (const KnownKey key : observer_.keys().all()) {
    if (successor.unreadable.contains(key)) continue;  // an unknown fact excuses nothing
    for (const KeyContent& content : holder.list_losable_contents(key)) {
      // At its promotion, a replica may itself delete the keys of a slot that its shard has lost.
      const bool is_dropped = !successor.owns_or_imports(key) && successor.holds(key, kKeyAbsent);
      const bool was_discarded = is_dropped && content != kKeyAbsent && replica.holds(key, content);
      if (!was_discarded && !successor.holds(key, content)) add(key, content, failover);
      if (was_discarded && !list(key).empty())
        std::erase_if(risks_[key.index], [&](const Risk& risk) { return risk.content == content; });
    }
  }
}

void Risks::add_stale_write(const std::string& name, KnownKey key, const KeyContent& content) {
  const std::optional<LossFacts> failover = failovers_.explain_lost_write(name, key);
  if (!failover) return;
  add(key, content, *failover);
  if (content != kKeyAbsent && !observer_.node(failover->successor).holds(key, kKeyExists))
    add(key, kKeyExists, *failover);  // the whole key can be lost, not only this value
}

void Risks::add_stale_gains(const std::string& name, const KnownKeys& keys,
                            const std::vector<const KeyContents*>& before) {
  const ObservedNode& node = observer_.node(name);
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const KeyContents* const contents = node.keys.find(keys[i]);
    if (contents == nullptr || contents == before[i]) continue;
    const std::optional<LossFacts> failover = failovers_.explain_lost_write(name, keys[i]);
    for (const KeyContent& content : *contents) {
      if (failover && !(before[i] && before[i]->contains(content)))
        add(keys[i], content, *failover);
    }
  }
}

// Whether the node owns the key and can be expected to keep it. A partitioned owner cannot if a
// rival also serves the key, since the rival may win the slot when the partition heals.
bool Risks::is_healthy_owner(const std::string& name, KnownKey key) const {
  if (!observer_.node(name).owns(key)) return false;
  const auto is_rival = [&](const auto& entry) {
    const auto& [other, node] = entry;
    return other != name && !failovers_.is_stale(other) && node.owns_or_imports(key);
  };
  return !cluster_.is_partitioned(name) || std::ranges::none_of(observer_.nodes(), is_rival);
}

void Risks::dismiss_survivors(const std::string& name, const KnownKeys& keys) {
  const ObservedNode& node = observer_.node(name);
  if (!node.is_master || failovers_.is_stale(name)) return;  // its keys may yet be discarded
  for (const KnownKey key : keys) {
    const auto has_survived = [&](const auto& risk) {
      const auto& [content, cause] = risk;
      if (!node.holds(key, content)) return false;
      if (is_healthy_owner(name, key)) return true;
      // B crashes while it imports a key. If the restarted B or its successor has the key, it has
      // survived, although they do not own the slot. That they lack a key proves nothing.
      const bool is_unsaved_data = cause->was_volatile && content != kKeyAbsent;
      return is_unsaved_data &&
             (name == cause->holder || failovers_.has_replaced(name, cause->holder));
    };
    if (!list(key).empty()) std::erase_if(risks_[key.index], has_survived);
  }
}

KnownKeys Risks::list_keys_at_risk(const ObservedNode& node, const KnownKeys& keys) const {
  return filter_to_vector(keys, [&](KnownKey key) {
    const auto is_held = [&](const Risk& risk) { return node.holds(key, risk.content); };
    return std::ranges::any_of(list(key), is_held) && node.owns(key);
  });
}

std::optional<LossFacts> Risks::find(KnownKey key, const KeyContent& content) const {
  const std::span<const Risk> risks = list(key);
  const Risk* const risk = find_by(risks, &Risk::content, content);
  if (risk == nullptr) return std::nullopt;
  LossFacts facts = *risk->cause;
  facts.key = observer_.keys().name(key);
  return facts;
}

}  // namespace slotlab::cluster
