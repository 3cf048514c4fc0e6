// A breadth-first pass that numbers states in discovery order.
#include "sim/liveness/state_graph.h"

#include <boost/unordered/unordered_flat_map.hpp>

#include "sim/base/ranges.h"
#include "sim/liveness/fair_components.h"
#include "sim/search/packed_states.h"

namespace slotlab::sim {

namespace {

// Finds the fair components in which a property stays false only because of a bound
// (Space::find_blocking_bound) and records the bound in `graph.blocking_bounds`. Liveness
// properties then count as satisfied in those components, so any remaining counterexample is
// independent of the bound. The bits of invariants are unchanged.
// REQUIRES: `graph` is the complete graph of `space`.
// One state per component is examined. Weak fairness forces a step only if it is enabled throughout
// the component, so one state in which no step is blocked makes the component's cycle fair.
// ERRORS: throws BudgetExceeded if `budget` runs out.
void exclude_blocked_runs(const Space& space, const Budget& budget, StateGraph& graph) {
  if (!space.has_step_budgets()) return;
  const SearchTree paths = find_shortest_paths(graph, graph.state_count() - 1);
  for (std::size_t property = 0; property < space.property_count(); ++property) {
    const Modality modality = space.property_modality(property);
    const bool leads_to = modality == Modality::leads_to;
    const PropertyBits goal = PropertyBits{1} << (leads_to ? kMaxProperties + property : property);
    const auto fails = [&](PropertyBits bits) { return (bits & goal) == 0; };
    if (modality == Modality::sometimes || std::ranges::none_of(graph.bits, fails)) continue;

    std::vector<std::uint8_t> inside(graph.state_count(), 1);
    if (leads_to) std::ranges::transform(graph.bits, inside.begin(), fails);
    const FairComponents components = find_fair_components(graph, inside);
    for (std::uint32_t component = 0; component < components.fair.size(); ++component) {
      if (components.fair[component] == 0) continue;
      const auto members = components.members(component);
      const auto* failing = find_first_if(members, [&](auto s) { return fails(graph.bits[s]); });
      if (!failing) continue;
      budget.check();
      std::vector<std::uint32_t> stuck;
      replay_lasso(space, graph, {paths.find_root(*failing), paths.list_edges_to(*failing)}, stuck);
      std::string bound = space.find_blocking_bound(stuck, property);
      if (bound.empty()) continue;
      graph.blocking_bounds.emplace(property, std::move(bound));
      if (modality == Modality::always) break;
      for (const std::uint32_t state : members) graph.bits[state] |= goal;
    }
  }
}

constexpr std::uint64_t kMaxGraphEdges = std::uint64_t{1} << 31;
constexpr std::uint32_t kMaxGraphStates = (std::uint32_t{1} << 31) - 2;
constexpr std::size_t kBudgetCheckEdges = 16384;  // edges between budget checks

struct FingerprintHash {
  using is_avalanching = void;  // fingerprints are well mixed already
  std::size_t operator()(Fingerprint fingerprint) const { return fingerprint; }
};

class Builder {
 public:
  Builder(const Space& space, const Budget& budget, StateGraph& graph)
      : space_(space),
        budget_(budget),
        graph_(graph),
        frontier_(space.width()),
        state_(space.width()) {
    successors_.budget = &budget;
  }

  std::string build() {
    for (const auto& state : space_.initial()) intern_state(space_.fingerprint(state), state);
    graph_.initial_count = graph_.state_count();
    graph_.first_edge.push_back(0);
    while (expanded() < graph_.state_count()) {
      if (graph_.target.size() >= next_check_) {
        const std::string reason = check_limits();
        if (!reason.empty()) return reason;
        next_check_ = graph_.target.size() + kBudgetCheckEdges;
      }
      frontier_.block(block_).load(row_, 1, state_.data());
      add_edges(expanded());
      // The last block is still being written to.
      if (++row_ == frontier_.block(block_).size() && block_ + 1 < frontier_.block_count()) {
        frontier_.release(block_++);
        row_ = 0;
      }
    }
    return {};
  }

 private:
  std::uint32_t expanded() const {
    return static_cast<std::uint32_t>(graph_.first_edge.size() - 1);
  }

  std::uint32_t intern_state(Fingerprint fingerprint, const std::vector<std::uint32_t>& state) {
    const auto [at, added] = state_ids_.try_emplace(fingerprint, graph_.state_count());
    if (added) {
      graph_.bits.push_back(space_.check(state));
      frontier_.append(state.data());
      fingerprints_.push_back(fingerprint);
    }
    return at->second;
  }

  void add_edges(std::uint32_t from) {
    successors_.clear();
    space_.expand(state_, fingerprints_[from], successors_);
    for (const auto& entry : successors_.entries) {
      next_ = state_;
      successors_.apply(entry, next_);
      graph_.target.push_back(intern_state(entry.fingerprint, next_));
      graph_.fairness.push_back(entry.fairness);
      if (entry.fairness != kUnfair && entry.fairness >= graph_.class_count) {
        graph_.class_count = entry.fairness + 1u;
      }
    }
    graph_.first_edge.push_back(static_cast<std::uint32_t>(graph_.target.size()));
  }

  std::uint64_t memory_bytes() const {
    // Worst case for the liveness check that follows: component tables and the traversal stack.
    constexpr std::uint64_t kLivenessOverhead = 100;  // bytes per state
    return graph_.target.capacity() * sizeof(std::uint32_t) +
           graph_.fairness.capacity() * sizeof(std::uint16_t) +
           graph_.bits.capacity() * sizeof(PropertyBits) +
           graph_.first_edge.capacity() * sizeof(std::uint32_t) +
           fingerprints_.capacity() * sizeof(Fingerprint) +
           state_ids_.bucket_count() * sizeof(std::pair<Fingerprint, std::uint32_t>) +
           frontier_.bytes() + graph_.state_count() * kLivenessOverhead + space_.memory_bytes();
  }

  std::string check_limits() const {
    if (graph_.target.size() > kMaxGraphEdges || graph_.state_count() > kMaxGraphStates) {
      return "the state graph exceeds the limit of 2^31 states or edges";
    }
    if (budget_.max_memory_bytes != 0 && memory_bytes() > budget_.max_memory_bytes) {
      throw BudgetExceeded{StopCause::memory};
    }
    budget_.check();
    return {};
  }

  const Space& space_;
  const Budget& budget_;
  StateGraph& graph_;
  std::size_t next_check_ = 0;
  std::size_t block_ = 0;  // block and row of the next frontier state
  std::size_t row_ = 0;
  PackedQueue frontier_;
  boost::unordered_flat_map<Fingerprint, std::uint32_t, FingerprintHash> state_ids_;
  std::vector<Fingerprint> fingerprints_;  // by state
  std::vector<std::uint32_t> state_;
  std::vector<std::uint32_t> next_;
  Successors successors_;
};

std::string describe_budget_exceeded(const BudgetExceeded& error) {
  if (error.reason == StopCause::memory) return "the state graph exceeds the memory budget";
  if (error.reason == StopCause::time)
    return "the time budget ran out before this property was decided";
  return "the search was interrupted before this property was decided";
}

}  // namespace

SearchTree find_shortest_paths(const StateGraph& graph, std::uint32_t last) {
  SearchTree tree(graph.state_count());
  for (std::uint32_t state = 0; state < graph.initial_count; ++state) tree.add_root(state);
  // No queue is needed, because the states are in breadth-first order.
  for (std::uint32_t state = 0; !tree.contains(last); ++state) {
    for (std::uint32_t e = graph.first_edge[state]; e < graph.first_edge[state + 1]; ++e) {
      if (!tree.contains(graph.target[e])) tree.set_parent(graph.target[e], state, e);
    }
  }
  return tree;
}

Run replay_lasso(const Space& space, const StateGraph& graph, const Lasso& lasso,
                 std::vector<std::uint32_t>& state) {
  Run run{.initial = lasso.initial, .actions = {}, .cycle_start = lasso.cycle_start};
  state = space.initial()[lasso.initial];
  std::uint32_t number = lasso.initial;
  Successors successors;
  for (const std::uint32_t edge : lasso.edges) {
    successors.clear();
    space.expand(state, space.fingerprint(state), successors);
    const auto& entry = successors.entries[edge - graph.first_edge[number]];
    run.actions.push_back(entry.action);
    successors.apply(entry, state);
    number = graph.target[edge];
  }
  return run;
}

std::string build_state_graph(const Space& space, const Budget& budget, StateGraph& graph) {
  try {
    std::string reason = Builder(space, budget, graph).build();
    if (reason.empty()) exclude_blocked_runs(space, budget, graph);
    return reason;
  } catch (const BudgetExceeded& error) {
    return describe_budget_exceeded(error);
  }
}

}  // namespace slotlab::sim
