#include "sim/export/view_graph.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "sim/export/escape.h"

namespace slotlab::sim {

namespace {

constexpr std::size_t kMaxEdgeLabels = 3;  // Per edge in DOT output.

class ViewGraphBuilder {
 public:
  ViewGraphBuilder(const Space& space, const EventGraph& graph, const ViewGraphOptions& options)
      : space_(space), graph_(graph), options_(options) {}

  ViewGraph build() {
    find_nodes();
    mark_run();
    find_edges();
    if (options_.around_run) keep_around_run();
    extract_shared_facts();
    return std::move(result_);
  }

 private:
  void find_nodes() {
    std::map<std::vector<std::string>, std::uint32_t> numbers;
    for (std::uint32_t s = 0; s < graph_.state_count(); ++s) {
      const std::vector<std::uint32_t> state = graph_.tuple(s);
      std::vector<std::string> facts = format_fact(space_.local_view(state));
      if (facts.empty()) facts = {fmt::format("state {}", s)};  // The model has no views.
      const auto [at, inserted] =
          numbers.try_emplace(facts, static_cast<std::uint32_t>(result_.nodes.size()));
      if (inserted) result_.nodes.push_back({.facts = std::move(facts), .violated = {}});
      ViewNode& node = result_.nodes[at->second];
      ++node.states;
      add_violations(s, node.violated);
      node.initial = node.initial || s < graph_.initial_count;
      node_of_.push_back(at->second);
    }
  }

  // States with equal local views can differ in which invariants they violate.
  void add_violations(std::uint32_t state, std::vector<std::string>& names) const {
    for (std::size_t p = 0; p < space_.property_count(); ++p) {
      if (space_.property_modality(p) != Modality::always || graph_.holds(state, p)) continue;
      const std::string& name = space_.property_name(p);
      if (std::ranges::find(names, name) == names.end()) names.push_back(name);
    }
  }

  void mark_run() {
    if (options_.run.empty()) return;
    result_.nodes[node_of_[0]].on_run = true;
    for (const std::uint32_t edge : options_.run) {
      result_.nodes[node_of_[graph_.target[edge]]].on_run = true;
    }
    run_edges_.insert(options_.run.begin(), options_.run.end());
  }

  void find_edges() {
    struct MergedEdge {
      std::set<std::string> event_labels;
      bool fault = false, on_run = false;
    };
    std::map<std::pair<std::uint32_t, std::uint32_t>, MergedEdge> edges;
    for (std::uint32_t s = 0; s < graph_.state_count(); ++s) {
      for (std::uint32_t e = graph_.first_edge[s]; e < graph_.first_edge[s + 1]; ++e) {
        const std::uint32_t from = node_of_[s];
        const std::uint32_t to = node_of_[graph_.target[e]];
        if (from == to) continue;
        MergedEdge& label = edges[{from, to}];
        label.event_labels.insert(graph_.event_labels[graph_.label[e]].text());
        label.fault = label.fault || graph_.fault[graph_.label[e]] != 0;
        label.on_run = label.on_run || run_edges_.contains(e);
      }
    }
    for (const auto& [ends, label] : edges) {
      result_.edges.push_back(
          {.from = ends.first,
           .to = ends.second,
           .event_labels = {label.event_labels.begin(), label.event_labels.end()},
           .fault = label.fault,
           .on_run = label.on_run});
    }
  }

  void keep_around_run() {
    std::vector<std::uint8_t> kept(result_.nodes.size(), 0);
    for (std::size_t i = 0; i < kept.size(); ++i) kept[i] = result_.nodes[i].on_run ? 1 : 0;
    std::vector<std::uint8_t> wanted = kept;
    for (const ViewEdge& edge : result_.edges) {
      if (kept[edge.from] != 0) wanted[edge.to] = 1;
    }
    std::vector<std::uint32_t> number(kept.size(), 0);
    std::vector<ViewNode> nodes;
    for (std::size_t i = 0; i < kept.size(); ++i) {
      number[i] = static_cast<std::uint32_t>(nodes.size());
      if (wanted[i] != 0) nodes.push_back(std::move(result_.nodes[i]));
    }
    std::vector<ViewEdge> edges;
    for (ViewEdge& edge : result_.edges) {
      if (kept[edge.from] == 0 || wanted[edge.to] == 0) continue;
      edge.from = number[edge.from];
      edge.to = number[edge.to];
      edges.push_back(std::move(edge));
    }
    result_.nodes = std::move(nodes);
    result_.edges = std::move(edges);
  }

  void extract_shared_facts() {
    if (result_.nodes.size() < 2) return;
    std::map<std::string, std::size_t> count;
    for (const ViewNode& node : result_.nodes) {
      for (const std::string& fact : node.facts) ++count[fact];
    }
    const auto is_shared = [&](const std::string& fact) {
      return count[fact] == result_.nodes.size();
    };
    for (const std::string& fact : result_.nodes.front().facts) {
      if (is_shared(fact)) result_.shared.push_back(fact);
    }
    for (ViewNode& node : result_.nodes) std::erase_if(node.facts, is_shared);
  }

  const Space& space_;
  const EventGraph& graph_;
  const ViewGraphOptions& options_;
  ViewGraph result_;
  std::vector<std::uint32_t> node_of_;  // Indexed by state.
  std::set<std::uint32_t> run_edges_;
};

std::string format_label_lines(const std::vector<std::string>& lines) {
  std::string text;
  for (const std::string& line : lines) text += line + "\n";
  return text;
}

}  // namespace

ViewGraph build_view_graph(const Space& space, const EventGraph& graph,
                           const ViewGraphOptions& options) {
  return ViewGraphBuilder(space, graph, options).build();
}

std::string to_dot(const ViewGraph& graph, const std::string& title) {
  std::string text = fmt::format(
      "digraph slotlab {{\n  label={};\n  labelloc=t;\n  rankdir=TB;\n"
      "  node [shape=box, fontname=\"monospace\", fontsize=9];\n"
      "  edge [fontname=\"monospace\", fontsize=8];\n",
      quote_dot(title + "\nin every state:\n" + format_label_lines(graph.shared)));
  for (std::size_t i = 0; i < graph.nodes.size(); ++i) {
    const ViewNode& node = graph.nodes[i];
    std::string label = format_label_lines(node.facts);
    for (const std::string& name : node.violated) label += "violates " + name + "\n";
    std::string style = node.violated.empty() ? "" : ", style=filled, fillcolor=\"#f4c7c3\"";
    if (node.on_run) style += ", color=\"#b3261e\", penwidth=2";
    if (node.initial) style += ", peripheries=2";
    text += fmt::format("  n{} [label={}{}];\n", i, quote_dot(label), style);
  }
  for (const ViewEdge& edge : graph.edges) {
    std::string label;
    for (std::size_t i = 0; i < edge.event_labels.size() && i < kMaxEdgeLabels; ++i) {
      label += edge.event_labels[i] + "\n";
    }
    if (edge.event_labels.size() > kMaxEdgeLabels) {
      label += fmt::format("and {} more\n", edge.event_labels.size() - kMaxEdgeLabels);
    }
    std::string style = edge.fault ? ", style=dashed" : "";
    if (edge.on_run) style += ", color=\"#b3261e\", penwidth=2";
    text +=
        fmt::format("  n{} -> n{} [label={}{}];\n", edge.from, edge.to, quote_dot(label), style);
  }
  return text + "}\n";
}

}  // namespace slotlab::sim
