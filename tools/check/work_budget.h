// The budget of a default `check`, from which question/plan.cc derives that of each job.
// See docs/internals/search.md.
//
// Work estimates CPU time, but is the same on every machine and for any number of threads. Its unit
// is a transition in a search of six nodes with a fault, which takes about 0.7 us.
#pragma once

#include <algorithm>
#include <cstdint>

namespace slotlab {

inline constexpr std::uint64_t kCheckWork = 70'000'000;  // for all jobs together
inline constexpr std::uint64_t kWorkShares = 5;          // The timed runs usually take one.
inline constexpr std::uint64_t kWorkShare = kCheckWork / kWorkShares;
inline constexpr std::uint64_t kMinUsefulWork = 20'000;  // A shorter search finds too little.

// Returns what is left. A job can exceed its limit a little.
constexpr std::uint64_t subtract_work(std::uint64_t left, std::uint64_t spent) {
  return left - std::min(left, spent);
}

}  // namespace slotlab
