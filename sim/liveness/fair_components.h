// Finds the strongly connected components in which a weakly fair run can stay forever. A component
// with a cycle is fair if every fairness class is either taken on one of its edges or disabled in
// one of its states. A terminal state, which has no enabled action, also counts as fair.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/liveness/state_graph.h"

namespace slotlab::sim {

struct FairComponents {
  // Component number by state, in reverse topological order: a successor within the subgraph has
  // the same or a smaller number.
  std::vector<std::uint32_t> component;
  std::vector<std::uint8_t> fair;           // by component: a fair run can stay in it forever
  std::vector<std::uint32_t> by_component;  // all states, grouped by component
  std::vector<std::uint32_t> first;         // offsets into by_component, plus an end sentinel

  bool is_in_fair_component(std::uint32_t state) const { return fair[component[state]] != 0; }
  std::span<const std::uint32_t> members(std::uint32_t component_id) const {
    return std::span(by_component)
        .subspan(first[component_id], first[component_id + 1] - first[component_id]);
  }
};

// Computes the components of the subgraph induced by the states with inside[state] != 0. A class
// counts as enabled in a state even if its edges leave the subgraph. Each state outside the
// subgraph forms its own component, which is not fair.
FairComponents find_fair_components(const StateGraph& graph,
                                    const std::vector<std::uint8_t>& inside);

}  // namespace slotlab::sim
