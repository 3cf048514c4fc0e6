#include "tools/analysis/check/procedure_stop.h"

#include <algorithm>

#include "models/properties/names.h"
#include "models/properties/view.h"
#include "sim/base/printable.h"
#include "sim/drive/run.h"
#include "tools/analysis/judge/procedure_goals.h"

namespace slotlab {
namespace {

// Describes how the run that a search has kept for a property ends, if there is one.
// REQUIRES: an operator is then not done.
std::optional<ProcedureStop> describe_stop(const std::optional<KeptRun>& kept) {
  if (!kept) return std::nullopt;
  const sim::Run& run = kept->run();
  const CheckTarget& target = *kept->found->target;
  sim::World world(target.system);
  sim::execute_actions(world, run.actions);
  // Of the unfinished operators, prefer one with an error, and then one that runs the user's steps
  // instead of those of a tool such as redis-cli.
  const auto rank = [&](sim::ActorId id) {
    const oper::Operator& each = properties::get_operator(world, id);
    return std::tuple(!each.is_done(), each.is_refused(), !each.config().tool);
  };
  const auto& op =
      properties::get_operator(world, std::ranges::max(target.roles->operators, {}, rank));
  const std::size_t finished_steps = op.phase();
  const sim::Property no_open_slots =
      properties::make_property(properties::kNoOpenSlots, sim::Modality::always, target.roles);
  // Messages that are still in flight can close the slot, such as those to a replica.
  Continuation rest(target);
  for (const sim::Action action : run.actions) rest.take(action);
  rest.finish(/*is_fair_only=*/true, [](sim::Action) {});
  std::optional<properties::Violation> open_slot;
  rest.visit([&](const sim::SystemView& end) {
    open_slot = properties::find_violation(no_open_slots, end);
  });
  return ProcedureStop{.step = op.config().tool ? "" : op.plan().at(finished_steps).label.value,
                       .reply = printable(op.format_error()),
                       .open_slot = open_slot,
                       .needs_fault = count_faults(run) > 0,
                       .needs_delay = kept->min_delays > 0};
}

// Returns a run without faults in which an operator never terminates, not even with an error.
std::optional<ProcedureStop> find_endless_wait(const Evidence& termination) {
  // An operator that finishes in no run without a fault is meant to wait for one.
  if (!termination.properties[kSometimesDone].kept) return std::nullopt;
  std::optional<ProcedureStop> stop = describe_stop(termination.properties[kAlwaysTerminates].kept);
  if (!stop || !stop->reply.empty()) return std::nullopt;  // An error is reported as a refusal.
  stop->is_endless = true;
  return stop;
}

// An endless wait comes first, since it changes the answer. The others go by how likely they are.
std::optional<ProcedureStop> select_stop(const Evidence& main, const Evidence& termination) {
  const auto refusal = describe_stop(main.goals[kRefusedGoal].kept);
  if (termination.properties.empty()) return refusal;
  if (const auto endless = find_endless_wait(termination)) return endless;
  if (refusal && !refusal->needs_fault && !refusal->needs_delay) return refusal;
  const auto unfinished = describe_stop(termination.properties[kAlwaysDone].kept);
  return unfinished ? unfinished : refusal;
}

}  // namespace

std::optional<ProcedureStop> find_procedure_stop(const Evidence& main,
                                                 const Evidence& termination) {
  if (main.goals.empty()) return std::nullopt;  // no operator, or other properties
  std::optional<ProcedureStop> stop = select_stop(main, termination);
  if (stop && !stop->is_endless) stop->is_in_every_run = is_never_done(main);
  return stop;
}

bool is_never_done(const Evidence& main) {
  return !main.goals.empty() && main.has_level(0) && !main.goals[kDoneGoal].kept;
}

std::string describe_procedure_gap(const Evidence& main, const std::optional<ProcedureStop>& stop) {
  if (main.goals.empty()) return {};
  if (stop && stop->is_endless)
    return "a run that never ends cannot be judged; limit the step's 'retries'";
  const JobResult& first = *main.results.front();
  if (main.goals[kDoneGoal].kept) {
    for (const PropertyEvidence& effect : std::span(main.goals).subspan(kFirstEffectGoal)) {
      if (!effect.kept) return effect.name;  // "step 2 (...) joins the nodes in no run"
    }
    if (first.search.has_unchecked_effects)
      return "in a run without faults and delays, too many steps have no effect";
  }
  // The default properties do not track a key that an operator's step writes, and miss its loss.
  return describe_untracked_write(*first.target->scenario);
}

}  // namespace slotlab
