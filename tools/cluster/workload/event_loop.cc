#include "tools/cluster/workload/event_loop.h"

#include <boost/container/small_vector.hpp>
#include <utility>

#include "sim/base/ranges.h"

namespace slotlab::cluster {

void EventLoop::schedule(sim::Duration delay, std::function<void()> task) {
  timers_.emplace(cluster_.now() + delay, std::move(task));
}

void EventLoop::call(const std::string& node, protocol::Args args, std::uint32_t connection,
                     std::optional<sim::Duration> timeout, ReplyHandler on_reply,
                     sim::Duration work) {
  const CallId id = cluster_.send_async(node, std::move(args), connection, work);
  calls_.push_back({id, std::move(on_reply)});
  if (!timeout) return;
  calls_.back().timeout = timers_.emplace(cluster_.now() + *timeout, [this, id, node, connection] {
    find_by(calls_, &PendingCall::id, id)->timeout.reset();
    cluster_.disconnect(node, connection);
  });
}

bool EventLoop::has_complete_call() const {
  return !calls_.empty() && cluster_.count_completed_calls() != delivered_;
}

// Collects all results before it runs a handler, whose next call() could invalidate the others.
void EventLoop::deliver_replies() {
  if (calls_.empty()) return;
  delivered_ = cluster_.count_completed_calls();
  boost::container::small_vector<std::pair<ReplyHandler, CallResult>, 1> complete;
  std::erase_if(calls_, [&](PendingCall& pending) {
    CallResult result = cluster_.poll(pending.id);
    if (!result.complete) return false;
    if (pending.timeout) timers_.erase(*pending.timeout);
    complete.emplace_back(std::move(pending.on_reply), std::move(result));
    return true;
  });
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
      const bool has_stopped_early =
          cluster_.advance(next - now, [&] { return has_complete_call() || until(); });
      if (has_stopped_early || cluster_.now() >= next) continue;
      // The clock of model nodes stops if they have nothing to do.
      if (timers_.empty() || timers_.begin()->first > end) return false;
      timers_.extract(timers_.begin()).mapped()();
    }
  }
  return true;
}

}  // namespace slotlab::cluster
