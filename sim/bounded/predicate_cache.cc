#include "sim/bounded/predicate_cache.h"

#include <algorithm>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "sim/base/assert.h"

namespace slotlab::sim {

PredicateCache::PredicateCache(const SystemTables& tables) : tables_(tables) {
  for (std::size_t p = 0; p < tables.properties.size(); ++p) {
    const Property& property = tables.properties[p];
    add(property.holds, p);
    if (property.modality == Modality::leads_to) add(property.then, kMaxProperties + p);
  }
}

void PredicateCache::add(const Predicate& predicate, std::size_t bit) {
  const Projection projection = find_projection(predicate);
  auto group = std::ranges::find(groups_, projection, &Group::projection);
  if (group == groups_.end()) {
    group = groups_.insert(group, Group{.projection = projection});
    group->hashes.resize(tables_.first_link);
  }
  group->predicates.emplace_back(&predicate, PropertyBits{1} << bit);
}

[[gnu::noinline]] void PredicateCache::add_hash(Group& group, std::size_t component, Id id) {
  std::vector<Fingerprint>& hashes = group.hashes[component];
  if (hashes.size() <= id) hashes.resize(id + 1);
  hashes[id] = tables_.component_hashes[component][id];
  if (component == 0 || group.projection == nullptr) return;
  encoder_.clear();
  group.projection(*tables_.cache.state(static_cast<ActorId>(component - 1), id).actor, encoder_);
  hashes[id] = XXH3_64bits_withSeed(encoder_.view().data(), encoder_.view().size(), component);
}

PropertyBits PredicateCache::evaluate(const Group& group, std::span<const Id> state) const {
  const StateView view(tables_, state);
  PropertyBits bits = 0;
  for (const auto& [predicate, bit] : group.predicates) {
    if ((*predicate)(view)) bits |= bit;
  }
  return bits;
}

[[gnu::noinline]] void PredicateCache::update(Group& group, Fingerprint key,
                                              std::span<const Id> state) const {
  constexpr std::size_t kMaxValues = 3'000'000;  // 64 MB
  if (group.values.size() == kMaxValues) group.values.clear();
  auto known = group.values.find(key);
  if (known == group.values.end()) known = group.values.emplace(key, evaluate(group, state)).first;
  group.last_key = key;
  group.last_value = known->second;
}

PropertyBits PredicateCache::check(std::span<const Id> state) {
  PropertyBits bits = 0;
  for (Group& group : groups_) {
    Fingerprint key = 0;
    bool has_new_component = false;
    for (std::size_t component = 0; component < tables_.first_link; ++component) {
      const std::vector<Fingerprint>& hashes = group.hashes[component];
      const Id id = state[component];
      if (id >= hashes.size() || hashes[id] == 0) [[unlikely]] {
        add_hash(group, component, id);
        has_new_component = true;
      }
      key ^= hashes[id];
    }
    const bool is_checked = has_new_component && group.projection && group.values.contains(key);
    if (key != group.last_key || has_new_component) update(group, key, state);
    if (is_checked) {
      SIM_ASSERT(evaluate(group, state) == group.last_value,
                 "a predicate reads more than its projection");
    }
    bits |= group.last_value;
  }
  return bits;
}

}  // namespace slotlab::sim
