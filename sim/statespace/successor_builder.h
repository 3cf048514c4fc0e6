// Builds one successor in place at the end of `out`: its changed components and its fingerprint.
// The builder only reads the tables, so many threads can expand states concurrently. It reports a
// missing table entry in `miss`; the caller then discards the partial successor.
#pragma once

#include <span>

#include "sim/statespace/system_tables.h"
#include "sim/system/dispatch_outputs.h"

namespace slotlab::sim {

class SuccessorBuilder {
 public:
  SuccessorBuilder(const SystemTables& tables, std::span<const std::uint32_t> state,
                   Fingerprint from, Successors& out)
      : tables_(tables), state_(state.data()), from_(from), out_(out) {}

  CacheMiss miss;
  std::uint64_t lookups = 0;

  // deliver(), step() and fault() start a successor, and finish() completes it. All four return
  // false on a cache miss.
  bool deliver(LinkId link) {
    start();
    const std::size_t from = tables_.link_component(link);
    const ChannelState& channel = tables_.links[link].channel_states[state_[from]];
    const ActorId receiver = tables_.receivers[link];
    const std::size_t component = tables_.state_component(receiver);
    const CompactTransition* const transition =
        find_transition(receiver, state_[component], channel.head);
    if (transition == nullptr) return false;
    set_new(from, channel.popped, channel.delta);
    if (transition->state != state_[component])
      set_new(component, transition->state,
              tables_.compute_delta(component, state_[component], transition->state));
    if (transition->outputs == kUnknown) return true;
    Loss no_loss;
    return apply_outputs(receiver, *transition, no_loss);
  }
  // `dropped_env` is the next environment if the first reply is dropped, otherwise kUnknown.
  // REQUIRES: item.path is not `unknown`.
  bool step(ActorId actor, const EnabledAction& item, Id dropped_env = kUnknown) {
    start();
    if (item.path == EnabledAction::Path::fast) {
      ++lookups;
      const std::size_t component = tables_.state_component(actor);
      if (item.env != state_[0]) set_new(0, item.env, {});
      if (item.state != state_[component]) set_new(component, item.state, {});
      fingerprint_ ^= item.delta;
      return item.send == kNoLink || push(item.send, item.message);
    }
    const Id env = dropped_env == kUnknown ? item.env : dropped_env;
    if (env != state_[0]) set(0, env);
    Loss loss{.pending = dropped_env != kUnknown};
    return apply(actor, item.input, loss);
  }
  bool fault(const EnabledFault& item);
  // Drops messages that have become inert and appends the successor.
  bool finish(Action action, std::uint16_t fairness) {
    if (tables_.options.drop_inert && !drop_inert()) return false;
    emit(action, fairness);
    return true;
  }

  // Discards the partial successor.
  void discard() { out_.changes.resize(first_); }

  // Host interface of dispatch_outputs().
  using Loss = ReplyLoss<InternedOutput>;
  bool send(ActorId, const InternedOutput& output) {
    return !env().can_enqueue[output.link] || push(output.link, output.input);
  }
  bool is_reachable(ActorId from, ActorId to) const {
    return env().reachable[index(from) * tables_.actors.size() + index(to)] != 0;
  }
  bool is_alive(ActorId actor) const { return tables_.system.is_alive(env().environment, actor); }
  bool deliver_now(ActorId, const InternedOutput& output, Loss& loss) {
    return apply(output.to, output.input, loss);
  }
  bool fail_call(ActorId caller, const InternedOutput& call, Loss& loss) {
    return apply(caller, call.failure_input, loss);
  }

 private:
  void start() {
    first_ = out_.changes.size();
    fingerprint_ = from_;
  }
  std::uint32_t get(std::size_t component) const {
    for (std::size_t i = first_; i < out_.changes.size(); ++i) {
      if (out_.changes[i].component == component) return out_.changes[i].value;
    }
    return state_[component];
  }
  const EnvironmentInfo& env() const { return tables_.environments[get(0)]; }
  // `delta` is the XOR of the component's current hash and the hash of `value`.
  void set(std::size_t component, std::uint32_t value, Fingerprint delta) {
    for (std::size_t i = first_; i < out_.changes.size(); ++i) {
      if (out_.changes[i].component == component) {
        out_.changes[i].value = value;
        fingerprint_ ^= delta;
        return;
      }
    }
    set_new(component, value, delta);
  }
  void set(std::size_t component, std::uint32_t value) {
    set(component, value, tables_.compute_delta(component, get(component), value));
  }
  // REQUIRES: this successor has not changed the component yet.
  void set_new(std::size_t component, std::uint32_t value, Fingerprint delta) {
    out_.changes.push_back({static_cast<std::uint32_t>(component), value});
    fingerprint_ ^= delta;
  }

  // Applies the input to the actor and dispatches the resulting outputs.
  bool apply(ActorId actor, Id input, Loss& loss) {
    const std::size_t component = tables_.state_component(actor);
    const Id state = get(component);
    const CompactTransition* const transition = find_transition(actor, state, input);
    if (transition == nullptr) return false;
    if (transition->state != state)
      set(component, transition->state, tables_.compute_delta(component, state, transition->state));
    return transition->outputs == kUnknown || apply_outputs(actor, *transition, loss);
  }
  const CompactTransition* find_transition(ActorId actor, Id state, Id input) {
    ++lookups;
    const CompactTransition* const found = tables_.find_transition(actor, state, input);
    if (found == nullptr) miss = {CacheMiss::Kind::transition, actor, state, input};
    return found;
  }
  bool apply_outputs(ActorId actor, const CompactTransition& transition, Loss& loss) {
    return dispatch_outputs(*this, actor, tables_.actors[index(actor)].outputs[transition.outputs],
                            loss);
  }
  bool push(LinkId link, Id input);
  bool drop_inert();
  bool drop_inert(LinkId link);
  void emit(Action action, std::uint16_t fairness) {
    ComponentChange* const first = out_.changes.begin() + first_;
    ComponentChange* const last = out_.changes.end();
    ComponentChange* kept = first;
    for (const ComponentChange* change = first; change != last; ++change) {
      if (state_[change->component] != change->value) *kept++ = *change;  // skip reverted changes
    }
    if (kept != last) out_.changes.resize(static_cast<std::size_t>(kept - out_.changes.begin()));
    Successors::Entry& entry = *out_.entries.prepare(1);
    entry.fingerprint = fingerprint_;
    entry.action = action;
    entry.first_change = static_cast<std::uint32_t>(first_);
    entry.change_count = static_cast<std::uint16_t>(kept - first);
    entry.fairness = fairness;
    out_.entries.commit(1);
  }

  const SystemTables& tables_;
  const std::uint32_t* const state_;
  const Fingerprint from_;
  Successors& out_;
  std::size_t first_ = 0;  // index of this successor's first change in out_.changes
  Fingerprint fingerprint_ = 0;
};

}  // namespace slotlab::sim
