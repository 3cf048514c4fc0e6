// Finds the terminal components of a subgraph with Boost.Graph's strong_components().
#include "sim/explain/outcome.h"

#include <algorithm>
#include <boost/graph/compressed_sparse_row_graph.hpp>
#include <boost/graph/strong_components.hpp>

#include "sim/liveness/fair_components.h"

namespace slotlab::sim {

namespace {

using Csr = boost::compressed_sparse_row_graph<boost::directedS>;

// Returns each state's strongly connected component, numbered in reverse topological order.
std::vector<std::uint32_t> compute_sccs(const EventGraph& graph, const LabelMask& allowed,
                                        const std::vector<std::uint8_t>& stop, bool with_faults) {
  std::vector<std::pair<std::size_t, std::size_t>> edges;
  for (std::uint32_t s = 0; s < graph.state_count(); ++s) {
    if (stop[s] != 0) continue;
    for (std::uint32_t e = graph.first_edge[s]; e < graph.first_edge[s + 1]; ++e) {
      const bool included = with_faults || graph.fault[graph.label[e]] == 0;
      if (included && allowed[graph.label[e]] != 0 && graph.target[e] != s) {
        edges.emplace_back(s, graph.target[e]);
      }
    }
  }
  const Csr csr(boost::edges_are_sorted, edges.begin(), edges.end(), graph.state_count());
  std::vector<std::uint32_t> component(graph.state_count());
  boost::strong_components(
      csr, boost::make_iterator_property_map(component.begin(), get(boost::vertex_index, csr)));
  return component;
}

// Computes the Outcome of one subgraph for one kind of violation.
class OutcomeBuilder {
 public:
  OutcomeBuilder(const EventGraph& graph, std::size_t property, ViolationKind violation_kind,
                 const LabelMask& allowed)
      : graph_(graph), property_(property), allowed_(allowed), stop_(graph.state_count(), 0) {
    if (violation_kind == ViolationKind::any_state) {
      for (std::uint32_t s = 0; s < graph.state_count(); ++s) stop_[s] = violates(s) ? 1 : 0;
    } else if (violation_kind == ViolationKind::fair_cycle) {
      const std::vector<std::uint8_t> all_states(graph.state_count(), 1);
      const FairComponents fair = find_fair_components(graph, all_states);
      std::vector<std::uint8_t> violating(fair.fair.size(), 0);
      for (std::uint32_t s = 0; s < graph.state_count(); ++s) {
        if (violates(s) && fair.is_in_fair_component(s)) violating[fair.component[s]] = 1;
      }
      for (std::uint32_t s = 0; s < graph.state_count(); ++s)
        stop_[s] = violating[fair.component[s]];
    }
    component_ = compute_sccs(graph, allowed, stop_, false);
    find_terminal();
  }

  Outcome outcome() {
    Outcome outcome;
    outcome.stop = stop_;
    const std::uint32_t states = graph_.state_count();
    outcome.reached.assign(states, 0);
    outcome.violating.assign(states, 0);
    outcome.safe.assign(states, 0);
    for (std::uint32_t s = 0; s < states; ++s) {
      const bool terminal = terminal_[component_[s]] != 0;
      const bool violating = stop_[s] != 0 || (terminal && has_violation_[component_[s]] != 0);
      outcome.violating[s] = violating ? 1 : 0;
      outcome.safe[s] = terminal && !violating ? 1 : 0;
    }
    mark_reachable(outcome);
    outcome.must_violate = cannot_reach(outcome, outcome.safe);
    return outcome;
  }

 private:
  bool violates(std::uint32_t state) const { return !graph_.holds(state, property_); }

  void find_terminal() {
    const std::uint32_t states = graph_.state_count();
    const std::uint32_t count =
        component_.empty() ? 0 : *std::max_element(component_.begin(), component_.end()) + 1;
    terminal_.assign(count, 1);
    has_violation_.assign(count, 0);
    for (std::uint32_t s = 0; s < states; ++s) {
      if (violates(s)) has_violation_[component_[s]] = 1;
      if (stop_[s] != 0) continue;
      for (std::uint32_t e = graph_.first_edge[s]; e < graph_.first_edge[s + 1]; ++e) {
        const LabelId label = graph_.label[e];
        if (allowed_[label] != 0 && graph_.fault[label] == 0 &&
            component_[graph_.target[e]] != component_[s]) {
          terminal_[component_[s]] = 0;
        }
      }
    }
  }

  void mark_reachable(Outcome& outcome) const {
    std::vector<std::uint32_t> frontier;
    for (std::uint32_t s = 0; s < graph_.initial_count; ++s) {
      outcome.reached[s] = 1;
      frontier.push_back(s);
    }
    for (std::size_t i = 0; i < frontier.size(); ++i) {
      const std::uint32_t s = frontier[i];
      outcome.any_violating = outcome.any_violating || outcome.violating[s] != 0;
      outcome.any_safe = outcome.any_safe || outcome.safe[s] != 0;
      for (std::uint32_t e = graph_.first_edge[s]; e < graph_.first_edge[s + 1]; ++e) {
        const std::uint32_t next = graph_.target[e];
        if (!can_traverse(graph_, outcome, allowed_, s, e) || outcome.reached[next] != 0) continue;
        outcome.reached[next] = 1;
        frontier.push_back(next);
      }
    }
    const auto scc = compute_sccs(graph_, allowed_, stop_, true);
    std::stable_sort(frontier.begin(), frontier.end(),
                     [&](std::uint32_t a, std::uint32_t b) { return scc[a] > scc[b]; });
    outcome.order = std::move(frontier);
  }

  // Flags the reachable states that cannot reach any state in `ends`.
  std::vector<std::uint8_t> cannot_reach(const Outcome& outcome,
                                         const std::vector<std::uint8_t>& ends) const {
    std::vector<std::uint8_t> reaches_end = ends;
    bool changed = true;
    while (changed) {
      changed = false;
      for (auto at = outcome.order.rbegin(); at != outcome.order.rend(); ++at) {
        const std::uint32_t s = *at;
        for (std::uint32_t e = graph_.first_edge[s];
             reaches_end[s] == 0 && e < graph_.first_edge[s + 1]; ++e) {
          if (reaches_end[graph_.target[e]] != 0 && can_traverse(graph_, outcome, allowed_, s, e)) {
            reaches_end[s] = 1;
            changed = true;
          }
        }
      }
    }
    std::vector<std::uint8_t> result(graph_.state_count(), 0);
    for (const std::uint32_t s : outcome.order) result[s] = reaches_end[s] != 0 ? 0 : 1;
    return result;
  }

  const EventGraph& graph_;
  const std::size_t property_;
  const LabelMask& allowed_;
  std::vector<std::uint8_t> stop_;  // Per state: a violating run ends here.
  std::vector<std::uint32_t> component_;
  std::vector<std::uint8_t> terminal_;       // Per component.
  std::vector<std::uint8_t> has_violation_;  // Per component: P is false in some state.
};

}  // namespace

LabelMask allow_all(const EventGraph& graph) { return LabelMask(graph.event_labels.size(), 1); }

LabelMask allow_faults(const EventGraph& graph, const std::vector<LabelId>& faults) {
  LabelMask allowed(graph.event_labels.size(), 1);
  for (std::size_t label = 0; label < allowed.size(); ++label) {
    if (graph.fault[label] != 0) allowed[label] = 0;
  }
  for (const LabelId fault : faults) allowed[fault] = 1;
  return allowed;
}

Outcome compute_outcome(const EventGraph& graph, std::size_t property, ViolationKind violation_kind,
                        const LabelMask& allowed) {
  return OutcomeBuilder(graph, property, violation_kind, allowed).outcome();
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
