#include "sim/drive/link_clocks.h"

#include <algorithm>

namespace slotlab::sim {

LinkClocks::LinkClocks(const World& world, const TimedOptions& options, Random random,
                       EventSchedule& event_schedule)
    : world_(world),
      options_(options),
      random_(random),
      schedule_(event_schedule),
      clocks_(world.system().link_count()),
      last_writes_(world.system().actor_count()) {}

auto LinkClocks::sample_transit(ActorId sender, const Message& message, Instant now) -> Transit {
  const SendTime time = options_.send_time ? options_.send_time(message, random_) : SendTime();
  Instant& last_write = last_writes_[index(sender)];
  if (time.write.us > 0) now = last_write = saturating_add(std::max(now, last_write), time.write);
  const Instant departure = saturating_add(now, time.wait);
  const Duration latency = random_duration(random_, options_.latency_min, options_.latency_max);
  return {departure, saturating_add(departure, time.child + latency)};
}

void LinkClocks::postpone_unsent(ActorId sender, Instant paused_since, Instant now) {
  const Duration pause = now - paused_since;
  for (LinkId id = 0; id < clocks_.size(); ++id) {
    if (world_.system().spec().links[id].from != sender) continue;
    Clock& clock = clocks_[id];
    if (count_sent(id, paused_since) == 0) schedule_.cancel(clock.due);
    Fifo<Transit> later;
    for (Transit each : clock.transits.items()) {
      if (each.departure > paused_since)
        each = {saturating_add(each.departure, pause), saturating_add(each.arrival, pause)};
      later.push(each);
    }
    clock.transits = std::move(later);
  }
}

void LinkClocks::sync(LinkId id, Instant now) {
  Clock& clock = clocks_[id];
  const std::span<const MessagePtr> waiting = world_.link(id);
  if (clock.transits.size() > waiting.size()) {  // The newest messages were dropped, or all.
    clock.transits.keep_first(waiting.size());
    if (waiting.empty()) clock.is_started = false;
    schedule_.cancel(clock.due);
  }
  for (const MessagePtr& message : waiting.subspan(clock.transits.size()))
    clock.transits.push(sample_transit(world_.system().spec().links[id].from, *message, now));
  if (clock.transits.empty() || schedule_.contains(clock.due)) return;
  if (!world_.is_enabled(Action::make(ActionKind::deliver, id))) return;
  // The arrival time is in the past if a slower predecessor delayed this message.
  schedule_head(id, std::max(now, clock.transits.items().front().arrival));
}

void LinkClocks::schedule_head(LinkId id, Instant at) {
  clocks_[id].due = schedule(schedule_, at, {.kind = ScheduledEvent::Kind::delivery, .target = id});
}

std::size_t LinkClocks::count_sent(LinkId id, Instant now) const {
  const std::span<const Transit> transits = clocks_[id].transits.items();
  const auto is_unsent = [&](const Transit& each) { return each.departure > now; };
  return static_cast<std::size_t>(std::ranges::find_if(transits, is_unsent) - transits.begin());
}

void LinkClocks::sync_all(Instant now) {
  for (LinkId id = 0; id < clocks_.size(); ++id) sync(id, now);
}

void LinkClocks::take_head(LinkId id) {
  Clock& clock = clocks_[id];
  clock.transits.pop();
  clock.is_started = false;
  schedule_.cancel(clock.due);
}

}  // namespace slotlab::sim
