// An immutable value whose copies share it, for a large part of a state that rarely changes.
#pragma once

#include <memory>
#include <tuple>
#include <utility>

namespace slotlab::sim {

template <class T>
class SharedValue {
 public:
  SharedValue() = default;  // has the value T{}
  SharedValue(T value) : value_(std::make_shared<const T>(std::move(value))) {}

  const T& operator*() const { return value_ ? *value_ : kDefault; }
  const T* operator->() const { return &**this; }
  auto members() const { return std::tie(**this); }
  bool operator==(const SharedValue& other) const {
    return value_ == other.value_ || **this == *other;
  }

 private:
  static inline const T kDefault{};
  std::shared_ptr<const T> value_;
};

}  // namespace slotlab::sim
