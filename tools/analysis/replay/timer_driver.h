// Makes the timers of one server fire exactly when those of its model node do. The driver only
// creates the conditions for a timeout; the server's own code decides what happens. It can:
//   - set the server's wall clock, which is otherwise stopped, to the times in the ClockPlan;
//   - run a tick, which is one call of serverCron;
//   - change options. For example, one tick with a node timeout of 2 ms makes a silent peer PFAIL.
// An activation is one event at the model node, with its state before and after. For each, call
// prepare(), then fire() or deliver the message, then finish(). Its planned clock readings are
// `before`, `now` (past the deadline that it fires) and `end`. While the input arrives, the clock
// shows `timer_start` instead, so that the timers which it starts expire when the model's do.
// SOURCE: Redis 7.0.15, clusterCron, clusterHandleSlaveFailover and clusterUpdateState.
#pragma once

#include "tools/analysis/replay/bus_proxy.h"
#include "tools/analysis/replay/clock_plan.h"
#include "tools/analysis/replay/comparison.h"
#include "tools/analysis/replay/data_proxy.h"

namespace slotlab::replay {

class TimerDriver {
 public:
  // A server needs a new driver each time that it starts.
  TimerDriver(ActorId node, const ModelRun& model, const ClockPlan& plan, ServerGroup& servers,
              BusProxy& bus, DataProxy& data, Comparator& comparator)
      : node_(node),
        model_(model),
        plan_(plan),
        servers_(servers),
        bus_(bus),
        data_(data),
        comparator_(comparator) {}

  // Lets a server that has just started open its links and pass its start-up delay by time `end`.
  void warm_up(const node::NodeState& state, WallTime end);
  // prepare() sets the clock and the options for the input, and finish() restores them. If the
  // activation ends a MIGRATE, call prepare_commands() instead of prepare(), before sending the
  // commands that waited for it. REQUIRES: the server is not blocked in MIGRATE.
  void prepare(const Activation& activation);
  void prepare_commands(const Activation& activation);
  void finish(const Activation& activation);
  // Fires the timer that corresponds to a step. ERRORS: throws UnsupportedEvent.
  void fire(const Activation& activation);
  // Allows elections and replica migration, and runs the server for `time` ms. It no longer follows
  // the model afterwards. REQUIRES: it is neither down nor blocked.
  void run_freely(WallTime time);

 private:
  static constexpr WallTime kUsualTimeout = kNodeTimeout.us / 1000;  // between activations
  static constexpr WallTime kManualFailoverTime = 5000;              // the servers' default timeout
  static constexpr WallTime kLongAgo = 10000;  // a timer that is backdated this far has expired
  static constexpr const char* kMigrationBarrier = "cluster-migration-barrier";
  static constexpr const char* kNoReplicaMigration = "1000";  // a barrier that no master reaches
  enum class Elections : std::uint8_t { allowed, disabled };  // by cluster-replica-no-failover

  void tick() { servers_.advance(node_); }
  void set_clock(WallTime time) { servers_.set_wall_clock(node_, time); }
  // Runs one tick with this node timeout. No peer other than `silent` times out.
  void tick_with_timeout(const node::NodeState& state, WallTime timeout,
                         protocol::NodeId silent = protocol::kNoNode);
  void set_node_timeout(WallTime timeout);
  void set_timeout_until_finish(WallTime timeout);  // the node timeout
  void apply_coverage(const node::NodeState& state);
  void prepare_cooldown(const Activation& activation);
  void run_deferred_ticks(const Activation& activation);

  // timer_steps.cc
  void suspect(const Activation& activation);
  void expire_report(const Activation& activation);
  void expire_key(const Activation& activation);
  void migrate_replica(const Activation& activation);
  void fire_membership_timer(const Activation& activation);
  void repeat_meet(const Activation& activation);
  void fail_migrate(const Activation& activation);

  // timer_elections.cc
  static bool has_failed_master(const node::NodeState& state);
  static Elections choose_elections(const node::NodeState& state);
  void set_elections(const node::NodeState& state, Elections elections);
  void prepare_vote_request(const Activation& activation);
  void start_election_delay(const Activation& activation);
  void end_election_delay(const Activation& activation);
  void schedule_election(const Activation& activation);
  bool has_model_view(const Activation& activation);  // the server's view equals that of `after`
  void prepare_manual_failover(const Activation& activation);
  void suspend_manual_failover(const Activation& activation);
  void force_failover(const Activation& activation, WallTime start);
  void set_failover_deadline(const Activation& activation, WallTime start);
  bool set_manual_failover_timeout(WallTime timeout);
  void close_link_to_suspected_master(const Activation& activation);

  const ActorId node_;
  const ModelRun& model_;
  const ClockPlan& plan_;
  ServerGroup& servers_;
  BusProxy& bus_;
  DataProxy& data_;
  Comparator& comparator_;
  Elections elections_ = Elections::allowed;
  std::optional<bool> requires_coverage_;   // the last value set for cluster-require-full-coverage
  bool must_restore_node_timeout_ = false;  // in finish()
  bool must_restore_failover_timeout_ = false;  // cluster-manual-failover-timeout, in finish()
  bool awaits_retry_ = false;           // the model has retried its election, the server not yet
  bool is_failover_suspended_ = false;  // the model has a manual failover, the server does not
  WallTime manual_failover_start_{};
  WallTime last_failure_{};     // the latest time at which the server has set a FAIL flag
  WallTime last_keepalives_{};  // when prepare() last sent keepalives to the server
};

}  // namespace slotlab::replay
