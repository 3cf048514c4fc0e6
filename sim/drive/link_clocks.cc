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

Instant LinkClocks::sample_departure(ActorId sender, const Message& message, Instant now) {
  if (!options_.send_time) return now;
  const auto [write, wait] = options_.send_time(message, random_);
  if (write.us == 0) return saturating_add(now, wait);
  Instant& last_write = last_writes_[index(sender)];
  last_write = saturating_add(std::max(now, last_write), write);
  return saturating_add(last_write, wait);
}

void LinkClocks::sync(LinkId id, Instant now) {
  Clock& clock = clocks_[id];
  const std::span<const MessagePtr> waiting = world_.link(id);
  if (clock.transits.size() > waiting.size()) {  // The newest messages were dropped, or all.
    clock.transits.keep_first(waiting.size());
    if (waiting.empty()) clock.is_started = false;
    schedule_.cancel(clock.due);
  }
  for (const MessagePtr& message : waiting.subspan(clock.transits.size())) {
    const Instant sent = sample_departure(world_.system().spec().links[id].from, *message, now);
    const Duration latency = random_duration(random_, options_.latency_min, options_.latency_max);
    clock.transits.push({sent, saturating_add(sent, latency)});
  }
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
