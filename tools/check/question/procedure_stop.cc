#include "tools/check/question/procedure_stop.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/client/client.h"
#include "models/properties/names.h"
#include "models/properties/view.h"
#include "sim/base/printable.h"
#include "sim/drive/run.h"
#include "tools/check/counterexample/procedure_goals.h"
#include "tools/check/counterexample/recovery.h"
#include "tools/check/explanation/model_history.h"

namespace slotlab {
namespace {

// Returns why the node that `step` polls no longer lists the migration that it asks for, if the run
// shows that: its new role, and the loss of the record.
std::vector<protocol::Reason> explain_missing_migration(const CheckTarget& target,
                                                        const sim::Run& run,
                                                        const oper::PlanStep& step) {
  using protocol::Effect;
  if (!step.until || step.until->test != oper::Condition::Test::migration) return {};
  std::vector<protocol::Reason> role, causes;
  sim::World world(target.system);
  for (const sim::Action action : run.actions) {
    for (const protocol::Reason& each :
         cause::list_event_reasons(*target.system, world.take(action), 0)) {
      if (each.node != step.to.value) continue;
      if (each.effect == Effect::follow) role = {each};
      if (each.effect == Effect::forget_job &&
          protocol::contains_slot(each.slots, static_cast<protocol::Slot>(step.until->number)))
        (causes = role).push_back(each);
    }
  }
  return causes;
}

// Describes how the run that a search has kept for a property ends, if there is one.
// REQUIRES: an operator is then not done. `with_faults` is given if no run without a fault ends.
std::optional<ProcedureStop> describe_stop(const std::optional<KeptRun>& kept,
                                           const sim::SearchCoverage* with_faults = nullptr) {
  if (!kept) return std::nullopt;
  const sim::Run& run = kept->run();
  const CheckTarget& target = *kept->found->target;
  sim::World world(target.system);
  sim::execute_actions(world, run.actions);
  // Of the unfinished operators, prefer one with an error, and then one that runs the user's steps
  // instead of those of a tool such as redis-cli.
  const auto rank = [&](sim::ActorId actor) {
    const oper::Operator& each = properties::get_operator(world, actor);
    return std::tuple(!each.is_done(), each.is_refused(), !each.config().tool);
  };
  const sim::ActorId id = std::ranges::max(target.roles->operators, {}, rank);
  const auto& op = properties::get_operator(world, id);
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
  const std::string wait = describe_wait(op);
  const bool is_passed = with_faults && index(id) < with_faults->max_phase.size() &&
                         with_faults->max_phase[index(id)] > finished_steps;
  return ProcedureStop{
      .step = op.config().tool ? "" : op.plan().at(finished_steps).label.value,
      .reply = printable(op.format_error()),
      .wait = wait,
      .causes = wait.empty() ? std::vector<protocol::Reason>()
                             : explain_missing_migration(target, run, op.plan()[finished_steps]),
      .open_slot = open_slot,
      .needs_fault = count_faults(run) > 0,
      .needs_delay = kept->min_delays > 0,
      .awaits_fault = is_passed && !wait.empty() && op.format_error().empty()};
}

// Returns a run without faults in which an operator never terminates, not even with an error.
std::optional<ProcedureStop> find_endless_wait(const SearchEvidence& termination) {
  // An operator that finishes in no run without a fault is meant to wait for one.
  if (!termination.properties[kSometimesDone].kept) return std::nullopt;
  std::optional<ProcedureStop> stop = describe_stop(termination.properties[kAlwaysTerminates].kept);
  if (!stop || !stop->reply.empty()) return std::nullopt;  // An error is reported as a refusal.
  stop->is_endless = true;
  return stop;
}

// An endless wait comes first, since it changes the answer. The others go by how likely they are.
std::optional<ProcedureStop> select_stop(const SearchEvidence& main,
                                         const SearchEvidence& termination,
                                         const sim::SearchCoverage& coverage) {
  const auto refusal = describe_stop(main.goals[kRefusedGoal].kept);
  if (termination.properties.empty()) return refusal;
  if (const auto endless = find_endless_wait(termination)) return endless;
  if (refusal && !refusal->needs_fault && !refusal->needs_delay) return refusal;
  const auto unfinished =
      describe_stop(termination.properties[kAlwaysDone].kept,
                    termination.properties[kSometimesDone].kept ? nullptr : &coverage);
  // If it does not finish after the fault either, a later step is the reason.
  if (unfinished && unfinished->awaits_fault && !main.goals[kDoneGoal].kept) return refusal;
  return unfinished ? unfinished : refusal;
}

}  // namespace

std::optional<ProcedureStop> find_procedure_stop(const SearchEvidence& main,
                                                 const SearchEvidence& termination,
                                                 const sim::SearchCoverage& coverage) {
  if (main.goals.empty()) return std::nullopt;  // no operator or client, or other properties
  std::optional<ProcedureStop> stop = select_stop(main, termination, coverage);
  if (stop && !stop->is_endless) stop->is_in_every_run = is_never_done(main);
  return stop;
}

std::string describe_client_error(const SearchEvidence& main) {
  if (main.goals.empty() || !main.goals[kClientErrorGoal].kept) return {};
  const KeptRun& kept = *main.goals[kClientErrorGoal].kept;
  const CheckTarget& target = *kept.found->target;
  sim::World world(target.system);
  sim::execute_actions(world, kept.run().actions);
  const auto& clients = dynamic_cast<const client::Clients&>(world.actor(target.roles->clients));
  const auto& [session, error] = clients.last_failure().value();
  return fmt::format("{}a command of the client {} can fail with \"{}\"",
                     count_faults(kept.run()) > 0 ? "after a fault, " : "", session,
                     printable(error));
}

bool is_never_done(const SearchEvidence& main) {
  return !main.goals.empty() && !main.results.front()->target->scenario->operators.empty() &&
         main.has_level(0) && !main.goals[kDoneGoal].kept;
}

std::string describe_procedure_gap(const SearchEvidence& main,
                                   const std::optional<ProcedureStop>& stop,
                                   const timed::Estimate* timed) {
  if (main.goals.empty()) return {};
  // If that needs a late message, it is only one more way in which the procedure can stop.
  if (stop && stop->is_endless && !stop->needs_delay)
    return "a run that never ends cannot be judged; limit the step's 'retries'";
  const JobResult& first = *main.results.front();
  if (main.goals[kDoneGoal].kept) {
    const auto succeeds = [](const timed::OrdinaryRun& run) { return run.has_taken_all_steps; };
    for (const PropertyEvidence& effect : std::span(main.goals).subspan(kFirstEffectGoal)) {
      if (timed && effect.name.ends_with(kIgnoredError) && timed->count(succeeds) > 0) continue;
      if (!effect.kept) return effect.name;  // "step 2 (...) joins the nodes in no run"
    }
    if (first.search.has_unchecked_effects)
      return "in a run without faults and delays, too many steps have no effect";
  }
  // The default properties do not track a key that an operator's step creates, and miss its loss.
  return describe_untracked_write(*first.target->scenario);
}

}  // namespace slotlab
