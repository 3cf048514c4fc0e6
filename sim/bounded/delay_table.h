// The visited set of the levels: a hash table from the key of a state to a number of delays, with
// 12 to 16 bytes per state. Like VisitedSet, it has one cache line per bucket and orders the
// buckets by key, so that it can grow without holding two full tables.
#pragma once

#include <array>
#include <cstdint>

#include "sim/search/space.h"

namespace slotlab::sim {

class DelayTable {
 public:
  DelayTable();
  ~DelayTable();
  DelayTable(const DelayTable&) = delete;
  DelayTable& operator=(const DelayTable&) = delete;

  void prefetch(Fingerprint key) const { __builtin_prefetch(find_line(key)); }
  // Returns 0 if the key is absent.
  std::uint8_t get(Fingerprint key) const {
    for (const Line* line = find_line(key);; line = next_line(line)) {
      // Unused slots have the value 0. This loop has no branch that depends on the line.
      unsigned value = 0;
      for (std::size_t i = 0; i < kSlots; ++i) {
        value |= line->values[i] * unsigned{line->keys[i] == key};
      }
      if (value != 0 || line->size < kSlots) return static_cast<std::uint8_t>(value);
    }
  }
  // Adds the key if it is absent, and raises its value to at least `value`.
  // ERRORS: throws std::bad_alloc.
  void raise(Fingerprint key, std::uint8_t value);
  // Sets all values to 0 and keeps the keys.
  void reset_values();

  std::uint64_t size() const { return size_; }
  // Returns the memory in bytes that the next growth takes, or 0 if `count` more keys fit.
  std::uint64_t growth_bytes(std::uint64_t count) const;

 private:
  __extension__ using Product = unsigned __int128;
  static constexpr std::size_t kSlots = 7;
  // Filled from the front. A full line overflows into the next.
  struct Line {
    std::array<Fingerprint, kSlots> keys;
    std::array<std::uint8_t, kSlots> values;
    std::uint8_t size;
  };
  static_assert(sizeof(Line) == 64);

  Line* find_line(Fingerprint key) const {
    return lines_ + static_cast<std::size_t>(Product{key} * line_count_ >> 64);
  }
  Line* next_line(const Line* line) const {
    const auto next = static_cast<std::uint64_t>(line - lines_) + 1;
    return lines_ + (next == line_count_ ? 0 : next);
  }
  std::uint64_t max_size() const { return line_count_ * kSlots / 4 * 3; }
  std::uint64_t grown_line_count() const;
  void grow();

  std::uint64_t line_count_ = 64;
  Line* lines_;
  std::uint64_t size_ = 0;
};

}  // namespace slotlab::sim
