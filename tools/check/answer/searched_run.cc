#include "tools/check/answer/searched_run.h"

#include <fmt/format.h>

#include "sim/base/text.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/work_budget.h"

namespace slotlab {
namespace {

// Returns the config epochs and node IDs with which `run` starts, as in "config epochs B 1, A 2;
// node IDs A1 < B", or "" if `target` states them all. Lists only the IDs that nodes compare during
// the run, or while the cluster settles after it.
std::string describe_order(const CheckTarget& target, const SearchedRun& origin) {
  const scenario::Scenario& scenario = *origin.target->scenario;
  const auto name = [&](std::size_t node) { return scenario.nodes[node].name.value; };
  std::vector<std::string> epochs, ids, parts;
  for (const std::size_t i : sort_masters(scenario, origin.order.epochs))
    epochs.push_back(fmt::format("{} {}", name(i), origin.order.epochs[i]));
  if (has_open_epochs(*target.scenario)) parts.push_back("config epochs " + join(epochs, ", "));
  if (origin.order.current_epoch)
    parts.push_back(fmt::format("current epoch {}", *origin.order.current_epoch));
  if (origin.order.fixed_pairs.empty()) return join(parts, "; ");
  const CheckTarget fresh = make_ordered_target(*origin.target, origin.order);
  Continuation replay(fresh);
  for (const sim::Action action : origin.result.run->actions) replay.take(action);
  replay.finish(/*is_fair_only=*/false, [](sim::Action) {});
  for (const IdPair pair : list_compared_ids(fresh, origin.order))
    ids.push_back(name(pair.smaller) + " < " + name(pair.greater));
  if (!ids.empty()) parts.push_back("node IDs " + join(ids, ", "));
  return join(parts, "; ");
}

}  // namespace

void explain_example(const CheckTarget& asked, const sim::Budget& budget, bool tells,
                     Example& example) {
  SearchedRun& run = *example.searched;
  const CheckTarget& target = *run.target;
  if (target.is_textbook()) return;
  const bool is_failure = example.finding.is_failure, is_witness = is_goal(run.result);
  // Shrinking would remove the delays that only add permitted damage to a failure.
  if (is_failure && !is_witness && !example.is_side_risk)
    example.finding =
        shrink_and_summarize(target, run.property, budget.scale_time(kSearchShare), run.result);
  const auto tell = [&] {
    sim::PropertyResult result = run.result;
    const std::optional<Finding> told =
        is_witness ? explain_witness(target, run.property, *result.run)
                   : explain_counterexample(target, run.property, budget, result);
    if (told) std::tie(example.finding, run.result) = std::tie(*told, result);
  };
  if (tells) sim::finish_within(budget, tell);
  example.finding.is_failure = is_failure;
  if (!is_witness) example.finding.violation.report_as(run.result.name);
  // A stopped search can do without this replay.
  sim::run_within(budget, [&] { run.order_text = describe_order(asked, run); });
}

void report_by_damage(Example& example) {
  sim::PropertyResult& result = example.searched->result;
  properties::Violation& violation = example.finding.violation;
  if (result.severity == sim::Severity::transient) return;
  const auto is_its_property = [&](const sim::Property& each) {
    return properties::is_built_in(each, violation.detected_by()) && !is_goal(each);
  };
  const auto* const own = find_first_if(example.searched->target->properties, is_its_property);
  violation.report_as(own ? own->name : std::string(violation.detected_by()));
  result.name = violation.property;
  result.explanation = example.finding.headline;
  result.depth = static_cast<std::uint32_t>(result.run->stem().size());
}

Timeline make_example_timeline(const Example& example) {
  const CheckTarget& target = *example.searched->target;
  const sim::PropertyResult& result = example.searched->result;
  if (target.is_textbook()) return make_timeline(*target.full_space(), *result.run);
  Timeline timeline = make_timeline(target.system, *result.run);
  // A report hides routine events such as gossip, but not the event that violates the property.
  // Events count from 1. A cycle has no such event, hence 0.
  mark_routine_events(target, timeline.cycle_start ? 0 : result.depth.value_or(0), timeline);
  return timeline;
}

sim::Trace make_searched_trace(const Example& example) {
  const SearchedRun& run = *example.searched;
  const CheckTarget& target = *run.target;
  if (!example.finding.is_failure) return make_whole_trace(target, run.property, *run.result.run);
  const bool is_exhaustive = run.result.found_by == sim::SearchStage::exhaustive;
  sim::Trace trace =
      make_trace(target, is_exhaustive ? "exhaustive" : "bounded", make_example_timeline(example));
  if (!is_goal(run.result)) trace.property = name_property(target, run.property);
  return trace;
}

sim::Trace make_whole_trace(const CheckTarget& target, std::size_t property, const sim::Run& run) {
  const Classification whole = Classifier(target).evaluate(property, run);
  return make_fitting_trace(target, make_prefix(whole.actions, count_told_events(whole)));
}

sim::Trace make_fitting_trace(const CheckTarget& target, sim::Run run) {
  while (!fits_scenario(target, run)) run.actions.resize(run.actions.size() * 15 / 16);
  return make_trace(target, "replay", make_timeline(target.system, run));
}

}  // namespace slotlab
