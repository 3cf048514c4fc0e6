// Checks liveness properties on the explicit state graph under weak fairness:
//
//   eventually always P   violated if P is false in a terminal state or in some state of a fair
//                         cycle
//   P leads to Q          violated if, from a state with P and not Q, a fair run can avoid Q
//                         forever or terminate without reaching Q
#pragma once

#include <cstdint>
#include <optional>

#include "sim/liveness/state_graph.h"

namespace slotlab::sim {

struct LivenessResult {
  std::uint64_t states = 0;             // number of violating states; see PropertyResult::states
  std::uint32_t depth = 0;              // depth of the nearest such state
  std::optional<Lasso> counterexample;  // has a shortest stem; unset if the property holds
  bool vacuous = false;                 // leads to: P is unreachable
};

LivenessResult check_eventually_always(const StateGraph& graph, std::size_t property);
LivenessResult check_leads_to(const StateGraph& graph, std::size_t property);

}  // namespace slotlab::sim
