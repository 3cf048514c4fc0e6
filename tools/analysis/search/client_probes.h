// A real cluster has clients, and keys in every slot, even if its scenario states none. A probe is
// one client command that `check` adds to a scenario; see docs/internals/search.md.
#pragma once

#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab {

// A command, and the limits of the search that follows it. Work is about one transition.
struct Probe {
  client::Args command;
  std::uint32_t max_faults = 0, max_delays = 0;  // per run
  std::uint64_t max_work = 0;
};

// Returns the probes to search, the cheapest first. `budget` is the work that the search without
// probes was given, and `spent` the work that it took.
std::vector<Probe> plan_probes(const scenario::Scenario& scenario, std::uint32_t max_delays,
                               std::uint64_t budget, std::uint64_t spent);

// Returns the scenario with a client that sends the probe's command.
scenario::Scenario add_probe(scenario::Scenario scenario, const Probe& probe);

// Adds a client that sends `commands`, starting at the initial owner. `max_attempts` is per
// command; 0 means unlimited. REQUIRES: the commands use one slot.
void add_client(scenario::Scenario& scenario, const std::vector<client::Args>& commands,
                std::uint8_t max_attempts);

}  // namespace slotlab
