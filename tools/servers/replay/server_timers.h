// Tells which wait of a server must be over for it to repeat an activation (one event at its model
// node). A replay stops the server's clock, and advances it only for these waits.
// A StepCode names a timer of the model: its kind, the peer that it is about (step_node), and a
// variant (step_b). For example, (membership_timeout, B, kBlacklist) ends the ban on a forgotten B.
#pragma once

#include "tools/servers/replay/server_group.h"

namespace slotlab::replay {

inline constexpr Milliseconds kStartupDelay{2000};  // a started master is in state FAIL this long
inline constexpr Milliseconds kMargin{1};  // by which the clock passes a deadline, or stays before
// The replay sets these node timeouts for a single input, to control the timers derived from it.
inline constexpr Milliseconds kShortNodeTimeout{2};          // makes them expire
inline constexpr Milliseconds kLongNodeTimeout{86'400'000};  // a day; keeps them running
// Two of the derived durations, with the short node timeout. See find_cooldown() for the second.
inline constexpr Milliseconds kHandshakeTimeout{1000}, kCooldownTime{2 * kShortNodeTimeout};

inline constexpr sim::StepCode kManualFailoverTimer =
    node::make_step(node::StepKind::manual_failover_timeout);
bool is_blacklist_expiry(sim::StepCode timer);  // ends the ban on a forgotten node
bool is_repeated_meet(sim::StepCode timer);     // Valkey's, to a peer that does not know the sender

// Returns how far the clock must advance before the activation, or 0. This covers the waits whose
// start the replay cannot choose, such as an election delay. TimerTracker follows the others.
Milliseconds find_fixed_delay(const Activation& activation);
// Returns `ms`. ERRORS: throws UnsupportedEvent if a timer of `ms` outlasts kLongNodeTimeout.
Milliseconds require_at_most_a_day(std::uint64_t ms);

// Whether the input is a message for which kManualFailoverTimer must fire on a master's server.
bool fires_failover_timer(const Activation& activation);
// Whether the node schedules an election. It may request votes in the same activation.
bool schedules_election(const Activation& activation);
// A server waits two node timeouts before it clears a FAIL flag or votes again. Returns the state
// of this cooldown in the model, if the input is a packet whose effect can depend on it.
enum class Cooldown : std::uint8_t { irrelevant, running, elapsed };
Cooldown find_cooldown(const Activation& activation);

}  // namespace slotlab::replay
