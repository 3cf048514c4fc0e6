// Binary serialization between ranks that run the same program on the same architecture. Values are
// untagged and must be read in the order in which they were written.
#pragma once

#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <vector>

#include "sim/base/assert.h"
#include "sim/search/flat_vector.h"

namespace slotlab::sim {

using Letter = FlatVector<char>;

inline void put_bytes(Letter& out, const void* bytes, std::size_t count) {
  if (count == 0) return;  // memcpy does not accept the null pointer of an empty buffer
  std::memcpy(out.room(count), bytes, count);
  out.grow_by(count);
}

template <class T>
void put(Letter& out, const T& value) {
  static_assert(std::is_trivially_copyable_v<T>);
  put_bytes(out, &value, sizeof(value));
}

// Writes 7 bits per byte, which is compact because most interned IDs are small.
inline void put_short(Letter& out, std::uint32_t value) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

inline void put_text(Letter& out, std::string_view text) {
  put(out, static_cast<std::uint64_t>(text.size()));
  if (!text.empty()) put_bytes(out, text.data(), text.size());
}

template <class T>
void put_all(Letter& out, const std::vector<T>& values) {
  static_assert(std::is_trivially_copyable_v<T>);
  put_text(out, {reinterpret_cast<const char*>(values.data()), values.size() * sizeof(T)});
}

class Heard {
 public:
  explicit Heard(std::string_view bytes) : at_(bytes.data()), end_(at_ + bytes.size()) {}

  bool done() const { return at_ == end_; }
  const char* rest() const { return at_; }
  template <class T>
  T take() {
    static_assert(std::is_trivially_copyable_v<T>);
    T value;
    std::memcpy(&value, skip(sizeof(value)), sizeof(value));
    return value;
  }
  std::uint32_t take_short() {
    std::uint32_t value = 0;
    for (unsigned shift = 0;; shift += 7) {
      const auto byte = static_cast<std::uint8_t>(*skip(1));
      value |= std::uint32_t{byte & 0x7fu} << shift;
      if (byte < 0x80) return value;
    }
  }
  std::string_view take_bytes(std::size_t count) { return {skip(count), count}; }
  void take_bytes(void* to, std::size_t count) {
    if (count != 0) std::memcpy(to, skip(count), count);
  }
  std::string_view take_text() { return take_bytes(take<std::uint64_t>()); }
  template <class T>
  void take_all(std::vector<T>& values) {
    const std::string_view bytes = take_text();
    values.resize(bytes.size() / sizeof(T));
    if (!bytes.empty()) std::memcpy(values.data(), bytes.data(), bytes.size());
  }

 private:
  const char* skip(std::uint64_t bytes) {
    SIM_ASSERT(static_cast<std::uint64_t>(end_ - at_) >= bytes, "truncated message from another rank");
    const char* const here = at_;
    at_ += bytes;
    return here;
  }

  const char* at_;
  const char* end_;
};

// Recursively serializes strings, trivially copyable values, structs with members(), and vectors.
template <class T>
void put_deep(Letter& out, T& value) {
  if constexpr (std::is_same_v<T, std::string>) {
    put_text(out, value);
  } else if constexpr (std::is_trivially_copyable_v<T>) {
    put(out, value);
  } else if constexpr (requires { value.members(); }) {
    std::apply([&](auto&... each) { (put_deep(out, each), ...); }, value.members());
  } else {
    put(out, value.size());
    for (auto& each : value) put_deep(out, each);
  }
}

template <class T>
void take_deep(Heard& heard, T& value) {
  if constexpr (std::is_same_v<T, std::string>) {
    value = heard.take_text();
  } else if constexpr (std::is_trivially_copyable_v<T>) {
    value = heard.take<T>();
  } else if constexpr (requires { value.members(); }) {
    std::apply([&](auto&... each) { (take_deep(heard, each), ...); }, value.members());
  } else {
    value.resize(heard.take<std::size_t>());
    for (auto& each : value) take_deep(heard, each);
  }
}

}  // namespace slotlab::sim
