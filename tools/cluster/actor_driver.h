// Runs the operators and clients of the model against nodes outside the model, so that the state
// machine that the checker explores is also the one that drives real servers.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "models/protocol/command.h"
#include "sim/system/actor.h"

namespace slotlab::cluster {

// Receives nullopt if the connection failed. The command may still have been executed.
using ReplyHandler = std::function<void(const std::optional<protocol::Reply>&)>;

// The clock and the network of an ActorDriver. Callbacks must run later, not within these calls.
class ActorHost {
 public:
  virtual ~ActorHost() = default;
  // Chooses a delay for an enabled step, and then calls `take`.
  virtual void schedule_step(sim::ActorId actor, const sim::EnabledStep& step,
                             std::function<void()> take) = 0;
  virtual void send_command(sim::ActorId actor, sim::ActorId node, const protocol::Command& command,
                            ReplyHandler on_reply) = 0;
  // An actor may wait for this before a step. If in doubt, return true and let the command fail.
  virtual bool is_reachable(sim::ActorId actor, sim::ActorId node) const = 0;
};

class ActorDriver {
 public:
  // Calls between `actors` are delivered directly. All other calls are commands to nodes.
  // REQUIRES: the host and the actors outlive the driver, which outlives the host's callbacks.
  ActorDriver(ActorHost& host, std::map<sim::ActorId, sim::Process*> actors);

  // Schedules the enabled steps. Call it at the start and whenever reachability changes.
  void schedule_enabled_steps();
  bool is_idle() const { return scheduled_.empty() && outstanding_ == 0; }

 private:
  using StepKey = std::pair<sim::ActorId, sim::StepCode>;

  bool is_guard_met(sim::ActorId actor, const sim::EnabledStep& step) const;
  void take_step(StepKey key, std::uint64_t timer);
  void dispatch(sim::ActorId actor, const sim::Effects& effects);  // delivers what it has sent
  void call_node(sim::ActorId actor, sim::ActorId node,
                 const std::shared_ptr<const protocol::Command>& command);

  ActorHost& host_;
  std::map<sim::ActorId, sim::Process*> actors_;
  // The host cannot cancel a timer, so each has a number, and only the one stored here is valid.
  std::map<StepKey, std::uint64_t> scheduled_;
  std::uint64_t timer_count_ = 0;  // the last timer number that was issued
  std::size_t outstanding_ = 0;    // commands to nodes that await a reply
};

}  // namespace slotlab::cluster
