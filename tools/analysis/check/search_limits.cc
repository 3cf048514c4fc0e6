// Lists the limits within which the verdicts of a check are valid. A bystander is a node that no
// step or fault involves. The search leaves out ("prunes") most of them.
#include <fmt/format.h>

#include "models/scenario/budgets.h"
#include "sim/base/quantities.h"
#include "tools/analysis/check/search.h"
#include "tools/analysis/check/stages.h"

namespace slotlab {
namespace {

// Whether the search has shown that the verdicts do not depend on `assumption`: it has tried all
// orders of the epochs or IDs, or no run has reached a limit such as "at most 2 elections".
bool is_needless_assumption(const scenario::Assumption& assumption, const CheckResult& result) {
  if (assumption.name == "initial-order") return result.varies_epochs;
  if (assumption.name == "node-ids") return result.varies_ids;
  return std::ranges::any_of(result.search.bounds, [&](const sim::Bound& bound) {
    const std::optional<scenario::Assumption> limit = scenario::describe_budget(bound.budget);
    return limit && limit->name == assumption.name && !bound.hit;
  });
}

// Returns the scenario's assumptions that still matter, followed by those that the search has made.
std::vector<scenario::Assumption> select_assumptions(const CheckTarget& target,
                                                     const CheckResult& result) {
  if (target.is_textbook()) return {};
  std::vector<scenario::Assumption> list = target.after_pruning().assumptions;
  append_range(list, result.assumptions);
  std::erase_if(list, [&](const auto& each) { return is_needless_assumption(each, result); });
  if (target.system->link_count() > 0 && !result.search.bounds.empty()) {
    const sim::Bound& link_capacity = result.search.bounds.back();  // sim::System lists it last.
    if (link_capacity.hit) list.push_back({"link-capacity", "at most " + link_capacity.name});
  }
  if (!result.unreached_step.empty()) list.push_back({"unreached-steps", result.unreached_step});
  const auto is_bounded_non_invariant = [](const sim::PropertyResult& property) {
    return property.verdict == sim::Verdict::bounded && property.modality != sim::Modality::always;
  };
  if (std::ranges::any_of(result.search.properties, is_bounded_non_invariant)) {
    list.push_back(
        {"bounded-liveness", "liveness checked on a sample of the fair continuations of each run"});
  }
  if (target.pruned) list.push_back({"pruned-nodes", "pruned: " + target.pruned_description});
  // A bounded search does not delay the gossip of the bystanders that remain after pruning.
  if (result.bounded && !result.search.complete &&
      !make_bounded_model(target.after_pruning()).bystanders.empty()) {
    list.push_back({"bystanders", "routine gossip with uninvolved nodes is on time"});
  }
  return list;
}

}  // namespace

void add_search_limits(const CheckTarget& target, const SearchOptions& options,
                       CheckResult& result) {
  result.assumptions = select_assumptions(target, result);
  // The limits of the command line restrict the search too, and follow the scenario's bounds.
  const auto add = [&](const std::string& name, sim::StopCause reason) {
    result.search.bounds.push_back({.name = name, .hit = result.search.stopped_by == reason});
  };
  if (options.max_depth) add(fmt::format("depth {}", *options.max_depth), sim::StopCause::depth);
  if (options.max_states || result.search.stopped_by == sim::StopCause::states) {
    add(format_count(choose_max_states(target, options), "state"), sim::StopCause::states);
  }
  const sim::Budget& budget = options.budget;
  if (budget.max_memory_bytes != 0)
    add(format_bytes(budget.max_memory_bytes) + " of memory", sim::StopCause::memory);
  if (budget.max_seconds > 0) add(fmt::format("{:g} s", budget.max_seconds), sim::StopCause::time);
}

}  // namespace slotlab
