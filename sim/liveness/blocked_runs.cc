// One state per component is examined. Weak fairness forces a step only if it is enabled throughout
// the component, so one state in which no step is blocked makes the component's cycle fair.
#include "sim/liveness/blocked_runs.h"

#include "sim/base/ranges.h"
#include "sim/liveness/fair_components.h"

namespace slotlab::sim {

void exclude_blocked_runs(const Space& space, const Budget& budget, StateGraph& graph) {
  if (!space.has_step_budgets()) return;
  const SearchTree paths = find_shortest_paths(graph, graph.state_count() - 1);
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
      const auto* failing = find_first_if(members, [&](auto s) { return fails(graph.bits[s]); });
      if (!failing) continue;
      budget.check();
      std::vector<std::uint32_t> stuck;
      replay_lasso(space, graph, {paths.find_root(*failing), paths.list_edges_to(*failing)}, stuck);
      std::string bound = space.find_blocking_bound(stuck, property);
      if (bound.empty()) continue;
      graph.blocking_bounds.emplace(property, std::move(bound));
      if (modality == Modality::always) break;
      for (const std::uint32_t state : members) graph.bits[state] |= goal;
    }
  }
}

}  // namespace slotlab::sim
