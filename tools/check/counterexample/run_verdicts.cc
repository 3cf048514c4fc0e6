#include "tools/check/counterexample/run_verdicts.h"

#include <algorithm>
#include <functional>

#include "sim/search/run_path.h"
#include "sim/system/world.h"
#include "tools/check/counterexample/classifier.h"

namespace slotlab {
namespace {

// Records whether P `holds` in the state after `events` events. explain() describes that state.
void observe_run_state(const sim::Run& run, std::size_t events, bool holds,
                       const std::function<std::string()>& explain, RunVerdict& verdict) {
  using enum sim::Modality;
  verdict.holds_at_end = holds;
  if (verdict.modality == eventually_always && !holds) {
    verdict.explanation = explain();
    verdict.violated = events >= run.cycle_start;
  }
  const bool decides =
      (verdict.modality == always && !holds) || (verdict.modality == sometimes && holds);
  if (decides && !verdict.event) {
    verdict.event = events;
    verdict.explanation = explain();
    verdict.violated = verdict.modality == always;
  }
}

}  // namespace

std::string describe_inexact(const sim::Property& property, const sim::World& world) {
  for (std::uint8_t i = 0; property.describe_approximation && i < world.system().actor_count();
       ++i) {
    std::string reason = property.describe_approximation(world.actor(sim::ActorId{i}));
    if (!reason.empty()) return reason;
  }
  return {};
}

std::vector<RunVerdict> evaluate_run(const sim::Space& space, const sim::Run& run) {
  const auto states = sim::states_along(space, run);
  std::vector<RunVerdict> verdicts;
  for (std::size_t p = 0; p < space.property_count(); ++p) {
    verdicts.push_back({.name = space.property_name(p), .modality = space.property_modality(p)});
    for (std::size_t i = 0; i < states.size(); ++i) {
      const bool holds = (space.check(states[i]) >> p & 1) != 0;  // one bit per property
      observe_run_state(run, i, holds, [&] { return space.explain(p, states[i]); }, verdicts[p]);
    }
  }
  return verdicts;
}

RunVerdict evaluate_property(const CheckTarget& target, std::size_t index, const sim::Run& run) {
  RunVerdict verdict{.name = name_property(target, index), .modality = sim::Modality::always};
  if (index == kNoProperty) {
    const Classification end = Classifier(target).evaluate(index, run);
    verdict.violated = end.is_violation && end.first_violation <= run.actions.size();
    if (verdict.violated)
      std::tie(verdict.event, verdict.explanation) = std::pair(end.onset, format_with_excuse(end));
    return verdict;
  }
  const sim::Property& property = target.properties[index];
  verdict.modality = property.modality;
  sim::World world(target.system);
  const auto explain = [&] { return property.explain ? property.explain(world) : ""; };
  for (std::size_t events = 0; events <= run.actions.size(); ++events) {
    if (events > 0) world.take(run.actions[events - 1], sim::TraceLevel::none);
    observe_run_state(run, events, property.holds(world), explain, verdict);
    if (verdict.unknown.empty()) verdict.unknown = describe_inexact(property, world);
  }
  if (verdict.event) verdict.unknown.clear();
  return verdict;
}

bool any_violated(const std::vector<RunVerdict>& verdicts) {
  return std::ranges::any_of(verdicts, &RunVerdict::violated);
}

}  // namespace slotlab
