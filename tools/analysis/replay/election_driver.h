// Keeps a replica's election in step with the model. A server advances its election at every cron
// tick, but the model may take other events first. Until the model continues, the election is
// therefore held with cluster-replica-no-failover. An activation is one event at the model node:
//
//   the model's replica       function           its server
//   flags its master FAIL     prepare()          is held
//   schedules an election     run_cron_step()    is released for the tick that schedules it
//   requests the votes        end_delay()        is released, and runs until it has requested them
#pragma once

#include "tools/analysis/replay/bus_links.h"
#include "tools/analysis/replay/clock_plan.h"
#include "tools/analysis/replay/comparison.h"

namespace slotlab::replay {

class ElectionDriver {
 public:
  ElectionDriver(ActorId node, ServerGroup& servers, BusLinks& bus, Comparator& comparator)
      : node_(node), servers_(servers), bus_(bus), comparator_(comparator) {}

  // Call this before every activation. It lets the server request votes if and only if the model
  // does. It may shorten the node timeout, which the caller restores after the activation.
  void prepare(const Activation& activation, const Timing& timing);
  void run_cron_step(const Activation& activation);
  void end_delay(const Activation& activation, const Timing& timing);
  // Call this after every activation. It holds the election only if a tick would advance it.
  void hold_or_release(const node::NodeState& state);

  void hold();
  void release(const node::NodeState& state);  // gives the option the value that it has in `state`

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
