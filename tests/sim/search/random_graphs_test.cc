// Compares the search and the liveness checks with naive reference implementations on small random
// graphs: breadth-first search with std::map, and components computed by mutual reachability.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>
#include <ostream>
#include <set>

#include "sim/explorer.h"
#include "sim/search/run_path.h"
#include "tests/sim/search/graph_space.h"

namespace slotlab::sim {

namespace random_graphs_test {

constexpr std::uint32_t kMaxGraphNodes = 10;

GraphSpace random_graph(Modality modality) {
  GraphSpace space;
  // Override the generator size, because RapidCheck's initial sizes give too few distinct nodes.
  const auto node = rc::gen::noShrink(rc::gen::resize(
      100, rc::gen::inRange<std::uint32_t>(0, *rc::gen::inRange(2u, kMaxGraphNodes))));
  const auto edge =
      rc::gen::map(rc::gen::tuple(node, node, rc::gen::element<std::uint16_t>(0, 1, 2, kUnfair)),
                   [](const auto& parts) {
                     return GraphEdge{std::get<0>(parts), std::get<1>(parts), std::get<2>(parts)};
                   });
  space.edges = *rc::gen::resize(25, rc::gen::container<std::vector<GraphEdge>>(edge));
  const auto node_list = rc::gen::resize(8, rc::gen::container<std::vector<std::uint32_t>>(node));
  space.properties = {
      {.name = "p", .modality = modality, .holds_in = *node_list, .then_in = *node_list}};
  return space;
}

// Returns the depth of each reachable node.
std::map<std::uint32_t, std::uint32_t> naive_depths(const GraphSpace& space) {
  std::map<std::uint32_t, std::uint32_t> depth;
  std::vector<std::uint32_t> queue = space.start;
  for (const std::uint32_t node : queue) depth[node] = 0;
  for (std::size_t i = 0; i < queue.size(); ++i) {
    for (const auto& edge : space.edges) {
      if (edge.from != queue[i] || depth.count(edge.to) != 0) continue;
      depth[edge.to] = depth[queue[i]] + 1;
      queue.push_back(edge.to);
    }
  }
  return depth;
}

using Nodes = std::set<std::uint32_t>;

// Nodes that `from` reaches by one or more edges within `inside`.
Nodes naive_reach(const GraphSpace& space, std::uint32_t from, const Nodes& inside) {
  Nodes reached;
  std::vector<std::uint32_t> queue = {from};
  while (!queue.empty()) {
    const std::uint32_t node = queue.back();
    queue.pop_back();
    for (const auto& edge : space.edges) {
      if (edge.from != node || inside.count(edge.to) == 0) continue;
      if (reached.insert(edge.to).second) queue.push_back(edge.to);
    }
  }
  return reached;
}

// Returns the component of `node` within `inside` if it is fair, otherwise an empty set.
Nodes naive_fair_component(const GraphSpace& space, std::uint32_t node, const Nodes& inside) {
  const auto is_enabled = [&](std::uint32_t at, std::uint16_t fairness_class) {
    return std::any_of(space.edges.begin(), space.edges.end(), [&](const GraphEdge& edge) {
      return edge.from == at && edge.fairness == fairness_class;
    });
  };
  const bool terminal = std::none_of(space.edges.begin(), space.edges.end(),
                                     [&](const GraphEdge& edge) { return edge.from == node; });
  if (terminal) return {node};
  Nodes component;
  for (const std::uint32_t other : naive_reach(space, node, inside)) {
    if (naive_reach(space, other, inside).count(node) != 0) component.insert(other);
  }
  for (std::uint16_t fairness_class = 0; fairness_class < 3; ++fairness_class) {
    const bool taken = std::any_of(space.edges.begin(), space.edges.end(), [&](const auto& edge) {
      return edge.fairness == fairness_class && component.count(edge.from) != 0 &&
             component.count(edge.to) != 0;
    });
    const bool disabled = std::any_of(component.begin(), component.end(), [&](std::uint32_t at) {
      return !is_enabled(at, fairness_class);
    });
    if (!taken && !disabled) return {};
  }
  return component;
}

// Checks that the run is a valid path that ends in a terminal state or a fair cycle.
void check_lasso(const GraphSpace& space, const Run& run) {
  const auto states = states_along(space, run);
  if (run.cycle_start == SIZE_MAX) {
    RC_ASSERT(std::none_of(space.edges.begin(), space.edges.end(),
                           [&](const GraphEdge& edge) { return edge.from == states.back()[0]; }));
    return;
  }
  RC_ASSERT(run.cycle_start < run.actions.size());
  RC_ASSERT(states[run.cycle_start] == states.back());
  for (std::uint16_t fairness_class = 0; fairness_class < 3; ++fairness_class) {
    bool satisfied = false;
    for (std::size_t i = run.cycle_start; i < run.actions.size(); ++i) {
      if (space.edges[run.actions[i].bits].fairness == fairness_class) satisfied = true;
      const std::uint32_t at = states[i][0];
      if (std::none_of(space.edges.begin(), space.edges.end(), [&](const GraphEdge& edge) {
            return edge.from == at && edge.fairness == fairness_class;
          })) {
        satisfied = true;
      }
    }
    RC_ASSERT(satisfied);
  }
}

RC_GTEST_PROP(RandomGraphs, SearchMatchesNaiveImplementation, ()) {
  GraphSpace space = random_graph(Modality::always);
  const auto depth = naive_depths(space);
  const ExploreResult result = explore(space, {.threads = *rc::gen::inRange(1u, 4u),
                                               .parallel_threshold = *rc::gen::inRange(0u, 9u)});
  std::uint64_t transitions = 0;
  for (const auto& edge : space.edges) transitions += depth.count(edge.from);
  std::uint32_t farthest = 0;
  std::uint64_t violating = 0;
  std::optional<std::uint32_t> nearest;
  for (const auto& [node, steps] : depth) {
    farthest = std::max(farthest, steps);
    if (contains_node(space.properties[0].holds_in, node)) continue;
    ++violating;
    nearest = std::min(nearest.value_or(steps), steps);
  }
  RC_ASSERT(result.complete);
  RC_ASSERT(result.states == depth.size());
  RC_ASSERT(result.transitions == transitions);
  RC_ASSERT(result.depth == farthest);
  const PropertyResult& property = result.properties[0];
  RC_ASSERT(property.states == violating);
  RC_ASSERT(property.depth == nearest);
  RC_ASSERT(property.run.has_value() == nearest.has_value());
  if (!property.run) return;
  RC_ASSERT(property.run->actions.size() == *nearest);
  RC_ASSERT(
      !contains_node(space.properties[0].holds_in, states_along(space, *property.run).back()[0]));
}

RC_GTEST_PROP(RandomGraphs, EventuallyAlwaysAgreesWithItsDefinition, ()) {
  GraphSpace space = random_graph(Modality::eventually_always);
  Nodes reachable;
  for (const auto& [node, steps] : naive_depths(space)) reachable.insert(node);
  std::uint64_t violating = 0;
  for (const std::uint32_t node : reachable) {
    if (contains_node(space.properties[0].holds_in, node)) continue;
    violating += naive_fair_component(space, node, reachable).count(node);
  }
  const PropertyResult property = explore(space, {}).properties[0];
  RC_ASSERT(property.states == violating);
  RC_ASSERT((property.verdict == Verdict::violated) == (violating != 0));
  if (violating == 0) return;
  check_lasso(space, *property.run);
  const auto states = states_along(space, *property.run);
  const std::size_t from = std::min(property.run->cycle_start, property.run->actions.size());
  RC_ASSERT(std::any_of(
      states.begin() + static_cast<std::ptrdiff_t>(from), states.end(),
      [&](const auto& state) { return !contains_node(space.properties[0].holds_in, state[0]); }));
}

RC_GTEST_PROP(RandomGraphs, LeadsToAgreesWithItsDefinition, ()) {
  GraphSpace space = random_graph(Modality::leads_to);
  const auto& [name, modality, p, q] = space.properties[0];
  Nodes pending;
  const auto depth = naive_depths(space);
  for (const auto& [node, steps] : depth) {
    if (!contains_node(q, node)) pending.insert(node);
  }
  std::uint64_t violating = 0;
  for (const std::uint32_t node : pending) {
    if (!contains_node(p, node)) continue;
    Nodes reachable = naive_reach(space, node, pending);
    reachable.insert(node);
    violating += std::any_of(reachable.begin(), reachable.end(), [&](std::uint32_t target) {
      return naive_fair_component(space, target, pending).count(target) != 0;
    });
  }
  const PropertyResult property = explore(space, {}).properties[0];
  RC_ASSERT(property.states == violating);
  RC_ASSERT((property.verdict == Verdict::violated) == (violating != 0));
  if (violating == 0) return;
  check_lasso(space, *property.run);
  // The run must contain a state with P after which Q never holds.
  bool awaiting_q = false;
  for (const auto& state : states_along(space, *property.run)) {
    if (contains_node(q, state[0])) {
      awaiting_q = false;
    } else if (contains_node(p, state[0])) {
      awaiting_q = true;
    }
  }
  RC_ASSERT(awaiting_q);
}

}  // namespace random_graphs_test
}  // namespace slotlab::sim
