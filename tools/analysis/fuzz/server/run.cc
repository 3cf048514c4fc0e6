// A Runner starts the servers once and restores them for each run. An Execution drives one run: the
// script, the actors and the faults until all are idle, and then the final checks.
#include "tools/analysis/fuzz/server/run.h"

#include "models/operator/operator.h"
#include "models/properties/names.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/involvement.h"
#include "models/scenario/server_options.h"
#include "tools/analysis/check/procedure_goals.h"
#include "tools/analysis/check/target.h"
#include "tools/analysis/fuzz/server/property_checks.h"
#include "tools/analysis/fuzz/server/random_faults.h"
#include "tools/analysis/fuzz/server/script_runner.h"

namespace slotlab::fuzz::server {
namespace {

// The model supplies only the initial state, the operators and the clients.
scenario::Scenario remove_script_and_faults(scenario::Scenario scenario) {
  scenario.script.reset();
  scenario.faults.clear();
  return scenario;
}

bool forms_cluster(const scenario::Scenario& scenario) {
  return scenario.script && cluster::starts_empty(scenario);
}

// ProcessCluster turns cluster-require-full-coverage off if slots are unassigned. This keeps it on
// if the script forms the cluster, since the script will assign the slots.
scenario::Scenario make_initial_state(scenario::Scenario scenario) {
  auto& options = scenario.servers.options;
  if (forms_cluster(scenario) && scenario.servers.require_full_coverage) {
    options.insert(options.begin(),
                   scenario::ServerOption{{"cluster-require-full-coverage"}, "yes"});
  }
  return remove_script_and_faults(std::move(scenario));
}

std::string make_operator_goal(const std::string& name) { return "finished the steps of " + name; }

// Returns the goal of a step that can silently do nothing (a slot move under `if`, a MEET), or "".
std::string make_effect_goal(const oper::Step& step) {
  if (!find_conditional_destination(step).empty())
    return "moved the slot in step " + step.label.value;
  const bool is_meet = step.send && scenario::find_command_action(*step.send) == "MEET";
  return is_meet ? "joined the nodes in step " + step.label.value : "";
}

bool has_reached_effect_goal(const RunContext& context, const oper::Step& step) {
  const Timeline& timeline = context.timeline;  // the observed changes of all nodes
  const Timeline::Node* const destination = timeline.find_node(find_conditional_destination(step));
  if (destination == nullptr) {  // the only such step without a destination is MEET
    const protocol::Args args = context.binding.resolve(step.send->args);
    return is_call_of(args, "CLUSTER MEET", 2) && timeline.has_met(step.to.value, args);
  }
  const protocol::Slot slot = step.send->slots.front().first;
  const auto is_move = [&](const Change& change) {
    return change.takes_slot(slot) &&
           (change.node == destination->name || change.shard == destination->shard);
  };
  // A step that returns the slot to its first owner needs no change.
  const bool is_rollback = cause::is_claimed(destination->first_view, slot);
  return is_rollback || std::ranges::any_of(timeline.changes(), is_move);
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

// Whether a master with several replicas may hand one to a master that has none.
// SOURCE: Redis 8.8.0, clusterHandleSlaveMigration, with the default cluster-migration-barrier.
bool may_migrate_replica(const scenario::Scenario& scenario) {
  std::multiset<std::string> masters;  // has one entry for each replica
  for (const scenario::NodeSpec& node : scenario.nodes) {
    if (node.replica_of) masters.insert(node.replica_of->value);
  }
  const auto is_orphan = [&](const auto& node) {
    return !node.slots.empty() && !masters.contains(node.name.value);
  };
  const auto has_spare = [&](const std::string& master) { return masters.count(master) > 1; };
  return std::ranges::any_of(scenario.nodes, is_orphan) && std::ranges::any_of(masters, has_spare);
}

// Whether gossip leaves the initial state alone: no special view, replica migration or epoch clash.
bool has_stable_start(const scenario::Scenario& scenario, cluster::Cluster& cluster) {
  return scenario.views.empty() && !may_migrate_replica(scenario) &&
         properties::evaluate_property(properties::kUniqueEpochs, cluster.snapshot()).verdict ==
             sim::Verdict::holds;
}

ActorGroup::Members clone_operators_and_clients(const scenario::CompiledScenario& compiled) {
  const sim::SystemSpec& spec = compiled.system->spec();
  ActorGroup::Members members;
  for (std::size_t i = compiled.roles->nodes.size(); i < spec.actors.size(); ++i) {
    members[sim::ActorId{static_cast<std::uint8_t>(i)}] = {spec.names[i], spec.actors[i]->clone()};
  }
  return members;
}

class Execution {
 public:
  Execution(RunContext& context, sim::Duration max_actor_pause)
      : context_(context),
        actors_(context, clone_operators_and_clients(context.compiled),
                context.make_random("pauses"), max_actor_pause, [this] { on_step(); }),
        script_(context),
        faults_(context, actors_),
        properties_(context, actors_) {
    context.on_step = [this] { on_step(); };
    context.on_fault = [this] {
      properties_.sample_premises();  // the P of each check "P leads to Q"
      actors_.update();
    };
  }

  void run() {
    faults_.on_step();
    actors_.update();
    script_.start();
    wait_until_idle();
    faults_.trigger_remaining();
    wait_until_idle();
    if (context_.must_stop()) return;
    if (script_.has_stopped() && !can_judge_stopped_script()) return;
    // A node that the script crashed stays down. All other faults of the script end now.
    for (const sim::Fault& fault : std::vector(context_.active_faults())) {
      if (fault.kind != sim::FaultKind::crash && !faults_.is_permanent(fault)) {
        context_.recover(fault);
      }
    }
    script_.await_operations();  // atomic migrations and manual failovers outlast their steps
    if (context_.must_stop()) return;
    properties_.check_end_state();
    script_.check_effects();      // fails a step whose accepted command never took effect
    context_.note_merged_keys();  // keys that a node had before it joined are unchecked
    note_finished_operators();
  }

 private:
  // After a script has stopped at an error, the final state is not checked if there is a verdict
  // already, or an active fault, which the remaining steps might have ended.
  bool can_judge_stopped_script() const {
    return context_.outcome.violations.empty() && context_.active_faults().empty();
  }

  void on_step() {
    faults_.on_step();
    properties_.rate_wrong_reads();  // sets their severity before a later fault can excuse them
    properties_.sample_premises();
    const RunRequest& request = context_.request;
    const bool is_sampled_seed = request.seed % kSeedsPerGroup == 1;  // one in each group
    if (request.samples_every_run || is_sampled_seed) properties_.sample_invariants();
  }

  // Waits without a limit for the script and the faults, which always end, but only for `limit` for
  // the operators and clients, which may poll or retry forever.
  void wait_until_idle() {
    const auto has_ended = [&] { return script_.is_idle() && faults_.is_idle(); };
    // Allows for a failover, and for one command that runs into its timeout of 70 s.
    const sim::Duration limit = sim::Duration{4 * context_.node_timeout().us} + sim::seconds(70);
    do {
      context_.advance(limit, [&] { return has_ended() && actors_.is_idle(); });
    } while (!has_ended() && !context_.must_stop());
  }

  void note_finished_operators() {
    for (const sim::ActorId id : context_.compiled.roles->operators) {
      const auto& actor = dynamic_cast<const oper::Operator&>(actors_.actor(id));
      const std::string& name = context_.compiled.system->name(id);
      for (const oper::Step& step : actor.plan()) {
        const std::string goal = make_effect_goal(step);
        if (!goal.empty() && has_reached_effect_goal(context_, step))
          context_.outcome.covered.insert(goal);
      }
      if (actor.is_done()) context_.outcome.covered.insert(make_operator_goal(name));
      if (actor.is_done() || actor.is_aborted()) continue;
      std::string text = name + (actor.is_running() ? " keeps waiting" : " stopped");
      if (actor.phase() < actor.plan().size())
        text += " at step " + actor.plan()[actor.phase()].label.value;
      if (actor.is_refused()) text += ": " + context_.summarize(actor.format_error());
      context_.outcome.errors.insert(text);
    }
  }

  RunContext& context_;
  ActorGroup actors_;
  ScriptRunner script_;
  RandomFaults faults_;
  PropertyChecks properties_;
};

}  // namespace

std::string make_check_goal(const std::string& check) { return "evaluated " + check; }
std::string make_reachability_goal(const std::string& property) {
  return "reached the goal '" + property + "'";
}
std::string make_operation_goal(const std::string& kind) {
  return "completed a step of kind " + kind;
}
std::string make_step_goal(std::size_t index) {
  return "completed step " + std::to_string(index + 1);
}

std::string make_syntax_goal(std::size_t index) {
  return "sent a valid command in step " + std::to_string(index + 1);
}

std::vector<std::string> list_coverage_goals(const scenario::Scenario& scenario,
                                             bool is_generated) {
  std::vector<std::string> goals;
  if (scenario.script) goals.emplace_back(kScriptGoal);
  for (const scenario::OperatorSpec& spec : scenario.operators) {
    goals.push_back(make_operator_goal(spec.name.value));
    if (scenario.script || scenario::has_default_checks(scenario))
      std::ranges::transform(spec.steps, std::back_inserter(goals), make_effect_goal);
  }
  std::erase(goals, "");  // the steps without an effect goal
  for (const auto& rule : list_fault_rules(scenario)) goals.push_back(make_fault_goal(rule));
  for (const scenario::CheckSpec& check : scenario.checks) {
    goals.push_back(make_check_goal(check.name()));
  }
  for (const std::string& check : properties::list_default_checks(properties::kServerFuzz)) {
    goals.push_back(make_check_goal(check));
  }
  if (is_generated) return goals;
  const std::vector<scenario::ScriptStep>& steps = scenario::script_steps(scenario);
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (!steps[i].ignores_errors) goals.push_back(make_step_goal(i));
  }
  const auto is_action = [](const scenario::ScriptStep& step) {
    return !std::holds_alternative<scenario::SleepAction>(step.action);
  };
  if (std::ranges::any_of(steps, is_action)) goals.emplace_back(kAnyStepGoal);
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (steps[i].ignores_errors) goals.push_back(make_syntax_goal(i));
  }
  goals.push_back(make_check_goal(properties::kWorkloadValues));
  return goals;
}

std::string describe_unexpected_goal(const scenario::Scenario& scenario, const std::string& dialect,
                                     const std::set<std::string>& covered) {
  for (const scenario::CheckSpec& check : scenario.checks) {
    if (check.modality != sim::Modality::sometimes) continue;
    const std::string goal = make_reachability_goal(check.name());
    const bool is_wanted =
        find_expectation(scenario, check, dialect) != scenario::Expectation::unreachable;
    if (covered.contains(goal) == is_wanted) continue;
    return is_wanted ? "no run " + goal : "a run " + goal + ", which should be unreachable";
  }
  return {};
}

Runner::Runner(const scenario::Scenario& scenario, const cluster::ServerBinaries& binaries,
               std::uint64_t group, const std::atomic<bool>* interrupt, bool debuggable)
    : compiled_(scenario::build(
          scenario::replace_dialects_with_binaries(remove_script_and_faults(scenario)))),
      cluster_(make_initial_state(scenario),
               {.binaries = binaries,
                .simulation = {.seed = group, .debuggable = debuggable, .interrupt = interrupt},
                .config = {{"protected-mode", "no"}},  // a node may get another address
                .starts_without_files = forms_cluster(scenario)}) {
  may_idle_ = has_stable_start(scenario, cluster_);
  // Vary the age of the heartbeats.
  if (may_idle_) cluster_.advance({sim::Random(group).stream("age").below(sim::seconds(4).us)});
  start_ = cluster_.save();
}

RunOutcome Runner::run(const scenario::Scenario& scenario, const RunRequest& request) {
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
  RunContext context(scenario, compiled_, cluster_, request);
  const auto max_pause_us = sample<std::uint64_t>(profile, {100, 500, 2000, 20'000, 500'000});
  Execution(context, sim::microseconds(max_pause_us)).run();
  if (!cluster_.failures().empty()) {
    // Report only the server's failure: any other violation is likely to be a consequence of it.
    context.outcome.violations.clear();
    context.outcome.unchecked.clear();
    context.report({describe_server_failure(cluster_.failures().front())});
  }
  context.explain_violations();
  context.outcome.duration = context.elapsed();
  work_ += cluster_.simulation().event_count() - earlier_work;
  for (const std::string& node : scenario.node_names()) {
    if (request.records) context.outcome.logs[node] = cluster_.log(node);
  }
  return std::move(context.outcome);
}

}  // namespace slotlab::fuzz::server
