// Ids of interned values, and hash maps for looking them up. Ids depend on discovery order, so they
// must never enter a fingerprint, which depends only on the values.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace slotlab::sim {

using Id = std::uint32_t;
inline constexpr Id kUnknown = UINT32_MAX;

struct IntegerHash {
  using is_avalanching = void;
  std::size_t operator()(std::uint64_t x) const {
    x ^= x >> 32;
    x *= 0x9e3779b97f4a7c15ull;
    x ^= x >> 29;
    x *= 0xbf58476d1ce4e5b9ull;
    return x ^ x >> 32;
  }
};
using IdMap = boost::unordered_flat_map<std::uint64_t, Id, IntegerHash>;
// boost::hash reads one byte at a time.
struct BytesHash {
  using is_avalanching = void;
  using is_transparent = void;
  std::size_t operator()(std::string_view bytes) const;
};
using BytesMap = boost::unordered_flat_map<std::string, Id, BytesHash, std::equal_to<>>;

constexpr std::uint64_t pair_key(Id a, Id b) { return std::uint64_t{a} << 32 | b; }

}  // namespace slotlab::sim
