#include "sim/bounded/stepper.h"

#include <algorithm>

#include "sim/statespace/successor_builder.h"

namespace slotlab::sim {

void Stepper::compute(const CacheMiss& miss, const GlobalState& state) {
  constexpr std::uint64_t kCacheMissWork = 16;
  meter_.poll(kCacheMissWork);
  tables_.compute(miss, state.components);
}

bool Stepper::can_receive(const GlobalState& state, LinkId link) const {
  if (!environment(state).can_deliver[link]) return false;
  const ActorId receiver = tables_.receivers[link];
  return !tables_.any_blocked ||
         !tables_.is_blocked_on_link(receiver, local_id(state, receiver), link);
}

bool Stepper::has_capacity(const GlobalState& state, const EnabledAction& step) {
  return SuccessorBuilder(tables_, state.components, state.fingerprint, scratch_)
      .has_capacity(step);
}

std::span<const EnabledAction> Stepper::list_steps(const GlobalState& state, ActorId actor) {
  if (!tables_.system.is_up(environment(state).environment, actor)) return {};
  const Id env = state.components[0];
  const Id local = local_id(state, actor);
  for (;;) {
    const Id set = tables_.find_enabled_actions(env, actor, local);
    if (set != kUnknown) return tables_.actors[index(actor)].action_sets[set].items;
    compute({CacheMiss::Kind::enabled_actions, actor, env, local}, state);
  }
}

std::span<const EnabledFault> Stepper::list_faults(const GlobalState& state) {
  for (;;) {
    const auto found = tables_.fault_ids.find(tables_.fault_key(state.components));
    if (found != tables_.fault_ids.end()) return tables_.fault_sets[found->second];
    compute({.kind = CacheMiss::Kind::faults}, state);
  }
}

void Stepper::compute_path(const GlobalState& state, ActorId actor, const EnabledAction& step) {
  const Id set = tables_.find_enabled_actions(state.components[0], actor, local_id(state, actor));
  const auto item = static_cast<Id>(&step - list_steps(state, actor).data());
  compute({CacheMiss::Kind::fast_path, actor, set, item}, state);
}

bool Stepper::is_heartbeat(const GlobalState& state, ActorId actor, const EnabledAction& step) {
  if (step.required_link == kNoLink) return false;
  if (step.path == EnabledAction::Path::unknown) compute_path(state, actor, step);
  return step.send == step.required_link && step.env == state.components[0] &&
         step.state == local_id(state, actor);
}

CompactTransition Stepper::compute_transition(const GlobalState& state, ActorId actor, Id input) {
  const Id local = local_id(state, actor);
  for (;;) {
    const auto* found = SystemTables::find_transition(tables_.actors[index(actor)], local, input);
    if (found != nullptr) return *found;
    compute({CacheMiss::Kind::transition, actor, local, input}, state);
  }
}

bool Stepper::is_enabled(const GlobalState& state, Action action) {
  if (action.kind() == ActionKind::deliver) {
    return has_message(state, action.a()) && can_receive(state, action.a());
  }
  if (action.kind() == ActionKind::step) {
    const auto steps = list_steps(state, static_cast<ActorId>(action.a()));
    const auto step = std::ranges::find(steps, action.b(), &EnabledAction::code);
    return step != steps.end() && has_capacity(state, *step);
  }
  const auto faults = list_faults(state);
  return std::ranges::find(faults, action, &EnabledFault::action) != faults.end();
}

bool Stepper::build(SuccessorBuilder& builder, const GlobalState& state, Action action) {
  if (action.kind() == ActionKind::deliver) return builder.deliver(action.a());
  if (action.kind() == ActionKind::fault || action.kind() == ActionKind::recovery) {
    const auto faults = list_faults(state);
    return builder.fault(*std::ranges::find(faults, action, &EnabledFault::action));
  }
  const auto actor = static_cast<ActorId>(action.a());
  const auto steps = list_steps(state, actor);
  const EnabledAction& step = *std::ranges::find(steps, action.b(), &EnabledAction::code);
  if (step.path == EnabledAction::Path::unknown) compute_path(state, actor, step);
  if (action.kind() == ActionKind::step) return builder.step(actor, step);
  return builder.step(actor, step, tables_.find_dropped_reply_env(step, state.components));
}

void Stepper::take(GlobalState& state, Action action) {
  meter_.add(1);
  for (;;) {
    scratch_.clear();
    SuccessorBuilder builder(tables_, state.components, state.fingerprint, scratch_);
    if (build(builder, state, action) && builder.finish(action, kUnfair)) break;
    compute(builder.miss, state);
  }
  for (const Change& change : scratch_.changes) state.components[change.component] = change.value;
  state.fingerprint = scratch_.entries[0].fingerprint;
}

}  // namespace slotlab::sim
