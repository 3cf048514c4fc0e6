#include "sim/drive/timed.h"

#include <algorithm>
#include <numeric>
#include <stdexcept>
#include <utility>

#include "sim/base/assert.h"
#include "sim/drive/event_schedule.h"
#include "sim/drive/fault_timers.h"
#include "sim/drive/link_clocks.h"
#include "sim/drive/replay.h"
#include "sim/drive/step_timers.h"

namespace slotlab::sim {
namespace {

void require(bool condition, const char* message) {
  if (!condition) throw std::invalid_argument(std::string("timed run: ") + message);
}

TimedOptions validate_options(TimedOptions options) {
  require(options.latency_min <= options.latency_max, "latency_min exceeds latency_max");
  require(options.recovery_delay_min <= options.recovery_delay_max,
          "recovery_delay_min exceeds recovery_delay_max");
  require(options.max_fault_delay.us >= 1, "max_fault_delay must be at least 1 us");
  return options;
}

}  // namespace

class TimedDriver::Impl {
 public:
  Impl(World& world, const TimedOptions& options)
      : options_(validate_options(options)),
        world_(world),
        links_(world, options_, stream("latency"), schedule_),
        steps_(world, std::max(options.latency_min, microseconds(1)), stream("steps"), schedule_),
        faults_(world, options_, stream("faults"), stream("recoveries"), schedule_) {
    for (std::uint32_t i = 0; i < options_.plan.size(); ++i) {
      schedule(schedule_, options_.plan[i].at,
               {.kind = ScheduledEvent::Kind::planned, .target = i});
    }
    for (std::size_t a = 0; a < world.system().actor_count(); ++a) {
      const auto id = static_cast<ActorId>(a);
      blocked_.push_back(world.process(id).is_blocked());
      if (options_.quiescence_period) encodings_.push_back(encode_actor(world.actor(id)));
    }
    refresh_all_timers();
    steps_.begin_round();
    check_round_complete();
  }

  RunResult run(Duration length, const RecordOptions& record) {
    RunResult result;
    result.stop_reason = run_until(saturating_add(now_, length), record, result);
    result.end = now_;
    result.skipped = std::exchange(skipped_, {});
    return result;
  }

  World::Event execute(Action action, TraceLevel level) {
    if (action.kind() == ActionKind::deliver) links_.take_head(action.a());
    if (action.kind() == ActionKind::step || action.kind() == ActionKind::drop_reply) {
      steps_.remove(action.actor(), action.b());
    }
    const std::uint64_t used_before = step_budget_used();
    World::Event event = world_.take(action, level);
    update_timers(action, event, step_budget_used() != used_before);
    return event;
  }

  void discard_unsent(ActorId sender) {
    for (LinkId id = 0; id < world_.system().link_count(); ++id) {
      if (world_.system().spec().links[id].from != sender) continue;
      world_.truncate_link(id, links_.count_sent(id, now_));
      links_.sync(id, now_);
    }
  }

  World::Event call(ActorId from, ActorId to, MessagePtr message, TraceLevel level) {
    World::Event event = world_.call(from, to, std::move(message), level);
    update_timers(make_step_action(from, 0), event, /*consumed_budget=*/false);
    return event;
  }

  Instant now() const { return now_; }
  std::optional<Instant> next_due() const {
    return schedule_.empty() ? std::nullopt : std::optional(schedule_.next_time());
  }

 private:
  StopReason run_until(Instant horizon, const RecordOptions& record, RunResult& result) {
    const bool needs_notes = record.keep_steps || record.observer;
    while (true) {
      if (record.until && record.until(world_)) return StopReason::condition_met;
      if (result.events >= options_.max_events) return StopReason::event_limit;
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
      const std::optional<Action> action = resolve(due);
      if (!action) continue;
      RunStep step{now_, execute(*action, needs_notes ? TraceLevel::notes : TraceLevel::none)};
      ++result.events;
      if (record.observer) record.observer(world_, step);
      if (record.keep_steps) result.steps.push_back(std::move(step));
    }
  }

  // The name is part of the seed, so renaming a stream changes the runs that use it.
  Random stream(std::string_view name) const { return Random(options_.seed).stream(name); }

  // Returns the action for a due event, or nullopt if there is none to take now.
  std::optional<Action> resolve(const ScheduledEvent& due) {
    switch (due.kind) {
      case ScheduledEvent::Kind::planned:
        return resolve_planned(due.target);
      case ScheduledEvent::Kind::delivery: {
        // If the receiver has been paused, the message waits until sync_all() reschedules it.
        const Action deliver = Action::make(ActionKind::deliver, due.target);
        return world_.is_enabled(deliver) ? std::optional(deliver) : std::nullopt;
      }
      case ScheduledEvent::Kind::step:
        return resolve_step(static_cast<ActorId>(due.target), due.step_code);
      case ScheduledEvent::Kind::fault:
        return faults_.on_fault_due(due.target);
      case ScheduledEvent::Kind::recovery:
        return faults_.on_recovery_due(due.recovery);
    }
    SIM_ASSERT(false, "invalid kind of scheduled event");
  }

  std::optional<Action> resolve_planned(std::size_t entry) {
    --planned_left_;
    const std::optional<Action> action = std::visit(
        [&](const auto& event) { return find_action(world_, event); }, options_.plan[entry].event);
    if (!action) skipped_.push_back(entry);
    return action;
  }

  std::optional<Action> resolve_step(ActorId id, StepCode code) {
    const Action action = make_step_action(id, code);
    if (!world_.is_enabled(action)) {
      steps_.retry(id, code, now_);
      check_round_complete();
      return std::nullopt;
    }
    return faults_.consume_reply_drop(action) ? make_step_action(id, code, ActionKind::drop_reply)
                                              : action;
  }

  // Returns the total usage of all step budgets.
  std::uint64_t step_budget_used() const {
    const std::vector<std::uint8_t>& used = world_.environment().steps_used;
    return std::accumulate(used.begin(), used.end(), std::uint64_t{0});
  }

  // Updates the link, step and fault timers after an event.
  void update_timers(Action action, const World::Event& event, bool consumed_budget) {
    touched_ = event.touched;
    std::ranges::sort(touched_);
    touched_.erase(std::unique(touched_.begin(), touched_.end()), touched_.end());

    // A dropped reply is both a step and a fault.
    const bool fault = action.kind() != ActionKind::deliver && action.kind() != ActionKind::step;
    if (fault || consumed_budget) {
      refresh_all_timers();
    } else {
      if (action.kind() == ActionKind::deliver) links_.sync(action.a(), now_);
      for (const LinkId id : event.sent_on) links_.sync(id, now_);
      for (const ActorId id : touched_) steps_.refresh(id, now_);
      faults_.refresh_windows(touched_, now_);
    }
    refresh_blocked();
    for (const auto& [id, code] : event.rearmed) steps_.rearm(id, code, now_);
    if (options_.quiescence_period && (detect_changes() || fault || consumed_budget)) {
      steps_.begin_round();
      settled_since_.reset();
    }
    check_round_complete();
  }

  // A change of the environment can affect any link, step or fault rule.
  void refresh_all_timers() {
    links_.sync_all(now_);
    steps_.refresh_all(now_);
    faults_.refresh_all(now_);
  }

  // While an actor is blocked, messages to it wait, and the timers of its peers find it silent.
  void refresh_blocked() {
    for (const ActorId id : touched_) {
      const bool blocked = world_.process(id).is_blocked();
      if (blocked_[index(id)] == blocked) continue;
      blocked_[index(id)] = blocked;
      if (!blocked) links_.sync_all(now_);
      steps_.refresh_all(now_);
    }
  }

  // Returns true if the event has changed the canonical encoding of an actor that it touched.
  bool detect_changes() {
    bool any = false;
    for (const ActorId id : touched_) {
      std::string encoded = encode_actor(world_.actor(id));
      any = any || encoded != encodings_[index(id)];
      encodings_[index(id)] = std::move(encoded);
    }
    return any;
  }

  void check_round_complete() {
    if (!settled_since_ && steps_.is_round_complete()) settled_since_ = now_;
  }

  // Returns the time at which the run becomes quiescent if nothing changes until then.
  std::optional<Instant> quiescence_time() const {
    if (!options_.quiescence_period) return std::nullopt;
    if (!settled_since_ || planned_left_ > 0 || faults_.has_pending()) return std::nullopt;
    return saturating_add(*settled_since_,
                          std::max(*options_.quiescence_period, options_.latency_max));
  }

  const TimedOptions options_;
  World& world_;
  Instant now_;
  EventSchedule schedule_;
  LinkClocks links_;
  StepTimers steps_;
  FaultTimers faults_;
  std::size_t planned_left_ = options_.plan.size();
  std::vector<std::size_t> skipped_;
  std::vector<ActorId> touched_;
  std::vector<bool> blocked_;             // Last seen value for each actor.
  std::vector<std::string> encodings_;    // Likewise, but only if quiescence ends the run.
  std::optional<Instant> settled_since_;  // End of the timer round after the last change.
};

TimedDriver::TimedDriver(World& world, const TimedOptions& options)
    : impl_(std::make_unique<Impl>(world, options)) {}

TimedDriver::~TimedDriver() = default;

RunResult TimedDriver::run(Duration length, const RecordOptions& record) {
  return impl_->run(length, record);
}

World::Event TimedDriver::take(Action action) { return impl_->execute(action, TraceLevel::notes); }

World::Event TimedDriver::call(ActorId from, ActorId to, MessagePtr message, TraceLevel level) {
  return impl_->call(from, to, std::move(message), level);
}

void TimedDriver::discard_unsent(ActorId sender) { impl_->discard_unsent(sender); }

Instant TimedDriver::now() const { return impl_->now(); }

std::optional<Instant> TimedDriver::next_due() const { return impl_->next_due(); }

RunResult run_timed(World& world, const TimedOptions& options) {
  return TimedDriver(world, options).run(options.horizon, options.record);
}

}  // namespace slotlab::sim
