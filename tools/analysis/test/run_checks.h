// Connects one test run to cluster::Monitor, which decides whether the properties hold. Adds the
// goal of the program (the topology that it must reach), and attributes violations to its commands.
#pragma once

#include <string>

#include "tools/analysis/test/command_log.h"
#include "tools/analysis/test/traffic.h"
#include "tools/cluster/monitor/monitor.h"

namespace slotlab::test {

// The check_*() functions add violations to the run; find_*() return one for the caller to judge.
class RunChecks final : private cluster::Participants {
 public:
  // Adds its results to `run`. `baseline` is the fault-free run, or null if this is one.
  // REQUIRES: the cluster is in its initial state. ERRORS: throws InputError for an invalid goal.
  RunChecks(const ToolTestOptions& options, serve::ClusterServer& server, CommandLog& log,
            TestRun& run, const TestRun* baseline);

  // Call before a fault is injected.
  void record_fault() { observe_views_and_keys(); }
  // Call just before a node executes a command of the program.
  void record_command(std::uint64_t number, const ToolCommand& command, const protocol::Args& args);
  // Call between commands. Evaluates the properties and lets the clients run. That is expensive, so
  // after a few calls without a new mutating command, it does nothing and returns false.
  bool sample();
  void record_exit();  // call each time the program has ended, and then settle()
  // Advances time until the cluster is quiescent, or else marks the run as inconclusive.
  void settle();

  ClusterSnapshot observe_views();  // Updates is_violated(), and returns the cluster's members.
  // Whether the property was violated when the cluster was last observed.
  bool is_violated(const char* property) const { return invariants_.active().contains(property); }
  // If the goal and all properties of the views hold, returns encode_topology(), by which the
  // caller can tell whether the cluster stays in that state.
  std::optional<std::string> observe_goal();

  // Reports slots that only a crashed master claims, although its replica has been promoted.
  void check_failovers();
  void check_owners();  // Reports a slot that has lost its owner during the run.
  // Without --goal, the program must change the topology, and keep full coverage if required.
  std::optional<TestViolation> find_unmet_goal();
  std::optional<TestViolation> find_open_slot();
  // Call last. Reports all violations. Pass false if a fault excuses the program from finishing: an
  // open slot, for example, then has only the mild severity `documented`.
  void check_end_state(bool must_be_complete);

 private:
  cluster::SlotRanges list_slots(const ClusterSnapshot&) const override {
    return invariants_.slots();
  }
  properties::LossFacts describe_task(const std::string& property) const override;
  cluster::RoutingClient& prepare_reads() override { return traffic_.finish(); }
  // The monitor calls this for properties of operators and clients. It always returns `holds`,
  // because the only client here is `traffic_`, which reports each wrong read itself.
  properties::SnapshotResult evaluate(const properties::PropertyInfo&,
                                      const ClusterSnapshot&) const override {
    return {sim::Verdict::holds};
  }

  ClusterSnapshot snapshot_with_keys() { return monitor_.take_snapshot(traffic_.key_slots()); }
  void observe_views_and_keys();  // also detects a lost or an orphaned key, which is slow
  void exchange_failed_over_names(ClusterSnapshot& snapshot) const;
  properties::SnapshotResult evaluate_goal(ClusterSnapshot snapshot) const;
  TestViolation attribute(properties::Violation violation) const;
  properties::Violation interpret_read(properties::Violation read,
                                       const ClusterSnapshot& members) const;
  void check_key_coverage(const ClusterSnapshot& snapshot);

  const ToolTestOptions& options_;
  serve::ClusterServer& server_;
  CommandLog& log_;
  TestRun& run_;
  const TestRun* baseline_;
  RunPosition position_;         // what a violation that begins now is attributed to
  cluster::Monitor monitor_;     // decides what is violated at the end
  InvariantMonitor invariants_;  // remembers since which command
  Traffic traffic_;
  ClusterSnapshot initial_;
  std::string initial_topology_;
  bool starts_without_slots_ = false, must_be_complete_ = true;
  std::optional<protocol::Slot> last_slot_;  // of the last mutating command
  bool affects_keys_ = true;                 // false if that slot has no keys
  unsigned remaining_samples_ = 1;           // calls of sample() until it does nothing
};

}  // namespace slotlab::test
