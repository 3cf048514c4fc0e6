#include "sim/behaviour/transition_cache.h"

#include <algorithm>

#include "sim/base/assert.h"

namespace slotlab::sim {

namespace {

std::string bytes_of(const Actor& actor) {
  Encoder out;
  actor.encode(out);
  return out.str();
}

}  // namespace

Behaviour::Behaviour(std::shared_ptr<const System> system)
    : system_(std::move(system)), actors_(system_->actor_count()) {}

Id Behaviour::number(ActorId actor, std::unique_ptr<const Actor> value) {
  PerActor& table = actors_[index(actor)];
  std::string bytes = bytes_of(*value);
  const auto [at, fresh] = table.state_ids.try_emplace(bytes, static_cast<Id>(table.states.size()));
  if (!fresh) return at->second;
  const Id id = at->second;
  LocalState state;
  value->enabled_steps(state.steps);
  for (const EnabledStep& step : state.steps) {
    state.step_inputs.push_back(number(actor, {Input::Kind::step, step.code, kUnknown}));
  }
  state.phase = value->phase();
  state.can_stop = value->can_stop();
  state.busy = value->busy();
  const std::vector<LinkSpec>& links = system_->spec().links;
  for (LinkId link = 0; state.busy && link < links.size(); ++link) {
    if (links[link].to == actor && value->hears_while_busy(links[link].from, links[link].stream)) {
      state.heard.push_back(link);
    }
  }
  state.bytes = std::move(bytes);
  state.actor = std::move(value);
  table.states.push_back(std::move(state));
  return id;
}

Id Behaviour::number(ActorId actor, const Input& input) {
  SIM_ASSERT(index(actor) < actors_.size());
  PerActor& table = actors_[index(actor)];
  const auto [at, fresh] = table.input_ids.try_emplace(input, static_cast<Id>(table.inputs.size()));
  if (fresh) table.inputs.push_back(input);
  return at->second;
}

Id Behaviour::number(const MessagePtr& message) {
  const auto [at, fresh] =
      message_ids_.try_emplace(canonical_message(*message), static_cast<Id>(messages_.size()));
  if (fresh) messages_.push_back(message);
  return at->second;
}

// Runs the input's handler on a clone of the local state and returns the clone.
std::unique_ptr<Actor> Behaviour::run(ActorId actor, Id state, Id number, Effects& effects) const {
  const Input& input = this->input(actor, number);
  std::unique_ptr<Actor> changed = this->state(actor, state).actor->clone();
  switch (input.kind) {
    case Input::Kind::delivery: {
      const LinkSpec& link = system_->spec().links[input.source];
      changed->receive(link.from, link.stream, message_in(actor, number), effects);
      break;
    }
    case Input::Kind::call:
    case Input::Kind::reply:
      changed->receive(ActorId{static_cast<std::uint8_t>(input.source)}, 0,
                       message_in(actor, number), effects);
      break;
    case Input::Kind::no_answer:
      changed->no_answer(ActorId{static_cast<std::uint8_t>(input.source)},
                         message_in(actor, number), effects);
      break;
    case Input::Kind::step:
      changed->take(input.source, effects);
      break;
    case Input::Kind::crash:
      changed->crash(static_cast<CrashKind>(input.source));
      break;
    case Input::Kind::restart:
      changed->restart(effects);
      break;
    case Input::Kind::stop:
      changed->stop();
      break;
  }
  return changed;
}

const Reaction& Behaviour::reaction(ActorId actor, Id state, Id input) {
  PerActor& table = actors_[index(actor)];
  const std::uint64_t key = pair_key(state, input);
  if (const auto found = table.reaction_ids.find(key); found != table.reaction_ids.end()) {
    return table.reactions[found->second];
  }
  Effects effects;
  Reaction reaction{.state = number(actor, run(actor, state, input, effects)), .outputs = {}};
  const auto self = static_cast<std::uint32_t>(index(actor));
  for (const Output& output : effects.outputs) {
    NumberedOutput numbered{.kind = output.kind, .to = output.to};
    if (output.kind == Output::Kind::send) {
      numbered.link = system_->link(actor, output.to, output.stream);
      if (numbered.link == kNoLink) continue;
    }
    const Id message = number(output.message);
    switch (output.kind) {
      case Output::Kind::send:
        numbered.input = number(output.to, {Input::Kind::delivery, numbered.link, message});
        break;
      case Output::Kind::call: {
        const auto called = static_cast<std::uint32_t>(index(output.to));
        numbered.input = number(output.to, {Input::Kind::call, self, message});
        numbered.no_answer = number(actor, {Input::Kind::no_answer, called, message});
        break;
      }
      case Output::Kind::reply:
        numbered.input = number(output.to, {Input::Kind::reply, self, message});
        break;
    }
    reaction.outputs.push_back(numbered);
  }
  table.reaction_ids.emplace(key, static_cast<Id>(table.reactions.size()));
  return table.reactions.emplace_back(std::move(reaction));
}

bool Behaviour::changes_nothing(ActorId actor, Id state, Id input) const {
  const PerActor& table = actors_[index(actor)];
  if (const auto found = table.reaction_ids.find(pair_key(state, input));
      found != table.reaction_ids.end()) {
    const Reaction& known = table.reactions[found->second];
    return known.state == state && known.outputs.empty();
  }
  Effects effects;
  const std::unique_ptr<Actor> changed = run(actor, state, input, effects);
  const bool silent = std::ranges::all_of(effects.outputs, [&](const Output& output) {
    return output.kind == Output::Kind::send &&
           system_->link(actor, output.to, output.stream) == kNoLink;
  });
  return silent && bytes_of(*changed) == this->state(actor, state).bytes;
}

std::uint64_t Behaviour::memory_bytes() const {
  std::uint64_t sum = 0;
  for (const PerActor& table : actors_) {
    for (const LocalState& state : table.states) {
      sum += 2 * state.bytes.size() + 64 * state.steps.size() + 280;
    }
    sum += 60 * table.reactions.size();
  }
  return sum;
}

}  // namespace slotlab::sim
