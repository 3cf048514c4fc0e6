// A real cluster has clients, and keys in every slot, even if its scenario states none. A probe is
// one client command that `check` adds to a scenario; see docs/internals/search.md.
#pragma once

#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab {

struct ClientProbes {
  // A SET of a new key in the first slot of each range that may move.
  std::vector<client::Args> moving_writes;
  // `moving_writes`, and further commands for each master that can gain or lose a slot.
  std::vector<client::Args> all;
};

ClientProbes list_client_probes(const scenario::Scenario& scenario);

// Adds a client that sends `commands`, starting at the initial owner. `max_attempts` is per
// command; 0 means unlimited. REQUIRES: the commands use one slot.
void add_client(scenario::Scenario& scenario, const std::vector<client::Args>& commands,
                std::uint8_t max_attempts);

}  // namespace slotlab
