#include "sim/bounded/predicate_cache.h"

#include <algorithm>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "sim/base/assert.h"

namespace slotlab::sim {

PredicateCache::PredicateCache(const SystemTables& tables)
    : tables_(tables), hashes_(tables.first_link), checked_(tables.first_link, kUnknown) {
  for (std::size_t p = 0; p < tables.properties.size(); ++p) {
    const Property& property = tables.properties[p];
    add(property.holds, p);
    if (property.modality == Modality::leads_to) add(property.then, kMaxProperties + p);
  }
}

void PredicateCache::add(const Predicate& predicate, std::size_t bit) {
  const Projection projection = find_projection(predicate);
  auto group = std::ranges::find(groups_, projection, &Group::projection);
  if (group == groups_.end()) group = groups_.insert(group, Group{.projection = projection});
  group->predicates.emplace_back(&predicate, PropertyBits{1} << bit);
}

[[gnu::noinline]] void PredicateCache::add_hashes(std::size_t component, Id id) {
  std::vector<Fingerprint>& hashes = hashes_[component];
  const std::size_t first = id * groups_.size();
  if (hashes.size() <= first) hashes.resize(first + groups_.size());
  for (std::size_t i = 0; i < groups_.size(); ++i) {
    hashes[first + i] = tables_.component_hashes[component][id];
    if (component == 0 || groups_[i].projection == nullptr) continue;
    encoder_.clear();
    groups_[i].projection(tables_.cache.value(static_cast<ActorId>(component - 1), id), encoder_);
    hashes[first + i] =
        XXH3_64bits_withSeed(encoder_.view().data(), encoder_.view().size(), component);
  }
}

PropertyBits PredicateCache::evaluate(const Group& group, std::span<const Id> state) const {
  const StateView view(tables_, state);
  PropertyBits bits = 0;
  for (const auto& [predicate, bit] : group.predicates) {
    if ((*predicate)(view)) bits |= bit;
  }
  return bits;
}

[[gnu::noinline]] void PredicateCache::update(Group& group, std::span<const Id> state,
                                              bool has_new_component) const {
  constexpr std::size_t kMaxValues = 3'000'000;  // 100 MB
  if (group.values.size() == kMaxValues) group.values.clear();
  auto known = group.values.find(group.key);
  if (known == group.values.end()) {
    known =
        group.values.emplace(group.key, watch_inputs([&] { return evaluate(group, state); })).first;
  } else if (has_new_component && group.projection) {
    SIM_ASSERT(evaluate(group, state) == known->second.value,
               "a predicate reads more than its projection");
  }
  group.evaluated_key = group.key;
  group.value = known->second;
}

PropertyBits PredicateCache::check(std::span<const Id> state) {
  const std::size_t count = groups_.size();
  bool has_new_component = false;
  for (std::size_t component = 0; count > 0 && component < checked_.size(); ++component) {
    const Id id = state[component], old = checked_[component];
    if (id == old) continue;
    const std::vector<Fingerprint>& hashes = hashes_[component];
    if (id * count >= hashes.size() || hashes[id * count] == 0) [[unlikely]] {
      add_hashes(component, id);
      has_new_component = true;
    }
    for (std::size_t i = 0; i < count; ++i)
      groups_[i].key ^= hashes[id * count + i] ^ (old == kUnknown ? 0 : hashes[old * count + i]);
    checked_[component] = id;
  }
  PropertyBits bits = 0;
  for (Group& group : groups_) {
    if (group.key != group.evaluated_key || has_new_component)
      update(group, state, has_new_component);
    bits |= group.value.read();
  }
  return bits;
}

}  // namespace slotlab::sim
