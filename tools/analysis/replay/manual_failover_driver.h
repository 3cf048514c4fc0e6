// Keeps a replica's manual failover in step with the model. Suppose that the replica has caught up
// with its paused master. A server then starts its election at the next cron tick, and no option
// prevents that, but the model may take other events first. The driver suspends the server's
// failover by making it time out, and resumes it later with CLUSTER FAILOVER FORCE.
#pragma once

#include "tools/analysis/replay/clock_plan.h"

namespace slotlab::replay {

class ManualFailoverDriver {
 public:
  ManualFailoverDriver(ActorId node, ServerGroup& servers) : node_(node), servers_(servers) {}

  // Call this before the server executes any activation (one event at the model node). It leaves
  // the clock at the time that the activation's timers, including that of a failover, count from.
  void prepare_and_set_clock(const Activation& activation, const Timing& timing);
  // Call this afterwards. It restores the option cluster-manual-failover-timeout.
  void restore_timeout();

 private:
  void suspend_or_resume(const Activation& activation, const Timing& timing);
  void suspend(const Activation& activation, const Timing& timing);
  void force_failover(const Activation& activation, WallTime now, WallTime deadline);
  void arrange_deadline(const Activation& activation, WallTime now, WallTime deadline);
  bool try_set_timeout(Milliseconds timeout);  // returns false if the server lacks the option

  const ActorId node_;
  ServerGroup& servers_;
  bool is_suspended_ = false;  // The model has a manual failover, but the server does not.
  WallTime deadline_{};        // when the model's failover is planned to time out
  bool must_restore_timeout_ = false;
};

}  // namespace slotlab::replay
