// A Runner starts the servers once and restores them for each run.
#include "tools/servers/run/run.h"

#include "models/operator/operator.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/involvement.h"
#include "models/scenario/ranges.h"
#include "models/scenario/requests.h"
#include "models/scenario/server_options.h"
#include "tools/check/counterexample/procedure_goals.h"
#include "tools/check/reduction/slot_reduction.h"
#include "tools/cluster/run/execution.h"
#include "tools/servers/run/script/script_runner.h"

namespace slotlab::run {
namespace {

scenario::Scenario remove_script_and_faults(scenario::Scenario scenario) {
  scenario.script.reset();
  scenario.faults.clear();
  return scenario;
}

bool has_undone_steps(const scenario::Scenario& scenario, const RunOutcome& outcome) {
  const auto is_unfinished = [&](const scenario::OperatorSpec& spec) {
    return !outcome.achieved.contains({Goal::operator_finished, spec.name.value});
  };
  return !outcome.errors.empty() || std::ranges::any_of(scenario.operators, is_unfinished);
}

bool forms_cluster(const scenario::Scenario& scenario) {
  return scenario.script && cluster::starts_empty(scenario);
}

scenario::Scenario make_initial_state(scenario::Scenario scenario) {
  // The script will assign the slots.
  if (forms_cluster(scenario)) cluster::keep_full_coverage(scenario.servers);
  return remove_script_and_faults(std::move(scenario));
}

// Most races need a fast network, and some need outliers, so the profile varies between runs.
sim::process::LatencyProfile sample_latency(sim::Random& random) {
  sim::process::LatencyProfile profile;
  if (random.bernoulli(1, 4))
    profile.max = sample_duration(random, profile.max, sim::milliseconds(5));
  if (random.bernoulli(1, 4)) {
    profile.slow_per_mille = sample<std::uint32_t>(random, {10, 100});
    profile.slow_max = sample_duration(random, sim::milliseconds(1), sim::milliseconds(50));
  }
  return profile;
}

bool has_joined_nodes(const ServerContext& context, const oper::PlanStep& step) {
  const protocol::Args args = context.binding.resolve(step.send->args);
  return is_call_of(args, "CLUSTER MEET", /*min_operands=*/2) &&
         context.recorder.has_met(step.to.value, args);
}

// Whether the step's destination, or a node of its shard, has taken the slot during the run.
bool has_moved_slot(const ReasonRecorder& recorder, const oper::PlanStep& step) {
  const ReasonRecorder::Node* const destination =
      recorder.find_node(find_conditional_destination(step));
  if (destination == nullptr) return false;
  const protocol::Slot slot = step.send->slots.front().first;
  // A step that returns the slot to its first owner needs no change.
  if (is_claimed(destination->first_view, slot)) return true;
  return std::ranges::any_of(recorder.changes(), [&](const RecordedReason& change) {
    return change.takes_slot(slot) &&
           (change.node == destination->name || change.shard == destination->shard);
  });
}

// Returns `outcome` with the goals that the operators have achieved, and with their errors.
RunOutcome judge_operators(const ServerContext& context, const ActorGroup& actors,
                           RunOutcome outcome) {
  for (const sim::ActorId id : context.compiled.roles->operators) {
    const auto& actor = dynamic_cast<const oper::Operator&>(actors.actor(id));
    const std::string& name = context.compiled.system->name(id);
    for (const oper::PlanStep& step : actor.plan()) {
      const std::optional<Goal> goal = find_effect_goal(step);
      if (!goal) continue;
      const bool is_achieved = goal->kind == Goal::nodes_joined
                                   ? has_joined_nodes(context, step)
                                   : has_moved_slot(context.recorder, step);
      if (is_achieved) outcome.achieved.insert(*goal);
    }
    if (actor.is_done()) outcome.achieved.insert({Goal::operator_finished, name});
    if (actor.is_done() || actor.is_aborted()) continue;
    std::string text =
        name + (actor.is_running() ? " waits forever for a node or a condition" : " stopped");
    if (actor.phase() < actor.plan().size())  // The phase is the index of its current step.
      text += " at step " + actor.plan()[actor.phase()].label.value;
    if (actor.is_refused()) text += ": " + context.summarize(actor.format_error());
    outcome.errors.insert(text);
  }
  return outcome;
}

// Adds the scenario's script to an Execution.
class ScriptedExecution {
 public:
  ScriptedExecution(ServerContext& context, const sim::World& model, sim::Duration max_actor_pause)
      : context_(context),
        execution_(context, model, max_actor_pause),
        script_(context, [this] { execution_.record_progress(); }) {}

  RunOutcome run() {
    const bool is_judged = run_to_end();
    const std::optional<cluster::Evidence> end = is_judged ? observe_end() : std::nullopt;
    context_.update_reasons();
    const RunOutcome outcome =
        is_judged ? judge_operators(context_, execution_.actors(), execution_.judge(end))
                  : execution_.summarize();
    return judge_script(scenario::script_steps(context_.scenario), script_.history(), outcome);
  }

 private:
  // Returns whether the final state is to be checked.
  bool run_to_end() {
    execution_.start();
    script_.start_script();
    execution_.finish_work([&] { return script_.is_idle(); });
    if (context_.must_stop()) return false;
    // After a script has stopped at an error, the final state is not checked if there is a verdict
    // already, or an active fault, which the remaining steps might have ended.
    const auto is_permanent = [&](const auto& fault) { return execution_.is_permanent(fault); };
    const bool can_judge = context_.violations().empty() &&
                           std::ranges::all_of(context_.active_faults(), is_permanent);
    if (script_.has_stopped() && !can_judge) return false;
    // A node that the script crashed stays down. All other faults of the script end now.
    for (const sim::Fault& fault : std::vector(context_.active_faults())) {  // recover() erases
      if (fault.kind != sim::FaultKind::crash && !is_permanent(fault)) context_.recover(fault);
    }
    script_.await_effects();
    return !context_.must_stop();
  }

  std::optional<cluster::Evidence> observe_end() {
    std::optional<cluster::Evidence> end = execution_.observe_end(script_.interrupted_slots());
    if (end) end->task = script_.add_results(std::move(end->task));
    script_.check_effects();
    return end;
  }

  ServerContext& context_;
  Execution execution_;
  ScriptRunner script_;
};

// Adds the failure of a server, if there is one, and the causes.
RunOutcome explain_outcome(ServerContext& context, RunOutcome outcome) {
  if (!context.servers.failures().empty()) {
    // Report only the server's failure: any other violation is likely to be a consequence of it.
    RunViolation failure{describe_server_failure(context.servers.failures().front())};
    failure.rename_nodes(
        [&](const auto& id) { return context.binding.replace_ids_with_names(id); });
    outcome.violations = {failure};
    outcome.unchecked.clear();
  }
  for (RunViolation& each : outcome.violations) each = explain_violation(context, each);
  return outcome;
}

}  // namespace

std::optional<Goal> find_effect_goal(const oper::PlanStep& step) {
  if (!find_conditional_destination(step).empty()) return Goal{Goal::slot_moved, step.label.value};
  if (!step.send || scenario::find_command_action(*step.send) != "MEET") return std::nullopt;
  return Goal{Goal::nodes_joined, step.label.value};
}

RunOutcome continue_run(scenario::Scenario scenario, const scenario::CompiledScenario& compiled,
                        cluster::ProcessCluster& servers, const sim::World& model,
                        std::uint64_t seed) {
  scenario = remove_random_faults(std::move(scenario));
  // These checks need the history of the run, which the monitor has not seen.
  scenario.skipped_checks = properties::list_names(&properties::PropertyInfo::is_skippable);
  servers.simulation().reseed(seed, {});
  ServerContext context(scenario, compiled, servers,
                        {.seed = seed, .takes_optional_steps = scenario.script != nullptr});
  ScriptedExecution execution(context, model, /*max_actor_pause=*/sim::milliseconds(1));
  // In a node timeout, all nodes reconnect and hear from each other.
  if (!scenario.script) context.advance(context.node_timeout());
  return explain_outcome(context, execution.run());
}

scenario::Scenario reduce_for_random_runs(const scenario::Scenario& whole) {
  const auto reduction = scenario::reduce_slots(whole);
  if (reduction && reduction->obstacle.empty()) return reduction->scenario;
  return scenario::expand_ranges(scenario::add_timed_keys(whole));
}

bool has_atomic_migration(const cluster::ServerBinary& binary) {
  return binary.product == "valkey" ? binary.is_at_least(9, 0) : binary.is_at_least(8, 4);
}

std::unique_ptr<cluster::ProcessCluster> start_servers(
    const scenario::Scenario& scenario, const cluster::ServerBinaries& binaries,
    const sim::process::SimulationOptions& simulation) {
  return std::make_unique<cluster::ProcessCluster>(
      scenario::state_sync_delay(make_initial_state(scenario)),
      cluster::ProcessClusterOptions{
          .binaries = binaries,
          .simulation = simulation,
          .config = {{"protected-mode", "no"}},  // a node may get another address
          .starts_without_files = forms_cluster(scenario)});
}

// The model is built without the nodes' dialects, which here only select binaries.
scenario::CompiledScenario compile_for_servers(const scenario::Scenario& scenario) {
  return scenario::build(
      scenario::replace_dialects_with_binaries(remove_script_and_faults(scenario)));
}

Runner::Runner(const scenario::Scenario& scenario, const cluster::ServerBinaries& binaries,
               std::uint64_t group, bool debuggable)
    : compiled_(compile_for_servers(scenario)),
      servers_(start_servers(scenario, binaries, {.seed = group, .debuggable = debuggable})) {
  may_idle_ = has_stable_start(scenario, cluster_);
  // Vary the age of the heartbeats.
  if (may_idle_) cluster_.advance({sim::Random(group).stream("age").below(sim::seconds(4).us)});
  start_ = cluster_.save();
}

RunOutcome Runner::run(const scenario::Scenario& scenario, const RunRequest& request) {
  const auto fails = [&](const RunViolation& violation) {
    return violation.severity >= select_fail_on(scenario, violation.property, request.fail_on);
  };
  RunOutcome outcome = execute(scenario, request);
  const bool needs_control = !list_fault_rules(scenario).empty() && !request.breakpoint &&
                             has_undone_steps(scenario, outcome);
  if (!needs_control || std::ranges::any_of(outcome.violations, fails)) return outcome;
  RunOutcome control = execute(remove_random_faults(scenario), request);
  if (std::ranges::any_of(control.violations, fails)) return control;
  outcome.achieved.merge(control.achieved);
  outcome.has_failed_step = control.has_failed_step;
  if (control.has_failed_step) outcome.errors = control.errors;
  return outcome;
}

RunOutcome Runner::execute(const scenario::Scenario& scenario, const RunRequest& request) {
  const std::uint64_t group_start = request.seed / kSeedsPerGroup * kSeedsPerGroup;
  sim::Random profile =
      sim::Random(group_start + request.seed % kProfilesPerGroup).stream("profile");
  cluster_.restore(*start_);
  cluster_.simulation().reseed(request.seed, sample_latency(profile));
  // A server counts as hung after this CPU time. Shrinking, which sets a horizon, has a lower limit
  // because it repeats the hang many times. A server in a debugger must not count as hung.
  cluster_.simulation().set_hang_cpu_time(sim::milliseconds(request.horizon ? 250 : 1000));
  if (request.breakpoint) cluster_.simulation().set_hang_cpu_time(sim::seconds(3600));
  if (may_idle_) cluster_.advance({profile.below(sim::milliseconds(300).us)});
  const std::uint64_t earlier_work = cluster_.simulation().event_count();
  ServerContext context(scenario, compiled_, cluster_, request);
  const auto max_pause_us = sample<std::uint64_t>(profile, {100, 500, 2000, 20'000, 500'000});
  ScriptedExecution execution(context, sim::World(compiled_.system),
                              sim::microseconds(max_pause_us));
  RunOutcome outcome = explain_outcome(context, execution.run());
  outcome.events = context.events();
  work_ += cluster_.simulation().event_count() - earlier_work;
  for (const std::string& node : scenario.node_names()) {
    if (request.records) outcome.logs[node] = cluster_.log(node);
  }
  return outcome;
}

}  // namespace slotlab::run
