#include "tools/servers/serve/operator_group.h"

#include "models/operator/operator.h"
#include "models/scenario/build.h"

namespace slotlab::serve {

OperatorGroup::OperatorGroup(const scenario::Scenario& scenario, const std::string& dialect,
                             cluster::ProcessCluster& cluster)
    : cluster_(cluster) {
  if (scenario.operators.empty()) return;
  const scenario::CompiledScenario compiled = scenario::build(scenario, {.dialect = dialect});
  ids_ = compiled.roles->operators;
  std::map<sim::ActorId, sim::Process*> processes;
  for (const sim::ActorId id : ids_) {  // copies each operator, to give its MIGRATE the password
    const auto& initial =
        dynamic_cast<const oper::Operator&>(*compiled.system->spec().actors[index(id)]);
    oper::OperatorConfig config = initial.config();
    config.varies_ties = false;  // Each step() must send a command.
    const std::string& password = scenario.servers.password;
    if (!password.empty()) config.migrate_options = {"AUTH", password};
    auto actor = std::make_unique<oper::Operator>(initial.plan(), std::move(config));
    operators_.push_back({compiled.system->name(id), actor.get()});
    processes[id] = actor.get();
    actors_.push_back(std::move(actor));
  }
  driver_.emplace(static_cast<cluster::ActorHost&>(*this), std::move(processes));
}

bool OperatorGroup::step(std::size_t position) {
  driver_->schedule_enabled_steps();  // fills `next_commands_` through schedule_step()
  const std::function<void()> send_next_command = std::exchange(next_commands_[ids_[position]], {});
  const std::size_t calls_before = loop_.pending_calls();
  const bool asks_operator = operators_[position].actor->is_blocked_on_dependency();
  if (send_next_command) send_next_command();
  return asks_operator || loop_.pending_calls() > calls_before;
}

// Stores the step that sends the operator's next command, for step() to take. Ignores other steps.
void OperatorGroup::schedule_step(sim::ActorId actor, const sim::EnabledStep& step,
                                  std::function<void()> take) {
  if (step.code == oper::Operator::kNextCommand || step.code == oper::Operator::kPollDependency)
    next_commands_[actor] = std::move(take);
}

void OperatorGroup::send_command(sim::ActorId actor, sim::ActorId node,
                                 const protocol::Command& command, cluster::ReplyHandler on_reply) {
  const auto connection = static_cast<std::uint32_t>(index(actor));  // one per operator
  const std::string& name = cluster_.endpoints()[index(node)].name;
  loop_.call(name, command.args, connection, /*timeout=*/std::nullopt, std::move(on_reply));
}

bool OperatorGroup::is_reachable(sim::ActorId, sim::ActorId node) const {
  return cluster_.status(cluster_.endpoints()[index(node)].name) == sim::Status::up;
}

}  // namespace slotlab::serve
