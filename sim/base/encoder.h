// Canonical serialization of plain values. Two values of one type are equal if and only if their
// encodings are, so the encoding is used for interning, fingerprinting and comparison. A struct
// opts in by defining members():
//
//   struct Assignment {
//     std::uint8_t slot = 0, node = 0;
//     auto members() const { return std::tie(slot, node); }
//     bool operator==(const Assignment&) const = default;
//   };
//
// A class with a compressed representation defines encode(Encoder&) instead.
// Integers are little-endian and full width. Variable-size containers are prefixed with their size.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

namespace slotlab::sim {

template <class T>
concept HasFixedSize = requires { std::tuple_size<T>::value; };  // a tuple, pair or array

// Returns the length of the encoding of a number, or of a struct or tuple of such values, or else
// 0.
template <class T>
constexpr std::size_t count_flat_bytes() {
  if constexpr (std::is_enum_v<T> || std::is_integral_v<T>) {
    return sizeof(T);
  } else if constexpr (requires(const T& value) { value.members(); }) {
    if constexpr (!std::is_trivially_copyable_v<T>)
      return 0;  // It may even contain itself.
    else
      return count_flat_bytes<decltype(std::declval<const T&>().members())>();
  } else if constexpr (HasFixedSize<T> && !requires(const T& value) { value.begin(); }) {
    return []<std::size_t... I>(std::index_sequence<I...>) {
      const std::initializer_list<std::size_t> parts = {
          count_flat_bytes<std::remove_cvref_t<std::tuple_element_t<I, T>>>()...};
      std::size_t total = 0;
      for (const std::size_t part : parts) {
        if (part == 0) return part;
        total += part;
      }
      return total;
    }(std::make_index_sequence<std::tuple_size_v<T>>());
  } else {
    return 0;
  }
}

class Encoder {
 public:
  void bytes(std::string_view text) { text.copy(extend(text.size()), text.size()); }
  void repeat(std::uint8_t byte, std::size_t count) {
    std::fill_n(extend(count), count, static_cast<char>(byte));
  }
  // Also takes a struct or tuple of numbers, with one test of the capacity for all of them.
  template <class Flat>
  [[gnu::always_inline]] void number(const Flat& value) {
    constexpr std::size_t kBytes = count_flat_bytes<Flat>();
    static_assert(kBytes > 0);
    write(extend(kBytes), value);
  }
  // Encodes all that `append()` appends like one string.
  void nest(const auto& append) {
    number(std::uint32_t{0});
    const std::size_t start = size_;
    append();
    write(buffer_.data() + start - sizeof(std::uint32_t),
          static_cast<std::uint32_t>(size_ - start));
  }
  void clear() { size_ = 0; }
  std::string_view view() const { return {buffer_.data(), size_}; }  // valid until the next change
  std::string str() const { return std::string(view()); }

 private:
  // Returns the end of what it has written.
  template <class Flat>
  static char* write(char* out, const Flat& value) {
    if constexpr (std::is_scalar_v<Flat>) {
      static_assert(std::endian::native == std::endian::little);
      std::memcpy(out, &value, sizeof(Flat));
      out += sizeof(Flat);
    } else if constexpr (HasFixedSize<Flat>) {
      std::apply([&](const auto&... part) { ((out = write(out, part)), ...); }, value);
    } else {
      out = write(out, value.members());
    }
    return out;
  }
  // Adds `count` bytes, and returns their address. Appending each byte to a string instead would
  // take a quarter of the time of a short search.
  [[gnu::always_inline]] char* extend(std::size_t count) {
    size_ += count;
    if (size_ > buffer_.size()) grow();
    return buffer_.data() + (size_ - count);
  }
  [[gnu::noinline, gnu::cold]] void grow() {
    constexpr std::size_t kMinCapacity = 900;
    buffer_.resize(kMinCapacity + 2 * size_);
  }

  std::string buffer_;
  std::size_t size_ = 0;  // of the part of `buffer_` that is in use
};

template <class T>
inline void encode(Encoder& out, const T& value) {
  if constexpr (count_flat_bytes<T>() > 0) {
    out.number(value);
  } else if constexpr (requires { value.has_value(); }) {
    out.number(static_cast<std::uint8_t>(value.has_value()));
    if (value) encode(out, *value);
  } else if constexpr (HasFixedSize<T> && !requires { value.begin(); }) {
    std::apply([&](const auto&... part) { (encode(out, part), ...); }, value);
  } else if constexpr (requires { value.members(); }) {
    encode(out, value.members());
  } else if constexpr (requires { value.encode(out); }) {
    value.encode(out);
  } else if constexpr (std::is_same_v<T, std::string>) {
    out.number(static_cast<std::uint32_t>(value.size()));
    out.bytes(value);
  } else {  // a container: array, vector, map, set
    if constexpr (!HasFixedSize<T>) {
      out.number(static_cast<std::uint32_t>(value.size()));
    }
    for (const auto& part : value) {
      if constexpr (std::is_same_v<T, std::vector<bool>>) {
        out.number(static_cast<std::uint8_t>(static_cast<bool>(part)));
      } else {
        encode(out, part);
      }
    }
  }
}

// Returns the canonical encoding of `value`.
template <class T>
std::string canonical_bytes(const T& value) {
  Encoder out;
  encode(out, value);
  return out.str();
}

}  // namespace slotlab::sim
