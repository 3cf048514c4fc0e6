#include "tools/cluster/run/scenario_faults.h"

#include "models/operator/operator.h"
#include "models/scenario/fault_syntax.h"

namespace slotlab::run {
namespace {

// Estimates how often a run calls on_step(). A fault without a window is due at one of these calls.
std::uint32_t estimate_step_count(const scenario::Scenario& scenario) {
  std::size_t count = scenario::script_steps(scenario).size();
  for (const scenario::OperatorSpec& spec : scenario.operators) {
    // A tool's plan is not known yet, so assume a few commands per node and a few for the slot.
    count += spec.tool ? 3 * scenario.nodes.size() + 6 : spec.steps.size() + 2;
  }
  for (const scenario::SessionSpec& session : scenario.clients.sessions) {
    count += 2 * session.program.size();
  }
  return static_cast<std::uint32_t>(count);
}

}  // namespace

sim::Window resolve_window(const scenario::Scenario& scenario, const scenario::WindowSpec& spec) {
  sim::Window window = scenario::make_window(scenario, spec, sim::kNoActor);
  const std::size_t steps = scenario.get_operator(spec.operator_name).steps.size();
  if (!spec.before) window.last = static_cast<std::uint32_t>(steps);
  return window;
}

scenario::Delay select_length(sim::FaultKind kind) {
  if (kind == sim::FaultKind::crash) return scenario::Delay::restart;
  return kind == sim::FaultKind::pause ? scenario::Delay::pause : scenario::Delay::partition;
}

std::vector<scenario::FaultSpec> list_fault_rules(const scenario::Scenario& scenario) {
  std::vector<scenario::FaultSpec> rules = scenario.faults;
  for (const scenario::OperatorSpec& spec : scenario.operators) {
    if (!spec.may_abort) continue;
    rules.emplace_back().kind = sim::FaultKind::abort;
    rules.back().actors = {spec.name};
  }
  return rules;
}

ScenarioFaults::ScenarioFaults(RunContext& context, ActorGroup& actors)
    : context_(context),
      actors_(actors),
      injector_(std::bind_front(&cluster::EventLoop::schedule, &context.loop)) {
  if (context.request.ordinary) {
    sim::Random random = context.make_random("planned faults");
    for (const auto& [rule, window, offset] : context.request.ordinary->faults) {
      const sim::Random own =
          sim::Random(random.bits()).recorded_in(context.request.draws, "targets and lengths");
      add(rule, own, {window, window.first, offset});
    }
    return;
  }
  std::map<std::string, unsigned> rules_by_name;  // gives rules of equal name separate streams
  for (const scenario::FaultSpec& rule : list_fault_rules(context.scenario)) {
    const std::string name = scenario::format_fault_name(rule);
    sim::Random random = context.make_random(name + std::to_string(rules_by_name[name]++));
    const std::uint64_t count = random.between(1, rule.max_count);
    for (std::uint64_t i = 0; i < count; ++i) add_race(rule, sim::Random(random.bits()));
  }
}

void ScenarioFaults::add(const scenario::FaultSpec& rule, sim::Random random,
                         const sim::FaultInstant& instant) {
  Injection& own = injections_.emplace_back(Injection{rule, random});
  own.entry = &injector_.add(
      {instant, [this, &own] { return get_phase(own); }, [this, &own] { inject(own); }});
}

void ScenarioFaults::add_race(const scenario::FaultSpec& rule, sim::Random random) {
  sim::Window window;
  if (rule.window) {
    const auto windows = list_windows(*rule.window);
    const auto* chosen = windows.size() > 1 ? sample(random, windows) : windows.front();
    window = resolve_window(context_.scenario, *chosen);
  }
  if (window.first > window.last) return;
  const std::uint32_t last = rule.window ? window.last : estimate_step_count(context_.scenario);
  const sim::FaultInstant instant = sample_race(window, last, context_.node_timeout(), random);
  add(rule, random, instant);
}

// Without a window, the steps of all actors count, unless a trace names one of the first operator.
std::uint32_t ScenarioFaults::get_phase(const Injection& injection) const {
  if (const auto& window = injection.rule.window)
    return actors_.find_member(window->operator_name).actor->phase();
  if (injection.entry->instant.window.first == 0) return steps_;
  const auto& op =
      static_cast<const oper::Operator&>(actors_.actor(context_.compiled.roles->operators.front()));
  return op.is_running() ? op.phase() : UINT32_MAX;
}

void ScenarioFaults::before_step(const std::string& actor) {
  if (!contains(context_.scenario.operators, Sourced<std::string>{actor},
                &scenario::OperatorSpec::name))
    return;
  const auto& op = static_cast<const oper::Operator&>(*actors_.find_member(actor).actor);
  if (op.phase() >= op.plan().size()) return;
  // A poll may be repeated, and the plan of the faults has taken that into account.
  if (context_.request.ordinary && op.plan()[op.phase()].until) return;
  const bool is_last_step =
      op.phase() + 1 == op.plan().size() && (!op.config().tool || op.state().planned);
  for (const Injection& injection : injections_) {
    const scenario::FaultSpec& rule = injection.rule;
    const bool closes_window = rule.window && rule.window->operator_name == actor &&
                               op.phase() == injection.entry->instant.window.last &&
                               !op.plan()[op.phase()].move;
    const bool is_target = scenario::fault_syntax(rule.kind).targets_operators() &&
                           contains(list_fault_targets(context_.scenario, rule), actor);
    if (!closes_window && !(is_target && is_last_step)) continue;
    // A planned fault of a node is due before the reply. One that concerns the operator could not
    // hold back a command that has been sent.
    if (!context_.request.ordinary || is_target ||
        contains(rule.actors, Sourced<std::string>{actor}))
      sim::FaultInjector::inject_now(*injection.entry);
  }
}

bool ScenarioFaults::is_permanent(const sim::Fault& fault) const {
  return std::ranges::any_of(injected_, [&](const InjectedFault& each) {
    return each.fault == fault && !each.rule.recovers;
  });
}

// Returns one fault for each node of a target, or for each link between two sides.
std::vector<sim::Fault> ScenarioFaults::choose_faults(Injection& injection) const {
  const scenario::FaultSpec& rule = injection.rule;
  std::vector<std::string> targets = list_fault_targets(context_.scenario, rule);
  if (rule.kind == sim::FaultKind::failover) {
    std::erase_if(targets, [&](const std::string& node) {
      const auto view = context_.cluster.snapshot_node(node).view;
      return !context_.is_up(node) || !view || !view->myself().replica;
    });
  }
  if (targets.empty()) return {};
  sim::Fault fault{.kind = rule.kind,
                   .actor = sample(injection.random, targets),
                   .one_way = !rule.symmetric,
                   .power_loss = rule.power_loss,
                   .binary = rule.restart_binary.value};
  const scenario::FaultSyntax& syntax = scenario::fault_syntax(rule.kind);
  if (syntax.targets_pairs() || syntax.has_delay()) {  // only a delay fault uses the value
    fault.delay = sample_duration(injection.random, sim::milliseconds(1), rule.max_delay);
  }
  if (!rule.groups.empty()) {
    return map_to_vector(sample(injection.random, rule.groups), [&](const std::string& node) {
      fault.actor = node;
      return fault;
    });
  }
  if (!syntax.targets_pairs()) return {fault};  // not a fault of a link
  if (rule.any) {
    std::erase(targets, fault.actor);
    if (targets.empty()) return {};
    fault.peer = sample(injection.random, targets);
    return {fault};
  }
  std::vector<sim::Fault> faults;
  for (std::size_t i = 0; i < rule.first_side_size; ++i) {
    for (std::size_t j = rule.first_side_size; j < targets.size(); ++j) {
      fault.actor = targets[i];
      fault.peer = targets[j];
      faults.push_back(fault);
    }
  }
  return faults;
}

bool ScenarioFaults::inject_into_actor(const sim::Fault& fault) {
  ActorGroup::Member& member = actors_.find_member(fault.actor);
  if (fault.kind == sim::FaultKind::drop_reply) {
    std::vector<sim::EnabledStep> steps;
    member.actor->enabled_steps(steps);  // without one, it has no command to send
    if (!steps.empty()) ++member.replies_to_drop;
    return !steps.empty();
  }
  if (fault.kind != sim::FaultKind::abort || !member.actor->can_abort()) return false;
  member.actor->abort();
  context_.trace({sim::EventKind::abort, fault.actor}, "abort " + fault.actor);
  actors_.update();
  return true;
}

void ScenarioFaults::send_command(const InjectedFault& injection) {
  const sim::Fault& fault = injection.fault;
  ++pending_commands_;
  context_.call(kFaultCaller, fault.actor, scenario::make_fault_command(fault.kind),
                context_.loop.allocate_connection(), [this, injection](const auto& reply) {
                  --pending_commands_;
                  if (!reply || reply->is_error()) return;
                  injected_.push_back(injection);
                  ++count_;
                });
}

sim::Duration ScenarioFaults::sample_length(Injection& injection) const {
  if (context_.request.ordinary) {
    const scenario::TimingSpec& timing = context_.scenario.timing;
    return sample_uniformly(injection.random, timing.get(select_length(injection.rule.kind)));
  }
  // Half of the faults last long enough for a failover.
  const sim::Duration timeout = context_.node_timeout();
  const sim::Duration shortest = injection.random.bernoulli(1, 2) ? timeout : sim::milliseconds(1);
  return sample_duration(injection.random, shortest, {3 * timeout.us});
}

void ScenarioFaults::inject(Injection& injection) {
  const scenario::FaultSpec& rule = injection.rule;
  const bool targets_actor = scenario::fault_syntax(rule.kind).targets_operators();
  const sim::Duration duration = sample_length(injection);
  std::vector<sim::Fault> faults = choose_faults(injection);
  if (faults.empty()) return;
  if (!scenario::fault_syntax(rule.kind).command.empty()) return send_command({rule, faults[0]});
  const auto inject_one = [&](const sim::Fault& fault) {
    return targets_actor ? inject_into_actor(fault) : context_.try_inject(fault);
  };
  faults = cluster::is_process_fault(rule.kind) ? context_.inject_together(faults)
                                                : filter_to_vector(faults, inject_one);
  if (!faults.empty()) ++count_;
  for (const sim::Fault& fault : faults) {
    injected_.push_back({rule, fault});
    // An abort or a lost reply has no recovery.
    if (rule.recovers && !targets_actor)
      injector_.schedule(duration, [this, fault] { context_.recover(fault); });
  }
}

}  // namespace slotlab::run
