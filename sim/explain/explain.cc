// Many orderings typically describe the same runs. The tightest is reported first: the one with the
// latest `before` event and the earliest `after` event.
#include "sim/explain/explain.h"

#include <queue>
#include <set>
#include <tuple>

#include "sim/base/ranges.h"

namespace slotlab::sim {

namespace {

constexpr std::size_t kMaxOrderingPairs = 200'000;  // Above this, `after` candidates are filtered.
constexpr std::size_t kMaxDecisiveOrderings = 16;   // Limits FaultCase::decisive.
constexpr std::size_t kMaxFaultSets = 100;          // Limits the candidate sets examined.

// Returns the edges of a run from a state in `from` to a state flagged in `targets` with the fewest
// faults, then the fewest steps. Returns nullopt if there is no such run.
std::optional<std::vector<std::uint32_t>> find_cheapest_run(
    const EventGraph& graph, const Outcome& outcome, const std::vector<std::uint32_t>& from,
    const std::vector<std::uint8_t>& targets) {
  using Cost = std::pair<std::uint32_t, std::uint32_t>;  // (faults, steps)
  using QueueEntry = std::tuple<Cost, std::uint32_t>;
  const Cost infinite{kNoGraphIndex, kNoGraphIndex};
  std::vector<Cost> cost(graph.state_count(), infinite);
  SearchTree tree(graph.state_count());
  std::priority_queue<QueueEntry, std::vector<QueueEntry>, std::greater<>> frontier;
  for (const std::uint32_t s : from) {
    cost[s] = {0, 0};
    tree.add_root(s);
    frontier.emplace(cost[s], s);
  }
  while (!frontier.empty()) {
    const auto [current_cost, s] = frontier.top();
    frontier.pop();
    if (current_cost != cost[s]) continue;
    if (targets[s] != 0) return tree.list_edges_to(s);
    for (std::uint32_t e = graph.first_edge[s]; e < graph.first_edge[s + 1]; ++e) {
      if (!can_traverse(graph, outcome, s, e)) continue;
      const Cost next{current_cost.first + graph.fault[graph.label[e]], current_cost.second + 1};
      const std::uint32_t to = graph.target[e];
      if (!(next < cost[to])) continue;
      cost[to] = next;
      tree.set_parent(to, s, e);
      frontier.emplace(next, to);
    }
  }
  return std::nullopt;
}

// Explains the violations for one fault set. It first considers only the events up to the point of
// no return. If those do not separate violating runs from safe ones, it considers complete runs.
class CaseExplainer {
 public:
  CaseExplainer(const EventGraph& graph, const ExplainOptions& options, std::vector<LabelId> faults,
                Outcome outcome)
      : graph_(graph),
        options_(options),
        complete_(std::move(outcome)),
        truncated_(truncate_at_no_return(complete_)) {
    result_.faults = std::move(faults);
  }

  FaultCase explain() {
    if (!complete_.any_safe) {
      result_.exact = true;
      return std::move(result_);
    }
    violating_position_ = graph_.find_first_positions(find_cheapest(complete_.violating));
    const std::vector<std::uint32_t> to_no_return = find_cheapest(truncated_.violating);
    for (std::uint32_t i = 0; i < to_no_return.size(); ++i) {
      // Use the position in the run to the point of no return if that is earlier.
      std::uint32_t& position = violating_position_[graph_.label[to_no_return[i]]];
      position = std::min(position, i);
    }
    safe_position_ = graph_.find_first_positions(find_cheapest(complete_.safe));
    const Candidates causes = find_candidates(truncated_);
    if (try_separate(truncated_, causes, kPreferredMaxOrderings)) {
      add_fault_window(causes);
      return std::move(result_);
    }
    Candidates all = find_candidates(complete_);
    // Among the events after the point of no return, the earliest is closest to the cause.
    std::ranges::stable_sort(all.decisive, {}, [&](const Ordering& o) {
      return std::pair(o.after != kNoLabel, violating_position_[o.before]);
    });
    if (!try_separate(complete_, all, 1) && !try_separate(truncated_, causes, SIZE_MAX) &&
        !try_separate(complete_, all, SIZE_MAX)) {
      add_necessary_orderings(causes);
    }
    add_fault_window(causes);
    return std::move(result_);
  }

 private:
  static constexpr std::size_t kPreferredMaxOrderings = 3;

  struct Candidates {
    std::vector<Ordering> necessary;  // Hold in every violating run; tightest first.
    std::vector<Ordering> decisive;   // The subset that holds in no safe run.
  };

  std::vector<std::uint32_t> find_cheapest(const std::vector<std::uint8_t>& targets) const {
    std::vector<std::uint32_t> initial(graph_.initial_count);
    for (std::uint32_t s = 0; s < graph_.initial_count; ++s) initial[s] = s;
    return find_cheapest_run(graph_, complete_, initial, targets).value();
  }

  // Prefers, in this order: an ordering that involves a fault of the set; a `before` event late in
  // the violating run; no `after` event; an `after` event early in the safe run.
  void sort_by_tightness(std::vector<Ordering>& orderings) const {
    std::ranges::sort(orderings, {}, [&](const Ordering& o) {
      const bool alone = o.after == kNoLabel;
      const bool involved = contains(result_.faults, o.before) || contains(result_.faults, o.after);
      return std::tuple(!involved, kNoGraphIndex - violating_position_[o.before], !alone,
                        alone ? 0 : safe_position_[o.after], o.before, o.after);
    });
  }

  Candidates find_candidates(const Outcome& outcome) const {
    const std::vector<LabelId> before_labels = find_unavoidable(graph_, outcome, outcome.violating);
    const std::vector<LabelId> in_all_safe = find_unavoidable(graph_, outcome, outcome.safe);
    const bool try_all_pairs =
        before_labels.size() * graph_.event_labels.size() <= kMaxOrderingPairs;
    std::vector<LabelId> after_labels;
    for (LabelId label = 0; label < graph_.event_labels.size(); ++label) {
      const bool is_relevant = std::ranges::binary_search(before_labels, label) ||
                               std::ranges::binary_search(in_all_safe, label) ||
                               graph_.fault[label] != 0 || safe_position_[label] != kNoGraphIndex;
      if (outcome.allowed[label] && (try_all_pairs || is_relevant)) after_labels.push_back(label);
    }
    Candidates candidates;
    for (const OrderingResult& evaluated :
         evaluate_orderings(graph_, outcome, before_labels, after_labels, options_.budget)) {
      if (!evaluated.in_all_violating) continue;
      candidates.necessary.push_back(evaluated.ordering);
      if (evaluated.in_no_safe) candidates.decisive.push_back(evaluated.ordering);
    }
    sort_by_tightness(candidates.necessary);
    sort_by_tightness(candidates.decisive);
    return candidates;
  }

  // If at most `max_orderings` orderings separate violating runs from safe ones, stores them in the
  // result and returns true.
  bool try_separate(const Outcome& outcome, const Candidates& candidates,
                    std::size_t max_orderings) {
    if (!candidates.decisive.empty()) {
      result_.decisive = candidates.decisive;
      if (result_.decisive.size() > kMaxDecisiveOrderings)
        result_.decisive.resize(kMaxDecisiveOrderings);
      result_.orderings = {result_.decisive.front()};
      result_.exact = true;
      return true;
    }
    if (max_orderings < 2) return false;
    auto found = find_separating_orderings(graph_, outcome, candidates.necessary);
    if (!found || found->size() > max_orderings) return false;
    result_.orderings = std::move(*found);
    result_.exact = true;
    std::ranges::sort(result_.orderings, {}, [&](const Ordering& o) {
      return std::pair(violating_position_[o.before], o);
    });
    return true;
  }

  // Fallback if no exact separation was found. Reports the tightest necessary orderings, one per
  // `before` event, and omits those that follow from a reported one by transitivity.
  void add_necessary_orderings(const Candidates& candidates) {
    const std::set<Ordering> necessary(candidates.necessary.begin(), candidates.necessary.end());
    for (const Ordering& ordering : candidates.necessary) {
      const auto implies = [&](const Ordering& reported) {
        return reported.before == ordering.before ||
               (reported.after == ordering.after &&
                necessary.contains({ordering.before, reported.before}));
      };
      if (std::ranges::none_of(result_.orderings, implies)) result_.orderings.push_back(ordering);
      if (result_.orderings.size() == kPreferredMaxOrderings) return;
    }
  }

  // For each fault, adds the tightest bounds on its position that hold in every violating run.
  void add_fault_window(const Candidates& candidates) {
    for (const LabelId fault : result_.faults) {
      const auto add_first = [&](auto matches) {
        const Ordering* first = find_first_if(candidates.necessary, matches);
        if (first && !contains(result_.orderings, *first)) result_.fault_window.push_back(*first);
      };
      add_first([&](const Ordering& o) { return o.after == fault; });
      add_first([&](const Ordering& o) {
        return o.before == fault && o.after != kNoLabel && safe_position_[o.after] != kNoGraphIndex;
      });
    }
  }

  const EventGraph& graph_;
  const ExplainOptions& options_;
  const Outcome complete_, truncated_;
  FaultCase result_;
  std::vector<std::uint32_t> violating_position_, safe_position_;  // Indexed by label.
};

// Adds a case for each minimal fault set that allows a violation, in order of size. Returns false
// if a limit ended the enumeration.
bool add_fault_cases(const EventGraph& graph, const ExplainOptions& options,
                     std::vector<FaultCase>& cases) {
  std::size_t tried = 0;
  std::queue<std::vector<LabelId>> sets;
  sets.emplace();  // no faults
  for (; !sets.empty(); sets.pop()) {
    const std::vector<LabelId> set = sets.front();
    const auto is_subset = [&](const FaultCase& known) {
      return std::ranges::includes(set, known.faults);
    };
    if (std::ranges::any_of(cases, is_subset)) continue;
    if (tried++ == kMaxFaultSets || options.budget.exhausted()) return false;
    Outcome outcome =
        compute_outcome(graph, options.property, options.violation_kind, allow_faults(graph, set));
    if (outcome.any_violating) {
      cases.push_back(CaseExplainer(graph, options, set, std::move(outcome)).explain());
      if (options.budget.exhausted()) return false;  // the case may have been truncated
      continue;
    }
    for (LabelId label = set.empty() ? 0 : set.back() + 1; label < graph.fault.size(); ++label) {
      if (graph.fault[label] == 0) continue;
      sets.push(set);
      sets.back().push_back(label);
    }
  }
  return true;
}

std::vector<std::uint32_t> path_states(const EventGraph& graph,
                                       const std::vector<std::uint32_t>& run) {
  std::vector<std::uint32_t> states = {0};
  for (const std::uint32_t edge : run) states.push_back(graph.target[edge]);
  return states;
}

// Extends the given run, if any, past the point of no return to a state in which P is false.
void find_run(const EventGraph& graph, const ExplainOptions& options, const Outcome& outcome,
              Explanation& explanation) {
  if (options.run) {
    explanation.run = *options.run;
    explanation.given_length = explanation.run.size();
  }
  std::vector<std::uint32_t> states = path_states(graph, explanation.run);
  const auto is_inevitable = [&](std::uint32_t s) { return outcome.must_violate[s] != 0; };
  auto first_inevitable = std::ranges::find_if(states, is_inevitable);
  if (first_inevitable == states.end()) {
    auto rest = find_cheapest_run(graph, outcome, {states.back()}, outcome.must_violate);
    if (!rest) rest = find_cheapest_run(graph, outcome, {states.back()}, outcome.violating);
    if (rest) append_range(explanation.run, *rest);
    states = path_states(graph, explanation.run);
    first_inevitable = std::ranges::find_if(states, is_inevitable);
  }
  explanation.is_final = first_inevitable != states.end();
  if (!explanation.is_final) --first_inevitable;
  explanation.point_of_no_return = static_cast<std::size_t>(first_inevitable - states.begin());
  const auto violates = [&](std::uint32_t s) { return !graph.holds(s, options.property); };
  if (explanation.is_final && std::none_of(first_inevitable, states.end(), violates)) {
    std::vector<std::uint8_t> violating(graph.state_count());
    for (std::uint32_t s = 0; s < graph.state_count(); ++s) violating[s] = violates(s) ? 1 : 0;
    if (const auto rest = find_cheapest_run(graph, outcome, {states.back()}, violating)) {
      append_range(explanation.run, *rest);
    }
    states = path_states(graph, explanation.run);
  }
  explanation.first_violation = find_index(states, true, violates);
}

void find_safe_run(const EventGraph& graph, const Outcome& outcome, Explanation& explanation) {
  if (explanation.point_of_no_return == 0) return;
  std::vector<std::uint32_t> prefix = explanation.run;
  prefix.resize(explanation.point_of_no_return - 1);
  const std::uint32_t from = path_states(graph, prefix).back();
  const auto rest = find_cheapest_run(graph, outcome, {from}, outcome.safe);
  if (!rest) return;
  explanation.safe_run = prefix;
  append_range(*explanation.safe_run, *rest);
}

void check_combined_cases(const EventGraph& graph, const Outcome& complete,
                          Explanation& explanation) {
  std::vector<std::vector<Ordering>> groups;
  std::size_t count = 0;
  for (const FaultCase& fault_case : explanation.cases) {
    // A case without orderings would match every run, including those without its faults.
    if (!fault_case.exact || fault_case.orderings.empty()) return;
    groups.push_back(fault_case.orderings);
    append_range(groups.back(), fault_case.fault_window);
    count += groups.back().size();
  }
  if (!can_build_product(graph, count)) {
    groups = map_to_vector(explanation.cases, &FaultCase::orderings);
    for (const FaultCase& fault_case : explanation.cases) count -= fault_case.fault_window.size();
  }
  if (!can_build_product(graph, count)) return;
  explanation.exact = groups_are_exact(graph, truncate_at_no_return(complete), groups) ||
                      groups_are_exact(graph, complete, groups);
}

}  // namespace

std::optional<Explanation> explain(const EventGraph& graph, const ExplainOptions& options) {
  const LabelMask all = allow_all(graph);
  const Outcome outcome = compute_outcome(graph, options.property, options.violation_kind, all);
  if (!outcome.any_violating) return std::nullopt;
  Explanation explanation;
  explanation.violation_kind = options.violation_kind;
  find_run(graph, options, outcome, explanation);
  find_safe_run(graph, outcome, explanation);
  const Outcome truncated = truncate_at_no_return(outcome);
  explanation.unavoidable = find_unavoidable(graph, truncated, truncated.violating);
  const std::vector<std::uint32_t> position = graph.find_first_positions(explanation.run);
  std::ranges::sort(explanation.unavoidable, {},
                    [&](LabelId label) { return std::pair(position[label], label); });
  explanation.cases_complete = add_fault_cases(graph, options, explanation.cases);
  check_combined_cases(graph, outcome, explanation);
  return explanation;
}

}  // namespace slotlab::sim
