// Lookups and conversions on whole containers, which C++20 offers only through iterators.
// A function argument may also be a pointer to a member. A returned pointer points into the
// container, and is null if nothing matches.
// SOURCE: the names follow C++23 and LLVM 19, llvm/ADT/STLExtras.h and SmallVectorExtras.h.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <ranges>
#include <vector>

namespace slotlab {

// These are loops, because each call of an algorithm of std::ranges is slow to compile.

// Returns the position of the first element whose `member` equals `value`.
template <class Member = std::identity>
std::optional<std::size_t> find_index(const auto& range, const auto& value, Member member = {}) {
  std::size_t position = 0;
  for (const auto& element : range) {
    if (std::invoke(member, element) == value) return position;
    ++position;
  }
  return std::nullopt;
}

template <class Member = std::identity>
bool contains(const auto& range, const auto& value, Member member = {}) {
  for (const auto& element : range) {
    if (std::invoke(member, element) == value) return true;
  }
  return false;
}

auto find_first_if(std::ranges::borrowed_range auto&& range, auto predicate)
    -> decltype(&*std::begin(range)) {
  for (auto& element : range) {
    if (std::invoke(predicate, element)) return &element;
  }
  return nullptr;
}

auto find_last_if(std::ranges::borrowed_range auto&& range, auto predicate)
    -> decltype(&*std::begin(range)) {
  for (auto position = std::end(range); position != std::begin(range);) {
    if (std::invoke(predicate, *--position)) return &*position;
  }
  return nullptr;
}

// Returns the first element whose `member` equals `value`: find_by(nodes, &Node::name, "A").
auto* find_by(std::ranges::borrowed_range auto&& range, auto member, const auto& value) {
  return find_first_if(range, [&](const auto& each) { return std::invoke(member, each) == value; });
}

// Returns the value that `map` has for `key`.
auto* find_or_null(auto& map, const auto& key) {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : &found->second;
}

template <class Map>
auto find_or_default(const Map& map, const auto& key, typename Map::mapped_type fallback = {}) {
  const auto* const value = find_or_null(map, key);
  return value ? *value : fallback;
}

// Appends the elements of `range`, which must be another container.
void append_range(auto& sequence, const auto& range) {
  sequence.insert(sequence.end(), std::ranges::begin(range), std::ranges::end(range));
}

template <class Element>
void append_if_absent(std::vector<Element>& sequence, std::type_identity_t<Element> element) {
  if (!contains(sequence, element)) sequence.push_back(std::move(element));
}

// Returns function(element) for each element, in order.
auto map_to_vector(auto&& range, auto function) {
  std::vector<std::decay_t<decltype(std::invoke(function, *std::ranges::begin(range)))>> results;
  for (auto&& element : range) results.push_back(std::invoke(function, element));
  return results;
}

// Returns copies of the elements that satisfy `predicate`, in order.
auto filter_to_vector(const auto& range, auto predicate) {
  std::vector<std::ranges::range_value_t<decltype(range)>> results;
  for (const auto& element : range) {
    if (std::invoke(predicate, element)) results.push_back(element);
  }
  return results;
}

}  // namespace slotlab
