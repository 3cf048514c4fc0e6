// The visited set: an open-addressing hash table of 64-bit fingerprints. Buckets are selected by
// multiplication instead of masking, so the size need not be a power of two. This also orders the
// buckets by fingerprint, which makes rehashing a sequential copy.
//
// A bucket ("line") is one cache line of 8 slots, filled from the front and searched without
// branches. About 90 % of insertions find their fingerprint already there. A full line overflows
// into the next.
#pragma once

#include <cstdint>

#include "sim/os/memory.h"
#include "sim/search/space.h"

namespace slotlab::sim {

class VisitedSet {
 public:
  VisitedSet();
  ~VisitedSet();
  VisitedSet(const VisitedSet&) = delete;
  VisitedSet& operator=(const VisitedSet&) = delete;

  // 0 marks an empty slot, so fingerprint 0 is stored as 1.
  static std::uint64_t to_key(Fingerprint fingerprint) { return fingerprint + (fingerprint == 0); }
  // Prefetches the fingerprint's line. Call this a dozen or more insertions ahead.
  void prefetch(Fingerprint fingerprint) const {
    __builtin_prefetch(find_line(to_key(fingerprint)));
  }
  // Returns true if `fingerprint` is new. REQUIRES: has_capacity().
  bool insert(Fingerprint fingerprint) {
    const std::uint64_t key = to_key(fingerprint);
    std::uint64_t* line = find_line(key);
    while (true) {
      if (line_contains(line, key)) return false;
      if (line[kLineWords - 1] == 0) break;
      line = next_line(line);
    }
    while (*line != 0) ++line;
    *line = key;
    ++size_;
    return true;
  }

  std::uint64_t size() const { return size_; }
  // Whether the load is below the hard limit, beyond which probing becomes too slow.
  bool has_capacity() const { return size_ < limit_; }
  // Whether the load exceeds the target, so that the table should grow if memory allows.
  bool should_grow() const { return size_ > lines_ * kLineWords / 32 * 27; }  // 84 %
  void grow();

  std::uint64_t bytes() const { return lines_ * kLineBytes; }
  std::uint64_t bytes_after_growth() const { return grown_lines() * kLineBytes; }
  // grow() needs little extra memory, because it frees each old page as soon as it is rehashed.
  static constexpr std::uint64_t kGrowthOverheadBytes = 2 * os::kHugePage;

 private:
  __extension__ using Product = unsigned __int128;
  static constexpr std::size_t kLineWords = 8;
  static constexpr std::size_t kLineBytes = kLineWords * sizeof(std::uint64_t);
  // Keys are compared as 32-bit halves, four lanes at a time, which baseline x86-64 supports. On
  // other targets the compiler lowers the vector operations.
  using Halves = std::uint32_t __attribute__((vector_size(16)));
  using KeyPair = std::uint64_t __attribute__((vector_size(16)));

  std::uint64_t* find_line(std::uint64_t key) const {
    return slots_ + static_cast<std::uint64_t>(Product{key} * lines_ >> 64) * kLineWords;
  }
  std::uint64_t* next_line(std::uint64_t* line) const {
    line += kLineWords;
    return line == slots_ + lines_ * kLineWords ? slots_ : line;
  }
  static bool line_contains(const std::uint64_t* line, std::uint64_t key) {
    const auto needle = reinterpret_cast<Halves>(KeyPair{key, key});
    const Halves* const pairs = reinterpret_cast<const Halves*>(line);
    // Compares four keys. A result lane is set if both halves of its key match.
    const auto match = [&](std::size_t first) {
      const auto a = pairs[first] == needle;
      const auto b = pairs[first + 1] == needle;
      return __builtin_shufflevector(a, b, 0, 2, 4, 6) & __builtin_shufflevector(a, b, 1, 3, 5, 7);
    };
    const auto found = reinterpret_cast<KeyPair>(match(0) | match(2));
    return (found[0] | found[1]) != 0;
  }
  std::uint64_t grown_lines() const;
  void set_lines(std::uint64_t lines);

  std::uint64_t* slots_ = nullptr;
  std::uint64_t lines_ = 0;
  std::uint64_t limit_ = 0;  // maximum size before the table must grow
  std::uint64_t size_ = 0;
};

}  // namespace slotlab::sim
