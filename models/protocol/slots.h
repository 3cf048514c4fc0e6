// Slots, slot classes and sets of slot classes. Slots that a scenario does not distinguish (same
// initial owner, not singled out by any command, key or range) always behave identically, so each
// range of them is one SlotClass. An individually named slot is a class of its own. This
// representation is exact; with all 16384 slots named, it equals the server's slot table.
#pragma once

#include <bit>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace slotlab::protocol {

inline constexpr std::uint16_t kSlots = 16384;
using Slot = std::uint16_t;  // 0..16383

// Index of a slot class in the SlotClasses, 0..classes-1.
using SlotClass = std::uint16_t;

struct SlotRange {
  Slot first = 0;
  Slot last = 0;  // inclusive
  std::uint32_t size() const { return 1u + last - first; }
  bool contains(Slot slot) const { return first <= slot && slot <= last; }
  bool contains(SlotRange other) const { return first <= other.first && other.last <= last; }
  bool overlaps(SlotRange other) const { return first <= other.last && other.first <= last; }
  auto operator<=>(const SlotRange&) const = default;
};

// Parse a slot ("7") or a range ("7", "100-103") in the server's format. Return nullopt for other
// input, such as "0100", a number above 16383 or a reversed range.
std::optional<Slot> parse_slot(std::string_view text);
std::optional<SlotRange> parse_slot_range(std::string_view text);

class SlotClasses {
 public:
  // Partitions 0..16383, or only `covered` if given, so that each range in `distinguished` is a
  // union of classes. Each class is contiguous. Classes are numbered in slot order.
  static SlotClasses partition(const std::vector<SlotRange>& distinguished,
                               const std::optional<std::vector<SlotRange>>& covered = {});
  std::size_t count() const { return ranges_.size(); }
  SlotRange range(SlotClass c) const { return ranges_[c]; }
  std::uint32_t size(SlotClass c) const { return ranges_[c].size(); }
  std::optional<SlotClass> find_class(Slot slot) const {  // nullopt if the slot is not covered
    if (slot / 64u >= words_.size()) return std::nullopt;
    const auto [starts, earlier] = words_[slot / 64u];
    const auto count =
        earlier + static_cast<std::size_t>(std::popcount(starts << (63 - slot % 64)));
    if (count == 0 || ranges_[count - 1].last < slot) return std::nullopt;
    return static_cast<SlotClass>(count - 1);
  }
  // Returns the first class after `c` that is not adjacent to its predecessor, or count().
  std::size_t gap_after(std::size_t c) const { return gap_after_[c]; }

  // The classes that exist only so that their master has a slot. A packet's text omits them.
  std::vector<SlotClass> anchors;

 private:
  std::vector<SlotRange> ranges_;         // ascending, disjoint
  std::vector<std::uint16_t> gap_after_;  // indexed by class
  struct Word {                           // for 64 slots
    std::uint64_t starts = 0;             // a bit for each that starts a class
    std::size_t earlier = 0;              // the number of classes that start before them
  };
  std::vector<Word> words_;
};

// A bitset of slot classes. Equality does not depend on the reserved capacity.
class SlotSet {
 public:
  SlotSet() = default;
  // Creates an empty set with capacity for `classes` classes.
  explicit SlotSet(std::size_t classes) { words_.reserve((classes + 63) / 64); }
  bool has(SlotClass c) const {
    return c / 64u < words_.size() && (words_[c / 64u] >> (c % 64u) & 1u) != 0;
  }
  void add(SlotClass c);
  void add(std::size_t first, std::size_t end);  // adds [first, end)
  void remove(SlotClass c);
  void add_all(const SlotSet& other);
  void remove_all(const SlotSet& other);
  void toggle_all(const SlotSet& other);  // symmetric difference
  bool empty() const { return words_.empty(); }
  std::size_t count() const;  // classes, not slots
  bool overlaps(const SlotSet& other) const;
  // next() returns the first member at or after `c`, or kNone. next_missing() returns the first
  // non-member at or after `c`.
  static constexpr std::size_t kNone = SIZE_MAX;
  std::size_t next(std::size_t c) const;
  std::size_t next_missing(std::size_t c) const;
  auto members() const { return std::tie(words_); }
  bool operator==(const SlotSet&) const = default;

 private:
  void trim();
  std::vector<std::uint64_t> words_;  // the last word is never 0
};

void append_slots(std::string& out, const SlotClasses& classes, const SlotSet& set);  // "0-99,101"
std::string format_slots(const SlotClasses& classes, const SlotSet& set);

}  // namespace slotlab::protocol
