#include "tools/cluster/workload/event_loop.h"

#include <utility>

#include "sim/base/ranges.h"

namespace slotlab::cluster {

void EventLoop::schedule(sim::Duration delay, std::function<void()> task) {
  timers_.emplace(cluster_.now() + delay, std::move(task));
}

void EventLoop::call(const std::string& node, protocol::Args args, std::uint32_t connection,
                     std::optional<sim::Duration> timeout, ReplyHandler on_reply) {
  const CallId id = cluster_.send_async(node, std::move(args), connection);
  calls_.push_back({id, std::move(on_reply)});
  if (!timeout) return;
  schedule(*timeout, [this, id, node, connection] {
    if (contains(calls_, id, &PendingCall::id)) cluster_.disconnect(node, connection);
  });
}

bool EventLoop::has_complete_call() const {
  return std::ranges::any_of(
      calls_, [&](const PendingCall& pending) { return cluster_.poll(pending.id).complete; });
}

// Collects all results before it runs a handler, whose next call() could invalidate the others.
void EventLoop::deliver_replies() {
  std::vector<std::pair<ReplyHandler, CallResult>> complete;
  for (PendingCall& pending : std::exchange(calls_, {})) {
    CallResult result = cluster_.poll(pending.id);
    if (result.complete) {
      complete.emplace_back(std::move(pending.on_reply), std::move(result));
    } else {
      calls_.push_back(std::move(pending));
    }
  }
  for (const auto& [on_reply, result] : complete) on_reply(result.reply);
}

bool EventLoop::run(sim::Duration time, const std::function<bool()>& until) {
  const sim::Instant end = cluster_.now() + time;
  while (!until()) {
    const sim::Instant now = cluster_.now();
    if (has_complete_call()) {
      deliver_replies();
    } else if (!timers_.empty() && timers_.begin()->first <= now) {
      const std::function<void()> task = std::move(timers_.extract(timers_.begin()).mapped());
      task();
    } else if (now >= end) {
      return false;
    } else {
      const sim::Instant next = timers_.empty() ? end : std::min(end, timers_.begin()->first);
      cluster_.advance(next - now, [&] { return has_complete_call() || until(); });
    }
  }
  return true;
}

}  // namespace slotlab::cluster
