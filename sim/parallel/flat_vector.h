// A vector of trivially copyable values whose spare capacity can be written directly: prepare(n)
// reserves n elements, the caller fills some of them, and commit(k) appends the first k.
// std::vector would initialize them first, which is measurable when done for every transition.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <memory>
#include <type_traits>

namespace slotlab::sim {

template <class T>
class FlatVector {
  static_assert(std::is_trivially_copyable_v<T>);

 public:
  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  std::size_t capacity() const { return capacity_; }
  T* begin() { return data_.get(); }
  T* end() { return data_.get() + size_; }
  const T* begin() const { return data_.get(); }
  const T* end() const { return data_.get() + size_; }
  T& operator[](std::size_t i) { return data_[i]; }
  const T& operator[](std::size_t i) const { return data_[i]; }
  T& back() { return data_[size_ - 1]; }

  void clear() { size_ = 0; }
  void push_back(const T& value) {
    const T copy = value;  // `value` may alias an element
    *prepare(1) = copy;
    ++size_;
  }
  // New elements are T{}.
  void resize(std::size_t size) {
    if (size > size_) std::fill_n(prepare(size - size_), size - size_, T{});
    size_ = size;
  }

  // Returns uninitialized storage for `count` more elements. Does not change size().
  T* prepare(std::size_t count) {
    if (capacity_ - size_ < count) reserve(std::max(size_ + count, capacity_ * 2));
    return data_.get() + size_;
  }
  // Appends `count` elements written after prepare(). REQUIRES: at least `count` were prepared.
  void commit(std::size_t count) { size_ += count; }

 private:
  __attribute__((noinline)) void reserve(std::size_t capacity) {
    auto larger = std::make_unique_for_overwrite<T[]>(capacity);
    if (size_ > 0) std::memcpy(larger.get(), data_.get(), size_ * sizeof(T));
    data_ = std::move(larger);
    capacity_ = capacity;
  }

  std::unique_ptr<T[]> data_;
  std::size_t size_ = 0;
  std::size_t capacity_ = 0;
};

}  // namespace slotlab::sim
