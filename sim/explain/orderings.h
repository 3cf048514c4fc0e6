// Finds event orderings that separate violating runs from safe ones.
//
// The ordering "e before f" holds in a run if e occurs and f occurs later or never. Only first
// occurrences count. Orderings are evaluated for all runs at once by a dataflow analysis of the
// graph, without enumerating the runs.
#pragma once

#include <optional>
#include <vector>

#include "sim/explain/outcome.h"

namespace slotlab::sim {

struct Ordering {
  LabelId before = kNoLabel;
  LabelId after = kNoLabel;  // If kNoLabel, the ordering only requires `before` to occur.
  auto operator<=>(const Ordering&) const = default;
};

// Returns the sorted labels that occur on every run to a state flagged in `targets`. This
// generalizes dominators from edges to labels: a label on many edges can be unavoidable even though
// none of those edges is.
std::vector<LabelId> find_unavoidable(const EventGraph& graph, const Outcome& outcome,
                                      const std::vector<std::uint8_t>& targets);

struct OrderingResult {
  Ordering ordering;
  bool in_all_violating = false;
  bool in_no_safe = false;
};
// Evaluates each label in `before_labels`, alone and paired with each label in `after_labels`. The
// result is truncated if the budget is exhausted.
std::vector<OrderingResult> evaluate_orderings(const EventGraph& graph, const Outcome& outcome,
                                               const std::vector<LabelId>& before_labels,
                                               const std::vector<LabelId>& after_labels,
                                               const Budget& budget);

// True if the product of the graph with this many orderings is within the size limits.
bool can_build_product(const EventGraph& graph, std::size_t orderings);

// True if the violating runs of the subgraph are exactly those that satisfy all orderings of at
// least one group.
// REQUIRES: can_build_product() for the total number of orderings.
bool groups_are_exact(const EventGraph& graph, const Outcome& outcome,
                      const std::vector<std::vector<Ordering>>& groups);

// Selects a subset of `necessary` whose conjunction holds in no safe run. Each iteration finds a
// safe run that satisfies the subset and adds the first ordering that excludes it. Returns nullopt
// if there is no such subset or the selection exceeds the limits of can_build_product().
std::optional<std::vector<Ordering>> find_separating_orderings(
    const EventGraph& graph, const Outcome& outcome, const std::vector<Ordering>& necessary);

}  // namespace slotlab::sim
