// Keeps a replica's manual failover in step with the model. Suppose that the replica has caught up
// with its paused master. A server then starts its election at the next cron tick, and no option
// prevents that, but the model may take other events first. The driver then suspends the failover:
//
//   activation (event at the model node)   what the driver does before it
//   CLUSTER FAILOVER arrives               arranges the deadline that the clock plan has chosen
//   another event precedes the election    suspends the failover by making it time out
//   the election starts                    resumes it: CLUSTER FAILOVER FORCE, with that deadline
#pragma once

#include "tools/servers/replay/clock_plan.h"

namespace slotlab::replay {

class ManualFailoverDriver {
 public:
  ManualFailoverDriver(ActorId node, ServerGroup& servers) : node_(node), servers_(servers) {}

  // Call these three in order for each activation. The first suspends, resumes or repeats a
  // failover that is in progress. The caller must set the server's clock afterwards.
  void steer(const Activation& activation, const Timing& timing);
  // If the input starts a failover, sets the clock and the timeout option for its deadline.
  void prepare_new_failover(const Activation& activation, const Timing& timing);
  void restore_timeout();  // after the input

 private:
  void expire_failover(const Activation& activation, WallTime now);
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
