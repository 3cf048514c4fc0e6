// Follows the HistoryVariable (sim/property/history.h) of the runs of one thread of a bounded
// search.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "sim/bounded/bounded_search.h"
#include "sim/property/history.h"
#include "sim/statespace/system_tables.h"

namespace slotlab::sim {

// A history is named by the hash of its encoding, which is the same on every thread. The hash 0
// names the initial history, which is the only one of a model without a HistoryModel.
class HistoryCache {
 public:
  // `model` and `tables` must outlive the cache. `initial` has the components of the initial state.
  HistoryCache(const BoundedModel& model, const SystemTables& tables, std::span<const Id> initial);

  // Returns the history after an event that changes the components `before` to `after`. Those of
  // the links may be missing. REQUIRES: `history` is 0, or an earlier result of this cache.
  Fingerprint advance(Fingerprint history, std::span<const Id> before, std::span<const Id> after);

  const HistoryVariable& find(Fingerprint history) const {
    return *histories_.at(history);
  }  // likewise

 private:
  struct Hashes {
    Fingerprint summary = 0, detail = 0;  // 0 if not computed
  };
  Hashes hash_component(std::size_t component, Id id);
  Hashes add_hashes(std::size_t component, Id id);
  Fingerprint hash_history(const HistoryVariable& history);
  Fingerprint find_next(Fingerprint history, std::span<const Id> before, std::span<const Id> after);

  const BoundedModel& model_;
  const SystemTables& tables_;
  std::vector<std::vector<Hashes>> hashes_;  // by component and Id
  Fingerprint initial_hash_ = 0;
  boost::unordered_flat_map<Fingerprint, std::unique_ptr<HistoryVariable>, IntegerHash> histories_;
  // From a hash of all that HistoryVariable::advance() reads to its result.
  boost::unordered_flat_map<Fingerprint, Fingerprint, IntegerHash> results_;
  Encoder encoder_;  // scratch
};

}  // namespace slotlab::sim
