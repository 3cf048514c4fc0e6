// Keeps a replica's election in step with the model. A server advances its election at every cron
// tick, but the model may take other events first. Until the model continues, the election is
// therefore held: the server gets cluster-replica-no-failover yes. To release it is to undo that.
// An Activation is one event at the model node, and its Timing has the server's clock times for it.
#pragma once

#include "tools/servers/replay/bus_links.h"
#include "tools/servers/replay/clock_plan.h"
#include "tools/servers/replay/comparison.h"

namespace slotlab::replay {

class ElectionDriver {
 public:
  ElectionDriver(ActorId node, ServerGroup& servers, BusLinks& bus, Comparator& comparator)
      : node_(node), servers_(servers), bus_(bus), comparator_(comparator) {}

  void prepare(const Activation& activation, const Timing& timing);  // before every activation
  void run_cron_step(const Activation& activation);  // if the model schedules, or counts votes
  void end_delay(const Activation& activation, const Timing& timing);  // if its random delay ends
  // Call this last. It holds the election if and only if a tick would request votes or win it.
  void hold_or_release(const node::NodeState& state);

  // Call this before provoking a node timeout of a peer, which would also restart the election.
  void hold();
  // Call this before the server runs freely. It restores the no-failover setting of `state`.
  void release(const node::NodeState& state);

 private:
  bool has_caught_up(const Activation& activation);
  bool is_request_sent(const Activation& activation);
  void schedule_in_tick(const Activation& activation);

  const ActorId node_;
  ServerGroup& servers_;
  BusLinks& bus_;
  Comparator& comparator_;
  bool is_held_ = false;
  bool is_retry_pending_ = false;  // The model has scheduled a retry, but the server has not yet.
};

}  // namespace slotlab::replay
