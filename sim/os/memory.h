// Large allocations and memory statistics. Hints that a platform does not support are no-ops.
#pragma once

#include <cstdint>

namespace slotlab::os {

inline constexpr std::uint64_t kHugePage = std::uint64_t{2} << 20;  // bytes

// Returns at least `bytes` of zeroed memory. Areas of kHugePage or more are aligned to kHugePage
// and use huge pages if the platform has them.
// ERRORS: throws std::bad_alloc.
void* map_zeroed(std::uint64_t bytes);
// REQUIRES: `area` is null or was returned by map_zeroed(bytes).
void unmap(void* area, std::uint64_t bytes);
// Lets the system reclaim whole pages of a mapped area. Their contents become unspecified.
void discard_pages(void* first, std::uint64_t bytes);

// Returns the peak resident set size of the process, in bytes.
std::uint64_t peak_memory_bytes();
// Returns the current resident set size of the process in bytes, or 0 if it is unavailable.
std::uint64_t resident_bytes();
// Returns how much more memory the machine and the container can give, or UINT64_MAX if unknown.
std::uint64_t available_bytes();

}  // namespace slotlab::os
