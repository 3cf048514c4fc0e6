#include "models/protocol/slots.h"

#include <algorithm>
#include <bit>

#include "sim/base/assert.h"
#include "sim/base/text.h"

namespace slotlab::protocol {
namespace {

// Returns the maximal runs of covered slots, in ascending order.
std::vector<SlotRange> merge_covered(const std::optional<std::vector<SlotRange>>& covered) {
  std::vector<SlotRange> ranges = covered.value_or(std::vector<SlotRange>{{0, kSlots - 1}}), merged;
  std::ranges::sort(ranges, {}, &SlotRange::first);
  for (const SlotRange& range : ranges) {
    SIM_ASSERT(range.first <= range.last && range.last < kSlots);
    if (merged.empty() || merged.back().last + 1 < range.first) merged.push_back(range);
    merged.back().last = std::max(merged.back().last, range.last);
  }
  return merged;
}

}  // namespace

std::optional<Slot> parse_slot(std::string_view text) {
  const auto slot = read_number<Slot>(text);
  return slot && *slot < kSlots ? slot : std::nullopt;
}

std::optional<SlotRange> parse_slot_range(std::string_view text) {
  const std::size_t dash = text.find('-');
  const auto first = parse_slot(text.substr(0, dash));
  const auto last = dash == std::string_view::npos ? first : parse_slot(text.substr(dash + 1));
  if (!first || !last || *first > *last) return std::nullopt;
  return SlotRange{*first, *last};
}

SlotClasses SlotClasses::partition(const std::vector<SlotRange>& distinguished,
                                   const std::optional<std::vector<SlotRange>>& covered) {
  SlotSet starts(kSlots + 1);  // slots that must start a new class
  for (const SlotRange& range : distinguished) {
    SIM_ASSERT(range.first <= range.last && range.last < kSlots);
    starts.add(range.first);
    starts.add(static_cast<Slot>(range.last + 1));
  }
  SlotClasses classes;
  classes.words_.resize(kSlots / 64);
  for (const SlotRange& range : merge_covered(covered)) {
    for (Slot first = range.first, end; first <= range.last; first = end) {
      end = static_cast<Slot>(std::min<std::size_t>(starts.next(first + 1u), range.last + 1u));
      classes.ranges_.push_back({first, static_cast<Slot>(end - 1)});
      classes.words_[first / 64u].starts |= std::uint64_t{1} << first % 64;
    }
  }
  std::size_t earlier = 0;
  for (Word& word : classes.words_) {
    word.earlier = earlier;
    earlier += static_cast<std::size_t>(std::popcount(word.starts));
  }
  classes.gap_after_.resize(classes.count());
  for (std::size_t c = classes.count(); c-- > 0;) {
    const bool adjacent =
        c + 1 < classes.count() && classes.ranges_[c].last + 1 == classes.ranges_[c + 1].first;
    classes.gap_after_[c] =
        adjacent ? classes.gap_after_[c + 1] : static_cast<std::uint16_t>(c + 1);
  }
  return classes;
}

void SlotSet::add(SlotClass c) {
  if (words_.size() <= c / 64u) words_.resize(c / 64u + 1u);
  words_[c / 64u] |= 1ull << (c % 64u);
}

void SlotSet::add(std::size_t first, std::size_t end) {
  if (first >= end) return;
  if (words_.size() * 64 < end) words_.resize((end + 63) / 64);
  for (std::size_t word = first / 64; word * 64 < end; ++word) {
    std::uint64_t bits = ~0ull;
    if (word * 64 < first) bits &= ~0ull << (first % 64);
    if (end < (word + 1) * 64) bits &= ~0ull >> (64 - end % 64);
    words_[word] |= bits;
  }
}

void SlotSet::trim() {
  while (!words_.empty() && words_.back() == 0) words_.pop_back();
}

void SlotSet::remove(SlotClass c) {
  if (c / 64u >= words_.size()) return;
  words_[c / 64u] &= ~(1ull << (c % 64u));
  trim();
}

void SlotSet::add_all(const SlotSet& other) {
  words_.resize(std::max(words_.size(), other.words_.size()));
  for (std::size_t i = 0; i < other.words_.size(); ++i) words_[i] |= other.words_[i];
}

void SlotSet::remove_all(const SlotSet& other) {
  const std::size_t common = std::min(words_.size(), other.words_.size());
  for (std::size_t i = 0; i < common; ++i) words_[i] &= ~other.words_[i];
  trim();
}

void SlotSet::toggle_all(const SlotSet& other) {
  words_.resize(std::max(words_.size(), other.words_.size()));
  for (std::size_t i = 0; i < other.words_.size(); ++i) words_[i] ^= other.words_[i];
  trim();
}

std::size_t SlotSet::next(std::size_t c) const {
  std::uint64_t mask = ~0ull << (c % 64);
  for (std::size_t word = c / 64; word < words_.size(); ++word, mask = ~0ull) {
    const std::uint64_t bits = words_[word] & mask;
    if (bits != 0) return word * 64 + static_cast<std::size_t>(std::countr_zero(bits));
  }
  return kNone;
}

std::size_t SlotSet::next_missing(std::size_t c) const {
  std::uint64_t mask = ~0ull << (c % 64);
  for (std::size_t word = c / 64; word < words_.size(); ++word, mask = ~0ull) {
    const std::uint64_t bits = ~words_[word] & mask;
    if (bits != 0) return word * 64 + static_cast<std::size_t>(std::countr_zero(bits));
  }
  return std::max(c, words_.size() * 64);
}

std::size_t SlotSet::count() const {
  std::size_t n = 0;
  for (const std::uint64_t word : words_) n += static_cast<std::size_t>(std::popcount(word));
  return n;
}

bool SlotSet::overlaps(const SlotSet& other) const {
  for (std::size_t i = 0; i < std::min(words_.size(), other.words_.size()); ++i) {
    if ((words_[i] & other.words_[i]) != 0) return true;
  }
  return false;
}

void append_slots(std::string& out, const SlotClasses& classes, const SlotSet& set) {
  std::size_t end = 0;
  for (std::size_t first = set.next(0); first < classes.count(); first = set.next(end)) {
    if (end > 0) out += ',';
    end = std::min(set.next_missing(first), classes.gap_after(first));
    const Slot start = classes.range(static_cast<SlotClass>(first)).first;
    const Slot last = classes.range(static_cast<SlotClass>(end - 1)).last;
    append_number(out, start);
    if (last != start) append_number(out += '-', last);
  }
}

std::string format_slots(const SlotClasses& classes, const SlotSet& set) {
  std::string out;
  append_slots(out, classes, set);
  return out;
}

}  // namespace slotlab::protocol
