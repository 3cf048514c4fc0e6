// The timed driver: a discrete-event simulation in virtual time. Messages have random latencies,
// and enabled steps fire after random delays. These times alone determine the order of events. Only
// enabled actions are taken. Faults come from the caller; see fault_injector.h.
//
//   message   Arrives at max(arrival of its predecessor on the link, send time + latency). If the
//             receiver is paused, the message arrives when it resumes.
//   step      Its timer starts when the step becomes enabled and is cancelled when it becomes
//             disabled. The timer restarts after the step is taken, on Effects::rearm, when the
//             delay range changes, and when it expires while the link is full. Timers keep running
//             while an actor is paused, blocked or busy; expired ones fire afterwards.
//   work      An actor can be busy with a message for some time, and does nothing else meanwhile.
//             A crash before its handler has run leaves no trace of the message.
//             As in an event loop, the expired timers then precede the next message.
//   wakeup    An actor can also be busy after a handler, or leave work until it has handled all
//             input. See Process::next_wakeup().
//
// Simultaneous events run in the order of ScheduledEvent::Kind, so deliveries precede steps.
// Remaining ties are broken by scheduling order. Each category has its own random stream, so
// changing the latency, for example, does not change the operator's delays.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "sim/drive/run.h"
#include "sim/random/random.h"
#include "sim/time/instant.h"

namespace slotlab::sim {

struct RecordOptions {
  bool keep_steps = true;  // If false, keep only the count.
  StopCondition until;     // Optional.
  StepObserver observer;   // Optional.
};

// The time from a handler's send until the message leaves its sender.
struct SendTime {
  Duration write = {};  // An actor makes such writes one after the other, and is busy meanwhile.
  Duration wait = {};   // It follows the write, and delays no message on another link.
  Duration child = {};  // It follows the wait. Unlike the others, it passes during a pause too.
};

struct TimedOptions {
  std::uint64_t seed = 1;
  Draws* draws = nullptr;  // Optional. Records or replays all that is drawn from the seed.
  Duration latency_min = microseconds(200);  // Message latency is uniform in [min, max].
  Duration latency_max = milliseconds(2);
  std::function<SendTime(const Message&, Random&)> send_time = {};  // Optional.
  // Optional. Returns how long a message on a link keeps its receiver busy before the handler runs.
  std::function<Duration(const Process& receiver, const Message&)> work_time = {};
  // A periodic step that becomes enabled is already at a random point of its period. Otherwise all
  // such steps occur in bursts.
  bool random_phases = false;
  bool takes_unfair_steps = true;   // If false, the timers of such steps expire without effect.
  bool advances_when_idle = false;  // Otherwise time does not pass while nothing is scheduled.
  std::uint64_t max_events = 10'000'000;  // for each call of TimedDriver::run()
  // Ends the run once actor states, actor statuses and partitions have not changed for this long,
  // and for at least latency_max. The period starts when all fair timers that were armed at the
  // last change have had their turn. Costs one state encoding per actor touched by an event.
  // REQUIRES: every process is an Actor.
  std::optional<Duration> quiescence_period = {};
};

// A resumable timed run. Timers and in-flight messages persist between calls to run(), and the
// caller may act in between.
class TimedDriver {
 public:
  // Starts at time 0.
  // REQUIRES: `world` outlives the driver and is modified only through it.
  // ERRORS: throws std::invalid_argument if an option is out of range.
  TimedDriver(World& world, const TimedOptions& options);
  ~TimedDriver();
  TimedDriver(const TimedDriver&) = delete;
  TimedDriver& operator=(const TimedDriver&) = delete;

  // Advances virtual time by at most `length`, and executes the events that are due until then.
  RunResult run(Duration length, const RecordOptions& record);
  // Executes an action at the current time.
  // REQUIRES: the action is enabled.
  World::Event take(Action action);
  // Executes World::call() at the current time. The result is valid until the next event.
  const World::Event& call(ActorId from, ActorId to, MessagePtr message, TraceLevel level);
  // Schedules World::call(). It waits for earlier ones, and while `to` is paused, blocked or busy.
  // It then keeps `to` busy for `work`. A crash discards it. REQUIRES: `to` has not crashed.
  void queue_call(ActorId from, ActorId to, MessagePtr message, Duration work);
  // Drops the messages that have not left `sender` yet; see TimedOptions::send_time.
  void discard_unsent(ActorId sender);
  std::span<const ActorId> touched() const;  // The actors whose handlers ran in the last event.
  // Those of them whose state has changed. REQUIRES: TimedOptions::quiescence_period.
  std::span<const ActorId> changed() const;
  std::uint64_t count_events() const;  // Since the start.
  Instant now() const;
  std::optional<Instant> next_due() const;  // nullopt if nothing is scheduled.

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace slotlab::sim
