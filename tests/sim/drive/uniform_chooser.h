// Random runs for tests, in which all enabled actions are equally likely.
#pragma once

#include "sim/drive/random.h"
#include "sim/random/random.h"

namespace slotlab::sim {

class UniformChooser final : public Chooser {
 public:
  explicit UniformChooser(std::uint64_t seed) : random_(seed) {}
  std::size_t choose(const World&, const std::vector<Action>& enabled) override {
    return random_.below(enabled.size());
  }

 private:
  Random random_;
};

inline RunResult run_random(World& world, std::uint64_t seed = 1, std::uint64_t max_steps = 1000,
                            const RecordOptions& record = {}) {
  UniformChooser chooser(seed);
  return run_with_chooser(world, chooser, max_steps, record);
}

}  // namespace slotlab::sim
