// Replays a run so that messages, timers and commands come on time, except for a list of delays.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "tools/check/counterexample/run_clock.h"
#include "tools/cluster/cause/finding.h"

namespace slotlab {

// Holds back one kind of message between two actors, the timers of a node, or the commands of an
// operator.
struct RequiredDelay {
  enum class Kind : std::uint8_t { bus, replication, connection, command, timers };
  Kind kind = Kind::bus;
  sim::ActorId from = sim::kNoActor, to = sim::kNoActor;  // Equal for timers.
  std::size_t first = 0, end = 0;  // The events with an index in [first, end) overtake it.
};

RequiredDelay::Kind classify_link(const sim::LinkSpec& link);
bool covers_link(const RequiredDelay& delay, const sim::LinkSpec& link);

struct PromptRun {
  sim::Run run;
  // For each position of the original run, from 0: how many events this one has up to there.
  std::vector<std::size_t> sizes;
  bool has_earlier_commands = false;  // An operator has not waited as long as in the original.
};

// Returns `actions` without unnecessary delays. Before each of them come the pending messages, the
// gossip, and the timers and commands that are due earlier. One that is no longer enabled is left
// out. Uses the scheduler of `continuation`, but not its state. REQUIRES: as for RunClock.
PromptRun replay_promptly(const CheckTarget& target, Continuation& continuation,
                          const std::vector<sim::Action>& actions,
                          const std::vector<RequiredDelay>& delays);

struct NeededDelays {
  std::vector<sim::Action> actions;  // The given ones, in which a fault may have moved forward.
  std::vector<RequiredDelay> delays;
};

// Returns delays with which replay_promptly() has the same outcome, and none of which can be left
// out or shortened. REQUIRES: `actions` is a run for which has_same_outcome() is true.
NeededDelays find_needed_delays(const CheckTarget& target, Continuation& continuation,
                                const std::vector<sim::Action>& actions,
                                const std::function<bool(const sim::Run&)>& has_same_outcome,
                                bool moves_faults);

// Returns what each of the delays takes, without the clauses. Delays of one sender that take the
// same are one need.
std::vector<Need> measure_needs(const CheckTarget& target, Continuation& continuation,
                                const NeededDelays& needed);

}  // namespace slotlab
