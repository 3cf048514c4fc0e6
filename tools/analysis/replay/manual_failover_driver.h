// Keeps a replica's manual failover in step with the model. A server starts its election at the
// next cron tick, and no option prevents that. If the model takes other events first, the failover
// is suspended by letting it time out, and later resumed with CLUSTER FAILOVER FORCE.
// For each activation (one event at the model node), call the public functions in their order.
// Its Timing has the clock before it (`previous_time`), during it (`event_time`), and the time at
// which its new timers must begin (`input_time`).
#pragma once

#include "models/node/modules.h"
#include "tools/analysis/replay/clock_plan.h"

namespace slotlab::replay {

inline bool starts_manual_failover(const Activation& activation) {
  return std::ranges::count(activation.rearmed, kManualFailoverTimer) > 0;
}

inline bool advances_election(const Activation& activation) {
  const bool has_won = !find_own_record(activation.after).replica;
  return has_won || activation.is_step(node::StepKind::election_scheduled) ||
         activation.before.memory.election != activation.after.memory.election;
}

inline bool could_advance_election(const Activation& activation) {
  node::EnabledSteps steps;
  node::append_enabled_steps(activation.before, *activation.settings, steps);
  return std::ranges::any_of(steps, [](auto& step) {
    return node::step_kind(step.code) == node::StepKind::election_scheduled;
  });
}

class ManualFailoverDriver {
 public:
  ManualFailoverDriver(ActorId node, ServerGroup& servers) : node_(node), servers_(servers) {}

  void suspend_or_resume(const Activation& activation, const Timing& timing) {
    const bool is_candidate =
        activation.before.memory.manual.can_start && find_own_record(activation.before).replica;
    if (!is_candidate || starts_manual_failover(activation)) {
      is_suspended_ = false;  // There is no earlier failover left to resume.
    } else if (timing.retries_manual_failover) {
      // The server's failover ends before a second election is due, so that needs a new failover.
      deadline_ = timing.input_time + kDefaultTimeout;
      force_failover(activation, timing.event_time, deadline_);
      is_suspended_ = false;
    } else if (advances_election(activation)) {
      if (is_suspended_) force_failover(activation, timing.event_time, deadline_);
      is_suspended_ = false;
    } else if (could_advance_election(activation)) {  // but the model takes another event
      if (!is_suspended_) suspend(activation, timing);
      is_suspended_ = true;
    }
  }

  // If the input starts a failover, makes it time out as planned. This may set the clock.
  void prepare_new_failover(const Activation& activation, const Timing& timing) {
    if (!starts_manual_failover(activation)) return;
    deadline_ = timing.input_time + kDefaultTimeout;
    const bool is_replica = find_own_record(activation.after).replica;
    if (is_replica) arrange_deadline(activation, timing.event_time, deadline_);
  }

  void restore_timeout() {  // after the input
    if (timeout_ != kDefaultTimeout) try_set_timeout(kDefaultTimeout);
  }

 private:
  static constexpr Milliseconds kDefaultTimeout = 5000;

  // Makes the server's failover time out in one tick.
  void suspend(const Activation& activation, const Timing& timing) {
    if (!activation.has_rule(protocol::Rule::forced_failover_immediate)) {
      // Replace the failover with one whose deadline is in the past.
      force_failover(activation, timing.event_time, timing.previous_time - kDefaultTimeout);
      servers_.set_wall_clock(node_, timing.previous_time);
    } else {
      // FORCE would request votes at once, so pass the real deadline instead. A PING in that tick
      // would be dated in the future and never time out. The replay needs no random PINGs later.
      servers_.query(node_, {"DEBUG", "DISABLE-CLUSTER-RANDOM-PING", "1"});
      servers_.set_wall_clock(node_, deadline_ + kMargin);
    }
    servers_.tick(node_);
  }

  void force_failover(const Activation& activation, WallTime now, WallTime deadline) {
    arrange_deadline(activation, now, deadline);
    const Reply reply = servers_.intervene(node_, {"CLUSTER", "FAILOVER", "FORCE"});
    if (!reply.is_error()) return;
    servers_.report({node_, reply_field("CLUSTER FAILOVER"), "OK", reply.text});
  }

  // Sets the clock so that the next CLUSTER FAILOVER times out at `deadline`. If that requests
  // votes at once, this would also shift the election, so the timeout is changed instead.
  void arrange_deadline(const Activation& activation, WallTime now, WallTime deadline) {
    if (activation.has_rule(protocol::Rule::forced_failover_immediate)) {
      const Milliseconds remaining = std::max<Milliseconds>(deadline - now, 1);
      if (try_set_timeout(remaining)) return servers_.set_wall_clock(node_, now);
    }
    servers_.set_wall_clock(node_, deadline - kDefaultTimeout);
  }

  // Returns false if the server lacks the option.
  bool try_set_timeout(Milliseconds timeout) {
    timeout_ = timeout;
    const Args set = {"CONFIG", "SET", "cluster-manual-failover-timeout", std::to_string(timeout)};
    return !servers_.query(node_, set).is_error();
  }

  const ActorId node_;
  ServerGroup& servers_;
  bool is_suspended_ = false;  // The model has a manual failover, but the server does not.
  WallTime deadline_{};        // when the model's failover is planned to time out
  Milliseconds timeout_ = kDefaultTimeout;  // the option cluster-manual-failover-timeout
};

}  // namespace slotlab::replay
