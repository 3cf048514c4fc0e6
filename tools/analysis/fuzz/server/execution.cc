#include "tools/analysis/fuzz/server/execution.h"

#include "models/scenario/default_checks.h"
#include "tools/analysis/fuzz/server/property_checks.h"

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
              context.make_random("pauses"), max_actor_pause, [this] { on_progress(); }),
      faults_(context, actors_),
      participants_(context, actors_) {
  context.on_script_step = [this] { on_progress(); };
  context.on_actor_step = [this](const std::string& actor) {
    if (context_.outcome.step_times.contains(actor))  // It is one of the scenario's operators.
      record_phase(actor).last_command = context_.elapsed();
    faults_.before_step(actor);
  };
  context.on_fault = [this] {
    sample_sometimes_properties(context_);
    context_.monitor.sample_premises();  // the P of each check "P leads to Q"
    actors_.update();
  };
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

void Execution::judge() { check_end_state(context_, participants_, sampled_violations_); }

// Runs after each step of the script, and after each reply to an operator or a client.
void Execution::on_progress() {
  for (const scenario::OperatorSpec& op : context_.scenario.operators) record_phase(op.name.value);
  faults_.on_step();
  participants_.rate_wrong_reads();  // sets their severity before a later fault can excuse them
  sample_sometimes_properties(context_);
  context_.monitor.sample_premises();  // the P of each check "P leads to Q"
  for (const properties::Violation& each : sample_invariants(context_)) {
    if (!contains(sampled_violations_, each.property, &properties::Violation::property))
      sampled_violations_.push_back(each);
  }
}

// Returns the times of the actor's present phase. The phases that it has just reached start now.
StepTimes& Execution::record_phase(const std::string& actor) {
  std::vector<StepTimes>& times = context_.outcome.step_times[actor];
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

sim::Severity select_fail_on(const scenario::Scenario& scenario, const std::string& check,
                             std::optional<sim::Severity> fail_on) {
  const bool is_named = !scenario::has_default_checks(scenario) &&
                        contains(scenario.checks, check, &scenario::CheckSpec::name);
  if (fail_on || !is_named) return fail_on.value_or(sim::Severity::permanent);
  const bool is_expected = std::ranges::any_of(scenario.expects, [&](const auto& each) {
    return each.check.value == check && each.expectation == scenario::Expectation::violated;
  });
  return is_expected ? sim::Severity::documented : sim::Severity::transient;
}

}  // namespace slotlab::fuzz::server
