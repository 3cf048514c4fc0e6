// Classifies complete runs as violating or safe. A run is complete once it is in a terminal
// component: a strongly connected component that only a fault can leave. Faults need not occur.
//
// There are three kinds of violation of a predicate P:
//
//   permanent   P is false in some state of the terminal component, so it never becomes stable
//   any_state   P is false in some state of the run, even if only temporarily
//   fair_cycle  P is false in some state of a component that a fair run could leave but may stay in
//               forever, for example because the operator stalls
//
// The classification applies to a subgraph in which only the selected faults occur.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/explain/event_graph.h"

namespace slotlab::sim {

enum class ViolationKind : std::uint8_t { permanent, any_state, fair_cycle };

// Selects a subgraph. Indexed by label; nonzero if the event may occur. Only faults can be zero.
using LabelMask = std::vector<std::uint8_t>;
LabelMask allow_all(const EventGraph& graph);
LabelMask allow_faults(const EventGraph& graph, const std::vector<LabelId>& faults);

// The classification of the states of a subgraph. Self-loops are ignored, and faults may still lead
// out of a terminal component. The vectors after `order` are flags indexed by state.
struct Outcome {
  LabelMask allowed;                       // The subgraph.
  std::vector<std::uint32_t> order;        // Reachable states, components in topological order.
  std::vector<std::uint8_t> violating;     // A violating run ends here.
  std::vector<std::uint8_t> safe;          // A safe run ends here.
  std::vector<std::uint8_t> must_violate;  // Reachable, and cannot reach a safe end.
  std::vector<std::uint8_t> stop;          // Runs are truncated here.
  bool any_violating = false;
  bool any_safe = false;
};

Outcome compute_outcome(const EventGraph& graph, std::size_t property, ViolationKind violation_kind,
                        const LabelMask& allowed);

// Truncates runs as soon as a violation is inevitable, since later events cannot be its cause.
Outcome truncate_at_no_return(Outcome outcome);

// True if the edge has an allowed label, is not a self-loop, and runs are not truncated at `from`.
inline bool can_traverse(const EventGraph& graph, const Outcome& outcome, std::uint32_t from,
                         std::uint32_t edge) {
  if (outcome.allowed[graph.label[edge]] == 0 || graph.target[edge] == from) return false;
  return outcome.stop[from] == 0;
}

// Selects the strongest applicable kind: `permanent` if the graph has such a violation, otherwise
// `any_state` for an invariant and `fair_cycle` for a liveness property.
ViolationKind select_violation_kind(const EventGraph& graph, std::size_t property,
                                    Modality modality);

}  // namespace slotlab::sim
