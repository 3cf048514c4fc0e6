// Schedules random faults and their recoveries for the timed driver. The target of a fault is
// selected when its timer fires, so a fault is never wasted on a target that is already down.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "sim/drive/event_schedule.h"
#include "sim/drive/timed.h"
#include "sim/system/world.h"

namespace slotlab::sim {

class FaultTimers {
 public:
  FaultTimers(const World& world, const TimedOptions& options, const Random& faults,
              const Random& recoveries, EventSchedule& event_schedule);

  // Arms the recoveries and fault rules that a change of the environment has enabled.
  void refresh_all(Instant now);
  // Re-evaluates the fault windows that depend on the `touched` actors, whose handlers just ran.
  void refresh_windows(const std::vector<ActorId>& touched, Instant now);

  // Returns the fault to inject when the rule's timer fires. Returns nullopt if there is no valid
  // target; the timer is then rearmed when the environment changes or the window reopens. Also
  // returns nullopt for a drop-reply rule, which applies to the next call of a random caller.
  std::optional<Action> on_fault_due(std::uint32_t rule);
  // Returns true if a pending drop-reply fault applies to `step`, and consumes that fault.
  bool consume_reply_drop(Action step);
  // Returns the recovery action if it is still enabled.
  std::optional<Action> on_recovery_due(Action recovery);

  // True if a fault or recovery is scheduled.
  bool has_pending() const;

 private:
  struct Rule {
    std::uint32_t uses_left = 0;
    bool open = false;
    TimerHandle due;
    Random random{0};
  };
  void refresh_window(std::size_t rule, Instant now);
  void arm(std::size_t rule, Instant now);
  void refresh_recoveries(Instant now);

  const World& world_;
  const TimedOptions& options_;
  Random recovery_random_;
  EventSchedule& schedule_;
  std::vector<Rule> rules_;
  std::map<Action, TimerHandle> recoveries_;
  std::vector<bool> drop_next_reply_;  // Indexed by actor.
};

}  // namespace slotlab::sim
