// Gives tests access to the initial node states of a compiled scenario.
#pragma once

#include "models/node/node.h"
#include "models/scenario/build.h"

namespace slotlab::scenario {

inline const node::NodeState& initial_node_state(const CompiledScenario& compiled, std::size_t i) {
  return dynamic_cast<const node::Node&>(*compiled.system->spec().actors.at(i)).state();
}

}  // namespace slotlab::scenario
