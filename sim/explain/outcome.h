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

enum class Question : std::uint8_t { for_good, at_any_moment, staying };

// Selects a subgraph. Indexed by label; nonzero if the event may occur.
using Allowed = std::vector<std::uint8_t>;
Allowed allow_all(const EventGraph& graph);
Allowed allow_faults(const EventGraph& graph, const std::vector<Label>& faults);

// The classification of the states of a subgraph. Self-loops are ignored, and faults may still lead
// out of a terminal component. All vectors except `order` are flags indexed by state.
struct Outcome {
  std::vector<std::uint32_t> order;  // Reachable states, components in topological order.
  std::vector<std::uint8_t> reached;
  std::vector<std::uint8_t> bad;  // A violating run ends here.
  std::vector<std::uint8_t> good;  // A safe run ends here.
  std::vector<std::uint8_t> doomed;  // Reachable, and cannot reach a safe end.
  std::vector<std::uint8_t> saved;  // Reachable, and cannot reach a violating end.
  std::vector<std::uint8_t> stop;  // Runs are truncated here.
  bool any_bad = false;
  bool any_good = false;
};

Outcome outcome_of(const EventGraph& graph, std::size_t property, Question question,
                   const Allowed& allowed);

// Truncates runs as soon as a violation is inevitable, since later events cannot be its cause.
Outcome until_doomed(Outcome outcome);

// True if the edge has an allowed label, is not a self-loop, and runs are not truncated at `from`.
inline bool passable(const EventGraph& graph, const Outcome& outcome, const Allowed& allowed,
                     std::uint32_t from, std::uint32_t edge) {
  if (allowed[graph.label[edge]] == 0 || graph.target[edge] == from) return false;
  return outcome.stop[from] == 0;
}

// Selects the strongest applicable kind: `permanent` if the graph has such a violation, otherwise
// `any_state` for an invariant and `fair_cycle` for a liveness property.
Question question_of(const EventGraph& graph, std::size_t property, Modality modality);

}  // namespace slotlab::sim
