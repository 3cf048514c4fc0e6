// Maintains one timer per enabled actor step for the timed driver. An actor's timers are updated
// only after one of its handlers runs or the environment changes, and unchanged steps are skipped.
// An event in a 60-node cluster therefore usually updates only one or two nodes.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/drive/event_schedule.h"
#include "sim/system/world.h"

namespace slotlab::sim {

class StepTimers {
 public:
  // `retry_min` is the minimum delay before retrying a step whose link was full.
  StepTimers(const World& world, Duration retry_min, bool random_phases, Random random,
             EventSchedule& event_schedule);

  // Arms the timers of newly enabled steps and cancels those of disabled steps.
  void refresh(ActorId id, Instant now);
  void refresh_all(Instant now);  // Call after the environment changes.
  // Like refresh_all(), if only World::is_silent() of `peer` has changed.
  void refresh_silence(ActorId peer, Instant now);

  // Removes the timer of a step that is being taken. refresh() rearms it if it stays enabled.
  void remove(ActorId id, StepCode code);
  // Restarts the timer with a new random delay. Does nothing if the step has no timer.
  void rearm(ActorId id, StepCode code, Instant now);
  // Postpones a due step because its link is full or its actor is paused or blocked. In the
  // latter cases, it becomes due when the actor resumes.
  // REQUIRES: the step has a timer.
  void retry(ActorId id, StepCode code, Instant now);
  void postpone(ActorId id, StepCode code, Instant until);  // REQUIRES: as for retry()

  // Quiescence detection. A round is complete once every fair timer that was armed at the last
  // begin_round() has fired, been restarted or been cancelled.
  void begin_round();
  bool is_round_complete() const { return pending_in_round_ == 0; }

 private:
  struct Timer {
    EnabledStep enabled;
    TimerHandle due = {};
    std::uint64_t round = 0;  // The round in which the timer was armed.
    bool overdue = false;     // Expired while the actor was paused or blocked; not scheduled.
    bool ends_block = false;  // The actor has enabled the step while it was blocked.
  };
  struct Timers {
    std::optional<std::uint64_t> version;  // Of the steps as last seen; 0 if the actor is not up.
    std::vector<Timer> armed;              // Sorted by step code.
    std::vector<StepCode> taken;           // Steps taken since the last refresh().
  };
  // Returns the position of the step's timer in `armed`, or its insertion point.
  std::vector<Timer>::iterator find_position(ActorId id, StepCode code);
  Timer* find(ActorId id, StepCode code);
  void arm_taken(ActorId id, Instant now);
  void arm_all(ActorId id, const std::vector<EnabledStep>& enabled_steps, Instant now);
  void arm(Timer& timer, ActorId id, Duration min_delay, Instant now);
  void arm_at(Timer& timer, ActorId id, Instant due);
  bool is_paused(ActorId id) const;
  bool is_suspended(ActorId id, const Timer& timer) const;  // It runs, but cannot fire now.
  void disarm(const Timer& timer);

  const World& world_;
  Duration retry_min_;
  bool random_phases_;  // see TimedOptions
  Random random_;
  EventSchedule& schedule_;
  std::vector<Timers> actors_;
  std::vector<Timer> old_;  // Scratch buffer for arm_all(), kept to avoid allocations.
  std::uint64_t round_ = 0;
  std::uint64_t fair_count_ = 0;        // Number of armed timers for fair steps.
  std::uint64_t pending_in_round_ = 0;  // Number of those armed before the current round.
};

}  // namespace slotlab::sim
