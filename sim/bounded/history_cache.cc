#include "sim/bounded/history_cache.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "sim/base/ranges.h"
#include "sim/bounded/delay_scheduler.h"

namespace slotlab::sim {

HistoryCache::HistoryCache(const BoundedModel& model, const SystemTables& tables,
                           std::span<const Id> initial)
    : model_(model), tables_(tables), hashes_(tables.first_link) {
  if (!model.history) return;
  histories_[0] = model.history->make_initial(StateView(tables, initial));
  initial_hash_ = hash_history(*histories_[0]);
}

Fingerprint HistoryCache::hash_history(const HistoryVariable& history) {
  encoder_.clear();
  history.encode(encoder_);
  return XXH3_64bits(encoder_.view().data(), encoder_.view().size()) ^ initial_hash_;
}

// The component 0 is the environment, and the component N is the actor N - 1.
[[gnu::noinline]] HistoryCache::Hashes HistoryCache::add_hashes(std::size_t component, Id id) {
  std::vector<Hashes>& known = hashes_[component];
  if (known.size() <= id) known.resize(id + 1);
  if (component == 0) return known[id] = {.summary = tables_.component_hashes[0][id]};
  const Actor& actor = *tables_.cache.state(static_cast<ActorId>(component - 1), id).actor;
  const auto hash = [&](Projection projection) {
    encoder_.clear();
    projection(actor, encoder_);
    return XXH3_64bits_withSeed(encoder_.view().data(), encoder_.view().size(), component);
  };
  return known[id] = {hash(model_.history->summary), hash(model_.history->detail)};
}

[[gnu::always_inline]] inline HistoryCache::Hashes HistoryCache::hash_component(
    std::size_t component, Id id) {
  const std::vector<Hashes>& known = hashes_[component];
  return id < known.size() && known[id].summary != 0 ? known[id] : add_hashes(component, id);
}

Fingerprint HistoryCache::advance(Fingerprint history, std::span<const Id> before,
                                  std::span<const Id> after) {
  for (std::size_t i = 0; model_.history && i < hashes_.size(); ++i) {
    if (before[i] != after[i] &&
        hash_component(i, before[i]).summary != hash_component(i, after[i]).summary)
      return find_next(history, before, after);
  }
  return history;
}

[[gnu::noinline]] Fingerprint HistoryCache::find_next(Fingerprint history,
                                                      std::span<const Id> before,
                                                      std::span<const Id> after) {
  Fingerprint key = history;
  bool can_cache = true;
  for (std::size_t i = 0; i < hashes_.size(); ++i) {
    const Hashes now = hash_component(i, after[i]);
    key = mix_keys(key, now.summary);
    if (before[i] == after[i]) continue;
    const Hashes old = hash_component(i, before[i]);
    key = mix_keys(mix_keys(mix_keys(key, old.summary), old.detail), now.detail);
    if (i > 0 && old.summary != now.summary)
      can_cache = can_cache && contains(model_.servers, static_cast<ActorId>(i - 1));
  }
  if (const auto known = results_.find(key); known != results_.end()) return known->second;
  const InputWatch watch;
  std::unique_ptr<HistoryVariable> next =
      histories_.at(history)->advance(StateView(tables_, before), StateView(tables_, after));
  const Fingerprint hash = hash_history(*next);
  histories_.try_emplace(hash, std::move(next));
  if (can_cache && watch.inputs() == 0) results_.emplace(key, hash);
  return hash;
}

}  // namespace slotlab::sim
