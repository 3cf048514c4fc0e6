// Finds the terminal components of a subgraph with Boost.Graph's strong_components().
#include "sim/explain/outcome.h"

#include <algorithm>
#include <boost/graph/compressed_sparse_row_graph.hpp>
#include <boost/graph/strong_components.hpp>
#include <ranges>

#include "sim/liveness/fair_components.h"

namespace slotlab::sim {

namespace {

using Csr = boost::compressed_sparse_row_graph<boost::directedS>;

// Returns each state's strongly connected component, numbered in reverse topological order.
std::vector<std::uint32_t> compute_sccs(const EventGraph& graph, const Outcome& outcome) {
  std::vector<std::pair<std::size_t, std::size_t>> edges;
  for (std::uint32_t s = 0; s < graph.state_count(); ++s) {
    for (std::uint32_t e = graph.first_edge[s]; e < graph.first_edge[s + 1]; ++e) {
      if (can_traverse(graph, outcome, s, e)) edges.emplace_back(s, graph.target[e]);
    }
  }
  const Csr csr(boost::edges_are_sorted, edges.begin(), edges.end(), graph.state_count());
  std::vector<std::uint32_t> component(graph.state_count());
  boost::strong_components(
      csr, boost::make_iterator_property_map(component.begin(), get(boost::vertex_index, csr)));
  return component;
}

// Flags the states that end a violating run even if they are not in a terminal component.
std::vector<std::uint8_t> find_stop_states(const EventGraph& graph, std::size_t property,
                                           ViolationKind kind) {
  std::vector<std::uint8_t> stop(graph.state_count(), 0);
  if (kind == ViolationKind::any_state) {
    for (std::uint32_t s = 0; s < graph.state_count(); ++s) stop[s] = !graph.holds(s, property);
  } else if (kind == ViolationKind::fair_cycle) {
    const std::vector<std::uint8_t> all_states(graph.state_count(), 1);
    const FairComponents fair = find_fair_components(graph, all_states);
    for (std::uint32_t s = 0; s < graph.state_count(); ++s) {
      if (stop[s] != 0 || graph.holds(s, property) || !fair.is_in_fair_component(s)) continue;
      for (const std::uint32_t member : fair.members(fair.component[s])) stop[member] = 1;
    }
  }
  return stop;
}

// Fills outcome.violating and outcome.safe.
void classify_run_ends(const EventGraph& graph, std::size_t property, Outcome& outcome) {
  Outcome without_faults = outcome;
  without_faults.allowed = allow_faults(graph, {});
  const std::vector<std::uint32_t> component = compute_sccs(graph, without_faults);
  std::vector<bool> is_terminal(graph.state_count(), true);     // Indexed by component.
  std::vector<bool> has_violation(graph.state_count(), false);  // Indexed by component.
  for (std::uint32_t s = 0; s < graph.state_count(); ++s) {
    if (!graph.holds(s, property)) has_violation[component[s]] = true;
    for (std::uint32_t e = graph.first_edge[s]; e < graph.first_edge[s + 1]; ++e) {
      if (!can_traverse(graph, without_faults, s, e)) continue;
      if (component[graph.target[e]] != component[s]) is_terminal[component[s]] = false;
    }
  }
  for (std::uint32_t s = 0; s < graph.state_count(); ++s) {
    const bool terminal = is_terminal[component[s]];
    const bool violating = outcome.stop[s] != 0 || (terminal && has_violation[component[s]]);
    outcome.violating.push_back(violating);
    outcome.safe.push_back(terminal && !violating);
  }
}

// Returns the reachable states, with their components in topological order.
std::vector<std::uint32_t> list_reachable_states(const EventGraph& graph, const Outcome& outcome) {
  std::vector<std::uint8_t> reached(graph.state_count(), 0);
  std::vector<std::uint32_t> states;
  const auto visit = [&](std::uint32_t state) {
    if (reached[state] == 0) states.push_back(state);
    reached[state] = 1;
  };
  for (std::uint32_t s = 0; s < graph.initial_count; ++s) visit(s);
  for (std::size_t i = 0; i < states.size(); ++i) {
    const std::uint32_t s = states[i];
    for (std::uint32_t e = graph.first_edge[s]; e < graph.first_edge[s + 1]; ++e) {
      if (can_traverse(graph, outcome, s, e)) visit(graph.target[e]);
    }
  }
  const auto scc = compute_sccs(graph, outcome);
  std::ranges::stable_sort(states, std::greater(), [&](std::uint32_t s) { return scc[s]; });
  return states;
}

// Flags the reachable states that cannot reach a safe end.
std::vector<std::uint8_t> find_no_return_states(const EventGraph& graph, const Outcome& outcome) {
  std::vector<std::uint8_t> must_violate(graph.state_count(), 0);
  for (const std::uint32_t s : outcome.order) must_violate[s] = outcome.safe[s] == 0;
  for (bool changed = true; changed;) {
    changed = false;
    for (const std::uint32_t s : std::views::reverse(outcome.order)) {
      for (auto e = graph.first_edge[s]; must_violate[s] != 0 && e < graph.first_edge[s + 1]; ++e) {
        if (must_violate[graph.target[e]] == 0 && can_traverse(graph, outcome, s, e)) {
          must_violate[s] = 0;
          changed = true;
        }
      }
    }
  }
  return must_violate;
}

}  // namespace

LabelMask allow_all(const EventGraph& graph) { return LabelMask(graph.event_labels.size(), 1); }

LabelMask allow_faults(const EventGraph& graph, const std::vector<LabelId>& faults) {
  LabelMask allowed;
  for (const std::uint8_t fault : graph.fault) allowed.push_back(fault == 0);
  for (const LabelId fault : faults) allowed[fault] = 1;
  return allowed;
}

Outcome compute_outcome(const EventGraph& graph, std::size_t property, ViolationKind violation_kind,
                        const LabelMask& allowed) {
  Outcome outcome;
  outcome.allowed = allowed;
  outcome.stop = find_stop_states(graph, property, violation_kind);
  classify_run_ends(graph, property, outcome);
  outcome.order = list_reachable_states(graph, outcome);
  outcome.must_violate = find_no_return_states(graph, outcome);
  for (const std::uint32_t s : outcome.order) {
    if (outcome.violating[s] != 0) outcome.any_violating = true;
    if (outcome.safe[s] != 0) outcome.any_safe = true;
  }
  return outcome;
}

Outcome truncate_at_no_return(Outcome outcome) {
  outcome.stop = outcome.must_violate;
  for (const std::uint32_t s : outcome.order) outcome.violating[s] |= outcome.must_violate[s];
  return outcome;
}

ViolationKind select_violation_kind(const EventGraph& graph, std::size_t property,
                                    Modality modality) {
  // A violation that lasts only because a bound is exhausted is not permanent.
  if (modality == Modality::always && graph.blocking_bounds.contains(property)) {
    return ViolationKind::any_state;
  }
  const LabelMask all = allow_all(graph);
  if (compute_outcome(graph, property, ViolationKind::permanent, all).any_violating)
    return ViolationKind::permanent;
  return modality == Modality::always ? ViolationKind::any_state : ViolationKind::fair_cycle;
}

}  // namespace slotlab::sim
