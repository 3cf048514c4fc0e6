// Runs concurrent activities, such as clients and operators, on one Cluster.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tools/cluster/actor_driver.h"
#include "tools/cluster/cluster.h"

namespace slotlab::cluster {

// Callbacks run only within run() and deliver_replies(), in a deterministic order.
class EventLoop {
 public:
  explicit EventLoop(Cluster& cluster, std::uint32_t first_connection = 65536)
      : cluster_(cluster), next_connection_(first_connection) {}

  Cluster& cluster() const { return cluster_; }
  // Returns an unused connection number. Numbers below `first_connection` are never returned.
  std::uint32_t allocate_connection() { return next_connection_++; }

  void schedule(sim::Duration delay, std::function<void()> task);
  // Sends a command. If `timeout` elapses first, the connection is closed and the call fails.
  // REQUIRES: as for Cluster::send_async().
  void call(const std::string& node, protocol::Args args, std::uint32_t connection,
            std::optional<sim::Duration> timeout, ReplyHandler on_reply, sim::Duration work = {});
  std::size_t pending_calls() const { return calls_.size(); }
  void deliver_replies();  // of the complete calls; run() does this itself

  // Advances the cluster by `time`. Stops early and returns true once `until` holds, which is
  // evaluated after every event and should be cheap.
  bool run(sim::Duration time, const std::function<bool()>& until);

  // The nodes that may belong to another cluster. A client reaches them only by a redirection.
  std::set<std::string> foreign_nodes = {};

 private:
  using Timers = std::multimap<sim::Instant, std::function<void()>>;
  struct PendingCall {
    CallId id = 0;
    ReplyHandler on_reply;
    std::optional<Timers::iterator> timeout = {};
  };

  bool has_complete_call() const;

  Cluster& cluster_;
  Timers timers_;
  std::vector<PendingCall> calls_;  // oldest first
  std::uint64_t delivered_ = 0;     // Cluster::count_completed_calls() at the last delivery
  std::uint32_t next_connection_;
};

}  // namespace slotlab::cluster
