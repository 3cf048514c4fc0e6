// A queue whose elements are contiguous. Unlike a std::deque, it allocates nothing while it is
// empty, and so is cheap to copy. Removing the first element takes amortized constant time.
#pragma once

#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include "sim/base/assert.h"

namespace slotlab::sim {

template <class T>
class Fifo {
 public:
  Fifo() = default;
  explicit Fifo(std::vector<T> items) : items_(std::move(items)) {}

  std::span<const T> items() const { return std::span(items_).subspan(head_); }  // oldest first
  std::size_t size() const { return items_.size() - head_; }
  bool empty() const { return size() == 0; }

  void push(T item) { items_.push_back(std::move(item)); }
  T pop() {
    SIM_ASSERT(!empty());
    T first = std::move(items_[head_++]);
    if (head_ >= size()) {
      items_.erase(items_.begin(), items_.begin() + static_cast<std::ptrdiff_t>(head_));
      head_ = 0;
    }
    return first;
  }
  void keep_first(std::size_t count) {
    SIM_ASSERT(count <= size());
    items_.resize(head_ + count);
  }

 private:
  std::vector<T> items_;
  std::size_t head_ = 0;  // The elements before it have been removed.
};

}  // namespace slotlab::sim
