// Binary serialization between ranks that run the same program on the same architecture. Values are
// untagged and must be read in the order in which they were written.
#pragma once

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>

#include "sim/base/assert.h"
#include "sim/parallel/flat_vector.h"

namespace slotlab::sim {

using SendBuffer = FlatVector<char>;

inline void put_bytes(SendBuffer& out, const void* bytes, std::size_t count) {
  if (count == 0) return;  // memcpy does not accept the null pointer of an empty buffer
  std::memcpy(out.prepare(count), bytes, count);
  out.commit(count);
}

template <class T>
void put(SendBuffer& out, const T& value) {
  static_assert(std::is_trivially_copyable_v<T>);
  put_bytes(out, &value, sizeof(value));
}

// Writes 7 bits per byte, which is compact because most interned IDs are small.
inline void put_varint(SendBuffer& out, std::uint32_t value) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

inline void put_string(SendBuffer& out, std::string_view text) {
  put(out, static_cast<std::uint64_t>(text.size()));
  put_bytes(out, text.data(), text.size());
}

class BufferReader {
 public:
  explicit BufferReader(std::string_view bytes)
      : cursor_(bytes.data()), end_(cursor_ + bytes.size()) {}

  const char* rest() const { return cursor_; }
  template <class T>
  T take() {
    static_assert(std::is_trivially_copyable_v<T>);
    T value;
    std::memcpy(&value, skip(sizeof(value)), sizeof(value));
    return value;
  }
  std::uint32_t take_varint() {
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
  std::string_view take_string() { return take_bytes(take<std::uint64_t>()); }

 private:
  const char* skip(std::uint64_t bytes) {
    SIM_ASSERT(static_cast<std::uint64_t>(end_ - cursor_) >= bytes,
               "truncated message from another rank");
    const char* const start = cursor_;
    cursor_ += bytes;
    return start;
  }

  const char* cursor_;
  const char* end_;
};

// Serializes strings, trivially copyable values, structs with members(), optionals, sets and
// vectors.
template <class T>
void put_object(SendBuffer& out, T& value) {
  if constexpr (std::is_same_v<T, std::string>) {
    put_string(out, value);
  } else if constexpr (std::is_trivially_copyable_v<T>) {
    put(out, value);
  } else if constexpr (requires { value.members(); }) {
    std::apply([&](auto&... element) { (put_object(out, element), ...); }, value.members());
  } else if constexpr (requires { value.has_value(); }) {
    put(out, value.has_value());
    if (value) put_object(out, *value);
  } else if constexpr (requires { typename T::key_type; }) {
    std::vector<typename T::key_type> elements(value.begin(), value.end());
    put_object(out, elements);
  } else {
    put(out, value.size());
    for (auto& element : value) put_object(out, element);
  }
}

template <class T>
void take_object(BufferReader& reader, T& value) {
  if constexpr (std::is_same_v<T, std::string>) {
    value = reader.take_string();
  } else if constexpr (std::is_trivially_copyable_v<T>) {
    value = reader.take<T>();
  } else if constexpr (requires { value.members(); }) {
    std::apply([&](auto&... element) { (take_object(reader, element), ...); }, value.members());
  } else if constexpr (requires { value.has_value(); }) {
    value.reset();
    if (reader.take<bool>()) take_object(reader, value.emplace());
  } else if constexpr (requires { typename T::key_type; }) {
    std::vector<typename T::key_type> elements;
    take_object(reader, elements);
    value = T(elements.begin(), elements.end());
  } else {
    value.resize(reader.take<std::size_t>());
    for (auto& element : value) take_object(reader, element);
  }
}

}  // namespace slotlab::sim
