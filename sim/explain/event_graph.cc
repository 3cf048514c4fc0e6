// The graph structure comes from build_state_graph(), as for liveness checking. A second pass in
// the same order reconstructs the states and labels the edges.
#include "sim/explain/event_graph.h"

#include "sim/base/ranges.h"
#include "sim/liveness/fair_components.h"

namespace slotlab::sim {

namespace {

constexpr std::uint32_t kLabelBudgetCheckInterval = 256;  // In states.

// Assigns consecutive IDs to distinct event identities.
LabelId intern_label(EventLabel label, ActionKind kind, std::map<EventId, LabelId>& ids,
                     EventGraph& graph) {
  const auto [at, inserted] = ids.try_emplace(label.id, static_cast<LabelId>(ids.size()));
  if (inserted) {
    graph.event_labels.push_back(std::move(label));
    graph.kind.push_back(kind);
  } else if (std::string& step = graph.event_labels[at->second].step; step != label.step) {
    step.clear();  // Ambiguous: two steps of the procedure send the same command.
  }
  return at->second;
}

// Reconstructs the states and labels the edges.
void add_events(const Space& space, const EventGraphOptions& options, EventGraph& graph) {
  graph.width = space.width();
  std::vector<std::uint32_t>& components = graph.components;
  components.reserve(graph.state_count() * graph.width);
  for (const auto& state : space.initial()) append_range(components, state);
  std::map<EventId, LabelId> ids;
  Successors successors;
  for (std::uint32_t s = 0; s < graph.state_count(); ++s) {
    if (s % kLabelBudgetCheckInterval == 0) options.budget.check();
    const std::vector<std::uint32_t> state(graph.state(s).begin(), graph.state(s).end());
    successors.clear();
    space.expand(state, space.fingerprint(state), successors);
    std::uint32_t edge = graph.first_edge[s];
    for (const auto& entry : successors.entries) {
      graph.action.push_back(entry.action);
      graph.label.push_back(
          intern_label(space.describe(state, entry.action), entry.action.kind(), ids, graph));
      if (graph.target[edge++] * graph.width < components.size()) continue;  // already stored
      append_range(components, state);
      successors.apply(entry, std::span(components).last(graph.width));
    }
  }
  for (const ActionKind kind : graph.kind)
    graph.fault.push_back(options.has_faults && is_fault(kind));
}

}  // namespace

std::uint32_t EventGraph::find_edge(std::uint32_t state, Action taken) const {
  for (std::uint32_t e = first_edge[state]; e < first_edge[state + 1]; ++e) {
    if (action[e] == taken) return e;
  }
  return kNoGraphIndex;
}

std::vector<std::uint32_t> EventGraph::find_first_positions(
    std::span<const std::uint32_t> run) const {
  std::vector<std::uint32_t> position(event_labels.size(), kNoGraphIndex);
  for (auto i = static_cast<std::uint32_t>(run.size()); i-- > 0;) position[label[run[i]]] = i;
  return position;
}

std::string build_event_graph(const Space& space, const EventGraphOptions& options,
                              EventGraph& graph) {
  std::string error = build_state_graph(space, options.budget, graph);
  if (!error.empty()) return error;
  try {
    add_events(space, options, graph);
  } catch (const BudgetExceeded& exceeded) {
    error = describe_budget_exceeded(exceeded);
  }
  return error;
}

EventGraph track_obligations(const EventGraph& graph, std::size_t property) {
  std::vector<std::uint8_t> not_q(graph.state_count());  // Indexed by state.
  for (std::uint32_t s = 0; s < graph.state_count(); ++s) not_q[s] = !graph.goal_holds(s, property);
  const FairComponents components = find_fair_components(graph, not_q);

  EventGraph out;
  out.class_count = graph.class_count;
  out.width = graph.width;
  out.event_labels = graph.event_labels;
  out.fault = graph.fault;
  out.kind = graph.kind;
  // A product node is encoded as 2 * state, plus 1 if it has an obligation.
  std::vector<std::uint32_t> nodes, number(std::size_t{graph.state_count()} * 2, kNoGraphIndex);
  const auto intern_node = [&](std::uint32_t state, bool has_obligation) {
    const bool keeps_obligation =
        not_q[state] != 0 && (has_obligation || graph.holds(state, property));
    std::uint32_t& at = number[std::size_t{state} * 2 + (keeps_obligation ? 1 : 0)];
    if (at == kNoGraphIndex) {
      at = static_cast<std::uint32_t>(nodes.size());
      nodes.push_back(state * 2 + (keeps_obligation ? 1 : 0));
    }
    return at;
  };
  for (std::uint32_t s = 0; s < graph.initial_count; ++s) intern_node(s, false);
  out.initial_count = graph.initial_count;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const std::uint32_t state = nodes[i] / 2;
    const bool has_obligation = nodes[i] % 2 == 1;
    const PropertyBits bit = PropertyBits{1} << property;
    const bool can_avoid_q = has_obligation && components.is_in_fair_component(state);
    out.bits.push_back(can_avoid_q ? graph.bits[state] & ~bit : graph.bits[state] | bit);
    append_range(out.components, graph.state(state));
    out.first_edge.push_back(static_cast<std::uint32_t>(out.target.size()));
    for (std::uint32_t e = graph.first_edge[state]; e < graph.first_edge[state + 1]; ++e) {
      out.target.push_back(intern_node(graph.target[e], has_obligation));
      out.fairness.push_back(graph.fairness[e]);
      out.action.push_back(graph.action[e]);
      out.label.push_back(graph.label[e]);
    }
  }
  out.first_edge.push_back(static_cast<std::uint32_t>(out.target.size()));
  return out;
}

}  // namespace slotlab::sim
