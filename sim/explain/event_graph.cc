// The graph structure comes from build_state_graph(), as for liveness checking. A second pass in
// the same order reconstructs the states and labels the edges.
#include "sim/explain/event_graph.h"

#include <algorithm>

#include "sim/liveness/fair_components.h"
#include "sim/search/run_path.h"

namespace slotlab::sim {

namespace {

constexpr std::uint32_t kLookAroundEvery = 256;  // In states.

// Assigns consecutive IDs to distinct event labels.
class Labels {
 public:
  Labels(EventGraph& graph, bool has_faults) : graph_(graph), has_faults_(has_faults) {}

  Label of(Sentence sentence, ActionKind kind) {
    const auto [at, fresh] =
        numbers_.try_emplace(sentence.text(), static_cast<Label>(graph_.sentences.size()));
    if (fresh) {
      graph_.sentences.push_back(std::move(sentence));
      graph_.kind.push_back(kind);
      graph_.fault.push_back(has_faults_ && is_fault(kind) ? 1 : 0);
    } else if (std::string& step = graph_.sentences[at->second].step; step != sentence.step) {
      step.clear();  // Ambiguous: two steps of the procedure send the same command.
    }
    return at->second;
  }

 private:
  EventGraph& graph_;
  bool has_faults_;
  std::map<std::string, Label> numbers_;
};

// Reconstructs the states and labels the edges.
void add_events(const Space& space, const EventGraphOptions& options, EventGraph& graph) {
  graph.width = space.width();
  graph.components.assign(graph.state_count() * graph.width, 0);
  const auto store = [&](std::uint32_t number, const std::vector<std::uint32_t>& state) {
    std::copy(state.begin(), state.end(),
              graph.components.begin() + static_cast<std::ptrdiff_t>(number * graph.width));
  };
  std::uint32_t known = 0;
  for (const auto& state : space.initial()) store(known++, state);
  Labels labels(graph, options.has_faults);
  Successors successors;
  for (std::uint32_t s = 0; s < graph.state_count(); ++s) {
    if (s % kLookAroundEvery == 0) options.budget.check();
    const std::vector<std::uint32_t> state = graph.tuple(s);
    successors.clear();
    space.expand(state, space.fingerprint(state), successors);
    std::uint32_t edge = graph.first_edge[s];
    for (const auto& entry : successors.entries) {
      graph.action.push_back(entry.action);
      graph.label.push_back(labels.of(space.describe(state, entry.action), entry.action.kind()));
      if (graph.target[edge] == known) {
        store(known++, successor_state(state, successors, entry));
      }
      ++edge;
    }
  }
}

}  // namespace

std::uint32_t EventGraph::edge_of(std::uint32_t state, Action taken) const {
  for (std::uint32_t e = first_edge[state]; e < first_edge[state + 1]; ++e) {
    if (action[e] == taken) return e;
  }
  return kNoNumber;
}

std::vector<std::uint32_t> EventGraph::first_edges_in() const {
  std::vector<std::uint32_t> in(state_count(), kNoNumber);
  for (std::uint32_t s = 0; s < state_count(); ++s) {
    for (std::uint32_t e = first_edge[s]; e < first_edge[s + 1]; ++e) {
      if (target[e] >= initial_count && in[target[e]] == kNoNumber) in[target[e]] = e;
    }
  }
  return in;
}

std::string build_event_graph(const Space& space, const EventGraphOptions& options,
                              EventGraph& graph) {
  std::string why = build_state_graph(space, options.budget, graph);
  if (!why.empty()) return why;
  try {
    add_events(space, options, graph);
  } catch (const Spent& spent) {
    why = why_given_up(spent);
  }
  return why;
}

EventGraph with_debts(const EventGraph& graph, std::size_t property) {
  std::vector<std::uint8_t> without(graph.state_count());  // Indexed by state.
  for (std::uint32_t s = 0; s < graph.state_count(); ++s) without[s] = !graph.then(s, property);
  const FairComponents components = fair_components(graph, without);

  EventGraph out;
  out.class_count = graph.class_count;
  out.width = graph.width;
  out.sentences = graph.sentences;
  out.fault = graph.fault;
  out.kind = graph.kind;
  // A product node is encoded as 2 * state, plus 1 if it has an obligation.
  std::vector<std::uint32_t> nodes, number(std::size_t{graph.state_count()} * 2, kNoNumber);
  const auto number_of = [&](std::uint32_t state, bool owed) {
    const bool owes = without[state] != 0 && (owed || graph.holds(state, property));
    std::uint32_t& at = number[std::size_t{state} * 2 + (owes ? 1 : 0)];
    if (at == kNoNumber) {
      at = static_cast<std::uint32_t>(nodes.size());
      nodes.push_back(state * 2 + (owes ? 1 : 0));
    }
    return at;
  };
  for (std::uint32_t s = 0; s < graph.initial_count; ++s) number_of(s, false);
  out.initial_count = graph.initial_count;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const std::uint32_t state = nodes[i] / 2;
    const bool owed = nodes[i] % 2 == 1;
    const PropertyBits bit = PropertyBits{1} << property;
    const bool stays = owed && components.fair_at(state);
    out.bits.push_back(stays ? graph.bits[state] & ~bit : graph.bits[state] | bit);
    out.components.insert(out.components.end(), graph.state(state).begin(),
                          graph.state(state).end());
    out.first_edge.push_back(static_cast<std::uint32_t>(out.target.size()));
    for (std::uint32_t e = graph.first_edge[state]; e < graph.first_edge[state + 1]; ++e) {
      out.target.push_back(number_of(graph.target[e], owed));
      out.fairness.push_back(graph.fairness[e]);
      out.action.push_back(graph.action[e]);
      out.label.push_back(graph.label[e]);
    }
  }
  out.first_edge.push_back(static_cast<std::uint32_t>(out.target.size()));
  return out;
}

}  // namespace slotlab::sim
