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
  // Separated by ";". A node that is down at the end has crashed permanently.
  //   crash A, restart A, pause A, resume A
  //   stop A              a crash that the monitor knows as SHUTDOWN, which a search lacks
  //   cut A B, heal A B   a partition; without B, between A and all other nodes
  //   A: COMMAND          a name stands for a node's ID, or in MIGRATE for its address
  //   start               runs the operators and clients, with the scenario's faults, for 100 ms
  //   wait, wait 3        long enough for a failover, or so many seconds
  std::string events;
  std::string sections = {};       // further YAML for the scenario
  std::string replicas = "A1 B1";  // each follows the master with its letter
  bool persists_keys = true;
  std::uint64_t seed = 1;  // of latencies, timers and the order of the config epochs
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

JudgedRun run_and_judge(const History& history);

// Returns `transient` if there is no violation.
sim::Severity find_worst_severity(const std::vector<properties::Violation>& violations);

}  // namespace slotlab::judges
