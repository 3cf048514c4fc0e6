// Peterson's mutual exclusion algorithm for two processes, using two flags and a turn variable.
// Besides its invariant, it has reachability and liveness properties, so it tests those modalities
// and fairness.
#pragma once

#include <memory>

#include "sim/search/space.h"

namespace slotlab::textbook {

std::unique_ptr<sim::Space> make_peterson_space();

}  // namespace slotlab::textbook
