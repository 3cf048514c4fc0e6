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

// Whether a node of the shard in which `name` starts has a configuration that `matches`.
sim::Predicate test_shard(const CheckTarget& target, const std::string& name,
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

// Whether the operator is past the step, and `effect` holds. A null `effect` means "had no error".
sim::Predicate test_step(sim::ActorId id, const std::string& label, const sim::Predicate& effect) {
  return [=](const sim::SystemView& view) {
    const oper::Operator& op = properties::get_operator(view, id);
    const auto has_label = [&](const oper::Step& each) { return each.label.value == label; };
    const auto step = std::ranges::find_if(op.plan(), has_label);
    const auto next = op.plan().begin() + static_cast<std::ptrdiff_t>(op.phase());
    if (step == op.plan().end()) return true;  // The step was removed with its uninvolved node.
    if (next <= step) return false;
    if (effect) return effect(view);
    // `has_ignored_failure` is about the last executed step. That can be `step` only if each later
    // step before `next` has an `if`, and so may have been skipped.
    const auto may_be_skipped = [](const oper::Step& each) { return each.only_if.has_value(); };
    return std::all_of(step + 1, next, may_be_skipped) && !op.state().has_ignored_failure;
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
                     sim::Modality::sometimes, test_step(id, step.label.value, effect), nullptr});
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
    add("joins the nodes in no run", test_shard(target, step.to.value, knows));
  }
  if (const std::string peer = find_conditional_destination(step); !peer.empty()) {
    const auto slot = target.roles->slots.find_class(step.send->slots.front().first);
    add("moves the slot in no run", test_shard(target, peer, [slot](const auto& config) {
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

}  // namespace

std::vector<sim::Property> make_procedure_goals(const CheckTarget& original,
                                                const CheckTarget& searched) {
  if (!has_default_checks(original) || original.scenario->operators.empty()) return {};
  std::vector<sim::Property> goals;
  for (const char* name : {properties::kCommandRefused, properties::kProcedureDone})
    goals.push_back(properties::make_property(name, sim::Modality::sometimes, searched.roles));
  // A search has room for few properties, so first execute one run without faults and delays, and
  // drop the goals that it reaches. original.searched() is `original` without uninvolved nodes.
  std::vector<sim::Property> missed = list_effect_goals(*original.scenario, original.searched());
  if (missed.empty()) return goals;
  Continuation(original.searched()).finish([&](const sim::SystemView& view) {
    std::erase_if(missed, [&](const sim::Property& goal) { return goal.holds(view); });
  });
  // A goal refers to the actors of one target, so the missed ones are built again for `searched`.
  for (const sim::Property& goal : list_effect_goals(*original.scenario, searched)) {
    if (std::ranges::count(missed, goal.name, &sim::Property::name) > 0) goals.push_back(goal);
  }
  const std::size_t room = sim::kMaxProperties - original.properties.size();
  if (goals.size() > room) {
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
