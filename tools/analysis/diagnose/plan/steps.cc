#include "tools/analysis/diagnose/plan/steps.h"

#include "sim/base/assert.h"

namespace slotlab::repair {

oper::Condition make_node_condition(Test test, const std::string& node, std::uint64_t number) {
  return {.test = test, .number = number, .nodes = {node}};
}

oper::Step make_identity_check(const Member& member) {
  const std::string& name = member.name;
  SIM_ASSERT(!member.line.replica, name);
  oper::Step step = oper::make_command_step(name, {"CLUSTER", "NODES"});
  step.expect = {make_node_condition(Test::myself, name), make_node_condition(Test::master, name),
                 make_node_condition(Test::epoch, name, member.line.epoch)};
  return step;
}

oper::Step expect_reply(oper::Step step, std::string reply) {
  step.expect = {{.test = Test::is, .text = std::move(reply)}};
  return step;
}

std::string append_step(oper::Plan& plan, oper::Step step) {
  step.label.value = std::to_string(plan.size() + 1);
  step.error_policy = oper::kStopOnFailure;
  // A poll has no retry limit (0): the executor times it out, and a counter would add model states.
  if (step.until) step.error_policy.max_retries = 0;
  return plan.emplace_back(std::move(step)).label.value;
}

bool is_cluster_command(const oper::Step& step, std::string_view subcommand) {
  return step.send && step.send->args[0].text == "CLUSTER" && step.send->args[1].text == subcommand;
}

bool is_queued(const oper::Step& step) {
  return !step.expect.empty() && step.expect.front().text == "QUEUED";
}

bool is_check(const oper::Step& step) {
  // A COUNTKEYSINSLOT between MULTI and EXEC belongs to that action, and is not a separate check.
  if (is_cluster_command(step, "COUNTKEYSINSLOT")) return !is_queued(step);
  return is_cluster_command(step, "NODES");
}

Names list_plan_nodes(const oper::Plan& plan) {
  Names nodes;
  for (const oper::Step& step : plan) {
    nodes.insert(step.to.value);  // the recipient of `move` (a MIGRATE loop) or `send` (a command)
    for (const auto& arg : step.move ? oper::make_migrate_args(*step.move, {}) : step.send->args) {
      if (arg.is_node()) nodes.insert(arg.text);
    }
    for (const oper::Condition& condition : oper::list_conditions(step)) {
      nodes.insert(condition.nodes.begin(), condition.nodes.end());
    }
  }
  nodes.erase("");  // in a condition, it means "no node"
  return nodes;
}

oper::Plan substitute_slot(oper::Plan plan, protocol::Slot slot) {
  const auto substitute = [&](oper::Condition& condition) {
    if (condition.tests_slot()) condition.number = slot;
  };
  for (oper::Step& step : plan) {
    for (oper::Condition& condition : step.expect) substitute(condition);
    if (step.until) substitute(*step.until);
    if (step.only_if) substitute(step.only_if->condition);
    if (step.move) step.move->slot.value = slot;
    if (!step.send || step.send->slots.empty()) continue;
    for (oper::CommandArg& arg : step.send->args) {
      if (arg.kind == oper::CommandArg::Kind::slot) arg = oper::slot_arg(slot);
    }
    step.send = oper::make_command_step(step.to.value, step.send->args).send;  // updates `slots`
  }
  return plan;
}

oper::Binding bind_plan(const Topology& topology, const oper::Plan& plan) {
  oper::Binding binding;
  for (const std::string& name : list_plan_nodes(plan)) {
    const Member& member = topology.at(name);
    binding.nodes.identities.push_back(
        {.name = name,
         .id = member.line.id,
         .actor = sim::ActorId{static_cast<std::uint8_t>(binding.nodes.count())},
         .ip = member.peer_address.host,
         .port = member.peer_address.port});
  }
  return binding;
}

std::string describe_condition(const oper::Step& check, const oper::Condition& condition) {
  if (is_cluster_command(check, "COUNTKEYSINSLOT")) return "has no keys in the slot";
  if (!condition.tests_view()) return oper::format_condition(condition);  // not on CLUSTER NODES
  std::string nodes;
  for (const std::string& node : condition.nodes) {
    nodes += (nodes.empty() ? "" : " or ") + (node.empty() ? "no node" : node);
  }
  const bool self = nodes == check.to.value;
  const bool none = condition.nodes.front().empty();
  switch (condition.test) {
    case Test::myself:
      return "has the diagnosed node id";
    case Test::master:
      return "is a master";
    case Test::healthy:
      return "lists " + nodes + " as healthy";
    case Test::epoch:
      return "has config epoch " + std::to_string(condition.number);
    case Test::owner:
      return self ? "owns the slot" : "lists " + nodes + " as the owner";
    case Test::migrating:
      return none ? "is not MIGRATING the slot" : "is MIGRATING the slot to " + nodes;
    case Test::importing:
      return none ? "is not IMPORTING the slot" : "is IMPORTING the slot from " + nodes;
    default:
      return oper::format_condition(condition);
  }
}

}  // namespace slotlab::repair
