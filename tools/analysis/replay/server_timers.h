// Tells which timers of a server an activation (one event at one model node) starts or fires, and
// how long they last. ClockPlan makes a timer fire in one of two ways:
//   movable  A command or packet starts it, as WAIT 1 5000 does. The plan backdates that input.
//   fixed    Its start cannot be chosen, as for an election delay. The plan advances the clock.
#pragma once

#include "tools/analysis/replay/server_group.h"

namespace slotlab::replay {

inline constexpr Milliseconds kWritableDelay{2000};  // a started master is in state FAIL this long
inline constexpr Milliseconds kMargin{1};  // by which the clock passes a deadline, or stays before
// The usual node timeout of a replay is ten minutes. To fire a timer that derives from it, such as
// a suspicion, the replay sets the short one for one input. Under the long one, nothing expires.
inline constexpr Milliseconds kShortNodeTimeout{2};
inline constexpr Milliseconds kLongNodeTimeout{86'400'000};

inline constexpr sim::StepCode kManualFailoverTimer =
    node::make_step(node::StepKind::manual_failover_timeout);

// Returns the durations of the movable timers that run after the activation.
std::map<sim::StepCode, Milliseconds> list_movable_timers(const Activation& activation);
// Returns the timers that start from the beginning if they are already running.
std::vector<sim::StepCode> list_restarted_timers(const Activation& activation);
// Returns the duration of the fixed timer that the activation fires, or 0.
Milliseconds find_fixed_delay(const Activation& activation);
// Returns how far the clock must pass the timer's deadline for the server to notice.
Milliseconds find_time_to_notice_expiry(sim::StepCode timer);
// Returns `ms`. ERRORS: throws UnsupportedEvent if it is longer.
Milliseconds require_at_most_a_day(std::uint64_t ms);

// Whether the model's master ends a manual failover because its replica has timed out.
bool ends_manual_failover(const Activation& activation);
// Whether the node schedules an election. It may request votes in the same activation.
bool schedules_election(const Activation& activation);
// A server waits two node timeouts before it clears a FAIL flag or votes again. Returns the state
// of this cooldown in the model, if the input is a packet whose effect can depend on it.
enum class Cooldown : std::uint8_t { irrelevant, running, elapsed };
Cooldown find_cooldown(const Activation& activation);
// Whether the server may count its failure reports about `subject` under a short node timeout,
// which removes the old ones. `retries_election`: the node starts a second election in this event.
bool may_remove_old_reports(const Activation& activation, node::NodeId subject,
                            bool retries_election);

}  // namespace slotlab::replay
