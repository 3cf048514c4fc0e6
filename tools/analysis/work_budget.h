// The budget of a default `check`. Each stage plans a part of it, and passes on the rest. It is no
// hard limit: the levels that a verdict needs and the usual number of timed runs can exceed it.
// See docs/internals/search.md.
//
// Work estimates CPU time, but is the same on every machine and for any number of threads. Its unit
// is a transition in a search of six nodes with a fault, which takes about 0.7 us.
#pragma once

#include <algorithm>
#include <cstdint>

namespace slotlab {

inline constexpr std::uint64_t kCheckWork = 28'000'000;

// Returns what is left. A stage can exceed its limit a little, or by the wish of the user.
constexpr std::uint64_t subtract_work(std::uint64_t left, std::uint64_t spent) {
  return left - std::min(left, spent);
}

}  // namespace slotlab
