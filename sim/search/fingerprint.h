// Incremental state fingerprints. A fingerprint is the sum of one hash per (component, value) pair.
// A successor's fingerprint is derived from its parent's by replacing the terms of the changed
// components, so unchanged components cost nothing.
//
// The hashes depend only on the component's index and value. They are the same in every run and
// build, and at any number of threads.
#pragma once

#include <cstdint>
#include <span>

#include "sim/random/random.h"
#include "sim/search/space.h"

namespace slotlab::sim {

// Hashes (component, value) bijectively with the SplitMix64 finalizer.
constexpr Fingerprint component_fingerprint(std::uint32_t component, std::uint32_t value) {
  std::uint64_t state = (std::uint64_t{component} << 32 | value) * 0x9e3779b97f4a7c15u;
  return splitmix64(state);
}

// The fingerprint of a whole state.
constexpr Fingerprint tuple_fingerprint(std::span<const std::uint32_t> state) {
  Fingerprint sum = 0;
  for (std::uint32_t i = 0; i < state.size(); ++i) sum += component_fingerprint(i, state[i]);
  return sum;
}

}  // namespace slotlab::sim
