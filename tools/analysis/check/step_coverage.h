// Detects operator steps that a search does not test: it never completed them, or the model lacks
// their command.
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

// Describes a step that a server would execute but a model node rejects, or returns an empty
// string. Each command is tried alone in the initial state, so that neither a transaction, a
// condition nor a lost reply hides the error.
std::string describe_unmodelled_step(const CheckTarget& target);

}  // namespace slotlab
