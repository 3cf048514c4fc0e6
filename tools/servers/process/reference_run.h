// A short, fixed workload that shows whether a binary runs deterministically.
#pragma once

#include <cstdint>
#include <string>

#include "sim/process/simulation.h"
#include "tools/servers/process/server_binary.h"

namespace slotlab::cluster {

struct ReferenceRun {
  // Simulation::digest(), or 0 if a server failed: a crash report may contain real addresses.
  std::uint64_t digest = 0;
  std::string failure = {};  // the summary of the first ServerFailure
  // A key was migrated, the replica was elected, and the old master rejoined. A binary for which
  // this is false may have a bug, but can still be simulated.
  bool completed = false;
  bool operator==(const ReferenceRun&) const = default;
};

// Runs three masters and a replica through a full sync, a script, both kinds of migration, a crash,
// an election and a restart from the AOF. Also queries values that depend on clocks and entropy.
// ERRORS: as for ProcessCluster.
ReferenceRun execute_reference_run(const ServerBinary& binary,
                                   const sim::process::SimulationOptions& options);

}  // namespace slotlab::cluster
