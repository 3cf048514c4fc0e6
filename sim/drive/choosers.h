// The scheduling strategy of the random driver. KindChooser selects an action kind by weight, then
// an action of that kind uniformly, so that the many deliveries do not crowd out the few faults.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "sim/random/random.h"
#include "sim/system/world.h"

namespace slotlab::sim {

class Chooser {
 public:
  virtual ~Chooser() = default;
  // Returns an index into `enabled`.
  // REQUIRES: `enabled` is not empty.
  virtual std::size_t choose(const World& world, const std::vector<Action>& enabled) = 0;
};

// Relative weights among the kinds that have an enabled action. A kind with weight 0 is selected
// only if all enabled kinds have weight 0.
struct KindWeights {
  std::uint32_t deliver = 20;
  std::uint32_t step = 20;
  std::uint32_t fault = 1;     // Per fault kind, including dropped replies.
  std::uint32_t recovery = 2;  // Per recoverable fault kind.

  std::uint32_t weight_for(std::size_t group) const;
};

class KindChooser : public Chooser {
 public:
  KindChooser(std::uint64_t seed, KindWeights weights);
  std::size_t choose(const World& world, const std::vector<Action>& enabled) override;

 private:
  Random random_;
  KindWeights weights_;
};

}  // namespace slotlab::sim
