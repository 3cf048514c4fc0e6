#include "tools/check/counterexample/step_coverage.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "models/node/node.h"
#include "models/operator/binding.h"
#include "models/properties/view.h"
#include "models/protocol/command.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/ranges.h"
#include "models/scenario/requests.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "sim/system/world.h"
#include "tools/check/counterexample/continuation.h"

namespace slotlab {
namespace {

// Whether the node rejects the command, or one of its options, as not modelled. Runs on a copy.
bool is_unmodelled_on(const sim::Actor& node, sim::ActorId caller,
                      const protocol::Command& command) {
  sim::Effects effects;
  node.clone()->receive(caller, /*stream=*/0, command, effects);
  return std::ranges::any_of(effects.outputs, [](const sim::Output& output) {
    const auto* message = dynamic_cast<const protocol::ReplyMessage*>(output.message.get());
    return message != nullptr && message->reply.is_unmodelled;
  });
}

// Whether other nodes can flag `node` as failing although it runs, or will run again.
bool can_be_suspected_wrongly(const scenario::Scenario& scenario, const std::string& node) {
  const auto is_flagged_in = [&](const scenario::ViewSpec& view) {
    return contains(view.suspects, node) || contains(view.failed, node);
  };
  const auto can_isolate = [&](const scenario::FaultSpec& fault) {
    if (!scenario::can_affect_model_nodes(fault)) return false;
    if (fault.kind == sim::FaultKind::crash && !fault.recovers) return false;
    return fault.any || contains(fault.actors, node, &Sourced<std::string>::value);
  };
  return scenario.servers.max_false_suspicions > 0 ||
         std::ranges::any_of(scenario.views, is_flagged_in) ||
         std::ranges::any_of(scenario.faults, can_isolate);
}

// Describes a step that a server would execute but a model node rejects, or returns an empty
// string. Each command is tried alone in the initial state, so that neither a transaction, a
// condition nor a lost reply hides the error.
std::string describe_unmodelled_step(const CheckTarget& target) {
  const sim::World world(target.system);
  const oper::Binding binding{.nodes = target.roles->directory, .dependencies = {}};
  const auto& any_node = static_cast<const node::Node&>(world.actor(target.roles->nodes.front()));
  const bool has_migrateslots = any_node.settings().migrations == node::AtomicMigration::by_source;
  const bool is_handover = any_node.state().config.handover.has_value();
  for (std::size_t i = 0; i < target.scenario->operators.size(); ++i) {
    const auto& tool = target.scenario->operators[i].tool;
    if (tool && tool->version == oper::ToolVersion::valkey_cli_9_1_atomic && !has_migrateslots) {
      return "only Valkey 9 accepts the tool's atomic migration; use --dialect valkey-9";
    }
    for (const oper::PlanStep& step : target.scenario->operators[i].steps) {
      if (!step.send) continue;
      protocol::Command command;
      command.args = binding.resolve(step.send->args);  // Node names become IDs and addresses.
      // `handover` models FORGET of a node that is flagged as failing, if that proves that it has
      // stopped permanently. Only a run can tell whether it is flagged.
      if (is_handover && command.args.size() == 3 &&
          equals_ignore_case(command.args[1], "FORGET")) {
        const std::string& forgotten = step.send->args.back().text;
        if (!can_be_suspected_wrongly(*target.scenario, forgotten)) continue;
        return fmt::format(
            "{} may still run after step {}, and FORGET of a running node is not "
            "modelled in the dialect handover",
            printable(forgotten), step.label.value);
      }
      // A command with a key is tried on all nodes, since only the slot's owner executes it.
      const bool is_routed =
          contains(step.send->args, oper::CommandArg::Kind::key, &oper::CommandArg::kind);
      for (const sim::ActorId node : target.roles->nodes) {
        if (!is_routed && node != binding.find_node(step.to.value).actor) continue;
        if (!is_unmodelled_on(world.actor(node), target.roles->operators[i], command)) continue;
        return fmt::format("the model does not implement step {} ({}){}", step.label.value,
                           printable(step.send->command_text.value),
                           is_handover ? " in the dialect handover" : "; only --server can run it");
      }
    }
  }
  return {};
}

// Returns Operator::idle_reason() of each operator, after the run without faults and delays.
std::vector<std::string> list_idle_reasons(const CheckTarget& target) {
  Continuation run(target);
  run.finish(/*is_fair_only=*/false, [](sim::Action) {});
  std::vector<std::string> reasons;
  run.visit([&](const sim::SystemView& view) {
    for (const sim::ActorId id : target.roles->operators)
      reasons.push_back(properties::get_operator(view, id).idle_reason());
  });
  return reasons;
}

// Whether the tool has work to do if another operator that moves slots fails, or starts later.
bool may_inherit_work(const CheckTarget& target, scenario::OperatorSpec op) {
  scenario::Scenario variant = *target.scenario;
  std::vector<scenario::OperatorSpec>& all = variant.operators;
  const auto starts_at_once = [](const auto& each) { return !each.wait_for; };
  const bool has_one_course = variant.faults.empty() &&
                              std::ranges::none_of(all, &scenario::OperatorSpec::may_abort) &&
                              std::ranges::count_if(all, starts_at_once) == 1;
  std::erase(all, op);
  if (has_one_course || list_moved_slots(variant).empty()) return false;
  op.wait_for.reset();
  all = {op};
  variant.faults.clear();
  return list_idle_reasons(make_target_like(target, variant)).front().empty();
}

}  // namespace

std::string describe_unreached_step(const CheckTarget& target,
                                    const sim::SearchCoverage& coverage) {
  for (std::size_t i = 0; i < target.scenario->operators.size(); ++i) {
    const oper::Plan& steps = target.scenario->operators[i].steps;
    const std::uint32_t completed = coverage.max_phase[sim::index(target.roles->operators[i])];
    if (completed < steps.size()) return "no run completes step " + steps[completed].label.value;
  }
  return {};
}

std::map<std::string, std::string> find_idle_tools(const CheckTarget& target) {
  const auto should_move = [](const scenario::OperatorSpec& op) {
    return op.selects_slots() || (op.tool && op.tool->kind == oper::ToolKind::reshard);
  };
  const std::vector<scenario::OperatorSpec>& operators = target.scenario->operators;
  if (!target.obstacle.empty() || std::ranges::none_of(operators, should_move)) return {};
  const std::vector<std::string> reasons = list_idle_reasons(target);
  std::map<std::string, std::string> idle;
  for (std::size_t i = 0; i < operators.size(); ++i) {
    const scenario::OperatorSpec& op = operators[i];
    if (!should_move(op) || reasons[i].empty() || may_inherit_work(target, op)) continue;
    idle[op.name.value] =
        fmt::format("the {}{} would move no slot, because {}",
                    oper::kToolKindNames[static_cast<std::size_t>(op.tool->kind)],
                    operators.size() > 1 ? " '" + op.name.value + "'" : "", reasons[i]);
  }
  return idle;
}

std::string describe_unhonoured(const CheckTarget& target) {
  if (!target.system || !target.scenario) return {};
  const auto ignored = scenario::list_unmodelled(*target.scenario);
  if (ignored.empty()) return describe_unmodelled_step(target);
  return fmt::format("the model ignores the scenario's {}; remove {}, or use --server",
                     fmt::join(ignored, ", "), ignored.size() == 1 ? "it" : "them");
}

}  // namespace slotlab
