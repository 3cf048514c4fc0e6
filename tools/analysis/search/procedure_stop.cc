// There are three kinds of stop. The `main` search of the check has already looked for the first.
// Each of the others takes an `extra` search, of a changed scenario.
//   refusal         A command gets an error reply.
//   unfinished run  An operator misses its last step, for any reason.
//   endless wait    An operator neither finishes nor gives up.
// Searches go level by level. Level N has the runs with up to N delays, such as late messages.
#include "tools/analysis/search/procedure_stop.h"

#include <algorithm>

#include "models/properties/names.h"
#include "models/properties/view.h"
#include "models/scenario/default_checks.h"
#include "sim/base/printable.h"
#include "sim/drive/run.h"
#include "tools/analysis/search/continuation.h"
#include "tools/analysis/search/stages.h"

namespace slotlab {
namespace {

constexpr std::uint64_t kMaxLivenessWork = 200'000;  // about that many transitions

void search_affordable_levels(OrderSearch& extra) {
  extra.search_levels_up_to(extra.requested_delays().value_or(kMaxDefaultDelays), kMaxLivenessWork);
}

// Describes how the run that a search has kept for a property ends, if there is one.
// REQUIRES: an operator is then not done.
std::optional<ProcedureStop> describe_stop(const std::optional<FoundRun>& found,
                                           InitialOrders& orders) {
  if (!found) return std::nullopt;
  const sim::Run& run = *found->result.run;
  // The run replays only with the initial config epochs and node IDs with which it was found.
  const CheckTarget& target = *orders.target(found->order);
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
                       .needs_delay = found->min_delays > 0};
}

// Returns the scenario without properties, and with operators that neither idle nor abort.
scenario::Scenario make_operators_persist(scenario::Scenario scenario) {
  for (scenario::OperatorSpec& op : scenario.operators) {
    op.fair = true;
    op.may_abort = false;
  }
  scenario.checks.clear();
  return scenario;
}

// Looks for a run in which an operator never completes its last step, although all nodes recover.
// The run only tells the user where the procedure stops, so the work is limited.
std::optional<ProcedureStop> find_unfinished_run(OrderSearch& main) {
  if (main.has_failure() || main.is_cancelled()) return std::nullopt;
  scenario::Scenario recovering = make_operators_persist(*main.target().scenario);
  std::erase_if(recovering.faults, [](const scenario::FaultSpec& fault) {
    return !fault.recovers || fault.kind == sim::FaultKind::abort;
  });
  scenario::add_check(recovering, sim::Modality::eventually_always, properties::kProcedureDone);
  CheckTarget target = make_target(recovering, main.target().dialect);
  prune_bystanders(target);

  OrderSearch extra = main.make_variant(target, /*settings=*/{});
  search_affordable_levels(extra);
  simplify_counterexamples(extra, kMaxLivenessWork);  // The report says whether it needs a fault.
  main.finish_variant(extra);
  return describe_stop(extra.properties().front().kept_run, extra.orders());
}

// Whether a step can be repeated or put off without limit, although every node is up.
bool can_wait_forever(const scenario::Scenario& scenario) {
  return std::ranges::any_of(scenario.operators, [](const scenario::OperatorSpec& op) {
    return op.wait_for || std::ranges::any_of(op.steps, [](const oper::Step& step) {
             return step.wait_for || step.error_policy.max_retries == 0;  // 0 means unlimited
           });
  });
}

// Looks for a run without faults in which an operator never terminates, not even with an error.
// This turns a pass into an inconclusive check, so the required levels have no limit on work.
std::optional<ProcedureStop> find_endless_wait(OrderSearch& main) {
  const StageProgress& progress = main.progress();
  const bool would_pass = !main.has_failure() && (progress.has_explored_all_states ||
                                                  progress.has_finished_required_levels());
  if (!would_pass || !can_wait_forever(*main.target().scenario)) return std::nullopt;
  scenario::Scenario healthy = make_operators_persist(*main.target().scenario);
  healthy.faults.clear();
  scenario::add_check(healthy, sim::Modality::eventually_always, properties::kProcedureTerminates);
  scenario::add_check(healthy, sim::Modality::sometimes, properties::kProcedureDone);
  CheckTarget target = make_target(healthy, main.target().dialect);
  prune_bystanders(target);

  OrderSearch extra = main.make_variant(target, /*settings=*/{});
  extra.search_levels_up_to(progress.required_level, /*work_limit=*/UINT64_MAX);
  search_affordable_levels(extra);
  main.finish_variant(extra);
  const PropertyEvidence& always_terminates = extra.properties()[0];
  const PropertyEvidence& sometimes_done = extra.properties()[1];
  // An operator that finishes in no run without a fault is meant to wait for one.
  if (!sometimes_done.has_run()) return std::nullopt;
  std::optional<ProcedureStop> stop = describe_stop(always_terminates.kept_run, extra.orders());
  if (!stop || !stop->reply.empty()) return std::nullopt;  // An error is reported as a refusal.
  stop->is_endless = true;
  return stop;
}

// An endless wait comes first, since it changes the answer. The others go by how likely they are.
std::optional<ProcedureStop> select_stop(OrderSearch& main) {
  if (const auto endless = find_endless_wait(main)) return endless;
  const auto refusal = describe_stop(main.procedure_goals()[kRefusedGoal].kept_run, main.orders());
  if (refusal && !refusal->needs_fault && !refusal->needs_delay) return refusal;
  const auto unfinished = find_unfinished_run(main);
  if (unfinished && !unfinished->needs_fault) return unfinished;
  return refusal ? refusal : unfinished;
}

}  // namespace

std::optional<ProcedureStop> find_procedure_stop(OrderSearch& main) {
  if (main.procedure_goals().empty()) return std::nullopt;  // no operator, or other properties
  std::optional<ProcedureStop> stop = select_stop(main);
  // "Every run" means every searched one, and these must include all the runs without delays.
  if (stop && !stop->is_endless && main.progress().has_completed_level(0))
    stop->is_in_every_run = !main.procedure_goals()[kDoneGoal].has_run();
  return stop;
}

std::string describe_procedure_gap(OrderSearch& main, const std::optional<ProcedureStop>& stop) {
  if (main.procedure_goals().empty() || main.has_failure()) return {};
  if (main.is_cancelled()) return main.progress().describe_unfinished();
  if (stop && stop->is_endless)
    return "a run that never ends cannot be judged; limit the step's 'retries'";
  if (main.procedure_goals()[kDoneGoal].has_run()) {
    for (const PropertyEvidence& effect : main.procedure_goals().subspan(kFirstEffectGoal)) {
      if (!effect.has_run()) return effect.name;  // "step 2 (...) joins the nodes in no run"
    }
    if (main.orders().has_unchecked_effects())
      return "in a run without faults and delays, too many steps have no effect";
  }
  // The default properties do not track a key that an operator's step writes, and miss its loss.
  return describe_untracked_write(*main.target().scenario);
}

}  // namespace slotlab
