// A condensed state graph for display, with DOT export. States with identical local views are
// merged into one node, regardless of in-flight messages, and events that change no view are
// omitted. Each node lists only the facts that vary across the graph.
#pragma once

#include <string>
#include <vector>

#include "sim/explain/event_graph.h"

namespace slotlab::sim {

struct ViewNode {
  std::vector<std::string> facts;  // Excludes the facts common to all nodes.
  std::uint32_t states = 0;        // Number of merged states.
  bool initial = false;
  bool on_run = false;
  std::vector<std::string> violated;  // Names of the invariants violated in this node.
};

struct ViewEdge {
  std::uint32_t from = 0, to = 0;
  std::vector<std::string> event_labels;  // Sorted.
  bool fault = false;                     // At least one of the events is a fault.
  bool on_run = false;
};

struct ViewGraph {
  std::vector<std::string> shared;  // Facts common to all nodes.
  std::vector<ViewNode> nodes;      // In breadth-first order.
  std::vector<ViewEdge> edges;      // Sorted by (from, to).
};

struct ViewGraphOptions {
  std::vector<std::uint32_t> run;  // Edges of the event graph to highlight.
  bool around_run = false;         // Keep only the nodes on the run and their successors.
};

ViewGraph build_view_graph(const Space& space, const EventGraph& graph,
                           const ViewGraphOptions& options);

std::string to_dot(const ViewGraph& graph, const std::string& title);

}  // namespace slotlab::sim
