// Tells which timers of a server an activation (one event at one model node) starts or fires, and
// how long they last. A replay stops the server's clock, and moves it so that the timers fire in
// the model's order. There are two ways to make a timer expire:
//   movable  The clock is set back while the server reads the input that starts the timer, and is
//            then restored. A WAIT of 5 s that seems to have begun 5 s ago is about to time out.
//   fixed    Its start cannot be chosen, as for an election delay. The clock advances by all of it.
#pragma once

#include "tools/analysis/replay/server_group.h"

namespace slotlab::replay {

inline constexpr Milliseconds kStartupDelay{2000};  // a started master is in state FAIL this long
inline constexpr Milliseconds kMargin{1};  // by which the clock passes a deadline, or stays before
// The replay sets these node timeouts for a single input, to control the timers derived from it.
inline constexpr Milliseconds kShortNodeTimeout{2};          // makes them expire
inline constexpr Milliseconds kLongNodeTimeout{86'400'000};  // a day; keeps them running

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
// Whether the server may count its failure reports about `subject` in this activation. Counting
// also removes the reports that are older than two node timeouts.
bool counts_failure_reports(const Activation& activation, node::NodeId subject);

}  // namespace slotlab::replay
