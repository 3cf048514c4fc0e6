// Checks the cluster during one run of a program under test. It samples the cluster between the
// program's commands, so that it can tell which command has begun a violation. It also checks the
// program's goal, which is the topology (slots and roles) that the program must reach.
#pragma once

#include <string>

#include "tools/analysis/test/command_log.h"
#include "tools/analysis/test/traffic.h"
#include "tools/cluster/monitor/monitor.h"

namespace slotlab::test {

// Rates a task that the program has not finished. That is damage if the program had to finish, and
// is only mild if a fault has excused it from that.
inline properties::Rating rate_unfinished_task(bool must_finish) {
  return properties::classify({.is_unfinished = true, .was_interrupted = !must_finish});
}

// The check_*() functions add violations to the run; find_*() return one for the caller to judge.
class RunChecks final : private cluster::Participants {
 public:
  // Adds its results to `run`. `baseline` is the fault-free run, or null if this is one.
  // REQUIRES: the cluster is in its initial state. ERRORS: throws InputError for an invalid goal.
  RunChecks(const ToolTestOptions& options, serve::ClusterServer& server, CommandLog& log,
            TestRun& run, const TestRun* baseline);

  // While the program runs:
  void record_fault() { observe_views_and_keys(); }  // call before a fault is injected
  // Call just before a node executes a command of the program.
  void record_command(std::uint64_t number, const ToolCommand& command, const protocol::Args& args);
  // Takes a sample, which is a look at the nodes and a round of client traffic, and returns true.
  // Samples are expensive, so it returns false instead if it has enough since the last mutation.
  bool try_sample();
  // Samples the views of the nodes that belong to the cluster, and returns them.
  ClusterSnapshot observe_views();
  // Whether the last sample has shown a violation of `property`.
  bool is_violated(const char* property) const { return samples_.active().contains(property); }
  // Returns the topology as a string that can be compared with an earlier one. Returns nullopt if
  // the goal is not met, or if the nodes' views show a violation, such as an open slot.
  std::optional<std::string> encode_topology_if_at_goal();

  // After each exit of the program, which a run may start several times:
  void record_exit();  // Later violations are reported as having begun after the exit.
  // Advances time until the cluster is quiescent, or else marks the run as inconclusive.
  void settle();
  // Reports slots that only a crashed master claims, although its replica has been promoted.
  void check_failovers();
  void check_owners();  // Reports a slot that has lost its owner during the run.
  // The goal is that of --goal. By default, it is to change the topology and keep full coverage.
  std::optional<TestViolation> find_unmet_goal();
  std::optional<TestViolation> find_open_slot();

  // At the end, reports all violations. Unless the program must finish, an open slot is mild.
  void check_end_state(bool must_finish);

 private:
  // These four are callbacks, through which `monitor_` asks about the run when it judges the end.
  // Tells it which slots must have an owner: those that have ever had one.
  cluster::SlotRanges list_slots(const ClusterSnapshot&) const override { return samples_.slots(); }
  // Tells it whether a violation of `property` is merely work that the program has not finished.
  properties::LossFacts describe_task(const std::string& property) const override;
  // Gives it the client with which it reads the final values of the keys.
  cluster::RoutingClient& prepare_reads() override { return traffic_.finish(); }
  // Tells it whether a property of clients holds.
  properties::SnapshotResult evaluate(const properties::PropertyInfo&,
                                      const ClusterSnapshot&) const override {
    return {sim::Verdict::holds};  // `traffic_`, the only client, reports each wrong read itself
  }

  ClusterSnapshot snapshot_with_keys() { return monitor_.take_snapshot(traffic_.key_slots()); }
  void observe_views_and_keys();  // also detects a lost or an orphaned key, which is slow
  void swap_names_of_replaced_masters(ClusterSnapshot& snapshot) const;
  properties::SnapshotResult evaluate_goal(ClusterSnapshot snapshot) const;
  TestViolation attribute_to_command(properties::Violation violation) const;
  void add_final_violations(const cluster::FinalJudgement& judgement);
  // Marks the run as inconclusive if only empty slots have moved, since no key could then be lost.
  void require_keys_in_moved_slots(const ClusterSnapshot& snapshot);

  const ToolTestOptions& options_;
  serve::ClusterServer& server_;
  CommandLog& log_;
  TestRun& run_;
  const TestRun* baseline_;
  RunPosition position_;      // what a violation that begins now is attributed to
  cluster::Monitor monitor_;  // judges the end state
  InvariantMonitor samples_;  // judges the samples, and notes where each violation began
  Traffic traffic_;
  ClusterSnapshot initial_;
  bool must_finish_ = true;                  // the argument of check_end_state()
  std::optional<protocol::Slot> last_slot_;  // of the last mutating command
  bool affects_keys_ = true;                 // false if that slot has no keys
  unsigned remaining_samples_ = 1;           // calls of try_sample() until it does nothing
};

}  // namespace slotlab::test
