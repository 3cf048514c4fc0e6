// Random choices for schedules and generated scripts.
#pragma once

#include <vector>

#include "models/scenario/timing.h"
#include "sim/random/log_uniform.h"

namespace slotlab::run {

// REQUIRES: `items` is not empty.
template <class T>
T sample(sim::Random& random, const std::vector<T>& items) {
  return items[static_cast<std::size_t>(random.below(items.size()))];
}

inline sim::Duration sample_uniformly(sim::Random& random, scenario::TimeRange range) {
  return {random.between(range.min.us, range.max.us)};
}

}  // namespace slotlab::run
