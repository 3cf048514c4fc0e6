// Tells which timers of a server an activation (one event at one model node) starts or fires, and
// how long they last. From this, ClockPlan decides what the server's stopped clock shows, so that
// timers fire in the model's order. There are two kinds:
//   movable  A command or packet starts it. To make WAIT 1 5000 time out next, the clock is set
//            back by 4999 ms while the server reads that command, and later advances by only 2 ms.
//   fixed    Its start cannot be chosen, as for an election delay. The clock advances by all of it.
#pragma once

#include "tools/analysis/replay/server_group.h"

namespace slotlab::replay {

inline constexpr Milliseconds kStartupDelay{2000};  // a started master is in state FAIL this long
inline constexpr Milliseconds kMargin{1};  // by which the clock passes a deadline, or stays before
// The usual node timeout of a replay is ten minutes. To fire a timer that derives from it, such as
// a suspicion, the replay sets the short one for one input.
inline constexpr Milliseconds kShortNodeTimeout{2};
inline constexpr Milliseconds kLongNodeTimeout{86'400'000};  // a day; keeps a Cooldown running

inline constexpr sim::StepCode kManualFailoverTimer =
    node::make_step(node::StepKind::manual_failover_timeout);
bool is_blacklist_expiry(sim::StepCode timer);  // ends the ban on a forgotten node
bool is_repeated_meet(sim::StepCode timer);     // Valkey's, to a peer that does not know the sender

// Returns the durations of the movable timers that run after the activation.
std::map<sim::StepCode, Milliseconds> list_movable_timers(const Activation& activation);
// Returns the timers that start from the beginning if they are already running.
std::vector<sim::StepCode> list_restarted_timers(const Activation& activation);
// Returns the duration of the fixed timer that the activation fires, or 0.
Milliseconds find_fixed_delay(const Activation& activation);
// Returns how far the clock must pass the timer's deadline for the server to notice.
Milliseconds find_time_to_notice_expiry(sim::StepCode timer);
// Returns `ms`. ERRORS: throws UnsupportedEvent if a timer of `ms` outlasts kLongNodeTimeout.
Milliseconds require_at_most_a_day(std::uint64_t ms);

// Whether the model's master ends a manual failover because its replica has timed out.
bool ends_manual_failover(const Activation& activation);
// Whether the node schedules an election. It may request votes in the same activation.
bool schedules_election(const Activation& activation);
// A server waits two node timeouts before it clears a FAIL flag or votes again. Returns the state
// of this cooldown in the model, if the input is a packet whose effect can depend on it.
enum class Cooldown : std::uint8_t { irrelevant, running, elapsed };
Cooldown find_cooldown(const Activation& activation);
// Whether the server may remove its old failure reports about `subject` in this activation. The
// plan must then date those that the model keeps as recent. Pass Timing::retries_election, because
// the replay shortens the node timeout for such a retry, and with it the validity of reports.
bool may_remove_old_reports(const Activation& activation, node::NodeId subject,
                            bool retries_election);

}  // namespace slotlab::replay
