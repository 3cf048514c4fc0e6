#include "sim/statespace/transition_cache.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"

namespace slotlab::sim {

TransitionCache::TransitionCache(std::shared_ptr<const System> system)
    : system_(std::move(system)), actors_(system_->actor_count()) {}

Id TransitionCache::intern(ActorId actor, const Actor& value) {
  std::string bytes = encode_actor(value);
  const Id* const known = find_or_null(actors_[index(actor)].state_ids, bytes);
  return known ? *known : add_state(actor, value.clone(), std::move(bytes));
}

Id TransitionCache::add_state(ActorId actor, std::unique_ptr<const Actor> value,
                              std::string bytes) {
  PerActor& table = actors_[index(actor)];
  LocalState state;
  steps_.clear();
  const InputWatch watch;
  value->enabled_steps(steps_);
  state.open_inputs = watch.inputs();
  state.steps = steps_;
  state.step_inputs.reserve(state.steps.size());
  for (const EnabledStep& step : state.steps) {
    state.step_inputs.push_back(intern(actor, {ActorInput::Kind::step, step.code, kUnknown}));
  }
  state.phase = value->phase();
  state.can_abort = value->can_abort();
  state.blocked = value->is_blocked();
  const std::vector<LinkSpec>& links = system_->spec().links;
  for (LinkId link = 0; state.blocked && link < links.size(); ++link) {
    if (links[link].to == actor &&
        value->accepts_while_blocked(links[link].from, links[link].stream)) {
      state.accepted_links.push_back(link);
    }
  }
  state.bytes = std::move(bytes);
  table.values.push_back(value.get());
  state.actor = std::move(value);
  const auto id = static_cast<Id>(table.states.size());
  table.state_ids.emplace(table.states.emplace_back(std::move(state)).bytes, id);
  return id;
}

Id TransitionCache::intern(ActorId actor, const ActorInput& input) {
  SIM_ASSERT(index(actor) < actors_.size());
  PerActor& table = actors_[index(actor)];
  const auto [it, inserted] =
      table.input_ids.at(static_cast<std::size_t>(input.kind))
          .try_emplace(pair_key(input.source, input.message), static_cast<Id>(table.inputs.size()));
  if (inserted) table.inputs.push_back(input);
  return it->second;
}

Id TransitionCache::intern(const MessagePtr& message) {
  encoder_.clear();
  encode_message(encoder_, *message);
  if (const Id* const known = find_or_null(message_ids_, encoder_.view())) return *known;
  messages_.push_back(message);
  return message_ids_[encoder_.str()] = static_cast<Id>(messages_.size() - 1);
}

void TransitionCache::run_handler(ActorId actor, Actor& state, Id input_id,
                                  Effects& effects) const {
  const ActorInput& input = this->input(actor, input_id);
  switch (input.kind) {
    case ActorInput::Kind::delivery: {
      const LinkSpec& link = system_->spec().links[input.source];
      state.receive(link.from, link.stream, input_message(actor, input_id), effects);
      break;
    }
    case ActorInput::Kind::call:
    case ActorInput::Kind::reply:
      state.receive(static_cast<ActorId>(input.source), 0, input_message(actor, input_id), effects);
      break;
    case ActorInput::Kind::call_failed:
      state.on_call_failed(static_cast<ActorId>(input.source), input_message(actor, input_id),
                           effects);
      break;
    case ActorInput::Kind::step:
      state.take(input.source, effects);
      break;
    case ActorInput::Kind::crash:
      state.crash(static_cast<CrashKind>(input.source), effects);
      break;
    case ActorInput::Kind::restart:
      state.restart(effects);
      break;
    case ActorInput::Kind::resume:
      state.resume();
      break;
    case ActorInput::Kind::abort:
      state.abort();
      break;
  }
}

Id TransitionCache::compute_next_state(ActorId actor, Id state, Id input, Effects& effects) {
  PerActor& table = actors_[index(actor)];
  const LocalState& before = table.states[state];
  if (std::exchange(table.copied_state, kUnknown) != state) before.actor->clone_into(table.copy);
  run_handler(actor, *table.copy, input, effects);
  if (table.copy->is_unchanged_from(*before.actor)) return table.copied_state = state;
  encoder_.clear();
  table.copy->encode(encoder_);
  if (const Id* const known = find_or_null(table.state_ids, encoder_.view()))
    return table.copied_state = *known;
  return add_state(actor, std::move(table.copy), encoder_.str());
}

LocalTransition TransitionCache::compute_transition(ActorId actor, Id state, Id input) {
  effects_.clear();
  LocalTransition transition{.state = compute_next_state(actor, state, input, effects_),
                             .outputs = {}};
  transition.outputs.reserve(effects_.outputs.size());
  const auto self = static_cast<std::uint32_t>(index(actor));
  for (const Output& output : effects_.outputs) {
    if (output.to == kNoActor) continue;
    InternedOutput interned{.kind = output.kind, .to = output.to};
    if (output.kind == Output::Kind::send) {
      interned.link = system_->link(actor, output.to, output.stream);
      if (interned.link == kNoLink) continue;
    }
    const Id message = intern(output.message);
    switch (output.kind) {
      case Output::Kind::send:
        interned.input = intern(output.to, {ActorInput::Kind::delivery, interned.link, message});
        break;
      case Output::Kind::call: {
        const auto callee = static_cast<std::uint32_t>(index(output.to));
        interned.input = intern(output.to, {ActorInput::Kind::call, self, message});
        interned.failure_input = intern(actor, {ActorInput::Kind::call_failed, callee, message});
        break;
      }
      case Output::Kind::reply:
        interned.input = intern(output.to, {ActorInput::Kind::reply, self, message});
        break;
    }
    transition.outputs.push_back(interned);
  }
  return transition;
}

bool TransitionCache::is_no_op(ActorId actor, Id state, Id input) const {
  Effects effects(/*record_notes=*/false);
  const std::unique_ptr<Actor> next = this->state(actor, state).actor->clone();
  run_handler(actor, *next, input, effects);
  const bool no_output = std::ranges::all_of(effects.outputs, [&](const Output& output) {
    return output.kind == Output::Kind::send &&
           system_->link(actor, output.to, output.stream) == kNoLink;
  });
  return no_output && encode_actor(*next) == this->state(actor, state).bytes;
}

std::uint64_t TransitionCache::memory_bytes() const {
  std::uint64_t sum = 0;
  for (const PerActor& table : actors_) {
    for (const LocalState& state : table.states) {
      sum += state.bytes.size() + 64 * state.steps.size() + 280;
    }
  }
  return sum;
}

}  // namespace slotlab::sim
