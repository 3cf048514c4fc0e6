// A direct-mapped cache of recent fingerprints that fits in the CPU's L2 cache. Commuting actions
// produce the same successor within a few expansions, so about half of all successors hit here and
// need no lookup in the visited set. Entries are evicted, so a miss does not imply a new state.
#pragma once

#include <cstdint>
#include <memory>

#include "sim/search/space.h"
#include "sim/search/visited_set.h"

namespace slotlab::sim {

class RecentSet {
 public:
  RecentSet() : slots_(std::make_unique<std::uint64_t[]>(kSlots)) {}

  // Inserts `fingerprint` and returns whether it was already cached.
  bool test_and_insert(Fingerprint fingerprint) {
    const std::uint64_t key = VisitedSet::to_key(fingerprint);
    std::uint64_t& slot = slots_[key % kSlots];
    if (slot == key) return true;
    slot = key;
    return false;
  }
  static constexpr std::uint64_t bytes() { return kSlots * sizeof(std::uint64_t); }

 private:
  static constexpr std::uint64_t kSlots = 1 << 15;
  std::unique_ptr<std::uint64_t[]> slots_;  // 0 is no key, and marks an empty slot
};

}  // namespace slotlab::sim
