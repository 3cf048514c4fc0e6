// Makes one run of model nodes in virtual time, and judges it as each backend observes it: the
// search sees every state, and the monitor samples the nodes as it does binaries.
#pragma once

#include <cstdint>
#include <ostream>
#include <string>
#include <vector>

#include "models/properties/violation.h"

namespace slotlab::judges {

// The masters A, B and C share all slots. A has 0-5460, with the key "b" in slot 3300.
struct History {
  // The steps of a TestCluster; 6 s outlast a failover. Between two of them, "start" starts the
  // operators and clients, with the scenario's faults, and lets 100 ms pass. A node that is down at
  // the end has crashed permanently.
  std::string events;
  std::string sections = {};       // further YAML for the scenario
  std::string replicas = "A1 B1";  // each follows the master with its letter
  bool persists_keys = true;
  std::uint64_t seed = 1;   // of latencies, timers and the order of the config epochs
  bool shuts_down = false;  // The monitor takes each crash for SHUTDOWN, which the model lacks.
};
std::ostream& operator<<(std::ostream& out, const History& history);

struct JudgedRun {
  bool is_settled = false;  // If not, the other members are empty.
  // The lasting violations that are found with each backend.
  std::vector<properties::Violation> search = {}, monitor = {};
  properties::Outcome search_outcome = {}, outcome = {};  // The second is from add_verdict().
  // Whether the worst severities, the outcomes and their extents are equal.
  bool do_backends_agree = false;
};
std::ostream& operator<<(std::ostream& out, const JudgedRun& run);

// ERRORS: throws if a step without "try" is impossible or gets an error reply.
JudgedRun run_and_judge(const History& history);

// Returns `transient` if there is no violation.
sim::Severity find_worst_severity(const std::vector<properties::Violation>& violations);

}  // namespace slotlab::judges
