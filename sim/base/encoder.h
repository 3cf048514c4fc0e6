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
  void bytes(std::string_view text) { bytes_.append(text); }
  template <class Integer>
  void number(Integer value) {
    for (std::size_t i = 0; i < sizeof(Integer); ++i) {
      bytes_.push_back(static_cast<char>(static_cast<std::uint64_t>(value) >> (8 * i)));
    }
  }
  void clear() { bytes_.clear(); }
  const std::string& str() const { return bytes_; }

 private:
  std::string bytes_;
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
  } else {  // a container: array, vector, string, map, set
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
