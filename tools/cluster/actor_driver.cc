#include "tools/cluster/actor_driver.h"

#include <deque>
#include <utility>
#include <vector>

namespace slotlab::cluster {
namespace {

// Queues the steps and commands of an actor, and runs them one after another.
class BlockingHost final : public ActorHost {
 public:
  BlockingHost(const std::function<bool()>& before_step, const BlockingSend& send)
      : before_step_(before_step), send_(send) {}

  void schedule_step(sim::ActorId, const sim::EnabledStep&, std::function<void()> take) override {
    tasks_.push_back([this, take] {
      stopped_ = !before_step_();
      if (!stopped_) take();
    });
  }
  void send_command(sim::ActorId, sim::ActorId node, const protocol::Command& command,
                    ReplyHandler on_reply) override {
    tasks_.push_back([this, node, command, on_reply] { on_reply(send_(node, command)); });
  }
  bool is_reachable(sim::ActorId, sim::ActorId) const override { return true; }

  void run() {
    for (; !tasks_.empty() && !stopped_; tasks_.pop_front()) tasks_.front()();
  }

 private:
  const std::function<bool()>& before_step_;
  const BlockingSend& send_;
  std::deque<std::function<void()>> tasks_;
  bool stopped_ = false;
};

}  // namespace

ActorDriver::ActorDriver(ActorHost& host, std::map<sim::ActorId, sim::Process*> actors)
    : host_(host), actors_(std::move(actors)) {}

// A step's guard says whether `step.peer` must be reachable or not for the step to be taken.
bool ActorDriver::is_guard_met(sim::ActorId actor, const sim::EnabledStep& step) const {
  if (step.guard == sim::Guard::none) return true;
  // A step that waits for a peer's crash is never needed: the actor sees a failed call instead.
  if (step.guard == sim::Guard::dead) return false;
  const bool reachable = actors_.contains(step.peer) || host_.is_reachable(actor, step.peer);
  const bool needs_unreachable =
      step.guard == sim::Guard::unreachable || step.guard == sim::Guard::unresponsive;
  return needs_unreachable ? !reachable : reachable;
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
    } else if (const auto* command = dynamic_cast<const protocol::Command*>(output.message.get())) {
      call_node(actor, output.to, *command);
    }
  }
}

void ActorDriver::call_node(sim::ActorId actor, sim::ActorId node,
                            const protocol::Command& command) {
  ++outstanding_;
  const auto on_reply = [this, actor, node, command](const std::optional<protocol::Reply>& reply) {
    --outstanding_;
    sim::Effects effects(/*record_notes=*/false);
    if (reply) {
      protocol::ReplyMessage message;
      message.reply = *reply;
      message.connection = command.connection;
      actors_.at(actor)->receive(node, /*stream=*/0, message, effects);
    } else {
      actors_.at(actor)->on_call_failed(node, command, effects);
    }
    dispatch(actor, effects);
    schedule_enabled_steps();
  };
  host_.send_command(actor, node, command, on_reply);
}

void run_actor(sim::Process& actor, const std::function<bool()>& before_step,
               const BlockingSend& send) {
  BlockingHost host(before_step, send);
  ActorDriver driver(host, {{sim::kNoActor, &actor}});  // an ID that no node has
  driver.schedule_enabled_steps();
  host.run();
}

}  // namespace slotlab::cluster
