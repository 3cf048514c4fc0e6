// One state per component is examined. Weak fairness forces a step only if it is enabled throughout
// the component, so one state in which no step is blocked makes the component's cycle fair.
#include "sim/liveness/blocked_runs.h"

#include <algorithm>

#include "sim/liveness/fair_components.h"
#include "sim/search/run_path.h"

namespace slotlab::sim {
namespace {

// Recomputes states from their numbers by following the breadth-first tree.
class StateLookup {
 public:
  StateLookup(const Space& space, const StateGraph& graph)
      : space_(space), graph_(graph), parent_(graph.state_count(), kNoGraphIndex) {
    for (std::uint32_t state = 0; state < graph.state_count(); ++state) {
      for (const std::uint32_t next : graph.targets(state)) {
        parent_[next] = std::min(parent_[next], state);
      }
    }
  }

  std::vector<std::uint32_t> rebuild(std::uint32_t number) const {
    std::vector<std::size_t> choices;  // indices of successors, last one first
    for (; number >= graph_.initial_count; number = parent_[number]) {
      const auto targets = graph_.targets(parent_[number]);
      choices.push_back(
          static_cast<std::size_t>(std::ranges::find(targets, number) - targets.begin()));
    }
    std::vector<std::uint32_t> state = space_.initial()[number];
    Successors successors;
    for (; !choices.empty(); choices.pop_back()) {
      successors.clear();
      space_.expand(state, space_.fingerprint(state), successors);
      state = successor_state(state, successors, successors.entries[choices.back()]);
    }
    return state;
  }

 private:
  const Space& space_;
  const StateGraph& graph_;
  std::vector<std::uint32_t> parent_;
};

}  // namespace

void exclude_blocked_runs(const Space& space, const Budget& budget, StateGraph& graph) {
  if (!space.has_step_budgets()) return;
  const StateLookup lookup(space, graph);
  for (std::size_t property = 0; property < space.property_count(); ++property) {
    const Modality modality = space.property_modality(property);
    const bool leads_to = modality == Modality::leads_to;
    const PropertyBits goal = PropertyBits{1} << (leads_to ? kMaxProperties + property : property);
    const auto fails = [&](PropertyBits bits) { return (bits & goal) == 0; };
    if (modality == Modality::sometimes || std::ranges::none_of(graph.bits, fails)) continue;

    std::vector<std::uint8_t> inside(graph.state_count(), 1);
    if (leads_to) std::ranges::transform(graph.bits, inside.begin(), fails);
    const FairComponents components = find_fair_components(graph, inside);
    for (std::uint32_t component = 0; component < components.fair.size(); ++component) {
      if (components.fair[component] == 0) continue;
      const auto members = components.members(component);
      const auto failing =
          std::ranges::find_if(members, fails, [&](auto state) { return graph.bits[state]; });
      if (failing == members.end()) continue;
      budget.check();
      std::string bound = space.find_blocking_bound(lookup.rebuild(*failing), property);
      if (bound.empty()) continue;
      graph.blocking_bounds.emplace(property, std::move(bound));
      if (modality == Modality::always) break;
      for (const std::uint32_t state : members) graph.bits[state] |= goal;
    }
  }
}

}  // namespace slotlab::sim
