// The parts of a scenario that not every server version has.
#pragma once

#include "models/scenario/scenario.h"

namespace slotlab::scenario {

// Whether an operator sends a command of atomic slot migration, of Redis or of Valkey.
bool starts_atomic_migration(const Scenario& scenario);

}  // namespace slotlab::scenario
