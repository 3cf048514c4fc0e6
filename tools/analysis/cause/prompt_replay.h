// Replays a run so that messages and timers come on time, except for a given list of delays.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "tools/analysis/judge/continuation.h"

namespace slotlab {

struct Delay {  // Holds back one kind of message between two actors, or the timers of one actor.
  enum class Kind : std::uint8_t { bus, replication, connection, command, timers };
  Kind kind = Kind::bus;
  sim::ActorId from = sim::kNoActor, to = sim::kNoActor;  // Equal for timers.
  std::size_t first = 0, end = 0;  // The events with an index in [first, end) overtake it.
};

Delay::Kind classify_link(const sim::LinkSpec& link);
bool covers_link(const Delay& delay, const sim::LinkSpec& link);

// Builds a run without unnecessary delays. For each event of the original run, call run_pending(),
// which handles the pending messages, gossip and earlier timers, and then try_take().
class PromptReplay {
 public:
  explicit PromptReplay(Continuation& continuation);  // Uses its scheduler, not its state.

  // Takes the actions that would precede `next`, which is event number `position` (from 1) of the
  // original run. It leaves out the links and timers of the `delays` that this event overtakes.
  void run_pending(const std::vector<Delay>& delays, std::size_t position, sim::Action next);
  bool try_take(sim::Action action);  // Returns false if the action is not enabled.
  const sim::Run& result() const { return run_; }

 private:
  bool is_enabled(sim::Action action);
  void suspend_links(const std::vector<Delay>& active);
  void suspend(sim::Suspension suspension);
  bool fires_first(sim::Action timer, sim::Action next, const std::vector<Delay>& active) const;
  const sim::EnabledStep* find_step(sim::Action action) const;
  void take(sim::Action action);

  const sim::SystemSpace& space_;
  sim::DelayScheduler& scheduler_;
  sim::ScheduledState state_;
  sim::Run run_;
  std::vector<sim::Choice> choices_;  // a buffer, reused between calls
};

// Returns the needed delays. REQUIRES: `actions` is a run for which has_same_outcome() is true.
std::vector<Delay> find_needed_delays(Continuation& continuation,
                                      const std::vector<sim::Action>& actions,
                                      const std::function<bool(const sim::Run&)>& has_same_outcome);

}  // namespace slotlab
