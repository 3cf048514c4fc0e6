#include "tools/analysis/check/procedure_goals.h"

#include <fmt/format.h>

#include <array>
#include <ranges>
#include <set>

#include "models/properties/names.h"
#include "models/properties/view.h"
#include "models/scenario/involvement.h"
#include "sim/base/printable.h"
#include "tools/analysis/check/continuation.h"

namespace slotlab {
namespace {

// Something that a step is meant to do, but may silently fail to do.
struct StepEffect {
  enum class Kind : std::uint8_t {
    succeeds,     // The procedure ignores an error of the step.
    joins_nodes,  // CLUSTER MEET replies before its handshake.
    moves_slot,   // An `if` may skip the step.
  };
  Kind kind;
  std::size_t operator_index;
  const oper::Step* step;
};

std::vector<StepEffect> list_step_effects(const scenario::Scenario& scenario) {
  using enum StepEffect::Kind;
  std::vector<StepEffect> effects;
  for (std::size_t i = 0; i < scenario.operators.size(); ++i) {
    const oper::Plan& plan = scenario.operators[i].steps;
    for (const oper::Step& step : plan) {
      const bool is_reply_used = std::ranges::any_of(plan, [&](const oper::Step& other) {
        return other.only_if && other.only_if->step == step.label;  // An `if` may expect the error.
      });
      if (step.error_policy.on_error == oper::OnError::proceed && !is_reply_used)
        effects.push_back({succeeds, i, &step});
      if (step.send && scenario::find_command_action(*step.send) == "MEET")
        effects.push_back({joins_nodes, i, &step});
      if (!find_conditional_destination(step).empty()) effects.push_back({moves_slot, i, &step});
    }
  }
  return effects;
}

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

// Whether the node has completed a handshake with the address in `CLUSTER MEET host port`.
bool knows_met_node(const protocol::Directory& directory, const std::vector<std::string>& meet,
                    const node::DurableState& config) {
  return meet.size() > 3 && std::ranges::any_of(config.nodes, [&](const auto& entry) {
           const protocol::Identity& peer = directory[entry.first];
           return !entry.second.handshake && peer.ip == meet[2] &&
                  std::to_string(peer.port) == meet[3];
         });
}

// Returns whether the effect is present in a state. REQUIRES: the operator has passed the step.
sim::Predicate make_effect_predicate(const StepEffect& effect, const CheckTarget& target) {
  const oper::Step& step = *effect.step;
  if (effect.kind == StepEffect::Kind::succeeds) {
    const sim::ActorId id = target.roles->operators[effect.operator_index];
    return [id, label = step.label.value](const sim::SystemView& view) {
      const oper::Operator& op = properties::get_operator(view, id);
      // The operator remembers only its latest step. That suffices, as a goal needs only one state.
      return op.state().succeeded_step == find_step_index(op, label);
    };
  }
  if (effect.kind == StepEffect::Kind::joins_nodes) {
    const oper::Binding binding{.nodes = target.roles->directory, .dependencies = {}};
    const auto meet = binding.resolve(step.send->args);  // with addresses in place of node names
    const auto knows = std::bind_front(knows_met_node, binding.nodes, meet);
    return make_shard_predicate(target, step.to.value, knows);
  }
  // The kind is moves_slot. The model represents slots that behave alike by one class.
  const auto slot = target.roles->slots.find_class(step.send->slots.front().first);
  const auto owns = [slot](auto& config) { return slot && properties::claims(config, *slot); };
  return make_shard_predicate(target, find_conditional_destination(step), owns);
}

sim::Property make_effect_goal(const StepEffect& effect, const CheckTarget& target) {
  constexpr std::array kFailureByKind = {"fails in every run, and the procedure ignores the error",
                                         "joins the nodes in no run", "moves the slot in no run"};
  const oper::Step& step = *effect.step;
  const std::string label = step.label.value;
  const sim::ActorId id = target.roles->operators[effect.operator_index];
  const sim::Predicate has_effect = make_effect_predicate(effect, target);
  const auto is_reached = [=](const sim::SystemView& view) {
    const oper::Operator& op = properties::get_operator(view, id);
    const std::optional<std::size_t> index = find_step_index(op, label);
    if (!index) return true;  // A step on a removed node must not make the check inconclusive.
    const std::size_t completed_steps = op.phase();
    return completed_steps > *index && has_effect(view);
  };
  const std::string command = step.send ? printable(step.send->command_text.value) : "MIGRATE";
  const char* const failure = kFailureByKind[static_cast<std::size_t>(effect.kind)];
  return {fmt::format("step {} ({}) {}", label, command, failure), sim::Modality::sometimes,
          is_reached, nullptr};
}

// Returns the effects that do not occur in a run without faults and delays. Only these need a goal
// in the search. The steps are the user's, but the trial run omits the uninvolved nodes.
std::vector<StepEffect> list_doubtful_effects(const CheckTarget& target) {
  const CheckTarget& pruned = target.after_pruning();
  std::vector<std::pair<StepEffect, sim::Property>> unseen;
  for (const StepEffect& effect : list_step_effects(*target.scenario))
    unseen.emplace_back(effect, make_effect_goal(effect, pruned));
  if (unseen.empty()) return {};
  const auto erase_seen = [&](const sim::SystemView& view) {
    std::erase_if(unseen, [&](const auto& each) { return each.second.holds(view); });
  };
  // Run from the initial state to the end, including optional steps, and inspect each new state.
  Continuation run(pruned);
  run.finish(/*is_fair_only=*/false, [&](sim::Action) { run.visit(erase_seen); });
  const auto effects = std::views::keys(unseen);
  return {effects.begin(), effects.end()};
}

}  // namespace

std::vector<sim::Property> make_procedure_goals(const CheckTarget& original,
                                                const CheckTarget& variant) {
  if (!has_default_checks(original) || original.scenario->operators.empty()) return {};
  std::vector<sim::Property> goals;
  for (const char* name : {properties::kCommandRefused, properties::kProcedureDone})
    goals.push_back(properties::make_property(name, sim::Modality::sometimes, variant.roles));
  for (const StepEffect& effect : list_doubtful_effects(original))
    goals.push_back(make_effect_goal(effect, variant));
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
