// Allocation and growth of the visited set. The table is one mapping that requests huge pages,
// because with small pages the search spends much of its time on TLB misses.
#include "sim/search/visited_set.h"

#include <sys/mman.h>

#include <new>

namespace slotlab::sim {

namespace {

constexpr std::uint64_t kHugePage = VisitedSet::kHugePage;
constexpr std::uint64_t kInitialLines = 2048;

std::uint64_t round_up_to_huge_page(std::uint64_t bytes) {
  return (bytes + kHugePage - 1) & ~(kHugePage - 1);
}

// A zeroed area of at least `bytes`, on a huge-page boundary if it is big enough for one.
// ERRORS: throws std::bad_alloc.
std::uint64_t* map_zeroed(std::uint64_t bytes) {
  const bool huge = bytes >= kHugePage;
  const std::uint64_t mapped_bytes = huge ? round_up_to_huge_page(bytes) + kHugePage : bytes;
  void* const area = mmap(nullptr, mapped_bytes, PROT_READ | PROT_WRITE,
                          MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (area == MAP_FAILED) throw std::bad_alloc();
  if (!huge) return static_cast<std::uint64_t*>(area);
  // Unmap the padding before and after the aligned region.
  char* const begin = static_cast<char*>(area);
  const std::uint64_t padding =
      (kHugePage - reinterpret_cast<std::uintptr_t>(area) % kHugePage) % kHugePage;
  if (padding != 0) munmap(begin, padding);
  if (padding != kHugePage)
    munmap(begin + padding + round_up_to_huge_page(bytes), kHugePage - padding);
  madvise(begin + padding, round_up_to_huge_page(bytes), MADV_HUGEPAGE);
  return reinterpret_cast<std::uint64_t*>(begin + padding);
}

void unmap(std::uint64_t* area, std::uint64_t bytes) {
  if (area != nullptr) munmap(area, bytes >= kHugePage ? round_up_to_huge_page(bytes) : bytes);
}

}  // namespace

VisitedSet::VisitedSet() {
  set_lines(kInitialLines);
  slots_ = map_zeroed(bytes());
}

VisitedSet::~VisitedSet() { unmap(slots_, bytes()); }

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
  std::uint64_t* const new_slots = map_zeroed(bytes_after_growth());
  set_lines(grown_lines());
  slots_ = new_slots;
  constexpr std::uint64_t kPageWords = kHugePage / sizeof(std::uint64_t);
  for (std::uint64_t at = 0; at < old_words; ++at) {
    if (at != 0 && at % kPageWords == 0) {
      madvise(old_slots + at - kPageWords, kHugePage, MADV_DONTNEED);
    }
    if (old_slots[at] != 0) insert(old_slots[at]);
  }
  unmap(old_slots, old_bytes);
  size_ = old_size;
}

}  // namespace slotlab::sim
