// A bitset of node identities. Iteration is in ascending order.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <iterator>

#include "models/protocol/directory.h"

namespace slotlab::protocol {

class NodeSet {
 public:
  using value_type = NodeId;
  class const_iterator {
   public:
    using iterator_category = std::forward_iterator_tag;
    using value_type = NodeId;
    using difference_type = std::ptrdiff_t;
    using pointer = const NodeId*;
    using reference = NodeId;
    const_iterator() = default;
    const_iterator(const NodeSet& set, std::size_t pos) : set_(&set), pos_(set.next(pos)) {}
    NodeId operator*() const { return NodeId{static_cast<std::uint8_t>(pos_)}; }
    const_iterator& operator++() {
      pos_ = set_->next(pos_ + 1);
      return *this;
    }
    const_iterator operator++(int) {
      const const_iterator before = *this;
      ++*this;
      return before;
    }
    bool operator==(const const_iterator& other) const { return pos_ == other.pos_; }

   private:
    const NodeSet* set_ = nullptr;
    std::size_t pos_ = 0;
  };

  NodeSet() = default;
  NodeSet(std::initializer_list<NodeId> nodes) {
    for (const NodeId node : nodes) insert(node);
  }
  void insert(NodeId node) { words_[index(node) / 64] |= bit(node); }
  void erase(NodeId node) { words_[index(node) / 64] &= ~bit(node); }
  void clear() { words_ = {}; }
  bool contains(NodeId node) const { return (words_[index(node) / 64] & bit(node)) != 0; }
  std::size_t count(NodeId node) const { return contains(node) ? 1 : 0; }
  bool empty() const { return *this == NodeSet(); }
  std::size_t size() const {
    std::size_t n = 0;
    for (const std::uint64_t word : words_) {
      if (word != 0) n += static_cast<std::size_t>(std::popcount(word));
    }
    return n;
  }
  const_iterator begin() const { return {*this, 0}; }
  const_iterator end() const { return {*this, kEnd}; }
  bool operator==(const NodeSet& other) const {  // without the call of memcmp()
    const auto differ = [&](std::size_t i) { return words_[i] ^ other.words_[i]; };
    return (differ(0) | differ(1) | differ(2) | differ(3)) == 0;
  }

 private:
  static constexpr std::size_t kEnd = 256;
  static std::uint64_t bit(NodeId node) { return 1ull << (index(node) % 64); }
  std::size_t next(std::size_t pos) const {
    while (pos < kEnd) {
      const std::uint64_t rest = words_[pos / 64] >> (pos % 64);
      if (rest != 0) return pos + static_cast<std::size_t>(std::countr_zero(rest));
      pos = (pos / 64 + 1) * 64;
    }
    return kEnd;
  }

  std::array<std::uint64_t, kEnd / 64> words_{};
};

}  // namespace slotlab::protocol
