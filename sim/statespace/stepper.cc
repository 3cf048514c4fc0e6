#include "sim/statespace/stepper.h"

#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/statespace/successor_builder.h"

namespace slotlab::sim {

Stepper::Stepper(SystemTables& tables, WorkMeter& meter)
    : tables_(tables), meter_(meter), actors_(tables.actors.size()) {
  SIM_ASSERT(!tables.options.drop_inert);
}

[[gnu::noinline]] void Stepper::compute(const CacheMiss& miss, const GlobalState& state) {
  BudgetScope::poll();
  tables_.compute(miss, state.components);
}

[[gnu::noinline]] void Stepper::add_summaries(ActorId actor) const {
  std::vector<LocalSummary>& summaries = actors_[index(actor)].summaries;
  while (summaries.size() < tables_.cache.state_count(actor)) {
    const LocalState& local = tables_.cache.state(actor, static_cast<Id>(summaries.size()));
    summaries.push_back({.phase = local.phase, .is_blocked = local.blocked});
    summaries.back().no_ops.fill(kNoInput);
  }
}

StepList Stepper::make_step_list(const GlobalState& state, ActorId actor) {
  if (!tables_.system.is_up(environment(state).environment, actor)) return {};
  const Id env = state.components[0];
  const Id local = local_id(state, actor);
  if (tables_.find_enabled_actions(env, actor, local) == kUnknown) {
    compute({CacheMiss::Kind::enabled_actions, actor, env, local}, state);
  }
  const Id set = tables_.find_enabled_actions(env, actor, local);
  StepList list{.steps = tables_.actors[index(actor)].action_sets[set].items};
  list.timers.reserve(list.steps.size());
  // list.steps is a subsequence of these.
  const EnabledStep* declared = local_state(state, actor).steps.data();
  for (const EnabledAction& step : list.steps) {
    while (declared->code != step.code) ++declared;
    if (!declared->fair || !step.dropped_replies.empty()) list.has_unfair_action = true;
    if (!declared->fair) continue;
    list.min_wait_us = std::min(list.min_wait_us, declared->delay_max.us);
    list.timers.push_back({.wait_us = declared->delay_max.us,
                           .code = step.code,
                           .link = step.required_link,
                           .receiver = declared->peer,
                           .is_call = declared->guard == Guard::reachable});
    if (step.required_link != kNoLink)
      list.timers.back().no_op_slot =
          find_no_op_slot(tables_.system.spec().links[step.required_link]);
  }
  return list;
}

[[gnu::noinline]] void Stepper::load_step_list(const GlobalState& state, ActorId actor,
                                               std::uint64_t key) {
  ActorCache& cache = actors_[index(actor)];
  if (summarize(state, actor).env != state.components[0]) {
    auto known = cache.lists.find(key);
    if (known == cache.lists.end()) {
      StepList& list = step_lists_.emplace_back(make_step_list(state, actor));
      known = cache.lists.emplace(key, &list).first;
    }
    LocalSummary& summary = summarize(state, actor);
    summary.list = known->second;
    summary.timers = summary.list->timers.data();
    summary.timer_count = static_cast<std::uint32_t>(summary.list->timers.size());
    summary.env = state.components[0];
  }
  cache.last_key = key;
  cache.last_list = summarize(state, actor).list;
}

const EnabledAction& Stepper::find_step(const GlobalState& state, ActorId actor, StepCode code) {
  return *find_by(list_steps(state, actor), &EnabledAction::code, code);
}

std::span<const EnabledFault> Stepper::list_faults(const GlobalState& state) {
  for (;;) {
    const Id* set = find_or_null(tables_.fault_ids, tables_.fault_key(state.components));
    if (set) return tables_.fault_sets[*set];
    compute({.kind = CacheMiss::Kind::faults}, state);
  }
}

[[gnu::noinline]] void Stepper::compute_path(const GlobalState& state, ActorId actor,
                                             const EnabledAction& step) {
  const Id set = tables_.find_enabled_actions(state.components[0], actor, local_id(state, actor));
  const auto item = static_cast<Id>(&step - list_steps(state, actor).data());
  compute({CacheMiss::Kind::fast_path, actor, set, item}, state);
}

bool Stepper::is_heartbeat(const GlobalState& state, ActorId actor, const EnabledAction& step) {
  if (step.required_link == kNoLink) return false;
  if (step.path == EnabledAction::Path::unknown) compute_path(state, actor, step);
  InputWatch::note_read(step.open_inputs);
  return step.send == step.required_link && step.env == state.components[0] &&
         step.state == local_id(state, actor);
}

bool Stepper::is_enabled(const GlobalState& state, Action action) {
  if (action.kind() == ActionKind::deliver) {
    return has_message(state, action.a()) && can_receive(state, action.a());
  }
  if (action.kind() == ActionKind::step) {
    const auto* step = find_by(list_steps(state, action.actor()), &EnabledAction::code, action.b());
    return step && has_capacity(state, *step);
  }
  return contains(list_faults(state), action, &EnabledFault::action);
}

bool Stepper::build(SuccessorBuilder& builder, const GlobalState& state, Action action) {
  if (action.kind() == ActionKind::deliver) return builder.deliver(action.a());
  if (action.kind() == ActionKind::fault || action.kind() == ActionKind::recovery) {
    return builder.fault(*find_by(list_faults(state), &EnabledFault::action, action));
  }
  const ActorId actor = action.actor();
  const EnabledAction& step = find_step(state, actor, action.b());
  if (step.path == EnabledAction::Path::unknown) compute_path(state, actor, step);
  InputWatch::note_read(step.open_inputs);
  if (action.kind() == ActionKind::step) return builder.step(actor, step);
  return builder.step(actor, step, tables_.find_dropped_reply_env(step, state.components));
}

// A scheduler will next read the timers and the transitions of an actor that has changed.
void Stepper::prefetch(ActorId actor, Id local) const {
  const auto load = [](const void* first, std::size_t bytes) {
    constexpr std::size_t kLine = 64;
    for (std::size_t at = 0; first != nullptr && at < bytes; at += kLine)
      __builtin_prefetch(static_cast<const char*>(first) + at);
  };
  load(tables_.actors[index(actor)].rows[local].slots().data(),
       TransitionRow::kMinSlots * sizeof(CompactTransition));
  const std::vector<LocalSummary>& summaries = actors_[index(actor)].summaries;
  if (local >= summaries.size()) return;
  load(summaries[local].list, sizeof(StepList));
  load(summaries[local].timers, summaries[local].timer_count * sizeof(ScheduledTimer));
}

// Most events are heartbeats on an empty link, or deliveries without outputs. These two functions
// take such an event without a SuccessorBuilder, and return false for any other.
bool Stepper::try_heartbeat(GlobalState& state, ActorId actor, StepCode code) {
  const auto* timer = find_by(find_step_list(state, actor).timers, &ScheduledTimer::code, code);
  if (!timer || timer->heartbeat == kUnknown) return false;
  Id& channel = state.components[tables_.link_component(timer->link)];
  const SingletonChannel* const next = tables_.find_singleton(timer->link, timer->heartbeat);
  if (channel != 0 || next == nullptr) return false;
  channel = next->channel;
  state.fingerprint ^= next->delta;
  return true;
}

bool Stepper::try_silent_delivery(GlobalState& state, LinkId link) {
  Id& channel_id = state.components[tables_.link_component(link)];
  const ChannelState& channel = tables_.links[link].channel_states[channel_id];
  const ActorId receiver = tables_.receivers[link];
  const CompactTransition transition = compute_transition(state, receiver, channel.head);
  if (transition.outputs != kUnknown) return false;
  channel_id = channel.popped;
  state.fingerprint ^= channel.delta;
  const std::size_t component = tables_.state_component(receiver);
  const Id before = std::exchange(state.components[component], transition.state);
  if (before == transition.state) return true;
  state.fingerprint ^= tables_.compute_delta(component, before, transition.state);
  prefetch(receiver, transition.state);
  return true;
}

[[gnu::flatten]] void Stepper::take(GlobalState& state, Action action) {
  meter_.add(1);
  if (action.kind() == ActionKind::deliver && try_silent_delivery(state, action.a())) return;
  if (action.kind() == ActionKind::step && try_heartbeat(state, action.actor(), action.b())) return;
  take_with_builder(state, action);
}

[[gnu::noinline, gnu::flatten]] void Stepper::take_with_builder(GlobalState& state, Action action) {
  for (;;) {
    scratch_.clear();
    SuccessorBuilder builder(tables_, state.components, state.fingerprint, scratch_);
    if (build(builder, state, action) && builder.finish(action, kUnfair)) break;
    compute(builder.miss, state);
  }
  for (const ComponentChange& change : scratch_.changes) {
    state.components[change.component] = change.value;
    if (change.component > 0 && change.component < tables_.first_link)
      prefetch(static_cast<ActorId>(change.component - 1), change.value);
  }
  state.fingerprint = scratch_.entries[0].fingerprint;
}

}  // namespace slotlab::sim
