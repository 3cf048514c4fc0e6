// Builds one successor in place at the end of `out`: its changed components and its fingerprint.
// The builder only reads the tables, so many threads can expand states concurrently. It reports a
// missing table entry in `miss`; the caller then discards the partial successor.
#pragma once

#include <span>

#include "sim/behaviour/system_tables.h"
#include "sim/system/dispatch_outputs.h"

namespace slotlab::sim {

class SuccessorBuilder {
 public:
  SuccessorBuilder(const SystemTables& tables, std::span<const std::uint32_t> state,
                   const Fingerprint& from, Successors& out)
      : t_(tables), state_(state.data()), from_(from), out_(out) {}

  Miss miss;
  std::uint64_t lookups = 0;

  // deliver(), step() and fault() start a successor, and finish() completes it. All four return
  // false on a cache miss.
  std::uint32_t deliverable(LinkId) const { return 1; }  // only the head of a FIFO link
  bool deliver(LinkId link, std::uint32_t /*item*/ = 0) {
    start();
    const std::size_t from = t_.link_component(link);
    const Content& content = t_.links[link].contents[state_[from]];
    const ActorId receiver = t_.receivers[link];
    const std::size_t component = t_.state_component(receiver);
    const Effect* const effect = effect_of(receiver, state_[component], content.head);
    if (effect == nullptr) return false;
    set_new(from, content.popped, content.shift);
    if (effect->state != state_[component]) set_new(component, effect->state, effect->shift);
    if (effect->outputs == kUnknown) return true;
    Loss none;
    return carry_out_all(receiver, *effect, none);
  }
  // `dropped_env` is the next environment if the first reply is dropped, otherwise kUnknown.
  // REQUIRES: item.path is not `unknown`.
  bool step(ActorId actor, const MenuItem& item, Id lost = kUnknown) {
    start();
    if (item.plan == MenuItem::Plan::simple) {
      ++lookups;
      const std::size_t component = t_.state_component(actor);
      if (item.env != state_[0]) set_new(0, item.env, {});
      if (item.state != state_[component]) set_new(component, item.state, {});
      add(item.shift);
      return item.send == kNoLink || push(item.send, item.message);
    }
    const Id env = lost == kUnknown ? item.env : lost;
    if (env != state_[0]) set(0, env);
    Loss loss{.pending = lost != kUnknown};
    return apply(actor, item.input, loss);
  }
  bool fault(const FaultItem& item);
  // Returns true if the step's link, if any, can take a message. Otherwise flags the bound as hit.
  bool has_room(const MenuItem& item) const;
  // Drops messages that have become inert and appends the successor.
  bool finish(Action action, std::uint16_t fairness, bool /*is_recovery*/ = false) {
    if (t_.options.drop_inert && !drop_inert()) return false;
    emit(action, fairness);
    return true;
  }

  // Discards the partial successor.
  void abandon() { out_.changes.resize(first_); }

  // Host interface of dispatch_outputs().
  using Loss = ReplyLoss<NumberedOutput>;
  bool send(ActorId, const NumberedOutput& output) {
    return !env().connected[output.link] || push(output.link, output.input);
  }
  bool reachable(ActorId from, ActorId to) const {
    return env().reachable[index(from) * t_.actors.size() + index(to)] != 0;
  }
  bool alive(ActorId actor) const { return t_.system.alive(env().environment, actor); }
  bool hear(ActorId, const NumberedOutput& output, Loss& loss) {
    return apply(output.to, output.input, loss);
  }
  bool no_answer(ActorId caller, const NumberedOutput& call, Loss& loss) {
    return apply(caller, call.no_answer, loss);
  }

 protected:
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
  const EnvironmentInfo& env() const { return t_.environments[get(0)]; }
  // `delta` is the XOR of the component's current hash and the hash of `value`.
  void set(std::size_t component, std::uint32_t value, const Fingerprint& shift) {
    for (std::size_t i = first_; i < out_.changes.size(); ++i) {
      if (out_.changes[i].component == component) {
        out_.changes[i].value = value;
        add(shift);
        return;
      }
    }
    set_new(component, value, shift);
  }
  void set(std::size_t component, std::uint32_t value) {
    const Fingerprint* const share = t_.shares[component].data();
    set(component, value, share[get(component)] ^ share[value]);
  }
  // REQUIRES: this successor has not changed the component yet.
  void set_new(std::size_t component, std::uint32_t value, const Fingerprint& shift) {
    out_.changes.push_back({static_cast<std::uint32_t>(component), value});
    add(shift);
  }
  void add(const Fingerprint& shift) { fingerprint_ ^= shift; }

  // Applies the input to the actor and dispatches the resulting outputs.
  bool apply(ActorId actor, Id input, Loss& loss) {
    const std::size_t component = t_.state_component(actor);
    const Id state = get(component);
    const Effect* const effect = effect_of(actor, state, input);
    if (effect == nullptr) return false;
    if (effect->state != state) set(component, effect->state, effect->shift);
    return effect->outputs == kUnknown || carry_out_all(actor, *effect, loss);
  }
  const Effect* effect_of(ActorId actor, Id state, Id input) {
    ++lookups;
    const Effect* const found = SystemTables::effect_of(t_.actors[index(actor)], state, input);
    if (found == nullptr) miss = {Miss::Kind::effect, actor, state, input};
    return found;
  }
  bool carry_out_all(ActorId actor, const Effect& effect, Loss& loss) {
    return carry_out(*this, actor, t_.actors[index(actor)].outputs[effect.outputs], loss);
  }
  bool push(LinkId link, Id input);
  bool drop_inert();
  bool drop_inert(LinkId link);
  void emit(Action action, std::uint16_t fairness) {
    Change* const first = out_.changes.begin() + first_;
    Change* const last = out_.changes.end();
    Change* kept = first;
    for (const Change* change = first; change != last; ++change) {
      if (state_[change->component] != change->value) *kept++ = *change;  // skip reverted changes
    }
    if (kept != last) out_.changes.resize(static_cast<std::size_t>(kept - out_.changes.begin()));
    Successors::Entry& entry = *out_.entries.room(1);
    entry.fingerprint = fingerprint_;
    entry.action = action;
    entry.first_change = static_cast<std::uint32_t>(first_);
    entry.change_count = static_cast<std::uint16_t>(kept - first);
    entry.fairness = fairness;
    out_.entries.grow_by(1);
  }

  const SystemTables& t_;
  const std::uint32_t* const state_;
  const Fingerprint from_;
  Successors& out_;
  std::size_t first_ = 0;  // index of this successor's first change in out_.changes
  Fingerprint fingerprint_ = 0;
};

}  // namespace slotlab::sim
