#include "sim/bounded/delay_table.h"

#include <algorithm>
#include <span>
#include <utility>

#include "sim/os/memory.h"

namespace slotlab::sim {

DelayTable::DelayTable() : lines_(static_cast<Line*>(os::map_zeroed(line_count_ * sizeof(Line)))) {}

DelayTable::~DelayTable() { os::unmap(lines_, line_count_ * sizeof(Line)); }

void DelayTable::raise(Fingerprint key, std::uint8_t value) {
  if (size_ == max_size()) grow();
  for (Line* line = find_line(key);; line = next_line(line)) {
    for (std::size_t i = 0; i < kSlots; ++i) {
      if (line->keys[i] != key || i >= line->size) continue;
      line->values[i] = std::max(line->values[i], value);
      return;
    }
    if (line->size == kSlots) continue;
    line->keys[line->size] = key;
    line->values[line->size++] = value;
    ++size_;
    return;
  }
}

void DelayTable::reset_values() {
  for (Line& line : std::span(lines_, static_cast<std::size_t>(line_count_))) line.values = {};
}

// Small tables are cheap to rehash and grow quickly. Large ones grow by a third to save memory.
std::uint64_t DelayTable::grown_line_count() const {
  return line_count_ < 1 << 18 ? line_count_ * 4 : line_count_ / 3 * 4;
}

std::uint64_t DelayTable::growth_bytes(std::uint64_t count) const {
  if (size_ + count <= max_size()) return 0;
  const std::uint64_t bytes = (grown_line_count() - line_count_) * sizeof(Line);
  return bytes + std::min(bytes, 2 * os::kHugePage);  // pages that both tables hold at once
}

// Rehashes front to back and frees the old pages along the way.
void DelayTable::grow() {
  constexpr std::uint64_t kPageLines = os::kHugePage / sizeof(Line);
  const std::uint64_t count = grown_line_count();
  Line* const old = std::exchange(lines_, static_cast<Line*>(os::map_zeroed(count * sizeof(Line))));
  const std::uint64_t old_count = std::exchange(line_count_, count);
  for (std::uint64_t at = 0; at < old_count; ++at) {
    if (at != 0 && at % kPageLines == 0) os::discard_pages(old + at - kPageLines, os::kHugePage);
    for (std::size_t i = 0; i < old[at].size; ++i) {
      Line* line = find_line(old[at].keys[i]);
      while (line->size == kSlots) line = next_line(line);
      line->keys[line->size] = old[at].keys[i];
      line->values[line->size++] = old[at].values[i];
    }
  }
  os::unmap(old, old_count * sizeof(Line));
}

}  // namespace slotlab::sim
