// The event queue and time helpers shared by the components of the timed driver.
#pragma once

#include <cstdint>

#include "sim/random/random.h"
#include "sim/system/action.h"
#include "sim/time/event_queue.h"

namespace slotlab::sim {

struct Due {
  // Events that are due at the same instant run in this order.
  enum class What : std::uint8_t { planned, delivery, step, fault, mending };
  What what = What::planned;
  std::uint32_t a = 0;  // Index of the plan entry, link, actor or fault rule.
  std::uint32_t b = 0;  // Steps only.
  Action mending = {};
};

using Agenda = EventQueue<Due>;

inline Ticket schedule(Agenda& agenda, Instant at, Due due) {
  return agenda.push(at, static_cast<std::uint8_t>(due.what), due);
}

// Samples uniformly from [min, max].
// REQUIRES: min <= max.
inline Duration draw(Random& random, Duration min, Duration max) {
  return Duration{random.between(min.us, max.us)};
}

inline Instant later(Instant a, Instant b) { return a < b ? b : a; }
inline Instant after(Instant at, Duration by) {
  return by.us > UINT64_MAX - at.us ? Instant{UINT64_MAX} : at + by;
}

}  // namespace slotlab::sim
