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

  // Lets the server request votes in this activation if and only if the model does. It may shorten
  // the node timeout, which the caller restores after the activation.
  void before_activation(const Activation& activation, const Timing& timing);
  // The model's cron schedules or advances an election. Runs the server's cron to match.
  void run_cron_step(const Activation& activation);
  // The model's random delay before it requests votes has ended. Makes the server request them too.
  void end_delay(const Activation& activation, const Timing& timing);
  // Call this between activations, so that the server waits for the model, which is in `state`.
  void hold_only_if_tick_would_advance(const node::NodeState& state);

  // Call this before a tick with a short node timeout, which would restart a running election.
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
