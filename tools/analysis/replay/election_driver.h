// Keeps a replica's election in step with the model. A server advances its election at every cron
// tick, but the model may take other events first. Until the model continues, the election is
// therefore held: the server gets cluster-replica-no-failover yes. To release it is to undo that.
// An Activation is one event at the model node, and its Timing has the server's clock times for it.
#pragma once

#include "tools/analysis/replay/bus_links.h"
#include "tools/analysis/replay/clock_plan.h"
#include "tools/analysis/replay/comparison.h"

namespace slotlab::replay {

class ElectionDriver {
 public:
  ElectionDriver(ActorId node, ServerGroup& servers, BusLinks& bus, Comparator& comparator)
      : node_(node), servers_(servers), bus_(bus), comparator_(comparator) {}

  // Call this first in each activation. It holds the election unless the model requests votes. A
  // retry takes four node timeouts, so it may shorten that timeout, which the caller restores.
  void before_activation(const Activation& activation, const Timing& timing);
  // Then call this if the activation is the model's cron, which schedules or advances an election.
  void run_cron_step(const Activation& activation);
  // Or this, if it is the end of the model's random delay. It makes the server request votes.
  void end_delay(const Activation& activation, const Timing& timing);
  // Call this last. It holds the election if a tick would advance it, and otherwise releases it.
  void hold_only_if_tick_would_advance(const node::NodeState& state);

  // Call this before provoking a node timeout of a peer, which would also restart the election.
  void hold();
  // Call this before the server runs freely. It restores the no-failover setting of `state`.
  void release(const node::NodeState& state);

 private:
  bool has_caught_up(const Activation& activation);
  void allow_retry_on_message(const Activation& activation);
  void make_server_schedule(const Activation& activation);

  const ActorId node_;
  ServerGroup& servers_;
  BusLinks& bus_;
  Comparator& comparator_;
  bool is_held_ = false;
  bool is_retry_pending_ = false;  // The model has retried a failed election, the server not yet.
};

}  // namespace slotlab::replay
