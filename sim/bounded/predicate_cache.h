// Computes Space::check() for one thread of a bounded search. Most events of a run change nothing
// that a predicate reads, so values are cached by projection (sim/property/projection.h).
#pragma once

#include <span>
#include <vector>

#include "sim/property/projection.h"
#include "sim/statespace/system_tables.h"

namespace slotlab::sim {

class PredicateCache {
 public:
  // `tables` must outlive the cache.
  explicit PredicateCache(const SystemTables& tables);

  // ERRORS: throws InternalError if a predicate is found to read more than its projection. This is
  // checked in the first state in which each local state occurs.
  PropertyBits check(std::span<const Id> state);

 private:
  // The predicates that have the same projection, or none.
  struct Group {
    Projection projection = nullptr;
    std::vector<std::pair<const Predicate*, PropertyBits>> predicates = {};  // each with its bit
    boost::unordered_flat_map<Fingerprint, Watched<PropertyBits>, IntegerHash> values = {};
    Fingerprint key = 0, evaluated_key = 0;  // of `checked_`, and of `value`
    Watched<PropertyBits> value = {};
  };
  void add(const Predicate& predicate, std::size_t bit);
  void add_hashes(std::size_t component, Id id);
  PropertyBits evaluate(const Group& group, std::span<const Id> state) const;
  void update(Group& group, std::span<const Id> state, bool has_new_component) const;

  const SystemTables& tables_;
  std::vector<Group> groups_;
  // By component: for each Id, the hash of its projection for each group, or 0 if not computed.
  std::vector<std::vector<Fingerprint>> hashes_;
  std::vector<Id> checked_;  // the last state, without its links
  Encoder encoder_;          // scratch
};

}  // namespace slotlab::sim
