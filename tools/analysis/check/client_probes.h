// A real cluster has clients, and keys in every slot, even if its scenario states none. A probe is
// one client command that `check` adds to a scenario; see docs/internals/search.md.
#pragma once

#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab {

struct ClientProbes {
  std::vector<client::Args> moving_writes;  // A SET of a new key in each slot that may move.
  // Those; a GET of an initial key in each slot, with a SET and a DEL of it if the slot may move;
  // and SETs in other slots if they are at risk.
  std::vector<client::Args> all;
};

ClientProbes list_client_probes(const scenario::Scenario& scenario);

// Adds a client that sends `commands`, starting at the initial owner. `max_attempts` is per
// command; 0 means unlimited. REQUIRES: the commands use one slot.
void add_client(scenario::Scenario& scenario, const std::vector<client::Args>& commands,
                std::uint8_t max_attempts);

}  // namespace slotlab
