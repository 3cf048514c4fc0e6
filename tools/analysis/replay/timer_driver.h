// Makes a server's timers fire when the model's do. The driver keeps the node timeout long, sets
// the wall clock as the ClockPlan specifies, and shortens the node timeout for a single tick or
// packet. It only creates the conditions for a timeout; the server's own code decides what happens.
//
// An activation is one call of a model node's handler (model_run.h). For each, call prepare(), then
// fire() or deliver the input, then finish(). A tick is one run of serverCron. To "hold" an
// election or replica migration is to disable it by an option until the model takes that step.
#pragma once

#include <map>

#include "tools/analysis/replay/bus_proxy.h"
#include "tools/analysis/replay/clock_plan.h"
#include "tools/analysis/replay/comparison.h"
#include "tools/analysis/replay/data_proxy.h"

namespace slotlab::replay {

class TimerDriver {
 public:
  TimerDriver(const ModelRun& model, const ClockPlan& plan, ServerGroup& servers, BusProxy& bus,
              DataProxy& data, Comparator& comparator)
      : model_(model),
        plan_(plan),
        servers_(servers),
        bus_(bus),
        data_(data),
        comparator_(comparator) {}

  // Lets a server that has just started open its links and pass its start-up delay by time `end`.
  void warm_up(ActorId node, const node::NodeState& state, WallTime end);
  // prepare() sets the clock and the options for the input, and finish() restores them. If the
  // activation ends a MIGRATE, call prepare_commands() instead of prepare(), before sending the
  // commands that waited for it. REQUIRES: the server is not blocked in MIGRATE.
  void prepare(const Activation& activation);
  void prepare_commands(const Activation& activation);
  void finish(const Activation& activation);
  // Fires the timer that corresponds to a step. ERRORS: throws UnsupportedEvent.
  void fire(const Activation& activation);
  // Stops holding back elections and replica migration, and runs the server for `time` ms. It no
  // longer follows the model afterwards. REQUIRES: it is neither down nor blocked.
  void run_freely(ActorId node, WallTime time);

 private:
  // What the driver has changed on a server since it started.
  struct Overrides {
    bool holds_election = false;               // the driver has enabled cluster-replica-no-failover
    bool has_packet_timeout = false;           // the node timeout is changed until finish()
    bool has_manual_failover_timeout = false;  // likewise for cluster-manual-failover-timeout
    WallTime last_failure{};    // the latest time at which the server has set a FAIL flag
    bool awaits_retry = false;  // the model has retried its election, the server not yet
    bool suspends_manual_failover = false;  // aborted on the server until the model continues it
    WallTime manual_failover_start{};       // the failover times out 5 s after this
    WallTime last_keepalives{};             // when prepare() last sent keepalives to the server
    std::optional<bool> requires_coverage;  // the last value set for cluster-require-full-coverage
  };

  void set_node_timeout(ActorId node, WallTime timeout);
  void set_packet_timeout(ActorId node, WallTime timeout);
  void hold_election(ActorId node, const node::NodeState& state, bool hold);
  void hold_replica_migration(ActorId node, bool hold);
  void apply_coverage(ActorId node, const node::NodeState& state);
  bool set_manual_failover_timeout(ActorId node, WallTime timeout);
  void set_failover_deadline(const Activation& activation, WallTime start);
  void force_failover(const Activation& activation, WallTime start);
  void abort_manual_failover(const Activation& activation);
  void resume_manual_failover(const Activation& activation);
  void prepare_election(const Activation& activation);
  void prepare_vote_request(const Activation& activation);
  void close_link_to_suspected_master(const Activation& activation);
  void prepare_packet_timer(const Activation& activation);
  void schedule_election(const Activation& activation);
  void end_election_delay(const Activation& activation);
  bool has_model_view(const Activation& activation);  // the view after the activation
  void await_view(const Activation& activation);
  void tick_with_timeout(ActorId node, const node::NodeState& state, WallTime timeout,
                         protocol::NodeId silent = protocol::kNoNode);
  void repeat_meet(const Activation& activation);
  void suspect(const Activation& activation);
  void expire_report(const Activation& activation);
  void expire_key(const Activation& activation);
  void migrate_replica(const Activation& activation);
  void fire_membership_timer(const Activation& activation);
  void fail_migrate(const Activation& activation);

  const ModelRun& model_;
  const ClockPlan& plan_;
  ServerGroup& servers_;
  BusProxy& bus_;
  DataProxy& data_;
  Comparator& comparator_;
  std::map<ActorId, Overrides> overrides_;
};

}  // namespace slotlab::replay
