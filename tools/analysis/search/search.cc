// Runs the search, and makes its runs ready for a report. Each run belongs to a copy of the target
// with the initial config epochs and node IDs that it needs; see find_run_target().
#include "tools/analysis/search/search.h"

#include <fmt/format.h>

#include "models/scenario/budgets.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "tools/analysis/search/engines.h"
#include "tools/analysis/search/run_verdicts.h"
#include "tools/analysis/search/stages.h"
#include "tools/analysis/search/violation.h"

namespace slotlab {
namespace {

std::optional<Timeline> make_property_timeline(const CheckTarget& target,
                                               const sim::PropertyResult& property) {
  if (!property.run) return std::nullopt;
  if (target.is_textbook()) return make_timeline(*target.full_space(), *property.run);
  Timeline timeline = make_timeline(target.system, *property.run);
  // A report hides routine events such as gossip, but not the event that violates the property.
  // Events count from 1. A cycle has no such event, hence 0.
  const std::size_t deciding_event = timeline.cycle_start ? 0 : property.depth.value_or(0);
  mark_routine_events(target, deciding_event, timeline);
  return timeline;
}

SearchResult run_search(const CheckTarget& target, const SearchOptions& options,
                        const AnalysisContext& context) {
  if (!target.is_textbook()) return search_in_stages(target, options, context);
  if (options.max_delays) {
    throw InputError(
        fmt::format("the textbook model '{}' is always searched exhaustively; omit the delay bound",
                    target.name));
  }
  return search(target, ExhaustiveSearch{make_exhaustive_options(target, options, context)});
}

// Shrinks the runs, and adds their outcomes and timelines.
void prepare_runs(const CheckTarget& target, std::optional<sim::Severity> fail_on,
                  const sim::Budget& budget, SearchResult& result) {
  if (fail_on || has_default_checks(target))
    tolerate_mild_violations(target, fail_on.value_or(sim::Severity::permanent), result);
  shrink_counterexamples(target, budget.scale_time(kSearchShare), result);
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    result.timelines.push_back(
        make_property_timeline(find_run_target(target, result, i), result.search.properties[i]));
  }
}

// The search has ended at the reported failure, or has tolerated a milder one. So a property
// without a counterexample can still be false in the reported run.
void note_other_violations(const CheckTarget& target, SearchResult& result) {
  const std::optional<std::size_t> shown = find_reported_property(result);
  for (std::size_t i = 0; shown && i < target.properties.size(); ++i) {
    sim::PropertyResult& property = result.search.properties[i];
    if (property.run || !has_default_checks(target)) continue;
    const RunVerdict verdict = evaluate_property(find_run_target(target, result, *shown), i,
                                                 *result.search.properties[*shown].run);
    if (verdict.violated) {
      property.verdict = sim::Verdict::inconclusive;
      property.explanation = "violated in the reported run too: " + verdict.explanation;
    } else if (property.verdict == sim::Verdict::inconclusive && property.explanation.empty()) {
      property.explanation = "the search has ended at the first failure";
    }
  }
}

SearchResult make_undecided_result(const CheckTarget& target, const std::string& reason) {
  SearchResult result;
  for (std::size_t i = 0; i < target.space->property_count(); ++i) {
    result.gaps.push_back(reason);
    result.search.properties.push_back({.name = target.space->property_name(i),
                                        .modality = target.space->property_modality(i),
                                        .verdict = sim::Verdict::inconclusive,
                                        .explanation = reason});
  }
  result.timelines.resize(result.gaps.size());
  result.violations.resize(result.gaps.size());
  return result;
}

// Returns a result without verdicts, since the runs in `found` could not be replayed in time.
SearchResult make_stopped_result(const CheckTarget& target, sim::ExploreResult found,
                                 sim::StopCause cause) {
  SearchResult result = make_undecided_result(target, format_stop_cause(cause));
  for (const auto& each : std::exchange(found.properties, result.search.properties)) {
    if (each.severity == sim::Severity::permanent) result.unconfirmed_property = each.name;
  }
  result.search = std::move(found);
  result.search.stopped_by = cause;
  result.search.complete = false;
  return result;
}

// With only some of the slots or keys, a search that has found no run proves nothing.
sim::PropertyResult withdraw_proof(const CheckTarget& target, sim::PropertyResult property) {
  if (target.kept_slots.empty() || property.run) return property;
  if (property.verdict == sim::Verdict::violated)  // an unreachable goal
    return withdraw_verdict(property, "not reached with " + target.kept_slots);
  if (property.verdict != sim::Verdict::holds) return property;
  property.verdict = sim::Verdict::bounded;
  property.explanation = "no failure with " + target.kept_slots;
  return property;
}

// Whether the search has shown that the verdicts do not depend on `assumption`: it has tried all
// orders of the epochs or IDs, or no run has reached a limit such as "at most 2 elections".
bool is_needless_assumption(const scenario::Assumption& assumption, const SearchResult& result) {
  if (assumption.name == "initial-order") return result.varies_epochs;
  if (assumption.name == "node-ids") return result.varies_ids;
  return std::ranges::any_of(result.search.bounds, [&](const sim::Bound& bound) {
    const std::optional<scenario::Assumption> limit = scenario::describe_budget(bound.budget);
    return limit && limit->name == assumption.name && !bound.hit;
  });
}

// Returns the scenario's assumptions that still matter, followed by those that the search has made.
std::vector<scenario::Assumption> select_assumptions(const CheckTarget& target,
                                                     const SearchResult& result) {
  if (target.is_textbook() || !target.obstacle.empty()) return {};
  std::vector<scenario::Assumption> list = target.assumptions;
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
  if (!target.kept_nodes.empty()) list.push_back({"pruned-nodes", target.kept_nodes});
  if (!target.kept_slots.empty())
    list.push_back({"reduced-slots", "the search keeps " + target.kept_slots});
  // A bounded search does not delay the gossip of the bystanders that remain after pruning.
  if (!result.bounded || result.search.complete) return list;
  const sim::BoundedModel model = make_bounded_model(target);
  if (!model.bystanders.empty())
    list.push_back({"bystanders", "routine gossip with uninvolved nodes is on time"});
  if (!list_bystander_faults(model).empty() && result.completed_delays() > 0u) {
    const auto& rules = target.system->spec().faults;
    const bool has_several = rules.size() > 1 || rules.front().max_count > 1;
    list.push_back(
        {"bystander-faults",
         fmt::format(
             "no delay in a run in which {}the operator acts during the failover of an uninvolved "
             "node",
             has_several ? "an uninvolved node has one of several faults, or in which " : "")});
  }
  return list;
}

void add_search_limits(const CheckTarget& target, const SearchOptions& options,
                       SearchResult& result) {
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

}  // namespace

SearchResult search_target(const CheckTarget& target, const SearchOptions& options,
                           const AnalysisContext& context) {
  // Under MPI, only the search has limits, because the ranks would reach others at different
  // points, and then report different runs.
  const sim::Budget budget = context.communicator ? sim::Budget{} : options.budget;
  SearchResult result = make_undecided_result(target, target.obstacle);
  const auto stop = sim::finish_within(budget, [&] {
    if (!target.obstacle.empty()) return;
    result = run_search(target, options, context);
    prepare_runs(target, options.fail_on, budget, result);
  });
  if (stop) result = make_stopped_result(target, result.search, *stop);
  for (sim::PropertyResult& each : result.search.properties) each = withdraw_proof(target, each);
  add_search_limits(target, options, result);
  if (target.scenario) {
    result.scope.masters = target.whole().master_names().size();
    result.scope.kept_masters = target.scenario->master_names().size();
  }
  result.scope.kept_slots = target.kept_slots;
  result.scope.kept_nodes = target.kept_nodes;
  draw_conclusions(target, result);
  note_other_violations(target, result);
  return result;
}

const CheckTarget& find_run_target(const CheckTarget& target, const SearchResult& result,
                                   std::size_t property) {
  return result.origins.empty() ? target : *result.origins.at(property).target;
}

}  // namespace slotlab
