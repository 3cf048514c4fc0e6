#include "tools/check/counterexample/procedure_goals.h"

#include <fmt/format.h>

#include <set>

#include "models/properties/names.h"
#include "models/properties/view.h"
#include "models/scenario/involvement.h"
#include "sim/base/printable.h"
#include "tools/check/counterexample/continuation.h"

namespace slotlab {
namespace {

std::vector<StepEffect> list_step_effects(const scenario::Scenario& scenario) {
  using enum StepEffect::Kind;
  std::vector<StepEffect> effects;
  for (std::size_t i = 0; i < scenario.operators.size(); ++i) {
    const oper::Plan& plan = scenario.operators[i].steps;
    for (const oper::PlanStep& step : plan) {
      const bool is_reply_used = std::ranges::any_of(plan, [&](const oper::PlanStep& other) {
        return other.only_if && other.only_if->step == step.label;  // An `if` may expect the error.
      });
      if (step.error_policy.on_error == oper::OnError::proceed && !is_reply_used)
        effects.push_back({succeeds, i, step});
      if (step.send && scenario::find_command_action(*step.send) == "MEET")
        effects.push_back({joins_nodes, i, step});
      if (!find_conditional_destination(step).empty()) effects.push_back({moves_slot, i, step});
    }
  }
  return effects;
}

std::string describe_missing_effect(const StepEffect& effect) {
  const oper::PlanStep& step = effect.step;
  const std::string command = step.send ? printable(step.send->command_text.value) : "MIGRATE";
  const std::string subject = fmt::format("step {} ({})", step.label.value, command);
  if (effect.kind == StepEffect::Kind::joins_nodes) return subject + " joins the nodes in no run";
  if (effect.kind == StepEffect::Kind::moves_slot) return subject + " moves the slot in no run";
  return subject + kIgnoredError;
}

// Returns the master and the replicas of the shard in which the node `name` starts.
std::vector<sim::ActorId> list_initial_shard(const CheckTarget& target, const std::string& name) {
  const std::string master = scenario::find_initial_shard(*target.scenario, name);
  return filter_to_vector(target.roles->nodes, [&](sim::ActorId id) {
    return scenario::find_initial_shard(*target.scenario, target.system->name(id)) == master;
  });
}

// Tests whether a state of `target` shows an effect.
class EffectPredicate {
 public:
  EffectPredicate(const StepEffect& effect, const CheckTarget& target)
      : effect_(effect), roles_(target.roles) {
    if (effect.kind == StepEffect::Kind::joins_nodes) {
      const oper::Binding binding{.nodes = roles_->directory, .dependencies = {}};
      meet_ = binding.resolve(effect.step.send->args);
      shard_ = list_initial_shard(target, effect.step.to.value);
    } else if (effect.kind == StepEffect::Kind::moves_slot) {
      shard_ = list_initial_shard(target, find_conditional_destination(effect.step));
    }
  }

  bool operator()(const sim::SystemView& view) const {
    const auto& op = properties::get_operator(view, roles_->operators[effect_.operator_index]);
    const auto step_index = find_index(op.plan(), effect_.step.label, &oper::PlanStep::label);
    const std::size_t completed_steps = op.phase();
    if (completed_steps <= step_index.value()) return false;
    // The operator remembers only its latest step. That suffices, as a goal needs only one state.
    if (effect_.kind == StepEffect::Kind::succeeds) return op.state().succeeded_step == step_index;
    return std::ranges::any_of(shard_, [&](sim::ActorId id) {
      const node::DurableState& config = properties::node_state(view, id).config;
      return effect_.kind == StepEffect::Kind::joins_nodes ? has_met(config) : owns_slot(config);
    });
  }

 private:
  // Whether the node has completed a handshake with the address in `meet_`.
  bool has_met(const node::DurableState& config) const {
    if (meet_.size() < 4) return false;
    return std::ranges::any_of(config.nodes, [&](const auto& entry) {
      const protocol::Identity& peer = roles_->directory[entry.first];
      return !entry.second.handshake && peer.ip == meet_[2] &&
             std::to_string(peer.port) == meet_[3];
    });
  }

  bool owns_slot(const node::DurableState& config) const {
    // The model represents slots that behave alike by one class.
    const auto slot_class = roles_->slots.find_class(effect_.step.send->slots.front().first);
    return slot_class && properties::claims(config, *slot_class);
  }

  StepEffect effect_;
  properties::ActorRolesPtr roles_;
  std::vector<sim::ActorId> shard_;  // One of these nodes must meet the peer, or get the slot.
  std::vector<std::string> meet_;    // CLUSTER MEET host port
};

// Returns the effects that a trial run without faults and delays does not show.
std::vector<StepEffect> list_doubtful_effects(const CheckTarget& original) {
  std::vector<StepEffect> unseen = list_step_effects(*original.scenario);
  if (unseen.empty()) return {};
  const auto erase_seen = [&](const sim::SystemView& view) {
    std::erase_if(unseen,
                  [&](const auto& effect) { return EffectPredicate(effect, original)(view); });
  };
  // Run from the initial state to the end, including optional steps, and inspect each new state.
  Continuation run(original);
  run.finish(/*is_fair_only=*/false, [&](sim::Action) { run.visit(erase_seen); });
  return unseen;
}

}  // namespace

ProcedureGoals::ProcedureGoals(const CheckTarget& original)
    : effects_(list_doubtful_effects(original)) {
  // An exhaustive search adds two more.
  const std::size_t other_properties = original.properties.size() + kFirstEffectGoal + 2;
  SIM_ASSERT(other_properties < sim::kMaxProperties);
  is_truncated_ = other_properties + effects_.size() > sim::kMaxProperties;
  if (is_truncated_) effects_.resize(sim::kMaxProperties - other_properties);
}

void ProcedureGoals::add_to(CheckTarget& variant) const {
  std::vector<sim::Property> checked = variant.properties;
  for (const char* name :
       {properties::kCommandRefused, properties::kProcedureDone, properties::kClientError})
    checked.push_back(properties::make_property(name, sim::Modality::sometimes, variant.roles));
  for (const StepEffect& effect : effects_) {
    checked.push_back({.name = describe_missing_effect(effect),
                       .modality = sim::Modality::sometimes,
                       .holds = EffectPredicate(effect, variant),
                       .then = nullptr});
  }
  set_properties(std::move(checked), variant);
}

std::string find_conditional_destination(const oper::PlanStep& step) {
  if (!step.send || !step.only_if || step.send->slots.empty()) return "";
  const std::string action = scenario::find_command_action(*step.send);
  if (action != "NODE" && action != "IMPORT" && action != "MIGRATESLOTS") return "";
  // SETSLOT NODE and MIGRATESLOTS name the destination; MIGRATION IMPORT is sent to it.
  const auto* const named = find_first_if(step.send->args, &oper::CommandArg::is_node);
  return named ? named->text : step.to.value;
}

std::string describe_untracked_write(const scenario::Scenario& scenario) {
  static const std::set<std::string> kWrites = {
      "SET",    "SETNX",  "GETSET", "MSET",     "MSETNX", "APPEND",  "INCR",          "DECR",
      "INCRBY", "DECRBY", "RENAME", "RENAMENX", "COPY",   "RESTORE", "RESTORE-ASKING"};
  const auto is_new_key = [&](const oper::CommandArg& arg) {
    const auto has_key = [&](const auto& node) { return contains(node.key_names(), arg.text); };
    return arg.kind == oper::CommandArg::Kind::key && std::ranges::none_of(scenario.nodes, has_key);
  };
  const oper::PlanStep* const write =
      find_command_step(scenario, [&](const oper::PlanCommand& command) {
        const std::string action = scenario::find_command_action(command);
        if (action == "SET" || action == "MSET")
          return std::ranges::any_of(command.args, is_new_key);
        return kWrites.contains(action);
      });
  if (!write) return {};
  return fmt::format(
      "the key that step {} writes could be lost unnoticed; write it under "
      "'clients', or name the properties under 'check'",
      write->label.value);
}

}  // namespace slotlab
