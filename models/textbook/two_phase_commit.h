// Two-phase commit as specified by Gray and Lamport in "Consensus on Transaction Commit". Resource
// managers and one transaction manager communicate through a grow-only set of messages. The state
// counts are known in closed form, which makes the model a test and a benchmark for the checker.
//
// With N resource managers there are 2^N + 4^N + 6^N states, the depth is 3N + 1, and there are
// 1 + (N+1) 4^N + N 2^N + (4/3) N 6^N transitions.
#pragma once

#include <memory>

#include "sim/search/space.h"

namespace slotlab::textbook {

// `resource_managers`: 1..12. ERRORS: throws InputError outside that range.
std::unique_ptr<sim::Space> make_two_phase_commit_space(unsigned resource_managers);

}  // namespace slotlab::textbook
