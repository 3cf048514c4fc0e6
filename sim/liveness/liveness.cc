// Finds the fair components (fair_components.h), then builds a counterexample from a shortest stem
// and a fair cycle. The cycle is built greedily by extending it to the nearest unmet fairness
// obligation until all are met.
#include "sim/liveness/liveness.h"

#include <functional>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/liveness/fair_components.h"

namespace slotlab::sim {

namespace {

// Builds a fair cycle through `start` within its component.
class CycleBuilder {
 public:
  // If `must_visit` is set, the cycle includes a state that satisfies it.
  CycleBuilder(const StateGraph& graph, const FairComponents& components, std::uint32_t start,
               std::function<bool(std::uint32_t)> must_visit)
      : graph_(graph),
        components_(components),
        start_(start),
        component_(components.component[start]),
        must_visit_(std::move(must_visit)),
        satisfied_(graph.class_count, 1),
        tree_(graph.state_count()) {
    for (const std::uint32_t state : components.members(component_)) {
      for (const std::uint16_t fairness_class : graph.classes(state)) {
        if (fairness_class != kUnfair) satisfied_[fairness_class] = 0;
      }
    }
  }

  // The edges of the cycle, at least one. REQUIRES: the component is fair and has an edge.
  std::vector<std::uint32_t> build() {
    std::uint32_t at = start_;
    record_state(at);
    while (has_obligations()) {
      at = walk(at, [&](std::uint32_t edge) { return meets_obligation(edge); });
    }
    if (at != start_ || edges_.empty()) {
      walk(at, [&](std::uint32_t edge) { return graph_.target[edge] == start_; });
    }
    return edges_;
  }

 private:
  bool has_obligations() const { return must_visit_ || contains(satisfied_, 0); }

  bool is_enabled(std::uint32_t state, std::uint16_t fairness_class) const {
    return contains(graph_.classes(state), fairness_class);
  }

  // Whether taking `edge` meets an outstanding obligation.
  bool meets_obligation(std::uint32_t edge) const {
    const std::uint32_t state = graph_.target[edge];
    if (must_visit_ && must_visit_(state)) return true;
    const std::uint16_t taken = graph_.fairness[edge];
    if (taken != kUnfair && satisfied_[taken] == 0) return true;
    for (std::uint16_t fairness_class = 0; fairness_class < satisfied_.size(); ++fairness_class) {
      if (satisfied_[fairness_class] == 0 && !is_enabled(state, fairness_class)) return true;
    }
    return false;
  }

  void record_state(std::uint32_t state) {
    if (must_visit_ && must_visit_(state)) must_visit_ = nullptr;
    for (std::uint16_t fairness_class = 0; fairness_class < satisfied_.size(); ++fairness_class) {
      if (satisfied_[fairness_class] == 0 && !is_enabled(state, fairness_class))
        satisfied_[fairness_class] = 1;
    }
  }

  // Appends a shortest non-empty path whose last edge satisfies `goal`. Returns its final state.
  std::uint32_t walk(std::uint32_t begin, const std::function<bool(std::uint32_t)>& goal) {
    std::vector<std::uint32_t> reached = {begin};
    tree_.add_root(begin);
    for (std::size_t i = 0; i < reached.size(); ++i) {
      const std::uint32_t state = reached[i];
      for (std::uint32_t e = graph_.first_edge[state]; e < graph_.first_edge[state + 1]; ++e) {
        const std::uint32_t next = graph_.target[e];
        if (components_.component[next] != component_) continue;
        if (goal(e)) {
          for (const std::uint32_t edge : tree_.list_edges_to(state)) append_edge(edge);
          append_edge(e);
          for (const std::uint32_t touched : reached) tree_.remove(touched);
          return next;
        }
        if (tree_.contains(next)) continue;
        tree_.set_parent(next, state, e);
        reached.push_back(next);
      }
    }
    SIM_ASSERT(false, "no fair cycle found in a fair component");
    return kNoGraphIndex;
  }

  void append_edge(std::uint32_t edge) {
    edges_.push_back(edge);
    if (graph_.fairness[edge] != kUnfair) satisfied_[graph_.fairness[edge]] = 1;
    record_state(graph_.target[edge]);
  }

  const StateGraph& graph_;
  const FairComponents& components_;
  const std::uint32_t start_;
  const std::uint32_t component_;
  std::function<bool(std::uint32_t)> must_visit_;  // null once the cycle has such a state
  std::vector<std::uint8_t> satisfied_;  // by class: taken or disabled somewhere on the cycle
  SearchTree tree_;                      // of the current walk()
  std::vector<std::uint32_t> edges_;
};

// Appends a fair cycle to a stem that ends in `entry`, unless `entry` is a terminal state.
void append_cycle(const StateGraph& graph, const FairComponents& components, std::uint32_t entry,
                  std::function<bool(std::uint32_t)> must_visit, Lasso& lasso) {
  if (graph.targets(entry).empty()) return;
  lasso.cycle_start = lasso.edges.size();
  append_range(lasso.edges, CycleBuilder(graph, components, entry, std::move(must_visit)).build());
}

// Returns a shortest path from an initial state to `goal`.
Lasso find_shortest_stem(const StateGraph& graph, std::uint32_t goal) {
  const SearchTree tree = find_shortest_paths(graph, goal);
  return {.initial = tree.find_root(goal), .edges = tree.list_edges_to(goal)};
}

std::uint32_t find_depth(const StateGraph& graph, std::uint32_t state) {
  return static_cast<std::uint32_t>(find_shortest_stem(graph, state).edges.size());
}

// Computes, for each component, whether it can reach a fair component while avoiding Q.
// Successors have smaller numbers, so one ascending pass suffices.
std::vector<std::uint8_t> find_avoiding_components(const StateGraph& graph,
                                                   const FairComponents& components,
                                                   const std::vector<std::uint8_t>& not_q) {
  std::vector<std::uint8_t> avoids = components.fair;
  for (const std::uint32_t state : components.by_component) {
    if (not_q[state] == 0) continue;
    for (const std::uint32_t next : graph.targets(state)) {
      avoids[components.component[state]] |= avoids[components.component[next]];
    }
  }
  return avoids;
}

// Returns a lasso with a shortest stem to a fair component with P pending. P is pending if it has
// held and Q has not held since. The search is breadth-first over pairs (state, pending), encoded
// as 2 * state + pending.
Lasso find_pending_lasso(const StateGraph& graph, const FairComponents& components,
                         std::size_t property) {
  const auto to_node = [&](std::uint32_t state, bool was_pending) {
    const bool is_pending =
        !graph.goal_holds(state, property) && (was_pending || graph.holds(state, property));
    return state * 2 + (is_pending ? 1 : 0);
  };
  SearchTree tree(std::size_t{graph.state_count()} * 2);
  std::vector<std::uint32_t> queue;
  for (std::uint32_t s = 0; s < graph.initial_count; ++s) queue.push_back(to_node(s, false));
  for (const std::uint32_t node : queue) tree.add_root(node);
  for (std::size_t i = 0;; ++i) {
    SIM_ASSERT(i < queue.size(), "no Q-avoiding path found from a violating state");
    const std::uint32_t node = queue[i];
    const std::uint32_t state = node / 2;
    if (node % 2 == 1 && components.is_in_fair_component(state)) {
      Lasso lasso{.initial = tree.find_root(node) / 2, .edges = tree.list_edges_to(node)};
      append_cycle(graph, components, state, nullptr, lasso);
      return lasso;
    }
    for (std::uint32_t e = graph.first_edge[state]; e < graph.first_edge[state + 1]; ++e) {
      const std::uint32_t next = to_node(graph.target[e], node % 2 == 1);
      if (tree.contains(next)) continue;
      tree.set_parent(next, node, e);
      queue.push_back(next);
    }
  }
}

}  // namespace

LivenessResult check_eventually_always(const StateGraph& graph, std::size_t property) {
  const std::vector<std::uint8_t> all_states(graph.state_count(), 1);
  const FairComponents components = find_fair_components(graph, all_states);
  const auto fails = [&](std::uint32_t state) { return !graph.holds(state, property); };
  std::vector<std::uint8_t> bad(components.fair.size(), 0);
  for (std::uint32_t state = 0; state < graph.state_count(); ++state) {
    if (fails(state) && components.is_in_fair_component(state))
      bad[components.component[state]] = 1;
  }
  LivenessResult result;
  std::uint32_t entry = kNoGraphIndex;
  for (std::uint32_t state = 0; state < graph.state_count(); ++state) {
    if (bad[components.component[state]] == 0) continue;
    if (entry == kNoGraphIndex) entry = state;
    if (!fails(state)) continue;
    if (result.states++ == 0) result.depth = find_depth(graph, state);
  }
  if (entry == kNoGraphIndex) return result;
  result.counterexample = find_shortest_stem(graph, entry);
  append_cycle(graph, components, entry, fails, *result.counterexample);
  return result;
}

LivenessResult check_leads_to(const StateGraph& graph, std::size_t property) {
  std::vector<std::uint8_t> not_q(graph.state_count());  // by state
  for (std::uint32_t s = 0; s < graph.state_count(); ++s) not_q[s] = !graph.goal_holds(s, property);
  const FairComponents components = find_fair_components(graph, not_q);
  const auto avoids = find_avoiding_components(graph, components, not_q);
  LivenessResult result;
  result.vacuous = true;
  for (std::uint32_t s = 0; s < graph.state_count(); ++s) {
    if (!graph.holds(s, property)) continue;
    result.vacuous = false;
    if (not_q[s] == 0 || avoids[components.component[s]] == 0) continue;
    if (result.states++ == 0) result.depth = find_depth(graph, s);
  }
  if (result.states != 0) result.counterexample = find_pending_lasso(graph, components, property);
  return result;
}

}  // namespace slotlab::sim
