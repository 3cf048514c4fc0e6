// Individual orderings are evaluated 64 at a time with bit masks. Conjunctions are evaluated on the
// product of the graph with a three-state automaton per ordering.
#include "sim/explain/orderings.h"

#include <algorithm>

#include "sim/base/assert.h"

namespace slotlab::sim {

namespace {

constexpr std::size_t kMaskBits = 64;
constexpr std::size_t kMaxProductOrderings = 8;
constexpr std::size_t kMaxProductNodes = 1 << 25;  // Each node takes 8 bytes.

// Calls visit(state, edge) for all traversable edges in `outcome.order`, and repeats until every
// call in a pass returns false.
template <class Visit>
void iterate_to_fixpoint(const EventGraph& graph, const Outcome& outcome, const LabelMask& allowed,
                         const Visit& visit) {
  bool changed = true;
  while (changed) {
    changed = false;
    for (const std::uint32_t s : outcome.order) {
      for (std::uint32_t e = graph.first_edge[s]; e < graph.first_edge[s + 1]; ++e) {
        if (can_traverse(graph, outcome, allowed, s, e) && visit(s, e)) changed = true;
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
void evaluate_batch(const EventGraph& graph, const Outcome& outcome, const LabelMask& allowed,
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
  iterate_to_fixpoint(graph, outcome, allowed, [&](std::uint32_t s, std::uint32_t e) {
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

// The product of the graph with the statuses of a few orderings. A node is a state and a code with
// one ternary digit per ordering: 0 if neither event occurred, 1 if `before` came first, 2 if
// `after` came first.
class Product {
 public:
  Product(const EventGraph& graph, const Outcome& outcome, const LabelMask& allowed,
          const std::vector<Ordering>& orderings)
      : graph_(graph), outcome_(outcome), allowed_(allowed), orderings_(orderings) {
    SIM_ASSERT(can_build_product(graph, orderings.size()),
               std::string("the product graph is too large"));
    for (std::size_t i = 0; i < orderings.size(); ++i) codes_ *= 3;
  }

  // Searches breadth-first and returns the edges to the first node with stop(state, code).
  template <class Stop>
  std::optional<std::vector<std::uint32_t>> search(const Stop& stop) const {
    SearchTree tree(graph_.state_count() * codes_);
    std::vector<std::uint32_t> frontier;
    for (std::uint32_t s = 0; s < graph_.initial_count; ++s) frontier.push_back(s * codes_);
    for (const std::uint32_t node : frontier) tree.add_root(node);
    for (std::size_t i = 0; i < frontier.size(); ++i) {
      const std::uint32_t node = frontier[i];
      const std::uint32_t s = node / codes_;
      if (stop(s, node % codes_)) return tree.list_edges_to(node);
      for (std::uint32_t e = graph_.first_edge[s]; e < graph_.first_edge[s + 1]; ++e) {
        if (!can_traverse(graph_, outcome_, allowed_, s, e)) continue;
        const std::uint32_t next = graph_.target[e] * codes_ + step(node % codes_, graph_.label[e]);
        if (tree.contains(next)) continue;
        tree.set_parent(next, node, e);
        frontier.push_back(next);
      }
    }
    return std::nullopt;
  }

  bool holds(std::uint32_t code, std::size_t ordering) const {
    for (std::size_t i = 0; i < ordering; ++i) code /= 3;
    return code % 3 == 1;
  }
  bool all_hold(std::uint32_t code) const {
    for (std::size_t i = 0; i < orderings_.size(); ++i) {
      if (!holds(code, i)) return false;
    }
    return true;
  }

 private:
  std::uint32_t step(std::uint32_t code, LabelId label) const {
    std::uint32_t next = code;
    std::uint32_t digit_weight = 1;
    for (const Ordering& ordering : orderings_) {
      if (code / digit_weight % 3 == 0) {
        if (ordering.before == label) next += digit_weight;
        if (ordering.after == label) next += 2 * digit_weight;
      }
      digit_weight *= 3;
    }
    return next;
  }

  const EventGraph& graph_;
  const Outcome& outcome_;
  const LabelMask& allowed_;
  const std::vector<Ordering>& orderings_;
  std::uint32_t codes_ = 1;
};

}  // namespace

std::vector<LabelId> find_unavoidable(const EventGraph& graph, const Outcome& outcome,
                                      const LabelMask& allowed,
                                      const std::vector<std::uint8_t>& targets) {
  std::vector<LabelId> found;
  const std::size_t labels = graph.event_labels.size();
  for (std::size_t base = 0; base < labels; base += kMaskBits) {
    // For each state, the labels that at least one run to it avoids.
    std::vector<std::uint64_t> avoidable(graph.state_count(), 0);
    for (std::uint32_t s = 0; s < graph.initial_count; ++s) avoidable[s] = UINT64_MAX;
    iterate_to_fixpoint(graph, outcome, allowed, [&](std::uint32_t s, std::uint32_t e) {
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
                                               const LabelMask& allowed,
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
    evaluate_batch(graph, outcome, allowed,
                   std::span(all).subspan(at, std::min(kMaskBits, all.size() - at)));
  }
  return all;
}

bool can_build_product(const EventGraph& graph, std::size_t orderings) {
  std::size_t nodes = graph.state_count();
  for (std::size_t i = 0; i < orderings; ++i) nodes *= 3;
  return orderings <= kMaxProductOrderings && nodes <= kMaxProductNodes;
}

std::optional<std::vector<std::uint32_t>> find_run_satisfying(
    const EventGraph& graph, const Outcome& outcome, const LabelMask& allowed,
    const std::vector<std::uint8_t>& targets, const std::vector<Ordering>& orderings) {
  Product product(graph, outcome, allowed, orderings);
  return product.search([&](std::uint32_t state, std::uint32_t code) {
    return targets[state] != 0 && product.all_hold(code);
  });
}

bool groups_are_exact(const EventGraph& graph, const Outcome& outcome, const LabelMask& allowed,
                      const std::vector<std::vector<Ordering>>& groups) {
  std::vector<Ordering> all;
  for (const auto& group : groups) all.insert(all.end(), group.begin(), group.end());
  Product product(graph, outcome, allowed, all);
  const auto predicts_violation = [&](std::uint32_t code) {
    std::size_t at = 0;
    for (const auto& group : groups) {
      bool holds = true;
      for (std::size_t i = 0; i < group.size(); ++i) holds = holds && product.holds(code, at + i);
      if (holds) return true;
      at += group.size();
    }
    return false;
  };
  return !product.search([&](std::uint32_t state, std::uint32_t code) {
    return (outcome.violating[state] != 0 && !predicts_violation(code)) ||
           (outcome.safe[state] != 0 && predicts_violation(code));
  });
}

std::optional<std::vector<Ordering>> find_separating_orderings(
    const EventGraph& graph, const Outcome& outcome, const LabelMask& allowed,
    const std::vector<Ordering>& necessary) {
  std::vector<Ordering> chosen;
  while (true) {
    const auto safe = find_run_satisfying(graph, outcome, allowed, outcome.safe, chosen);
    if (!safe) break;
    if (!can_build_product(graph, chosen.size() + 1)) return std::nullopt;
    const std::vector<std::uint32_t> position = graph.find_first_positions(*safe);
    const auto excludes_run = [&](const Ordering& o) {
      return position[o.before] == kNoGraphIndex ||
             (o.after != kNoLabel && position[o.after] < position[o.before]);
    };
    const auto next = std::find_if(necessary.begin(), necessary.end(), excludes_run);
    if (next == necessary.end()) return std::nullopt;
    chosen.push_back(*next);
  }
  // Remove the orderings that later choices made redundant.
  for (std::size_t i = 0; i < chosen.size();) {
    std::vector<Ordering> fewer = chosen;
    fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(i));
    if (find_run_satisfying(graph, outcome, allowed, outcome.safe, fewer)) {
      ++i;
    } else {
      chosen = fewer;
    }
  }
  return chosen;
}

}  // namespace slotlab::sim
