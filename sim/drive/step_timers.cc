#include "sim/drive/step_timers.h"

#include "sim/base/assert.h"
#include "sim/base/ranges.h"

namespace slotlab::sim {
namespace {

constexpr auto by_code = [](const auto& timer) { return timer.enabled.code; };

}  // namespace

StepTimers::StepTimers(const World& world, Duration retry_min, bool random_phases, Random random,
                       EventSchedule& event_schedule)
    : world_(world),
      retry_min_(retry_min),
      random_phases_(random_phases),
      random_(random),
      schedule_(event_schedule),
      actors_(world.system().actor_count()) {}

void StepTimers::arm(Timer& timer, ActorId id, Duration min_delay, Instant now) {
  SIM_ASSERT(timer.enabled.delay_min <= timer.enabled.delay_max,
             "invalid delay range for step " + std::to_string(timer.enabled.code));
  const bool has_random_phase = random_phases_ && timer.enabled.is_periodic &&
                                !contains(actors_[index(id)].taken, timer.enabled.code);
  const Duration least = has_random_phase ? Duration{} : timer.enabled.delay_min;
  const Duration delay =
      std::max(min_delay, random_duration(random_, least, timer.enabled.delay_max));
  timer.ends_block = world_.process(id).is_blocked();
  arm_at(timer, id, saturating_add(now, delay));
}

void StepTimers::arm_at(Timer& timer, ActorId id, Instant due) {
  timer.overdue = false;
  timer.due = schedule(schedule_, due,
                       {.kind = ScheduledEvent::Kind::step,
                        .target = static_cast<std::uint32_t>(index(id)),
                        .step_code = timer.enabled.code});
  timer.round = round_;
  if (timer.enabled.fair) ++fair_count_;
}

void StepTimers::disarm(const Timer& timer) {
  if (timer.overdue) return;
  schedule_.cancel(timer.due);
  if (!timer.enabled.fair) return;
  --fair_count_;
  if (timer.round < round_) --pending_in_round_;
}

std::vector<StepTimers::Timer>::iterator StepTimers::find_position(ActorId id, StepCode code) {
  return std::ranges::lower_bound(actors_[index(id)].armed, code, {}, by_code);
}

StepTimers::Timer* StepTimers::find(ActorId id, StepCode code) {
  const auto at = find_position(id, code);
  return at != actors_[index(id)].armed.end() && at->enabled.code == code ? &*at : nullptr;
}

bool StepTimers::is_paused(ActorId id) const {
  return world_.environment().status[index(id)] == Status::paused;
}

bool StepTimers::is_suspended(ActorId id, const Timer& timer) const {
  return is_paused(id) || (!timer.ends_block && world_.process(id).is_blocked());
}

void StepTimers::refresh(ActorId id, Instant now) {
  Timers& timers = actors_[index(id)];
  // The clock of a paused process keeps running, so its timers stay armed.
  if (is_paused(id)) return;
  static const std::vector<EnabledStep> kNone;
  const bool up = world_.system().is_up(world_.environment(), id);
  const std::vector<EnabledStep>& enabled_steps = up ? world_.enabled_steps(id) : kNone;
  const std::uint64_t version = up ? world_.steps_version(id) : 0;
  if (version == timers.version) {
    if (up) arm_taken(id, now);
  } else {
    timers.version = version;
    arm_all(id, enabled_steps, now);
  }
  timers.taken.clear();
}

// Fast path for an unchanged set of enabled steps, typically after sending a heartbeat.
void StepTimers::arm_taken(ActorId id, Instant now) {
  Timers& timers = actors_[index(id)];
  for (const StepCode code : timers.taken) {
    const EnabledStep* enabled = world_.find_step(id, code);
    if (enabled == nullptr || find(id, code) != nullptr) continue;
    if (!world_.permits_step(id, *enabled)) continue;
    arm(*timers.armed.insert(find_position(id, code), {.enabled = *enabled}), id, Duration{}, now);
  }
}

void StepTimers::arm_all(ActorId id, const std::vector<EnabledStep>& enabled_steps, Instant now) {
  std::vector<Timer>& armed = actors_[index(id)].armed;
  old_.swap(armed);
  armed.clear();
  for (const EnabledStep& enabled : enabled_steps) {
    if (world_.permits_step(id, enabled)) armed.emplace_back().enabled = enabled;
  }
  if (world_.process(id).is_blocked()) {
    for (Timer& timer : old_) {
      timer.ends_block |= contains(enabled_steps, timer.enabled.code, &EnabledStep::code);
      if (!timer.ends_block) armed.push_back(timer);
    }
  }
  if (!std::ranges::is_sorted(armed, {}, by_code)) std::ranges::sort(armed, {}, by_code);
  // Merge the two lists, which are sorted by code. Unchanged steps keep their timers.
  auto old = old_.begin();
  for (Timer& timer : armed) {
    for (; old != old_.end() && by_code(*old) < by_code(timer); ++old) disarm(*old);
    if (old == old_.end() || old->enabled != timer.enabled) {
      arm(timer, id, Duration{}, now);
      continue;
    }
    timer = *old++;
    if (timer.overdue && !is_suspended(id, timer)) arm_at(timer, id, now);
  }
  for (; old != old_.end(); ++old) disarm(*old);
}

void StepTimers::refresh_all(Instant now) {
  for (std::size_t a = 0; a < actors_.size(); ++a) {
    actors_[a].version.reset();  // `armed` may be stale even if the version is unchanged.
    refresh(static_cast<ActorId>(a), now);
  }
}

void StepTimers::refresh_silence(ActorId peer, Instant now) {
  for (std::uint8_t a = 0; a < actors_.size(); ++a) {
    const ActorId id{a};
    if (!world_.system().is_up(world_.environment(), id)) continue;
    for (const EnabledStep& step : world_.enabled_steps(id)) {
      if (step.peer != peer || step.guard != Guard::silent) continue;
      const auto at = find_position(id, step.code);
      const bool is_armed = find(id, step.code) != nullptr;
      if (is_armed == world_.permits_step(id, step)) continue;
      if (is_armed) {
        disarm(*at);
        actors_[a].armed.erase(at);
      } else {
        arm(*actors_[a].armed.insert(at, {.enabled = step}), id, Duration{}, now);
      }
    }
  }
}

void StepTimers::remove(ActorId id, StepCode code) {
  Timer* timer = find(id, code);
  if (timer == nullptr) return;
  disarm(*timer);
  Timers& timers = actors_[index(id)];
  timers.armed.erase(timers.armed.begin() + (timer - timers.armed.data()));
  timers.taken.push_back(code);
}

void StepTimers::rearm(ActorId id, StepCode code, Instant now) {
  Timer* timer = find(id, code);
  if (timer == nullptr) return;
  if (timer->overdue) return arm(*timer, id, Duration{}, now);
  const EnabledStep& step = timer->enabled;
  timer->due = schedule_.reschedule(
      timer->due, saturating_add(now, random_duration(random_, step.delay_min, step.delay_max)));
  if (step.fair && timer->round < round_) --pending_in_round_;
  timer->round = round_;
}

void StepTimers::retry(ActorId id, StepCode code, Instant now) {
  Timer* timer = find(id, code);
  SIM_ASSERT(timer != nullptr);
  disarm(*timer);
  if (is_suspended(id, *timer)) {
    timer->overdue = true;
  } else {
    arm(*timer, id, retry_min_, now);
  }
}

void StepTimers::postpone(ActorId id, StepCode code, Instant until) {
  Timer* timer = find(id, code);
  SIM_ASSERT(timer != nullptr);
  disarm(*timer);
  arm_at(*timer, id, until);
}

void StepTimers::begin_round() {
  ++round_;
  pending_in_round_ = fair_count_;
}

}  // namespace slotlab::sim
