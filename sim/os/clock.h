// The real clock, for interaction with external programs. Simulation results must not
// depend on it.
#pragma once

#include <cstdint>

namespace slotlab::os {

std::uint64_t monotonic_us();  // microseconds since an unspecified origin
std::uint64_t unix_time_ms();

}  // namespace slotlab::os
