// The explored state graph with state contents and event labels, from which explanations are
// computed. Edges with equal EventIds are the same event, regardless of the run or state in
// which they occur.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "sim/liveness/state_graph.h"
#include "sim/search/space.h"

namespace slotlab::sim {

using LabelId = std::uint32_t;  // Index into EventGraph::event_labels.
inline constexpr LabelId kNoLabel = UINT32_MAX;

struct EventGraph : StateGraph {
  std::size_t width = 0;
  std::vector<std::uint32_t> components;  // `width` entries per state.
  std::vector<Action> action;             // Indexed by edge.
  std::vector<LabelId> label;             // Indexed by edge.
  std::vector<EventLabel> event_labels;   // In order of first appearance.
  std::vector<std::uint8_t> fault;        // Indexed by label; 1 for faults.
  std::vector<ActionKind> kind;           // Indexed by label.

  std::span<const std::uint32_t> state(std::uint32_t number) const {
    return std::span(components).subspan(std::size_t{number} * width, width);
  }
  // Returns the edge that leaves `state` with the given action, or UINT32_MAX.
  std::uint32_t find_edge(std::uint32_t state, Action taken) const;
  // Returns the position of each label's first occurrence in the run, or kNoGraphIndex if absent.
  std::vector<std::uint32_t> find_first_positions(std::span<const std::uint32_t> run) const;
};

struct EventGraphOptions {
  bool has_faults = true;  // False if actions are model-specific numbers without a kind.
  Budget budget = {};
};

// Builds the graph of all reachable states. Returns an empty string on success, and otherwise the
// reason for stopping, in the same form as build_state_graph().
// REQUIRES: the space has been fully explored, so its size is known to be manageable and it needs
// no further exploration rounds.
std::string build_event_graph(const Space& space, const EventGraphOptions& options,
                              EventGraph& graph);

// Reduces `P leads to Q` to `eventually always`. Each state is paired with an obligation flag,
// which is set if P has held and Q has not held since. The property's bit is cleared in states that
// have an obligation and in which a fair run can stay without reaching Q.
EventGraph track_obligations(const EventGraph& graph, std::size_t property);

}  // namespace slotlab::sim
