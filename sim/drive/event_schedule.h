// The event queue and time helpers shared by the components of the timed driver.
#pragma once

#include <cstdint>

#include "sim/random/random.h"
#include "sim/system/action.h"
#include "sim/time/event_queue.h"

namespace slotlab::sim {

struct ScheduledEvent {
  // Events that are due at the same instant run in this order, but calls rank as deliveries.
  enum class Kind : std::uint8_t { busy_wakeup, delivery, call, idle_wakeup, step };
  Kind kind = Kind::step;
  std::uint32_t target = 0;     // Index of the link or actor.
  std::uint32_t step_code = 0;  // Steps only.
};

using EventSchedule = EventQueue<ScheduledEvent>;

inline TimerHandle schedule(EventSchedule& event_schedule, Instant at, ScheduledEvent event) {
  using Kind = ScheduledEvent::Kind;
  const Kind rank = event.kind == Kind::call ? Kind::delivery : event.kind;
  return event_schedule.push(at, static_cast<std::uint8_t>(rank), event);
}

// Samples uniformly from [min, max].
// REQUIRES: min <= max.
inline Duration random_duration(Random& random, Duration min, Duration max) {
  return Duration{random.between(min.us, max.us)};
}

inline Instant saturating_add(Instant at, Duration delay) {
  return delay.us > UINT64_MAX - at.us ? Instant{UINT64_MAX} : at + delay;
}

}  // namespace slotlab::sim
