// Makes the timers of one server fire exactly when those of its model node do. The driver only
// creates the conditions for a timeout; the server's own code decides what happens. For example, it
// advances the stopped clock and runs one cron tick with a node timeout of 2 ms, so that the server
// flags a silent peer PFAIL. The clock readings come from a ClockPlan.
//
// An activation is one event at the model node. Its input is a timer step or a message. For each
// activation, call prepare(), then fire() the step or deliver the message, then call finish().
// SOURCE: Redis 7.0.15, clusterCron, clusterHandleSlaveFailover and clusterUpdateState.
#pragma once

#include "tools/servers/replay/data_proxy.h"
#include "tools/servers/replay/election_driver.h"
#include "tools/servers/replay/manual_failover_driver.h"

namespace slotlab::replay {

class TimerDriver {
 public:
  // A server needs a new driver each time that it starts.
  TimerDriver(ActorId node, const ModelExecutor& model, const ClockPlan& plan, ServerGroup& servers,
              BusLinks& bus, DataProxy& data, Comparator& comparator)
      : node_(node),
        model_(model),
        plan_(plan),
        servers_(servers),
        bus_(bus),
        data_(data),
        comparator_(comparator) {}

  // Lets a server that has just started open its links and pass its start-up delay.
  void pass_startup_delay(const node::NodeState& state, WallTime ready_at);
  // Sets the clock and the options for the input. REQUIRES: MIGRATE does not block the server now.
  void prepare(const Activation& activation);
  // Replaces prepare() if the input ends a MIGRATE. Call it after the input, for the next commands.
  void prepare_after_migrate(const Activation& activation);
  void fire(const Activation& activation);  // ERRORS: throws UnsupportedEvent.
  // Restores the options, and runs the server's deferred work. REQUIRES: as for prepare().
  void finish(const Activation& activation);
  // Allows elections and replica migration, and runs the server for `time`. It no longer follows
  // the model afterwards. REQUIRES: it is neither down nor blocked.
  void run_freely(Milliseconds time);

 private:
  void set_clock(WallTime time) { servers_.set_wall_clock(node_, time); }
  void tick() { servers_.tick(node_); }  // runs serverCron once
  void tick_with_short_timeout(const node::NodeState& state,
                               node::NodeId silent_peer = protocol::kNoNode);
  void close_link_to_suspected_master(const Activation& activation);
  void prepare_cooldown(const Activation& activation);  // the wait to clear FAIL or to vote again
  WallTime find_time_after_cooldown(const Activation& activation) const;
  void run_deferred_ticks(const Activation& activation);
  void configure_full_coverage(const node::NodeState& state);  // cluster-require-full-coverage
  void allow_replica_migration(bool is_allowed);

  // The cases of fire().
  void suspect_peer(const Activation& activation);
  void expire_failure_report(const Activation& activation);
  void expire_key(const Activation& activation);
  void migrate_replica(const Activation& activation);
  void expire_blacklist_entry();
  void repeat_meet(const Activation& activation);
  void fail_migrate(const Activation& activation);

  const ActorId node_;
  const ModelExecutor& model_;
  const ClockPlan& plan_;
  ServerGroup& servers_;
  BusLinks& bus_;
  DataProxy& data_;
  Comparator& comparator_;
  ElectionDriver election_{node_, servers_, bus_, comparator_};
  ManualFailoverDriver manual_failover_{node_, servers_};
  std::optional<bool> requires_coverage_;  // the last value that configure_full_coverage() has set
  WallTime last_fail_flag_time_{};  // the latest time at which the server has set a FAIL flag
  WallTime last_keepalives_{};      // when prepare() last sent the server a packet from every peer
};

}  // namespace slotlab::replay
