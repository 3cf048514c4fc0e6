// Detects operator steps that an exhaustive or random search never completed, and so did not test.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "models/scenario/scenario.h"

namespace slotlab {

// Returns "no run completes step 2", or an empty string if every step completes in some run.
// `max_completed(i)` is the greatest number of steps that the i-th operator completed in any run.
inline std::string describe_unreached_step(
    const scenario::Scenario& scenario,
    const std::function<std::uint32_t(std::size_t)>& max_completed) {
  for (std::size_t i = 0; i < scenario.operators.size(); ++i) {
    const auto& steps = scenario.operators[i].steps;
    const std::uint32_t completed = max_completed(i);
    if (completed < steps.size()) return "no run completes step " + steps[completed].label.value;
  }
  return {};
}

}  // namespace slotlab
