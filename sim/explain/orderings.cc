// Individual orderings are evaluated 64 at a time with bit masks. Conjunctions are evaluated on the
// product of the graph with a three-state automaton per ordering.
#include "sim/explain/orderings.h"

#include "sim/base/assert.h"
#include "sim/base/ranges.h"

namespace slotlab::sim {

namespace {

constexpr std::size_t kMaskBits = 64;
constexpr std::size_t kMaxProductOrderings = 8;
constexpr std::size_t kMaxProductNodes = 1 << 25;  // Each node takes 8 bytes.

// Calls visit(state, edge) for all traversable edges in `outcome.order`, and repeats until every
// call in a pass returns false.
template <class Visit>
void iterate_to_fixpoint(const EventGraph& graph, const Outcome& outcome, const Visit& visit) {
  bool changed = true;
  while (changed) {
    changed = false;
    for (const std::uint32_t s : outcome.order) {
      for (std::uint32_t e = graph.first_edge[s]; e < graph.first_edge[s + 1]; ++e) {
        if (can_traverse(graph, outcome, s, e) && visit(s, e)) changed = true;
      }
    }
  }
}

// The possible statuses of 64 orderings in one state, with one bit per ordering.
struct OrderingStatus {
  std::uint64_t neither = 0;
  std::uint64_t first = 0;   // `before` occurred first.
  std::uint64_t second = 0;  // `after` occurred first.
  bool add(const OrderingStatus& other) {
    const OrderingStatus old = *this;
    neither |= other.neither;
    first |= other.first;
    second |= other.second;
    return old.neither != neither || old.first != first || old.second != second;
  }
};

// Evaluates up to 64 orderings.
void evaluate_batch(const EventGraph& graph, const Outcome& outcome,
                    std::span<OrderingResult> orderings) {
  std::vector<std::uint64_t> before(graph.event_labels.size(), 0);
  std::vector<std::uint64_t> after(graph.event_labels.size(), 0);
  for (std::size_t i = 0; i < orderings.size(); ++i) {
    before[orderings[i].ordering.before] |= std::uint64_t{1} << i;
    if (orderings[i].ordering.after == kNoLabel) continue;
    after[orderings[i].ordering.after] |= std::uint64_t{1} << i;
  }
  std::vector<OrderingStatus> status(graph.state_count());
  for (std::uint32_t s = 0; s < graph.initial_count; ++s) status[s].neither = UINT64_MAX;
  iterate_to_fixpoint(graph, outcome, [&](std::uint32_t s, std::uint32_t e) {
    const std::uint64_t b = before[graph.label[e]];
    const std::uint64_t a = after[graph.label[e]];
    const OrderingStatus& from = status[s];
    return status[graph.target[e]].add({.neither = from.neither & ~(a | b),
                                        .first = from.first | (from.neither & b),
                                        .second = from.second | (from.neither & a)});
  });
  std::uint64_t false_in_violating = 0;
  std::uint64_t true_in_safe = 0;
  for (const std::uint32_t s : outcome.order) {
    if (outcome.violating[s] != 0) false_in_violating |= status[s].neither | status[s].second;
    if (outcome.safe[s] != 0) true_in_safe |= status[s].first;
  }
  for (std::size_t i = 0; i < orderings.size(); ++i) {
    orderings[i].in_all_violating = (false_in_violating >> i & 1) == 0;
    orderings[i].in_no_safe = (true_in_safe >> i & 1) == 0;
  }
}

// A status code has one ternary digit per ordering: 0 if neither event occurred, 1 if `before` came
// first, 2 if `after` came first. Returns the code after an event.
std::uint32_t advance_status_code(const std::vector<Ordering>& orderings, std::uint32_t code,
                                  LabelId label) {
  std::uint32_t next = code;
  std::uint32_t digit_weight = 1;
  for (const Ordering& ordering : orderings) {
    if (code / digit_weight % 3 == 0) {
      if (ordering.before == label) next += digit_weight;
      if (ordering.after == label) next += 2 * digit_weight;
    }
    digit_weight *= 3;
  }
  return next;
}

// Whether the `count` orderings from index `first` on all hold in a status code.
bool orderings_hold(std::uint32_t code, std::size_t first, std::size_t count) {
  for (std::size_t i = 0; i < first + count; ++i, code /= 3) {
    if (i >= first && code % 3 != 1) return false;
  }
  return true;
}

// Searches the product of the graph with the status codes of a few orderings breadth-first.
// Returns the edges to the first node with stop(state, code).
template <class Stop>
std::optional<std::vector<std::uint32_t>> search_product(const EventGraph& graph,
                                                         const Outcome& outcome,
                                                         const std::vector<Ordering>& orderings,
                                                         const Stop& stop) {
  SIM_ASSERT(can_build_product(graph, orderings.size()), "the product graph is too large");
  std::uint32_t codes = 1;
  for (std::size_t i = 0; i < orderings.size(); ++i) codes *= 3;
  SearchTree tree(graph.state_count() * codes);
  std::vector<std::uint32_t> frontier;
  for (std::uint32_t s = 0; s < graph.initial_count; ++s) frontier.push_back(s * codes);
  for (const std::uint32_t node : frontier) tree.add_root(node);
  for (std::size_t i = 0; i < frontier.size(); ++i) {
    const std::uint32_t node = frontier[i];
    const std::uint32_t s = node / codes;
    if (stop(s, node % codes)) return tree.list_edges_to(node);
    for (std::uint32_t e = graph.first_edge[s]; e < graph.first_edge[s + 1]; ++e) {
      if (!can_traverse(graph, outcome, s, e)) continue;
      const std::uint32_t code = advance_status_code(orderings, node % codes, graph.label[e]);
      const std::uint32_t next = graph.target[e] * codes + code;
      if (tree.contains(next)) continue;
      tree.set_parent(next, node, e);
      frontier.push_back(next);
    }
  }
  return std::nullopt;
}

}  // namespace

std::vector<LabelId> find_unavoidable(const EventGraph& graph, const Outcome& outcome,
                                      const std::vector<std::uint8_t>& targets) {
  std::vector<LabelId> found;
  const std::size_t labels = graph.event_labels.size();
  for (std::size_t base = 0; base < labels; base += kMaskBits) {
    // For each state, the labels that at least one run to it avoids.
    std::vector<std::uint64_t> avoidable(graph.state_count(), 0);
    for (std::uint32_t s = 0; s < graph.initial_count; ++s) avoidable[s] = UINT64_MAX;
    iterate_to_fixpoint(graph, outcome, [&](std::uint32_t s, std::uint32_t e) {
      const std::size_t label = graph.label[e];
      const bool in_batch = label >= base && label < base + kMaskBits;
      const std::uint64_t taken = in_batch ? std::uint64_t{1} << (label - base) : 0;
      std::uint64_t& next = avoidable[graph.target[e]];
      const std::uint64_t old = next;
      next |= avoidable[s] & ~taken;
      return next != old;
    });
    std::uint64_t avoided = 0;
    for (const std::uint32_t s : outcome.order) {
      if (targets[s] != 0) avoided |= avoidable[s];
    }
    for (std::size_t i = 0; i < kMaskBits && base + i < labels; ++i) {
      if ((avoided >> i & 1) == 0) found.push_back(static_cast<LabelId>(base + i));
    }
  }
  return found;
}

std::vector<OrderingResult> evaluate_orderings(const EventGraph& graph, const Outcome& outcome,
                                               const std::vector<LabelId>& before_labels,
                                               const std::vector<LabelId>& after_labels,
                                               const Budget& budget) {
  std::vector<OrderingResult> all;
  for (const LabelId before : before_labels) {
    all.push_back({.ordering = {.before = before, .after = kNoLabel}});
    for (const LabelId after : after_labels) {
      if (before != after) all.push_back({.ordering = {.before = before, .after = after}});
    }
  }
  for (std::size_t at = 0; at < all.size(); at += kMaskBits) {
    if (budget.exhausted()) {
      all.resize(at);
      break;
    }
    evaluate_batch(graph, outcome,
                   std::span(all).subspan(at, std::min(kMaskBits, all.size() - at)));
  }
  return all;
}

bool can_build_product(const EventGraph& graph, std::size_t orderings) {
  std::size_t nodes = graph.state_count();
  for (std::size_t i = 0; i < orderings; ++i) nodes *= 3;
  return orderings <= kMaxProductOrderings && nodes <= kMaxProductNodes;
}

bool groups_are_exact(const EventGraph& graph, const Outcome& outcome,
                      const std::vector<std::vector<Ordering>>& groups) {
  std::vector<Ordering> all;
  for (const auto& group : groups) append_range(all, group);
  const auto predicts_violation = [&](std::uint32_t code) {
    std::size_t at = 0;
    for (const auto& group : groups) {
      if (orderings_hold(code, at, group.size())) return true;
      at += group.size();
    }
    return false;
  };
  return !search_product(graph, outcome, all, [&](std::uint32_t state, std::uint32_t code) {
    return (outcome.violating[state] != 0 && !predicts_violation(code)) ||
           (outcome.safe[state] != 0 && predicts_violation(code));
  });
}

std::optional<std::vector<Ordering>> find_separating_orderings(
    const EventGraph& graph, const Outcome& outcome, const std::vector<Ordering>& necessary) {
  const auto find_safe_run_with = [&](const std::vector<Ordering>& orderings) {
    return search_product(graph, outcome, orderings, [&](auto state, auto code) {
      return outcome.safe[state] != 0 && orderings_hold(code, 0, orderings.size());
    });
  };
  std::vector<Ordering> chosen;
  while (const auto safe = find_safe_run_with(chosen)) {
    if (!can_build_product(graph, chosen.size() + 1)) return std::nullopt;
    const std::vector<std::uint32_t> position = graph.find_first_positions(*safe);
    const auto excludes_run = [&](const Ordering& o) {
      return position[o.before] == kNoGraphIndex ||
             (o.after != kNoLabel && position[o.after] < position[o.before]);
    };
    const Ordering* next = find_first_if(necessary, excludes_run);
    if (!next) return std::nullopt;
    chosen.push_back(*next);
  }
  // Remove the orderings that later choices made redundant.
  std::vector<Ordering> kept = chosen;
  for (const Ordering& ordering : chosen) {
    std::vector<Ordering> fewer = kept;
    std::erase(fewer, ordering);
    if (!find_safe_run_with(fewer)) kept = fewer;
  }
  return kept;
}

}  // namespace slotlab::sim
