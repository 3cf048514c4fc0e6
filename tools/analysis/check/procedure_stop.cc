// Three kinds of stop are found here:
//   refusal         A command gets an error reply. The main search has already looked for this.
//   unfinished run  An operator misses its last step, for any reason. This takes its own search.
//   endless wait    An operator neither finishes nor gives up. This takes its own search too.
// Searches go level by level. Level N has the runs with up to N delays, such as late messages.
#include "tools/analysis/check/procedure_stop.h"

#include <algorithm>

#include "models/properties/names.h"
#include "models/properties/view.h"
#include "models/scenario/default_checks.h"
#include "sim/base/printable.h"
#include "sim/drive/run.h"
#include "tools/analysis/check/procedure_goals.h"
#include "tools/analysis/check/stages.h"

namespace slotlab {
namespace {

constexpr std::uint64_t kMaxLivenessWork = 200'000;  // about that many transitions

// Whether the main search has had the goals "a command is refused", "the procedure is done" and
// "step N takes effect". It has them if the scenario has operators and the default properties.
bool watches_procedure(const OrderSearch& search) { return !search.procedure_goals().empty(); }

// Describes how the run in `evidence` ends. REQUIRES: an operator is then not done.
std::optional<ProcedureStop> describe_stop(OrderSearch& search, const PropertyEvidence& evidence) {
  if (!evidence.has_run()) return std::nullopt;
  const FoundRun& found = *evidence.kept_run;
  const sim::Run& run = *found.result.run;
  // Replay the run with the order of initial config epochs and node IDs in which it was found.
  const CheckTarget& target = search.orders().target(found.order)->after_pruning();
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
  return ProcedureStop{.step = op.config().tool ? "" : op.plan().at(finished_steps).label.value,
                       .reply = printable(op.format_error()),
                       .open_slot = properties::find_violation(no_open_slots, world),
                       .needs_fault = count_faults(run) > 0,
                       .needs_delay = found.min_delays > 0};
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
std::optional<ProcedureStop> find_unfinished_run(OrderSearch& main) {
  scenario::Scenario recovering = make_operators_persist(*main.target().scenario);
  std::erase_if(recovering.faults, [](const scenario::FaultSpec& fault) {
    return !fault.recovers || fault.kind == sim::FaultKind::abort;
  });
  scenario::add_check(recovering, sim::Modality::eventually_always, properties::kProcedureDone);
  CheckTarget target = make_target(recovering, main.target().dialect);
  prune_bystanders(target);
  OrderSearch search = main.make_variant(target, /*settings=*/{});
  search.search_levels_up_to(main.requested_delays().value_or(kMaxDefaultDelays), kMaxLivenessWork);
  simplify_counterexamples(search, kMaxLivenessWork);
  main.adopt_cancellation(search);
  return describe_stop(search, search.properties().front());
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
std::optional<ProcedureStop> find_endless_wait(OrderSearch& main) {
  scenario::Scenario healthy = make_operators_persist(*main.target().scenario);
  healthy.faults.clear();
  scenario::add_check(healthy, sim::Modality::eventually_always, properties::kProcedureTerminates);
  scenario::add_check(healthy, sim::Modality::sometimes, properties::kProcedureDone);
  CheckTarget target = make_target(healthy, main.target().dialect);
  prune_bystanders(target);
  OrderSearch search = main.make_variant(target, /*settings=*/{});
  // Complete the levels that a verdict needs at any cost, and then go on within a limit on work.
  search.search_levels_up_to(main.requested_delays().value_or(kRequiredDelays), UINT64_MAX);
  search.search_levels_up_to(main.requested_delays().value_or(kMaxDefaultDelays), kMaxLivenessWork);
  main.adopt_cancellation(search);
  const PropertyEvidence& always_terminates = search.properties()[0];
  const PropertyEvidence& sometimes_done = search.properties()[1];
  // An operator that finishes in no run without a fault is meant to wait for one.
  if (!sometimes_done.has_run()) return std::nullopt;
  std::optional<ProcedureStop> stop = describe_stop(search, always_terminates);
  if (!stop || !stop->reply.empty()) return std::nullopt;  // An error is reported as a refusal.
  stop->is_endless = true;
  return stop;
}

// Returns the first of these that exists: a refusal that needs neither a fault nor a delay, an
// unfinished run that needs no fault, any refusal, and any unfinished run.
std::optional<ProcedureStop> find_likeliest_stop(OrderSearch& search) {
  const std::optional<ProcedureStop> refusal =
      describe_stop(search, search.procedure_goals()[kRefusedGoal]);
  if (refusal && !refusal->needs_fault && !refusal->needs_delay) return refusal;
  if (search.has_failure() || search.is_cancelled()) return refusal;  // Search no further.
  const std::optional<ProcedureStop> unfinished = find_unfinished_run(search);
  if (unfinished && !unfinished->needs_fault) return unfinished;
  return refusal ? refusal : unfinished;
}

}  // namespace

std::optional<ProcedureStop> find_procedure_stop(OrderSearch& search) {
  if (!watches_procedure(search)) return std::nullopt;
  // An endless wait comes first, because it turns a pass into an inconclusive check.
  const bool is_finished =
      search.progress().has_explored_all_states || search.has_finished_required_levels();
  if (is_finished && !search.has_failure() && can_wait_forever(*search.target().scenario)) {
    if (const auto endless = find_endless_wait(search)) return endless;
  }
  std::optional<ProcedureStop> stop = find_likeliest_stop(search);
  // "Every run" means every searched one, and these must include all the runs without delays.
  if (stop && search.progress().has_completed_level(0))
    stop->is_in_every_run = !search.procedure_goals()[kDoneGoal].has_run();
  return stop;
}

std::string describe_procedure_gap(const OrderSearch& search,
                                   const std::optional<ProcedureStop>& stop) {
  if (!watches_procedure(search) || search.has_failure()) return {};
  if (search.is_cancelled()) return search.describe_unfinished();
  if (stop && stop->is_endless)
    return "a run that never ends cannot be judged; limit the step's 'retries'";
  const bool can_finish = search.procedure_goals()[kDoneGoal].has_run();
  for (const PropertyEvidence& effect : search.procedure_goals().subspan(kFirstEffectGoal)) {
    // The name of such a goal is the report: "step 2 (CLUSTER MEET D) joins the nodes in no run".
    if (can_finish && !effect.has_run()) return effect.name;
  }
  // The default properties do not track a key that an operator's step writes, and miss its loss.
  return describe_untracked_write(*search.target().scenario);
}

}  // namespace slotlab
