// Boost.Graph computes the strongly connected components on a filtered view of the StateGraph,
// without copying it. Each component is then checked for fairness.
#include "sim/liveness/fair_components.h"

#include <algorithm>
#include <boost/graph/strong_components.hpp>
#include <boost/iterator/counting_iterator.hpp>
#include <boost/property_map/property_map.hpp>

namespace slotlab::sim {

namespace {

// The view that is passed to Boost.Graph. A state that is not inside has no outgoing edges, so it
// is on no cycle.
struct Subgraph {
  const StateGraph& graph;
  const std::vector<std::uint8_t>& inside;
};

using IndexIterator = boost::counting_iterator<std::uint32_t>;  // over states or edges
using IndexRange = std::pair<IndexIterator, IndexIterator>;

// Functions required by Boost.Graph's VertexListGraph and IncidenceGraph concepts.
IndexRange vertices(const Subgraph& subgraph) { return {0u, subgraph.graph.state_count()}; }
std::uint32_t num_vertices(const Subgraph& subgraph) { return subgraph.graph.state_count(); }
IndexRange out_edges(std::uint32_t state, const Subgraph& subgraph) {
  const std::uint32_t end = subgraph.graph.first_edge[state + 1];
  const std::uint32_t begin = subgraph.inside[state] != 0 ? subgraph.graph.first_edge[state] : end;
  return {begin, end};
}
std::uint32_t target(std::uint32_t edge, const Subgraph& subgraph) {
  return subgraph.graph.target[edge];
}
std::uint32_t source(std::uint32_t edge, const Subgraph& subgraph) {
  const std::vector<std::uint32_t>& first = subgraph.graph.first_edge;
  return static_cast<std::uint32_t>(std::ranges::upper_bound(first, edge) - first.begin() - 1);
}
std::uint32_t out_degree(std::uint32_t state, const Subgraph& subgraph) {
  const auto [begin, end] = out_edges(state, subgraph);
  return static_cast<std::uint32_t>(std::distance(begin, end));
}

}  // namespace

}  // namespace slotlab::sim

template <>
struct boost::graph_traits<slotlab::sim::Subgraph> {
  using vertex_descriptor = std::uint32_t;
  using edge_descriptor = std::uint32_t;
  using directed_category = boost::directed_tag;
  using edge_parallel_category = boost::allow_parallel_edge_tag;
  struct traversal_category : boost::vertex_list_graph_tag, boost::incidence_graph_tag {};
  using vertex_iterator = boost::counting_iterator<std::uint32_t>;
  using out_edge_iterator = boost::counting_iterator<std::uint32_t>;
  using vertices_size_type = std::uint32_t;
  using edges_size_type = std::uint32_t;
  using degree_size_type = std::uint32_t;
  static vertex_descriptor null_vertex() { return UINT32_MAX; }
};

namespace slotlab::sim {

namespace {

// Checks components for weak fairness. The per-class tables are stamped with a state or component
// number, so they need not be cleared between components.
class FairnessCheck {
 public:
  FairnessCheck(const StateGraph& graph, const FairComponents& components)
      : graph_(graph),
        components_(components),
        enabled_count_(graph.class_count, 0),
        last_state_(graph.class_count, UINT32_MAX),
        taken_(graph.class_count, UINT32_MAX) {}

  bool is_fair(std::uint32_t component) {
    const auto members = components_.members(component);
    if (members.size() == 1 && graph_.targets(members[0]).empty()) return true;
    seen_.clear();
    bool has_edge = false;
    for (const std::uint32_t state : members) has_edge |= scan_state(component, state);
    // A run cannot stay in a component that has no internal edge.
    bool satisfied = has_edge;
    for (const std::uint16_t fairness_class : seen_) {
      // A class that is enabled throughout the component must be taken within it.
      if (enabled_count_[fairness_class] == members.size() && taken_[fairness_class] != component)
        satisfied = false;
      enabled_count_[fairness_class] = 0;
    }
    return satisfied;
  }

 private:
  // Counts the classes enabled in `state`. Returns whether it has an edge within the component.
  bool scan_state(std::uint32_t component, std::uint32_t state) {
    bool has_internal_edge = false;
    const auto targets = graph_.targets(state);
    const auto classes = graph_.classes(state);
    for (std::size_t i = 0; i < targets.size(); ++i) {
      const bool internal = components_.component[targets[i]] == component;
      has_internal_edge |= internal;
      const std::uint16_t fairness_class = classes[i];
      if (fairness_class == kUnfair) continue;
      if (internal) taken_[fairness_class] = component;
      if (last_state_[fairness_class] == state) continue;  // counted for this state already
      last_state_[fairness_class] = state;
      if (enabled_count_[fairness_class]++ == 0) seen_.push_back(fairness_class);
    }
    return has_internal_edge;
  }

  const StateGraph& graph_;
  const FairComponents& components_;
  std::vector<std::uint64_t> enabled_count_;  // by class: number of states that enable it
  std::vector<std::uint32_t> last_state_;     // by class: state for which it was counted last
  std::vector<std::uint32_t> taken_;          // by class: component inside which it was taken last
  std::vector<std::uint16_t> seen_;           // classes enabled somewhere in this component
};

// Groups the states by component with a stable counting sort.
void group_by_component(FairComponents& result, std::uint32_t count) {
  result.first.assign(count + 1, 0);
  for (const std::uint32_t component_id : result.component) ++result.first[component_id + 1];
  for (std::uint32_t c = 0; c < count; ++c) result.first[c + 1] += result.first[c];
  std::vector<std::uint32_t> next_index(result.first.begin(), result.first.end() - 1);
  result.by_component.resize(result.component.size());
  for (std::uint32_t s = 0; s < result.component.size(); ++s) {
    result.by_component[next_index[result.component[s]]++] = s;
  }
}

}  // namespace

FairComponents find_fair_components(const StateGraph& graph,
                                    const std::vector<std::uint8_t>& inside) {
  FairComponents result;
  result.component.resize(graph.state_count());
  const Subgraph subgraph{graph, inside};
  const boost::typed_identity_property_map<std::uint32_t> index;
  const std::uint32_t count = boost::strong_components(
      subgraph, boost::make_iterator_property_map(result.component.begin(), index),
      boost::vertex_index_map(index));
  group_by_component(result, count);
  FairnessCheck checker(graph, result);
  for (std::uint32_t c = 0; c < count; ++c) {
    result.fair.push_back(inside[result.members(c)[0]] != 0 && checker.is_fair(c));
  }
  return result;
}

}  // namespace slotlab::sim
