#include "sim/random/random.h"

#include <bit>
#include <boost/random/uniform_int_distribution.hpp>

#include "sim/base/assert.h"

namespace slotlab::sim {

Xoshiro256::result_type Xoshiro256::operator()() {
  const std::uint64_t result = std::rotl(state[1] * 5, 7) * 9;
  const std::uint64_t shifted = state[1] << 17;
  state[2] ^= state[0];
  state[3] ^= state[1];
  state[1] ^= state[2];
  state[0] ^= state[3];
  state[2] ^= shifted;
  state[3] = std::rotl(state[3], 45);
  return result;
}

Random::Random(std::uint64_t seed) : seed_(seed) {
  std::uint64_t source = seed;
  for (std::uint64_t& word : engine_.state) word = splitmix64(source);
}

Random Random::stream(std::string_view name) const {
  // Hash the length first, so that a name and its prefixes share no intermediate state.
  std::uint64_t absorbed = seed_ ^ 0x736c6f746c616221;
  std::uint64_t mixed = splitmix64(absorbed) ^ name.size();
  for (const char c : name) {
    absorbed = mixed ^ static_cast<unsigned char>(c);
    mixed = splitmix64(absorbed);
  }
  return Random(mixed);
}

Random Random::recorded_in(Draws* draws, std::string_view list) const {
  Random copy = *this;
  if (draws != nullptr) copy.recorded_ = &(*draws)[std::string(list)];
  return copy;
}

std::uint64_t Random::below(std::uint64_t n) {
  SIM_ASSERT(n > 0);
  return between(0, n - 1);
}

std::uint64_t Random::between(std::uint64_t low, std::uint64_t high) {
  SIM_ASSERT(low <= high);
  const auto value = boost::random::uniform_int_distribution<std::uint64_t>(low, high)(engine_);
  return recorded_ != nullptr ? recorded_->take(value, low, high) : value;
}

bool Random::bernoulli(std::uint64_t numerator, std::uint64_t denominator) {
  SIM_ASSERT(denominator > 0);
  SIM_ASSERT(numerator <= denominator);
  return below(denominator) < numerator;
}

}  // namespace slotlab::sim
