// A map stored as a sorted vector, for small maps that are copied and iterated more often than they
// are modified. Unlike with std::map, insertion and erasure invalidate pointers and iterators.
#pragma once

#include <algorithm>
#include <cstddef>
#include <stdexcept>
#include <tuple>
#include <utility>
#include <vector>

namespace slotlab::sim {

template <class Key, class Value>
class FlatMap {
 public:
  struct Entry {
    Key first;  // must not be modified
    Value second;
    auto members() const { return std::tie(first, second); }
    bool operator==(const Entry&) const = default;
  };
  using value_type = Entry;
  using iterator = typename std::vector<Entry>::iterator;
  using const_iterator = typename std::vector<Entry>::const_iterator;

  iterator begin() { return entries_.begin(); }
  iterator end() { return entries_.end(); }
  const_iterator begin() const { return entries_.begin(); }
  const_iterator end() const { return entries_.end(); }
  std::size_t size() const { return entries_.size(); }
  bool empty() const { return entries_.empty(); }
  void clear() { entries_.clear(); }

  const_iterator find(Key key) const { return begin() + find_index(key); }
  iterator find(Key key) { return begin() + find_index(key); }
  bool contains(Key key) const { return find(key) != end(); }
  std::size_t count(Key key) const { return contains(key) ? 1 : 0; }
  const_iterator upper_bound(Key key) const {
    return std::ranges::upper_bound(entries_, key, {}, &Entry::first);
  }
  // ERRORS: throws std::out_of_range if the key is absent.
  const Value& at(Key key) const { return require_found(find(key))->second; }
  Value& at(Key key) { return const_cast<Value&>(std::as_const(*this).at(key)); }
  Value& operator[](Key key) {
    const auto at = find(key);
    return (at != end() ? at : emplace(key, Value{}).first)->second;
  }

  // Does nothing if the key already exists.
  std::pair<iterator, bool> emplace(Key key, Value value) {
    const auto at = lower_bound(key);
    if (at != end() && at->first == key) return {at, false};
    return {entries_.insert(at, Entry{key, std::move(value)}), true};
  }
  iterator erase(const_iterator at) { return entries_.erase(at); }
  std::size_t erase(Key key) {
    const auto at = find(key);
    if (at == end()) return 0;
    entries_.erase(at);
    return 1;
  }
  template <class Predicate>
  friend std::size_t erase_if(FlatMap& map, Predicate predicate) {
    return std::erase_if(map.entries_, predicate);
  }

  bool operator==(const FlatMap&) const = default;

 private:
  iterator lower_bound(Key key) {
    return std::ranges::lower_bound(entries_, key, {}, &Entry::first);
  }
  // Returns the key's index, or size() if it is absent. O(1) if the keys are 0, 1, 2, ...
  [[gnu::always_inline]] std::ptrdiff_t find_index(Key key) const {
    const auto guess = static_cast<std::size_t>(key);
    if (guess < size() && entries_[guess].first == key) return static_cast<std::ptrdiff_t>(guess);
    return search(key);
  }
  // The keys are distinct integers, so their distances from the first and the last one bound the
  // index. Both bounds are exact for a range of consecutive keys at that end.
  [[gnu::noinline]] std::ptrdiff_t search(Key key) const {
    const std::ptrdiff_t count = std::ssize(entries_);
    if (empty() || key < entries_.front().first || entries_.back().first < key) return count;
    const auto distance = [&](Key from, Key to) {
      return static_cast<std::ptrdiff_t>(
          std::min(static_cast<std::size_t>(to) - static_cast<std::size_t>(from), size() - 1));
    };
    const auto high = begin() + distance(entries_.front().first, key);
    if (high->first == key) return high - begin();
    auto low = end() - 1 - distance(key, entries_.back().first);
    if (low->first != key) low = std::ranges::lower_bound(low, high, key, {}, &Entry::first);
    return low->first == key ? low - begin() : count;
  }
  const_iterator require_found(const_iterator at) const {
    if (at == end()) throw std::out_of_range("FlatMap::at");
    return at;
  }

  std::vector<Entry> entries_;
};

}  // namespace slotlab::sim
