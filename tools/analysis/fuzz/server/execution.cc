#include "tools/analysis/fuzz/server/execution.h"

#include "models/scenario/fault_syntax.h"
#include "tools/analysis/fuzz/server/run_verdict.h"

namespace slotlab::fuzz::server {
namespace {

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

ActorGroup::Members clone_operators_and_clients(const properties::ActorRoles& roles,
                                                const sim::World& model) {
  ActorGroup::Members members;
  for (std::size_t i = roles.nodes.size(); i < model.system().actor_count(); ++i) {
    const sim::ActorId id{static_cast<std::uint8_t>(i)};
    members[id] = {model.system().name(id), model.actor(id).clone()};
  }
  return members;
}

}  // namespace

Execution::Execution(RunContext& context, const sim::World& model, sim::Duration max_actor_pause)
    : context_(context),
      actors_(context, clone_operators_and_clients(*context.compiled.roles, model),
              context.make_random("pauses"), max_actor_pause,
              {.before_step = [this](const std::string& actor) { before_step(actor); },
               .after_reply = [this] { record_progress(); }}),
      faults_(context, actors_),
      participants_(context, actors_) {
  context.set_fault_handler([this] {
    sample(list_sampled_goals(history_));
    actors_.update();
  });
}

void Execution::start() {
  for (const scenario::OperatorSpec& op : context_.scenario.operators) record_phase(op.name.value);
  faults_.on_step();
  actors_.update();
}

// Waits without a limit for the other work and the faults, which always end, but only for `limit`
// for the operators and clients, which may poll or retry forever.
void Execution::finish_work(const std::function<bool()>& is_other_work_done) {
  const auto has_ended = [&] {
    return faults_.is_idle() && (!is_other_work_done || is_other_work_done());
  };
  const auto wait_until_idle = [&] {
    // Allows for a failover, and for one command that runs into its timeout of 70 s.
    const sim::Duration limit = sim::Duration{4 * context_.node_timeout().us} + sim::seconds(70);
    do {
      context_.advance(limit, [&] { return has_ended() && actors_.is_idle(); });
    } while (!has_ended() && !context_.must_stop());
  };
  wait_until_idle();
  if (context_.request.ordinary) return;  // A planned fault cannot occur later than planned.
  faults_.trigger_remaining();
  wait_until_idle();
}

// Also runs after each reply to an operator or a client.
void Execution::record_progress() {
  for (const scenario::OperatorSpec& op : context_.scenario.operators) record_phase(op.name.value);
  faults_.on_step();
  participants_.record_wrong_reads();
  std::vector<scenario::CheckSpec> checks = list_sampled_goals(history_);
  append_range(checks, list_sampled_invariants(history_, context_.request));
  sample(checks);
}

void Execution::before_step(const std::string& actor) {
  if (step_times_.contains(actor))  // It is one of the scenario's operators.
    record_phase(actor).last_command = context_.elapsed();
  faults_.before_step(actor);
}

void Execution::sample(const std::vector<scenario::CheckSpec>& checks) {
  if (checks.empty()) return;
  const auto needs_nodes = [](const scenario::CheckSpec& check) {  // A snapshot is costly.
    return !check.then.empty() ||
           properties::find_property(check.property.value)->input != properties::Input::actors;
  };
  cluster::Evidence now = std::ranges::any_of(checks, needs_nodes) ? context_.monitor.observe()
                                                                   : cluster::Evidence{history_};
  now.task = participants_.describe_task(now.members, checks);
  history_.samples = add_sample(now, checks);
}

std::optional<cluster::Evidence> Execution::observe_end(
    const cluster::SlotRanges& interrupted_slots) {
  const auto observe = [&] {
    cluster::Evidence end = context_.monitor.observe_end();
    end.task = participants_.describe_task(end.members, history_.checks);
    end.task.interrupted_slots = interrupted_slots;
    return end;
  };
  const auto advance = [&](sim::Duration time) {
    context_.advance(time);
    return !context_.must_stop();
  };
  const cluster::Quiescence state =
      context_.monitor.await_quiescence({.advance = advance,
                                         .is_healthy = [&] { return is_healthy(observe()); },
                                         .is_provisional = context_.request.is_provisional});
  if (context_.must_stop() || state == cluster::Quiescence::unknown) return std::nullopt;
  cluster::Evidence end = observe();
  // A cluster that keeps changing can fail a check, but cannot pass one.
  if (state == cluster::Quiescence::changing && is_healthy(end)) return std::nullopt;
  sample(list_sampled_goals(history_));
  return participants_.read_end_state(std::move(end));
}

RunOutcome Execution::summarize() const {
  RunOutcome outcome;
  outcome.violations = context_.violations();
  outcome.unchecked_keys = history_.values.describe_unchecked_keys();
  outcome.duration = context_.elapsed();
  outcome.step_times = step_times_;
  for (const std::string& goal : history_.samples.evaluated)
    outcome.achieved.insert({Goal::goal_evaluated, goal});
  for (const std::string& goal : history_.samples.reached)
    outcome.achieved.insert({Goal::state_reached, goal});
  for (const auto& [rule, fault] : faults_.injected()) {
    outcome.achieved.insert({Goal::fault_injected, scenario::format_fault_name(rule)});
    outcome.operations.emplace_back(scenario::fault_keyword(fault));
  }
  return outcome;
}

RunOutcome Execution::judge(const std::optional<cluster::Evidence>& end) {
  if (!end && context_.must_stop()) return summarize();
  const EndVerdict verdict =
      end ? judge_run(*end, context_.request) : judge_samples(history_, context_.request);
  for (const RunViolation& violation : verdict.violations) context_.record_violation(violation);
  RunOutcome outcome = summarize();
  outcome.unchecked = verdict.unchecked;
  outcome.is_complete = verdict.is_complete;
  return outcome;
}

// Returns the times of the actor's present phase. The phases that it has just reached start now.
StepTimes& Execution::record_phase(const std::string& actor) {
  std::vector<StepTimes>& times = step_times_[actor];
  const std::size_t phase = actors_.find_member(actor).actor->phase();
  if (phase >= times.size()) times.resize(phase + 1, {context_.elapsed(), context_.elapsed()});
  return times[phase];
}

scenario::Scenario remove_random_faults(scenario::Scenario scenario) {
  scenario.faults.clear();
  for (scenario::OperatorSpec& spec : scenario.operators) spec.may_abort = false;
  return scenario;
}

bool has_stable_start(const scenario::Scenario& scenario, cluster::Cluster& cluster) {
  return scenario.views.empty() && !may_migrate_replica(scenario) &&
         properties::evaluate_property(properties::kUniqueEpochs, cluster.snapshot()).verdict ==
             sim::Verdict::holds;
}

}  // namespace slotlab::fuzz::server
