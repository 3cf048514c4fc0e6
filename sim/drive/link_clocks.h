// Tracks the arrival times of in-flight messages for the timed driver. Links are FIFO, so only the
// head of each link is scheduled.
#pragma once

#include <vector>

#include "sim/drive/event_schedule.h"
#include "sim/drive/timed.h"
#include "sim/system/world.h"

namespace slotlab::sim {

class LinkClocks {
 public:
  LinkClocks(const World& world, const TimedOptions& options, Random random,
             EventSchedule& event_schedule);

  // Synchronizes with the link's contents: assigns arrival times to new messages, discards those of
  // lost messages, and schedules the head if it can be delivered.
  void sync(LinkId id, Instant now);
  void sync_all(Instant now);

  // Whether the receiver has begun to work on the present head of the link.
  bool is_started(LinkId id) const { return clocks_[id].is_started; }
  void mark_started(LinkId id) { clocks_[id].is_started = true; }
  void schedule_head(LinkId id, Instant at);  // REQUIRES: it is not scheduled.
  // Returns when the actor ends its last write; see SendTime.
  Instant get_write_end(ActorId sender) const { return last_writes_[index(sender)]; }
  void cancel_writes(ActorId sender) { last_writes_[index(sender)] = {}; }
  // Adds the length of a pause to the times of the messages that had not left before it.
  // REQUIRES: sync_all() follows.
  void postpone_unsent(ActorId sender, Instant paused_since, Instant now);
  // Removes the head's arrival time. Call this just before delivering it.
  void take_head(LinkId id);
  // Returns how many of the link's oldest messages have left their sender.
  std::size_t count_sent(LinkId id, Instant now) const;

 private:
  struct Transit {
    Instant departure, arrival;  // Both ignore the FIFO order.
  };
  struct Clock {
    Fifo<Transit> transits;
    TimerHandle due = {};
    bool is_started = false;
  };
  Transit sample_transit(ActorId sender, const Message& message, Instant now);

  const World& world_;
  const TimedOptions& options_;
  Random random_;
  EventSchedule& schedule_;
  std::vector<Clock> clocks_;         // Indexed by link.
  std::vector<Instant> last_writes_;  // When each actor ends its last write.
};

}  // namespace slotlab::sim
