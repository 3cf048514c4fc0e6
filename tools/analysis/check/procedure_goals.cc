// An operator's phase() is the index of its next step.
#include "tools/analysis/check/procedure_goals.h"

#include <fmt/format.h>

#include <set>

#include "models/properties/names.h"
#include "models/properties/view.h"
#include "models/scenario/involvement.h"
#include "sim/base/printable.h"
#include "tools/analysis/check/continuation.h"

namespace slotlab {
namespace {

// The predicate is true if a node of the initial shard of `name` has a matching configuration.
sim::Predicate make_shard_predicate(const CheckTarget& target, const std::string& name,
                                    std::function<bool(const node::DurableState&)> matches) {
  const std::string master = scenario::find_initial_shard(*target.scenario, name);
  std::vector<sim::ActorId> shard;
  for (const sim::ActorId id : target.roles->nodes) {
    if (scenario::find_initial_shard(*target.scenario, target.system->name(id)) == master)
      shard.push_back(id);
  }
  return [=](const sim::SystemView& view) {
    return std::ranges::any_of(
        shard, [&](sim::ActorId id) { return matches(properties::node_state(view, id).config); });
  };
}

// Returns the index of the step, or nullopt if it was removed together with an uninvolved node.
std::optional<std::size_t> find_step_index(const oper::Operator& op, const std::string& label) {
  for (std::size_t i = 0; i < op.plan().size(); ++i) {
    if (op.plan()[i].label.value == label) return i;
  }
  return std::nullopt;
}

// Whether the step is the last that the operator has executed, and had no error. A goal needs only
// one such state. The operator may have skipped further steps at once, but only those with an `if`.
bool has_just_succeeded(const oper::Operator& op, std::size_t step) {
  for (std::size_t later = step + 1; later < op.phase(); ++later) {
    if (!op.plan()[later].only_if) return false;
  }
  return !op.state().has_ignored_failure;
}

// The predicate is true after the step if `effect` holds or, without one, if the step succeeded.
sim::Predicate make_step_predicate(sim::ActorId id, const std::string& label,
                                   const sim::Predicate& effect) {
  return [=](const sim::SystemView& view) {
    const oper::Operator& op = properties::get_operator(view, id);
    const std::optional<std::size_t> step = find_step_index(op, label);
    if (!step) return true;
    if (op.phase() <= *step) return false;
    return effect ? effect(view) : has_just_succeeded(op, *step);
  };
}

// Whether the node has completed a handshake with the address in `CLUSTER MEET host port`.
bool knows_met_node(const protocol::Directory& directory, const std::vector<std::string>& meet,
                    const node::DurableState& config) {
  return meet.size() > 3 && std::ranges::any_of(config.nodes, [&](const auto& entry) {
           const protocol::Identity& peer = directory[entry.first];
           return !entry.second.handshake && peer.ip == meet[2] &&
                  std::to_string(peer.port) == meet[3];
         });
}

// Three kinds of step can silently do nothing: one whose error is ignored, a MEET, which replies
// before its handshake, and a move of a slot that an `if` may skip.
void add_effect_goals(const CheckTarget& target, sim::ActorId id, const oper::Plan& plan,
                      const oper::Step& step, std::vector<sim::Property>& goals) {
  const auto add = [&](const char* failure, const sim::Predicate& effect) {
    const std::string command = step.send ? printable(step.send->command_text.value) : "MIGRATE";
    goals.push_back({fmt::format("step {} ({}) {}", step.label.value, command, failure),
                     sim::Modality::sometimes, make_step_predicate(id, step.label.value, effect),
                     nullptr});
  };
  const bool is_reply_used = std::ranges::any_of(plan, [&](const oper::Step& other) {
    return other.only_if && other.only_if->step == step.label;  // An `if` may expect the error.
  });
  if (step.error_policy.on_error == oper::OnError::proceed && !is_reply_used)
    add("fails in every run, and the procedure ignores the error", /*effect=*/nullptr);
  if (!step.send) return;
  if (scenario::find_command_action(*step.send) == "MEET") {
    const oper::Binding binding{.nodes = target.roles->directory, .dependencies = {}};
    const auto meet = binding.resolve(step.send->args);  // with addresses in place of node names
    const auto knows = std::bind_front(knows_met_node, binding.nodes, meet);
    add("joins the nodes in no run", make_shard_predicate(target, step.to.value, knows));
  }
  if (const std::string peer = find_conditional_destination(step); !peer.empty()) {
    const auto slot = target.roles->slots.find_class(step.send->slots.front().first);
    add("moves the slot in no run", make_shard_predicate(target, peer, [slot](const auto& config) {
          return slot && properties::claims(config, *slot);
        }));
  }
}

std::vector<sim::Property> list_effect_goals(const scenario::Scenario& scenario,
                                             const CheckTarget& target) {
  std::vector<sim::Property> goals;
  for (std::size_t i = 0; i < scenario.operators.size(); ++i) {
    const oper::Plan& plan = scenario.operators[i].steps;
    for (const oper::Step& step : plan)
      add_effect_goals(target, target.roles->operators[i], plan, step, goals);
  }
  return goals;
}

// Returns whether a run without faults and delays reaches each of list_effect_goals().
std::vector<bool> find_goals_of_default_run(const CheckTarget& target) {
  const CheckTarget& pruned = target.without_pruned_nodes();  // without uninvolved nodes
  const std::vector<sim::Property> goals = list_effect_goals(*target.scenario, pruned);
  std::vector<bool> is_reached(goals.size());
  if (goals.empty()) return is_reached;
  Continuation(pruned).finish([&](const sim::SystemView& view) {
    for (std::size_t i = 0; i < goals.size(); ++i) {
      if (goals[i].holds(view)) is_reached[i] = true;
    }
  });
  return is_reached;
}

}  // namespace

std::vector<sim::Property> make_procedure_goals(const CheckTarget& original,
                                                const CheckTarget& variant) {
  if (!has_default_checks(original) || original.scenario->operators.empty()) return {};
  std::vector<sim::Property> goals;
  for (const char* name : {properties::kCommandRefused, properties::kProcedureDone})
    goals.push_back(properties::make_property(name, sim::Modality::sometimes, variant.roles));
  // A search has room for few properties, so omit the goals that are known to be reachable.
  const std::vector<bool> is_reached = find_goals_of_default_run(original);
  const std::vector<sim::Property> effects = list_effect_goals(*original.scenario, variant);
  for (std::size_t i = 0; i < effects.size(); ++i) {
    if (!is_reached[i]) goals.push_back(effects[i]);
  }
  const std::size_t room = sim::kMaxProperties - original.properties.size();
  if (goals.size() > room) {
    SIM_ASSERT(room > kFirstEffectGoal);
    // Some goals go unchecked. Make the last one unreachable, so that the check is inconclusive.
    goals.resize(room);
    goals.back().name = "in a run without faults and delays, too many steps have no effect";
    goals.back().holds = [](const sim::SystemView&) { return false; };
  }
  return goals;
}

std::string find_conditional_destination(const oper::Step& step) {
  if (!step.send || !step.only_if || step.send->slots.empty()) return "";
  const std::string action = scenario::find_command_action(*step.send);
  if (action != "NODE" && action != "IMPORT" && action != "MIGRATESLOTS") return "";
  // SETSLOT NODE and MIGRATESLOTS name the destination; MIGRATION IMPORT is sent to it.
  const auto named = std::ranges::find_if(step.send->args, &oper::CommandArg::is_node);
  return named == step.send->args.end() ? step.to.value : named->text;
}

std::string describe_untracked_write(const scenario::Scenario& scenario) {
  static const std::set<std::string> kWrites = {
      "SET",    "SETNX",  "GETSET", "MSET",     "MSETNX", "APPEND",  "INCR",          "DECR",
      "INCRBY", "DECRBY", "RENAME", "RENAMENX", "COPY",   "RESTORE", "RESTORE-ASKING"};
  for (const scenario::OperatorSpec& op : scenario.operators) {
    for (const oper::Step& step : op.steps) {
      if (!step.send || !kWrites.contains(scenario::find_command_action(*step.send))) continue;
      return fmt::format(
          "the key that step {} writes could be lost unnoticed; write it under "
          "'clients', or name the properties under 'check'",
          step.label.value);
    }
  }
  return {};
}

}  // namespace slotlab
