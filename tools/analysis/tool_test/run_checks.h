// Checks the cluster and its data during one test run, and gives each violation a severity.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "tools/analysis/tool_test/command_log.h"
#include "tools/analysis/tool_test/traffic.h"

namespace slotlab::tool_test {

class RunChecks {
 public:
  // Adds its results to `run`. `baseline` is the fault-free run, or null if this is one.
  // REQUIRES: the cluster is in its initial state. ERRORS: throws InputError for an invalid goal.
  RunChecks(const ToolTestOptions& options, serve::ClusterServer& server, CommandLog& log,
            TestRun& run, const TestRun* baseline);

  // Call before a fault is injected at `node`.
  void record_fault(const std::string& node, sim::FaultKind kind);
  // Call just before a node executes a command of the program.
  void record_command(std::uint64_t number, const ToolCommand& command, const protocol::Args& args);
  // Evaluates the properties and lets the clients run, unless the last mutating command is old.
  // Returns false in that case.
  bool sample();
  void record_exit();

  void observe_views() { observe(/*with_keys=*/false); }
  // Refers to the last observation.
  bool is_violated(const char* property) const { return monitor_.active().contains(property); }
  // Returns the encoded topology if the goal holds and no property of the views is violated.
  std::optional<std::string> observe_goal();

  // The following require a quiescent cluster.
  // Reports slots that a crashed master took with it although it has been replaced.
  void check_failovers();
  // Reports slots without an owner.
  void check_owners();
  // Describes how the cluster misses the stated or the default goal.
  std::optional<Violation> find_unmet_goal();
  std::optional<Violation> find_open_slot();
  // Reports all damage. Unless `must_be_complete`, an unfinished task is only `documented`.
  void check_end_state(bool must_be_complete);

 private:
  struct NodeFault {
    sim::Instant time;
    std::vector<protocol::Slot> open_slots;
    std::set<protocol::Slot> importing_slots;
    std::set<std::string> replicas;
    std::set<std::string> erased_keys;  // by a crash without persistence
    bool erases_keys = false;
    bool caused_failover = false;
  };

  ClusterSnapshot take_snapshot(bool with_keys);
  ClusterSnapshot observe(bool with_keys);
  void detect_failovers(const ClusterSnapshot& snapshot);
  void exchange_failed_over_names(ClusterSnapshot& snapshot) const;
  properties::SnapshotResult evaluate_goal(ClusterSnapshot snapshot) const;
  bool is_loss_documented(const WrongRead& read);
  bool has_lost_open_state(const WrongRead& read) const;
  bool is_unfinished_migration(const WrongRead& read, const ClusterSnapshot& members) const;
  void check_views(const ClusterSnapshot& members, bool must_be_complete);
  void check_values(const ClusterSnapshot& members, bool must_be_complete);

  const ToolTestOptions& options_;
  serve::ClusterServer& server_;
  CommandLog& log_;
  TestRun& run_;
  const TestRun* baseline_;
  RunPosition position_;
  InvariantMonitor monitor_;
  Traffic traffic_;
  std::string initial_topology_;
  std::vector<protocol::SlotRange> initial_slots_;  // those that were assigned
  std::multimap<std::string, NodeFault> faults_;    // by node
  std::optional<protocol::Slot> last_slot_;         // of the last mutating command
  unsigned remaining_samples_ = 1;
};

}  // namespace slotlab::tool_test
