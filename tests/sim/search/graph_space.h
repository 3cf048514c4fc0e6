// A Space defined by an edge list, for tests with known results. Nodes are numbered from 0, edges
// are in action order, and each predicate is the list of nodes in which it holds.
#pragma once

#include <cstdint>
#include <ostream>
#include <string>
#include <vector>

#include "sim/search/space.h"

namespace slotlab::sim {

struct GraphEdge {
  std::uint32_t from = 0;
  std::uint32_t to = 0;
  std::uint16_t fairness = kUnfair;
};

inline std::ostream& operator<<(std::ostream& out, const GraphEdge& edge) {
  return out << edge.from << "->" << edge.to << " class " << edge.fairness;
}

struct GraphProperty {
  std::string name;
  Modality modality = Modality::always;
  std::vector<std::uint32_t> holds_in;  // P
  std::vector<std::uint32_t> then_in;   // Q
};

bool contains_node(const std::vector<std::uint32_t>& nodes, std::uint32_t node);

class GraphSpace : public Space {
 public:
  std::vector<std::uint32_t> start = {0};
  std::vector<GraphEdge> edges;
  std::vector<GraphProperty> properties;
  int rounds_needed = 1;

  std::size_t width() const override { return 1; }
  std::vector<std::vector<std::uint32_t>> initial() const override;
  Fingerprint fingerprint(std::span<const std::uint32_t> state) const override;
  // An edge's action is its index in `edges`.
  void expand(std::span<const std::uint32_t> state, const Fingerprint& fingerprint,
              Successors& out) const override;
  PropertyBits check(std::span<const std::uint32_t> state) const override;
  std::size_t property_count() const override { return properties.size(); }
  const std::string& property_name(std::size_t p) const override { return properties[p].name; }
  Modality property_modality(std::size_t p) const override { return properties[p].modality; }
  std::string explain(std::size_t p, std::span<const std::uint32_t> state) const override;
  EventLabel describe(std::span<const std::uint32_t> state, Action action) const override;
  std::vector<Fact> local_view(std::span<const std::uint32_t>) const override { return {}; }
  std::vector<Bound> bounds() const override { return {{.name = "test bound", .hit = true}}; }
  bool validate_reductions() override { return --rounds_needed <= 0; }
  std::vector<Statistic> statistics() const override {
    return {{.name = "edges", .value = edges.size()}};
  }
};

}  // namespace slotlab::sim
