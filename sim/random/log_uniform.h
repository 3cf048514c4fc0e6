// Random durations on a logarithmic scale.
#pragma once

#include <algorithm>
#include <bit>

#include "sim/random/random.h"
#include "sim/time/instant.h"

namespace slotlab::sim {

// Samples each power of two in [min, max] equally often, because races exist at every time scale.
// The result is rounded down to two significant digits.
// REQUIRES: min > 0.
inline Duration sample_duration(Random& random, Duration min, Duration max) {
  if (max <= min) return max;
  const auto doublings = static_cast<std::uint64_t>(std::bit_width(max.us / min.us));
  const std::uint64_t low = min.us << random.below(doublings);
  const std::uint64_t time = random.between(low, std::min(2 * low, max.us));
  std::uint64_t unit = 1;
  while (time / unit >= 100) unit *= 10;
  return {time / unit * unit};
}

}  // namespace slotlab::sim
