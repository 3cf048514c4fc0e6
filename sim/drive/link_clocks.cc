#include "sim/drive/link_clocks.h"

#include "sim/base/assert.h"

namespace slotlab::sim {

LinkClocks::LinkClocks(const World& world, const TimedOptions& options, Random random,
                       EventSchedule& event_schedule)
    : world_(world),
      options_(options),
      random_(random),
      schedule_(event_schedule),
      clocks_(world.system().link_count()) {}

void LinkClocks::sync(LinkId id, Instant now) {
  Clock& clock = clocks_[id];
  const std::size_t waiting = world_.link(id).size();
  if (clock.arrivals.size() > waiting) {
    // A fault dropped messages. Faults always empty the whole link.
    clock.arrivals.clear();
    schedule_.cancel(clock.due);
  }
  while (clock.arrivals.size() < waiting) {
    const Instant sent = saturating_add(now, world_.link(id)[clock.arrivals.size()]->send_delay());
    clock.arrivals.push_back(
        saturating_add(sent, random_duration(random_, options_.latency_min, options_.latency_max)));
  }
  if (clock.arrivals.empty() || schedule_.contains(clock.due)) return;
  if (!world_.is_enabled(Action::make(ActionKind::deliver, id))) return;
  // The arrival time is in the past if a slower predecessor delayed this message.
  clock.due = schedule(schedule_, std::max(now, clock.arrivals.front()),
                       {.kind = ScheduledEvent::Kind::delivery, .target = id});
}

void LinkClocks::sync_all(Instant now) {
  for (LinkId id = 0; id < clocks_.size(); ++id) sync(id, now);
}

void LinkClocks::take_head(LinkId id) {
  Clock& clock = clocks_[id];
  SIM_ASSERT(!clock.arrivals.empty());
  clock.arrivals.erase(clock.arrivals.begin());
  schedule_.cancel(clock.due);
}

}  // namespace slotlab::sim
