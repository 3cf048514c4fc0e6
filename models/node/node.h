// The actor that models a cluster node. It holds a NodeState and the settings, dispatches each
// event to a module (modules.h), and ends each event with before_sleep().
//
// Its local steps are timers. The timed driver uses their real delays. In the other drivers an
// armed timer may fire at any point, which covers all delays.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "models/node/config.h"
#include "models/node/context.h"
#include "models/node/event_loop.h"
#include "models/node/state.h"
#include "sim/system/actor.h"

namespace slotlab::node {

class Node final : public sim::Actor {
 public:
  // REQUIRES: `state` is consistent with `settings`, as returned by initial_state().
  Node(Settings settings, NodeState state);

  const NodeState& state() const { return state_; }
  const NodeSettings& settings() const { return *settings_; }
  NodeId me() const { return state_.config.me; }

  std::unique_ptr<sim::Actor> clone() const override;
  void clone_into(std::unique_ptr<sim::Actor>& copy) const override;
  void encode(sim::Encoder& out) const override;
  bool is_unchanged_from(const sim::Actor& original) const override;
  std::string describe_omission() const override;
  void enabled_steps(std::vector<sim::EnabledStep>& out) const override;
  void append_enabled_cache_key(std::vector<std::uint64_t>& out) const override;
  void take(sim::StepCode code, sim::Effects& effects) override;
  bool is_blocked() const override { return state_.memory.migration.has_value(); }
  bool accepts_while_blocked(sim::ActorId from, std::uint8_t stream) const override;
  void receive(sim::ActorId from, std::uint8_t stream, const sim::Message& message,
               sim::Effects& effects) override;
  std::optional<sim::Wakeup> next_wakeup() const override { return loop_.wakeup; }
  void wake(sim::Effects& effects) override;
  void on_call_failed(sim::ActorId to, const sim::Message& request, sim::Effects& effects) override;
  void crash(sim::CrashKind kind, sim::Effects& effects) override;
  void restart(sim::Effects& effects) override;
  void resume() override;
  sim::EventLabel describe_step(sim::StepCode code) const override;
  std::vector<std::string> identify_message(const sim::Message& message) const override;
  std::string describe_message(const sim::Message& message) const override;
  std::vector<sim::Fact> local_view() const override;

 private:
  Context context(sim::Effects& effects) {
    return {.state = state_,
            .settings = *settings_,
            .effects = effects,
            .loop = settings_->sample_save_time ? &loop_ : nullptr};
  }
  void finish_event(Context& event);  // runs the deferred work; invalidates `event`

  Settings settings_;
  NodeState state_;
  EventLoopState loop_;  // only in timed runs, which compare no states
};

}  // namespace slotlab::node
