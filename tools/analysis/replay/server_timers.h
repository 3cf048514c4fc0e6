// Tells which timers of a server an activation (one event at one model node) starts or fires, and
// how long they last. ClockPlan makes a timer fire in one of two ways:
//   movable  A command or packet starts it, as WAIT 1 5000 does. The plan backdates that input.
//   fixed    Its start cannot be chosen, as for an election delay. The plan advances the clock.
#pragma once

#include "tools/analysis/replay/server_group.h"

namespace slotlab::replay {

inline constexpr WallTime kWritableDelay{2000};      // a started master is in state FAIL this long
inline constexpr WallTime kShortTimeout{2};          // a node timeout that expires at once
inline constexpr WallTime kLongTimeout{86'400'000};  // a node timeout that never expires
inline constexpr WallTime kMargin{1};  // by which the clock passes a deadline, or stays before it

inline constexpr sim::StepCode kManualFailoverTimer =
    node::make_step(node::StepKind::manual_failover_timeout);

// Returns the durations of the movable timers that run after the activation.
std::map<sim::StepCode, WallTime> list_movable_timers(const Activation& activation);
// Returns the timers that start from the beginning if they are already running.
std::vector<sim::StepCode> list_restarted_timers(const Activation& activation);
// Returns the duration of the fixed timer that the activation fires, or 0.
WallTime find_fixed_delay(const Activation& activation);
// Returns how far the clock must pass the timer's deadline for the server to notice.
WallTime find_expiry_margin(sim::StepCode timer);
// Returns `ms`. ERRORS: throws UnsupportedEvent if it exceeds kLongTimeout.
WallTime check_duration(std::uint64_t ms);

// Whether the model's master ends a manual failover because its replica has timed out.
bool ends_manual_failover(const Activation& activation);
// Whether the node schedules an election. It may request votes in the same activation.
bool schedules_election(const Activation& activation);
// A server waits two node timeouts before it clears a FAIL flag or votes again. If the input is a
// packet that depends on this cooldown, returns whether the cooldown has elapsed in the model.
std::optional<bool> has_cooldown_elapsed(const Activation& activation);
// Whether the server may count, and so expire, its failure reports about `subject`.
bool counts_reports(const Activation& activation, node::NodeId subject, bool retries_election);

}  // namespace slotlab::replay
