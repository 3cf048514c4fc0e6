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

  // Removes the head's arrival time. Call this just before delivering it.
  void take_head(LinkId id);

 private:
  struct Clock {
    std::vector<Instant> arrivals;  // Send time plus latency, ignoring FIFO order.
    TimerHandle due = {};
  };
  const World& world_;
  const TimedOptions& options_;
  Random random_;
  EventSchedule& schedule_;
  std::vector<Clock> clocks_;  // Indexed by link.
};

}  // namespace slotlab::sim
