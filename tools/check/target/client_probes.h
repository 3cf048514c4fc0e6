// A real cluster has clients, and keys in every slot, even if its scenario states none. So `check`
// samples runs in which one added client sends one command; see docs/internals/search.md.
#pragma once

#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab {

// Returns a SET of a new key in the first slot of each range that may move.
std::vector<client::Args> list_writes_to_moving_slots(const scenario::Scenario& scenario);
// Returns these writes, followed by commands on the initial keys of the involved masters.
std::vector<client::Args> list_probe_commands(const scenario::Scenario& scenario);

// Returns the scenario with a client that sends `command`.
scenario::Scenario add_probe(scenario::Scenario scenario, const client::Args& command);

// Adds a client that sends `commands`, starting at the initial owner. `max_attempts` is per
// command; 0 means unlimited. REQUIRES: the commands use one slot.
void add_client(scenario::Scenario& scenario, const std::vector<client::Args>& commands,
                std::uint8_t max_attempts);

}  // namespace slotlab
