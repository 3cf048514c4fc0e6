// Predicates that read only a part of each actor. Many global states agree on these parts, so a
// search can reuse the value of such a predicate.
#pragma once

#include "sim/property/property.h"

namespace slotlab::sim {

// Writes a canonical encoding of a part of an actor's state.
using Projection = void (*)(const Actor&, Encoder&);

// A Predicate that has the same value in any two states whose environments are equal and whose
// actors have equal projections. A predicate that wraps it does not inherit this promise.
struct ProjectedPredicate {
  Predicate predicate;
  Projection projection = nullptr;
  bool operator()(const SystemView& view) const { return predicate(view); }
};

// Returns null if the predicate may read the whole state of each actor.
inline Projection find_projection(const Predicate& predicate) {
  const auto* projected = predicate.target<ProjectedPredicate>();
  return projected == nullptr ? nullptr : projected->projection;
}

}  // namespace slotlab::sim
