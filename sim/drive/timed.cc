// The discrete-event scheduler. Its loop takes the earliest event from the schedule, advances
// virtual time to it, and executes it. Each event then schedules the deliveries and timers that it
// has enabled. timed.h explains when each kind of event is due, and how ties are broken.
#include "sim/drive/timed.h"

#include <algorithm>
#include <deque>
#include <numeric>
#include <stdexcept>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/drive/event_schedule.h"
#include "sim/drive/link_clocks.h"
#include "sim/drive/step_timers.h"

namespace slotlab::sim {

class TimedDriver::Impl {
  // The event loop.
  StopReason run_until(Instant horizon, const RecordOptions& record, RunResult& result) {
    const TraceLevel level =
        record.keep_steps || record.observer ? TraceLevel::notes : TraceLevel::none;
    while (true) {
      if (record.until && record.until(world_)) return StopReason::condition_met;
      if (result.events >= options_.max_events) return StopReason::event_limit;
      if (schedule_.empty() && options_.advances_when_idle) now_ = horizon;
      if (schedule_.empty()) return StopReason::no_enabled_action;
      const auto quiescent_at = quiescence_time();
      if (quiescent_at && *quiescent_at <= horizon && *quiescent_at < schedule_.next_time()) {
        now_ = *quiescent_at;
        return StopReason::quiescent;
      }
      if (schedule_.next_time() > horizon) {
        now_ = horizon;
        return StopReason::horizon;
      }
      const auto [handle, due] = schedule_.pop();
      now_ = handle.at;
      World::Event* const event = execute_due(due, level);
      if (!event) continue;
      ++result.events;
      if (level == TraceLevel::none) continue;
      RunStep step{now_, std::move(*event)};
      if (record.observer) record.observer(world_, step);
      if (record.keep_steps) result.steps.push_back(std::move(step));
    }
  }

  // Returns null if the event is no longer possible, or has to wait.
  World::Event* execute_due(const ScheduledEvent& due, TraceLevel level) {
    const auto take = [&](std::optional<Action> action) {
      return action ? &execute(*action, level) : nullptr;
    };
    switch (due.kind) {
      case ScheduledEvent::Kind::delivery:
        return take(resolve_delivery(due.target));
      case ScheduledEvent::Kind::call:
        return execute_queued_call(static_cast<ActorId>(due.target), level);
      case ScheduledEvent::Kind::busy_wakeup:
      case ScheduledEvent::Kind::idle_wakeup:
        return execute_wakeup(static_cast<ActorId>(due.target), level);
      case ScheduledEvent::Kind::step:
        return take(resolve_step(static_cast<ActorId>(due.target), due.step_code));
    }
    SIM_ASSERT(false, "invalid kind of scheduled event");
  }

  // Shorter work does not start the timers with Guard::silent, since that is costly. One that would
  // have fired anyway is late by less than this.
  static constexpr Duration kMinSilence = milliseconds(20);

  struct QueuedCall {
    ActorId from;
    MessagePtr message;
    Duration work;
    bool is_started = false;
  };

  // What an actor is doing, and what waits for it.
  struct Activity {
    bool is_blocked = false, is_silent = false;  // as last seen
    std::optional<Instant> paused_since = {};
    Instant busy_until = {};
    Instant next_input = {};            // just after that, so that the expired timers come first
    std::optional<Wakeup> wakeup = {};  // as last seen
    TimerHandle wakeup_timer = {};
    std::deque<QueuedCall> calls = {};
    TimerHandle first_call = {};
    std::vector<LinkId> inputs = {};

    // Returns when it can handle a message on which it has worked, or else turn to that message.
    Instant get_ready_time(bool is_started) const { return is_started ? busy_until : next_input; }
  };

 public:
  Impl(World& world, const TimedOptions& options)
      : options_(options),
        world_(world),
        links_(world, options_, stream("latency"), schedule_),
        steps_(world, std::max(options.latency_min, microseconds(1)), options.random_phases,
               stream("steps"), schedule_) {
    if (options.latency_min > options.latency_max)
      throw std::invalid_argument("timed run: latency_min exceeds latency_max");
    for (std::size_t a = 0; a < world.system().actor_count(); ++a) {
      const auto id = static_cast<ActorId>(a);
      activities_.push_back({world.process(id).is_blocked(), world.is_silent(id)});
      if (options_.quiescence_period) last_seen_.push_back(world.actor(id).clone());
    }
    for (LinkId id = 0; id < world.system().link_count(); ++id)
      activities_[index(world.system().spec().links[id].to)].inputs.push_back(id);
    refresh_all_timers();
    steps_.begin_round();
    check_round_complete();
  }

  RunResult run(Duration length, const RecordOptions& record) {
    RunResult result;
    result.stop_reason = run_until(saturating_add(now_, length), record, result);
    result.end = now_;
    return result;
  }

  // Like call(), it returns a reference that is valid until the next event.
  World::Event& execute(Action action, TraceLevel level) {
    if (action.kind() == ActionKind::deliver) links_.take_head(action.a());
    if (action.kind() == ActionKind::step || action.kind() == ActionKind::drop_reply) {
      steps_.remove(action.actor(), action.b());
    }
    const std::uint64_t used_before = step_budget_used();
    World::Event& event = begin_event(level);
    world_.take(action, level, event);
    update_timers(action, event, step_budget_used() != used_before);
    return event;
  }

  void discard_unsent(ActorId sender) {
    for (LinkId id = 0; id < world_.system().link_count(); ++id) {
      if (world_.system().spec().links[id].from != sender) continue;
      world_.truncate_link(id, count_sent(id));
      links_.sync(id, now_);
    }
  }

  World::Event& call(ActorId from, ActorId to, MessagePtr message, TraceLevel level) {
    World::Event& event = begin_event(level);
    world_.call(from, to, std::move(message), level, event);
    update_timers(make_step_action(from, 0), event, /*consumed_budget=*/false);
    return event;
  }

  void queue_call(ActorId to, QueuedCall call) {
    SIM_ASSERT(world_.system().is_alive(world_.environment(), to));
    activities_[index(to)].calls.push_back(std::move(call));
    schedule_call(to);
  }

  std::span<const ActorId> touched() const { return touched_; }
  std::span<const ActorId> changed() const { return changed_; }
  std::uint64_t count_events() const { return events_; }
  Instant now() const { return now_; }
  std::optional<Instant> next_due() const {
    return schedule_.empty() ? std::nullopt : std::optional(schedule_.next_time());
  }

 private:
  // The name is part of the seed, so renaming a stream changes the runs that use it.
  Random stream(std::string_view name) const {
    return Random(options_.seed).stream(name).recorded_in(options_.draws, name);
  }

  // Events without a trace have only these three members, and reuse their memory.
  World::Event& begin_event(TraceLevel level) {
    if (level != TraceLevel::none) return traced_event_ = {};
    plain_event_.sent_on.clear();
    plain_event_.rearmed.clear();
    plain_event_.touched.clear();
    return plain_event_;
  }

  std::size_t count_sent(LinkId link) const {
    const ActorId from = world_.system().spec().links[link].from;
    return links_.count_sent(link, activities_[index(from)].paused_since.value_or(now_));
  }

  bool is_busy(ActorId id) const { return activities_[index(id)].busy_until > now_; }

  // The caller updates the timers that depend on World::is_silent().
  void keep_busy(ActorId id, Instant until) {
    Activity& activity = activities_[index(id)];
    if (until <= std::max(now_, activity.busy_until)) return;
    activity.busy_until = until;
    activity.next_input = saturating_add(until, microseconds(1));
    if (until - now_ >= kMinSilence) world_.set_busy(id, true);
  }

  void start_work(ActorId id, Duration work) {
    keep_busy(id, saturating_add(now_, work));
    if (work >= kMinSilence) refresh_activity(id);
  }

  std::optional<Action> resolve_delivery(LinkId link) {
    // If the receiver has been paused, the message waits until sync_all() reschedules it.
    const Action deliver = Action::make(ActionKind::deliver, link);
    if (!world_.is_enabled(deliver)) return std::nullopt;
    const ActorId from = world_.system().spec().links[link].from;  // The same holds for its sender.
    if (activities_[index(from)].paused_since && count_sent(link) == 0) return std::nullopt;
    const ActorId to = world_.system().spec().links[link].to;
    Activity& activity = activities_[index(to)];
    if (options_.work_time && !links_.is_started(link) && activity.next_input <= now_) {
      links_.mark_started(link);
      start_work(to, options_.work_time(world_.process(to), *world_.link(link).front()));
    }
    const Instant ready = activity.get_ready_time(links_.is_started(link));
    if (ready > now_) {
      links_.schedule_head(link, ready);
      return std::nullopt;
    }
    return deliver;
  }

  void schedule_call(ActorId to) {
    Activity& activity = activities_[index(to)];
    if (activity.calls.empty() || schedule_.contains(activity.first_call)) return;
    activity.first_call = schedule(
        schedule_, std::max(now_, activity.get_ready_time(activity.calls.front().is_started)),
        {.kind = ScheduledEvent::Kind::call, .target = static_cast<std::uint32_t>(index(to))});
  }

  World::Event* execute_queued_call(ActorId to, TraceLevel level) {
    Activity& activity = activities_[index(to)];
    if (activity.calls.empty() || activity.is_blocked ||
        !world_.system().is_up(world_.environment(), to))
      return nullptr;
    QueuedCall& head = activity.calls.front();
    if (activity.next_input <= now_ && !std::exchange(head.is_started, true))
      start_work(to, head.work);
    if (activity.get_ready_time(head.is_started) > now_) {
      schedule_call(to);
      return nullptr;
    }
    QueuedCall first = std::move(head);
    activity.calls.pop_front();
    schedule_call(to);
    return &call(first.from, to, std::move(first.message), level);
  }

  void schedule_wakeup(ActorId id) {
    Activity& activity = activities_[index(id)];
    if (!activity.wakeup || schedule_.contains(activity.wakeup_timer)) return;
    const auto [at, is_busy] = *activity.wakeup;
    activity.wakeup_timer = schedule(
        schedule_, std::max({now_, at, activity.get_ready_time(is_busy)}),
        {.kind = is_busy ? ScheduledEvent::Kind::busy_wakeup : ScheduledEvent::Kind::idle_wakeup,
         .target = static_cast<std::uint32_t>(index(id))});
  }

  World::Event* execute_wakeup(ActorId id, TraceLevel level) {
    const Activity& activity = activities_[index(id)];
    if (activity.is_blocked || !world_.system().is_up(world_.environment(), id)) return nullptr;
    if (activity.get_ready_time(activity.wakeup.value().is_busy) > now_) {
      schedule_wakeup(id);
      return nullptr;
    }
    World::Event& event = begin_event(level);
    world_.wake(id, level, event);
    update_timers(make_step_action(id, 0), event, /*consumed_budget=*/false);
    return &event;
  }

  std::optional<Action> resolve_step(ActorId id, StepCode code) {
    if (is_busy(id)) {
      steps_.postpone(id, code, activities_[index(id)].busy_until);
      return std::nullopt;
    }
    const Action action = make_step_action(id, code);
    if (!world_.is_enabled(action)) {
      steps_.retry(id, code, now_);
      check_round_complete();
      return std::nullopt;
    }
    if (!options_.takes_unfair_steps && !world_.find_step(id, code)->fair) {
      steps_.remove(id, code);
      return std::nullopt;
    }
    return action;
  }

  // Returns the total usage of all step budgets.
  std::uint64_t step_budget_used() const {
    const std::vector<std::uint8_t>& used = world_.environment().steps_used;
    return std::accumulate(used.begin(), used.end(), std::uint64_t{0});
  }

  // Updates the link and step timers after an event.
  void update_timers(Action action, const World::Event& event, bool consumed_budget) {
    ++events_;
    touched_.assign(event.touched.begin(), event.touched.end());
    if (touched_.size() > 1) std::ranges::sort(touched_);
    touched_.erase(std::unique(touched_.begin(), touched_.end()), touched_.end());

    // A dropped reply is both a step and a fault.
    const bool fault = action.kind() != ActionKind::deliver && action.kind() != ActionKind::step;
    if (fault || consumed_budget) {
      refresh_all_timers();
    } else {
      if (action.kind() == ActionKind::deliver) links_.sync(action.a(), now_);
      for (const LinkId id : event.sent_on) links_.sync(id, now_);
      for (const ActorId id : touched_) steps_.refresh(id, now_);
    }
    for (const ActorId id : touched_) refresh_activity(id);
    for (const auto& [id, code] : event.rearmed) steps_.rearm(id, code, now_);
    if (options_.quiescence_period && (detect_changes() || fault || consumed_budget)) {
      steps_.begin_round();
      settled_since_.reset();
    }
    check_round_complete();
  }

  // A change of the environment can affect any link or step.
  void refresh_all_timers() {
    for (std::uint8_t a = 0; a < activities_.size(); ++a) {
      std::optional<Instant>& since = activities_[a].paused_since;
      if (since && world_.environment().status[a] == Status::up)
        links_.postpone_unsent(ActorId{a}, *since, now_);
      since = world_.environment().status[a] == Status::paused ? std::optional(since.value_or(now_))
                                                               : std::nullopt;
      schedule_call(ActorId{a});
      schedule_wakeup(ActorId{a});
    }
    links_.sync_all(now_);
    steps_.refresh_all(now_);
  }

  // While an actor is blocked or busy, messages to it wait, and its peers' timers find it silent.
  void refresh_activity(ActorId id) {
    Activity& activity = activities_[index(id)];
    if (!world_.system().is_alive(world_.environment(), id)) {
      activity.busy_until = activity.next_input = now_;
      activity.calls.clear();
      schedule_.cancel(activity.first_call);
      links_.cancel_writes(id);
    }
    if (!is_busy(id)) world_.set_busy(id, false);
    const std::optional<Wakeup> wakeup = world_.process(id).next_wakeup();
    if (std::exchange(activity.wakeup, wakeup) != wakeup) schedule_.cancel(activity.wakeup_timer);
    keep_busy(id, links_.get_write_end(id));
    if (wakeup && wakeup->is_busy) keep_busy(id, wakeup->at);
    schedule_wakeup(id);
    const bool was_blocked = std::exchange(activity.is_blocked, world_.process(id).is_blocked());
    if (was_blocked && !activity.is_blocked) {
      schedule_call(id);
      for (const LinkId link : activity.inputs) {
        if (!world_.link(link).empty()) links_.sync(link, now_);
      }
    }
    const bool was_silent = std::exchange(activity.is_silent, world_.is_silent(id));
    if (was_silent != activity.is_silent) steps_.refresh_silence(id, now_);
  }

  // Returns true if the event has changed the canonical encoding of an actor that it touched.
  bool detect_changes() {
    changed_.clear();
    for (const ActorId id : touched_) {
      const Actor& actor = world_.actor(id);
      if (actor.is_unchanged_from(*last_seen_[index(id)])) continue;
      const std::unique_ptr<Actor> before = std::exchange(last_seen_[index(id)], actor.clone());
      if (encode_actor(actor) == encode_actor(*before)) continue;
      changed_.push_back(id);
    }
    return !changed_.empty();
  }

  void check_round_complete() {
    if (!settled_since_ && steps_.is_round_complete()) settled_since_ = now_;
  }

  // Returns the time at which the run becomes quiescent if nothing changes until then.
  std::optional<Instant> quiescence_time() const {
    if (!options_.quiescence_period || !settled_since_) return std::nullopt;
    return saturating_add(*settled_since_,
                          std::max(*options_.quiescence_period, options_.latency_max));
  }

  const TimedOptions options_;
  World& world_;
  Instant now_;
  std::uint64_t events_ = 0;
  EventSchedule schedule_;
  LinkClocks links_;
  StepTimers steps_;
  World::Event plain_event_, traced_event_;
  std::vector<ActorId> touched_, changed_;
  std::vector<Activity> activities_;               // By actor.
  std::vector<std::unique_ptr<Actor>> last_seen_;  // A copy of each, if quiescence ends the run.
  std::optional<Instant> settled_since_;           // End of the timer round after the last change.
};

TimedDriver::TimedDriver(World& world, const TimedOptions& options)
    : impl_(std::make_unique<Impl>(world, options)) {}

TimedDriver::~TimedDriver() = default;

RunResult TimedDriver::run(Duration length, const RecordOptions& record) {
  return impl_->run(length, record);
}

World::Event TimedDriver::take(Action action) { return impl_->execute(action, TraceLevel::notes); }

const World::Event& TimedDriver::call(ActorId from, ActorId to, MessagePtr message,
                                      TraceLevel level) {
  return impl_->call(from, to, std::move(message), level);
}

void TimedDriver::queue_call(ActorId from, ActorId to, MessagePtr message, Duration work) {
  impl_->queue_call(to, {from, std::move(message), work});
}

void TimedDriver::discard_unsent(ActorId sender) { impl_->discard_unsent(sender); }

std::span<const ActorId> TimedDriver::touched() const { return impl_->touched(); }

std::span<const ActorId> TimedDriver::changed() const { return impl_->changed(); }

std::uint64_t TimedDriver::count_events() const { return impl_->count_events(); }

Instant TimedDriver::now() const { return impl_->now(); }

std::optional<Instant> TimedDriver::next_due() const { return impl_->next_due(); }

}  // namespace slotlab::sim
