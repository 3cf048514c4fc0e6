// Failover timers. Time is not part of the state: each timer is an enabled step, with a delay range
// for the timed driver and a nondeterministic choice otherwise. A timer that would have no effect
// is not enabled.
//
// Two steps have budgets to keep the search finite: suspecting a reachable peer and, without timed
// guards, starting an election, which increments the epoch. An election started directly by a
// handler (a manual failover that has caught up) is not charged, as it occurs once per command.
#pragma once

#include <vector>

#include "models/node/handlers.h"

namespace slotlab::node {

inline constexpr std::uint8_t kSuspicionBudget = 0;  // index into SystemSpec::step_budgets
inline constexpr std::uint8_t kElectionBudget = 1;   // only used without timed guards

std::vector<TimerHandler> failover_steps();

}  // namespace slotlab::node
