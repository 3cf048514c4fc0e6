// Allocation and growth of the visited set. The table is one mapping that requests huge pages,
// because with small pages the search spends much of its time on TLB misses.
#include "sim/search/visited_set.h"

namespace slotlab::sim {

namespace {

constexpr std::uint64_t kInitialLines = 2048;

}  // namespace

VisitedSet::VisitedSet() {
  set_lines(kInitialLines);
  slots_ = static_cast<std::uint64_t*>(os::map_zeroed(bytes()));
}

VisitedSet::~VisitedSet() { os::unmap(slots_, bytes()); }

void VisitedSet::set_lines(std::uint64_t lines) {
  lines_ = lines;
  limit_ = lines * kLineWords / 16 * 15;
}

std::uint64_t VisitedSet::grown_lines() const {
  // Small tables are cheap to rehash and grow quickly. Large ones grow by a third to save memory.
  if (lines_ < 1 << 15) return lines_ * 4;
  if (lines_ < 1 << 18) return lines_ * 2;
  return lines_ / 3 * 4;
}

// Rehashes front to back and frees old pages along the way, so the two tables are never fully
// resident at the same time.
void VisitedSet::grow() {
  std::uint64_t* const old_slots = slots_;
  const std::uint64_t old_bytes = bytes();
  const std::uint64_t old_words = lines_ * kLineWords;
  const std::uint64_t old_size = size_;
  slots_ = static_cast<std::uint64_t*>(os::map_zeroed(bytes_after_growth()));
  set_lines(grown_lines());
  constexpr std::uint64_t kPageWords = os::kHugePage / sizeof(std::uint64_t);
  for (std::uint64_t at = 0; at < old_words; ++at) {
    if (at != 0 && at % kPageWords == 0) {
      os::discard_pages(old_slots + at - kPageWords, os::kHugePage);
    }
    if (old_slots[at] != 0) insert(old_slots[at]);
  }
  os::unmap(old_slots, old_bytes);
  size_ = old_size;
}

}  // namespace slotlab::sim
