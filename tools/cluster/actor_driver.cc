#include "tools/cluster/actor_driver.h"

#include <utility>
#include <vector>

namespace slotlab::cluster {

ActorDriver::ActorDriver(ActorHost& host, std::map<sim::ActorId, sim::Process*> actors)
    : host_(host), actors_(std::move(actors)) {}

// A step's guard says whether `step.peer` must be reachable or not for the step to be taken.
bool ActorDriver::is_guard_met(sim::ActorId actor, const sim::EnabledStep& step) const {
  if (step.guard == sim::Guard::none) return true;
  // A step that waits for a peer's crash is never needed: the actor sees a failed call instead.
  if (step.guard == sim::Guard::dead) return false;
  // Nor is one that abandons a command: here, that happens to a call whose reply is overdue.
  if (step.guard == sim::Guard::unresponsive) return false;
  const bool reachable = actors_.contains(step.peer) || host_.is_reachable(actor, step.peer);
  return step.guard == sim::Guard::unreachable ? !reachable : reachable;
}

void ActorDriver::schedule_enabled_steps() {
  const std::map<StepKey, std::uint64_t> previous = std::exchange(scheduled_, {});
  for (const auto& [id, actor] : actors_) {
    std::vector<sim::EnabledStep> steps;
    actor->enabled_steps(steps);
    for (const sim::EnabledStep& step : steps) {
      if (!is_guard_met(id, step)) continue;
      const StepKey key{id, step.code};
      if (const auto running = previous.find(key); running != previous.end()) {
        scheduled_.insert(*running);  // A step that stays enabled keeps its timer.
        continue;
      }
      const std::uint64_t timer = scheduled_[key] = ++timer_count_;
      host_.schedule_step(id, step, [this, key, timer] { take_step(key, timer); });
    }
  }
}

void ActorDriver::take_step(StepKey key, std::uint64_t timer) {
  const auto entry = scheduled_.find(key);
  if (entry == scheduled_.end() || entry->second != timer) return;  // disabled in the meantime
  scheduled_.erase(entry);
  sim::Effects effects(/*record_notes=*/false);
  const auto [actor, step] = key;
  actors_.at(actor)->take(step, effects);
  dispatch(actor, effects);
  schedule_enabled_steps();
}

void ActorDriver::dispatch(sim::ActorId actor, const sim::Effects& effects) {
  for (const sim::Output& output : effects.outputs) {
    if (const auto peer = actors_.find(output.to); peer != actors_.end()) {
      sim::Effects response(/*record_notes=*/false);
      peer->second->receive(actor, output.stream, *output.message, response);
      dispatch(output.to, response);
    } else if (const auto command =
                   std::dynamic_pointer_cast<const protocol::Command>(output.message)) {
      call_node(actor, output.to, command);
    }
  }
}

void ActorDriver::call_node(sim::ActorId actor, sim::ActorId node,
                            const std::shared_ptr<const protocol::Command>& command) {
  ++outstanding_;
  auto on_reply = [this, actor, node, command](const std::optional<protocol::Reply>& reply) {
    --outstanding_;
    sim::Effects effects(/*record_notes=*/false);
    if (reply) {
      protocol::ReplyMessage message;
      message.reply = *reply;
      message.connection = command->connection;
      actors_.at(actor)->receive(node, /*stream=*/0, message, effects);
    } else {
      actors_.at(actor)->on_call_failed(node, *command, effects);
    }
    dispatch(actor, effects);
    schedule_enabled_steps();
  };
  host_.send_command(actor, node, *command, std::move(on_reply));
}

}  // namespace slotlab::cluster
