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

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <vector>

namespace slotlab::sim {

class Encoder {
 public:
  void bytes(std::string_view text) { text.copy(extend(text.size()), text.size()); }
  template <class Integer>
  [[gnu::always_inline]] void number(Integer value) {
    char* const out = extend(sizeof(Integer));
#pragma GCC unroll 8  // so that the compiler merges the stores
    for (std::size_t i = 0; i < sizeof(Integer); ++i) {
      out[i] = static_cast<char>(static_cast<std::uint64_t>(value) >> (8 * i));
    }
  }
  void clear() { size_ = 0; }
  std::string_view view() const { return {buffer_.data(), size_}; }  // valid until the next change
  std::string str() const { return std::string(view()); }

 private:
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
concept HasFixedSize = requires { std::tuple_size<T>::value; };  // a tuple, pair or array

template <class T>
void encode(Encoder& out, const T& value) {
  if constexpr (std::is_enum_v<T>) {
    out.number(static_cast<std::underlying_type_t<T>>(value));
  } else if constexpr (std::is_integral_v<T>) {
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
