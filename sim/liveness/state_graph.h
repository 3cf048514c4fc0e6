// The explicit state graph used for liveness checking (liveness.h). Each edge is labelled with the
// fairness class of its action. The main search stores no edges, so the graph is built in a second,
// single-threaded pass over the Space, which is abandoned if it exceeds the budget.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "sim/search/run_path.h"

namespace slotlab::sim {

inline constexpr std::uint32_t kNoGraphIndex = UINT32_MAX;  // invalid state or edge index

// States are numbered from 0 in breadth-first order, initial states first. A state's edges are in
// the order of Space::expand, so an edge's index within its state identifies its action.
struct StateGraph {
  std::vector<std::uint32_t> first_edge;  // by state, plus an end sentinel
  std::vector<std::uint32_t> target;      // by edge
  std::vector<std::uint16_t> fairness;    // by edge; kUnfair: no class
  std::vector<PropertyBits> bits;         // by state
  std::uint32_t initial_count = 0;        // states 0 to initial_count - 1 are initial
  std::uint32_t class_count = 0;          // highest fairness class in use, plus one
  // By property: the exhausted bound that keeps some run from satisfying it.
  std::map<std::size_t, std::string> blocking_bounds;

  std::uint32_t state_count() const { return static_cast<std::uint32_t>(bits.size()); }
  std::span<const std::uint32_t> targets(std::uint32_t state) const {
    return std::span(target).subspan(first_edge[state], first_edge[state + 1] - first_edge[state]);
  }
  std::span<const std::uint16_t> classes(std::uint32_t state) const {
    return std::span(fairness).subspan(first_edge[state],
                                       first_edge[state + 1] - first_edge[state]);
  }
  bool holds(std::uint32_t state, std::size_t property) const {
    return (bits[state] >> property & 1) != 0;
  }
  bool goal_holds(std::uint32_t state, std::size_t property) const {
    return (bits[state] >> (kMaxProperties + property) & 1) != 0;
  }
};

// A path from an initial state. The edges from index cycle_start on form a cycle that repeats
// forever. If cycle_start is SIZE_MAX, the path ends in a terminal state instead.
struct Lasso {
  std::uint32_t initial = 0;
  std::vector<std::uint32_t> edges;
  std::size_t cycle_start = SIZE_MAX;
};

// The parent and the incoming edge of each node that a graph search has reached.
class SearchTree {
 public:
  explicit SearchTree(std::size_t nodes) : parent_(nodes, kNoGraphIndex), edge_(nodes) {}

  bool contains(std::uint32_t node) const { return parent_[node] != kNoGraphIndex; }
  void add_root(std::uint32_t node) { parent_[node] = node; }
  void set_parent(std::uint32_t node, std::uint32_t parent, std::uint32_t edge) {
    parent_[node] = parent;
    edge_[node] = edge;
  }
  void remove(std::uint32_t node) { parent_[node] = kNoGraphIndex; }

  // REQUIRES (both functions): contains(node).
  std::uint32_t find_root(std::uint32_t node) const {
    while (parent_[node] != node) node = parent_[node];
    return node;
  }
  std::vector<std::uint32_t> list_edges_to(std::uint32_t node) const {
    std::vector<std::uint32_t> edges;
    for (; parent_[node] != node; node = parent_[node]) edges.push_back(edge_[node]);
    std::ranges::reverse(edges);
    return edges;
  }

 private:
  std::vector<std::uint32_t> parent_;  // a root is its own parent
  std::vector<std::uint32_t> edge_;
};

// Returns shortest paths from the initial states to all states up to `last`.
SearchTree find_shortest_paths(const StateGraph& graph, std::uint32_t last);

// Returns the actions of a path in the graph of `space`, and stores its last state in `state`.
Run replay_lasso(const Space& space, const StateGraph& graph, const Lasso& lasso,
                 std::vector<std::uint32_t>& state);

// Builds the graph of all reachable states. Returns an empty string on success, otherwise a reason
// such as "the state graph exceeds the memory budget".
std::string build_state_graph(const Space& space, const Budget& budget, StateGraph& graph);

}  // namespace slotlab::sim
