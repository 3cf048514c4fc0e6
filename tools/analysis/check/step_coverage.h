// Detects the parts of a scenario that a search does not test: steps that it never completed, and
// anything that the model lacks.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "models/scenario/scenario.h"
#include "tools/analysis/check/target.h"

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

// Describes the options, faults or step of the scenario that the model does not honour, or returns
// an empty string.
std::string describe_unhonoured(const CheckTarget& target);

}  // namespace slotlab
