// Slotlab's only source of randomness: xoshiro256** seeded with splitmix64. Unlike the standard
// library's distributions, it gives the same values on every platform and in every build. Tests pin
// the first outputs. Each subsystem derives its own named stream from the seed, so that, for
// example, sampling one more fault does not change any latency.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "sim/random/draws.h"

namespace slotlab::sim {

// The engine: Blackman and Vigna's xoshiro256** 1.0. A uniform random bit generator.
struct Xoshiro256 {
  using result_type = std::uint64_t;
  std::array<std::uint64_t, 4> state{};  // not all zero

  static constexpr result_type min() { return 0; }
  static constexpr result_type max() { return UINT64_MAX; }
  result_type operator()();
};

// One step of splitmix64: advances `state` and returns the next output.
constexpr std::uint64_t splitmix64(std::uint64_t& state) {
  state += 0x9e3779b97f4a7c15;
  std::uint64_t mixed = state;
  mixed = (mixed ^ (mixed >> 30)) * 0xbf58476d1ce4e5b9;
  mixed = (mixed ^ (mixed >> 27)) * 0x94d049bb133111eb;
  return mixed ^ (mixed >> 31);
}

// A seeded pseudo-random stream. A copy continues with the same sequence as the original.
class Random {
 public:
  explicit Random(std::uint64_t seed);

  // Derives a stream from this stream's seed and `name`, regardless of how many values have been
  // generated. Distinct names give unrelated streams.
  Random stream(std::string_view name) const;
  // Returns a copy whose numbers go through that list of `draws`, unless it is null. bits() and the
  // derived streams do not. REQUIRES: `draws` outlives the result.
  Random recorded_in(Draws* draws, std::string_view list) const;

  std::uint64_t bits() { return engine_(); }  // 64 bits
  // Uniform in [0, n). REQUIRES: n > 0.
  std::uint64_t below(std::uint64_t n);
  // Uniform in [low, high], both ends included. REQUIRES: low <= high.
  std::uint64_t between(std::uint64_t low, std::uint64_t high);
  // Returns true with probability numerator / denominator.
  // REQUIRES: 0 < denominator, numerator <= denominator.
  bool bernoulli(std::uint64_t numerator, std::uint64_t denominator);

 private:
  std::uint64_t seed_;
  Xoshiro256 engine_;
  DrawList* recorded_ = nullptr;
};

// Fisher-Yates, since std::shuffle differs between standard libraries.
void shuffle_items(auto& items, Random& random) {
  for (std::size_t i = items.size(); i > 1; --i)
    std::swap(items[i - 1], items[static_cast<std::size_t>(random.below(i))]);
}

}  // namespace slotlab::sim
