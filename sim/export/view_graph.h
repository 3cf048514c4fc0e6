// A condensed state graph for display, with DOT export. States with identical local views are
// merged into one node, regardless of in-flight messages, and events that change no view are
// omitted. Each node lists only the facts that vary across the graph.
#pragma once

#include <string>
#include <vector>

#include "sim/explain/event_graph.h"

namespace slotlab::sim {

struct BeliefNode {
  std::vector<std::string> beliefs;  // Excludes the facts common to all nodes.
  std::uint32_t states = 0;  // Number of merged states.
  bool initial = false;
  bool on_run = false;
  std::vector<std::string> violated;  // Names of the invariants violated in this node.
};

struct BeliefEdge {
  std::uint32_t from = 0, to = 0;
  std::vector<std::string> sentences;  // Sorted.
  bool fault = false;  // At least one of the events is a fault.
  bool on_run = false;
};

struct BeliefGraph {
  std::vector<std::string> shared;  // Facts common to all nodes.
  std::vector<BeliefNode> nodes;  // In breadth-first order.
  std::vector<BeliefEdge> edges;  // Sorted by (from, to).
};

struct BeliefGraphOptions {
  std::vector<std::uint32_t> run;  // Edges of the event graph to highlight.
  bool around_run = false;  // Keep only the nodes on the run and their successors.
};

BeliefGraph belief_graph(const Space& space, const EventGraph& graph,
                         const BeliefGraphOptions& options);

std::string to_dot(const BeliefGraph& graph, const std::string& title);

}  // namespace slotlab::sim
