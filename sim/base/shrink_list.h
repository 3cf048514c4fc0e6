// Shortens a list by delta debugging.
// SOURCE: Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002.
#pragma once

#include <algorithm>
#include <cstddef>
#include <vector>

namespace slotlab::sim {

// Offers chunks of halving length, from the end, where a removal does not disturb the earlier part
// of a run. try_remove(first, count) returns whether the list has become shorter, and get_size()
// has its length. Returns whether any attempt has succeeded.
bool remove_chunks(const auto& get_size, const auto& try_remove) {
  bool has_shrunk = false;
  for (std::size_t length = std::max<std::size_t>(get_size() / 2, 1); length > 0; length /= 2) {
    for (std::size_t end = get_size(); end >= length;) {
      if (try_remove(end - length, length)) {
        has_shrunk = true;
        end = std::min<std::size_t>(end, get_size());
      } else {
        end -= std::max<std::size_t>(length / 2, 1);
      }
    }
  }
  return has_shrunk;
}

template <class Item>
std::vector<Item> omit_items(std::vector<Item> items, std::size_t first, std::size_t count) {
  const auto at = items.begin() + static_cast<std::ptrdiff_t>(first);
  items.erase(at, at + static_cast<std::ptrdiff_t>(count));
  return items;
}

// Returns a part of `items` for which `accept` holds, or all of them.
template <class Item>
std::vector<Item> shrink_list(std::vector<Item> items, const auto& accept) {
  const auto try_remove = [&](std::size_t first, std::size_t count) {
    std::vector<Item> fewer = omit_items(items, first, count);
    if (!accept(fewer)) return false;
    items = std::move(fewer);
    return true;
  };
  remove_chunks([&] { return items.size(); }, try_remove);
  return items;
}

}  // namespace slotlab::sim
