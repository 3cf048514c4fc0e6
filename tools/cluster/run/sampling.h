// Random choices for schedules and generated scripts.
#pragma once

#include <algorithm>
#include <bit>
#include <vector>

#include "models/scenario/timing.h"
#include "sim/random/random.h"
#include "sim/time/instant.h"

namespace slotlab::run {

// REQUIRES: `items` is not empty.
template <class T>
T sample(sim::Random& random, const std::vector<T>& items) {
  return items[static_cast<std::size_t>(random.below(items.size()))];
}

inline sim::Duration sample_uniformly(sim::Random& random, scenario::TimeRange range) {
  return {random.between(range.min.us, range.max.us)};
}

// Samples each power of two in [min, max] equally often, because races exist at every time scale.
// The result is rounded down to two significant digits.
// REQUIRES: min > 0.
inline sim::Duration sample_duration(sim::Random& random, sim::Duration min, sim::Duration max) {
  if (max <= min) return max;
  const auto doublings = static_cast<std::uint64_t>(std::bit_width(max.us / min.us));
  const std::uint64_t low = min.us << random.below(doublings);
  const std::uint64_t time = random.between(low, std::min(2 * low, max.us));
  std::uint64_t unit = 1;
  while (time / unit >= 100) unit *= 10;
  return {time / unit * unit};
}

}  // namespace slotlab::run
