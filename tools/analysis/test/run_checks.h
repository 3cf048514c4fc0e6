// Checks the cluster during one run of a program under test. It samples the cluster between the
// program's commands, so that it can tell which command has begun a violation. It also checks the
// program's goal, which is the topology (slots and roles) that the program must reach.
#pragma once

#include <string>

#include "tools/analysis/test/command_log.h"
#include "tools/analysis/test/traffic.h"
#include "tools/cluster/monitor/monitor.h"

namespace slotlab::test {

// Rates a task that the program has not finished: mildly if a fault excuses that, else as damage.
inline properties::Rating rate_unfinished_task(bool is_excused) {
  return properties::classify({.is_unfinished = true, .was_interrupted = is_excused});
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
  // Call before each command and during sleeps. A sample is a look at the nodes and a round of
  // client traffic. It is expensive, so after a few per mutating command, this only returns false.
  bool try_sample();
  ClusterSnapshot observe_views();  // Updates is_violated(), and returns the cluster's members.
  bool is_violated(const char* property) const { return invariants_.active().contains(property); }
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

  // At the end, reports all violations. Pass false if a fault excuses the program from
  // finishing: an open slot, for example, then has only the mild severity `documented`.
  void check_end_state(bool must_be_complete);

 private:
  // Tells `monitor_` which slots must have an owner: those that have ever had one.
  cluster::SlotRanges list_slots(const ClusterSnapshot&) const override {
    return invariants_.slots();
  }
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
  RunPosition position_;         // what a violation that begins now is attributed to
  cluster::Monitor monitor_;     // decides what is violated at the end
  InvariantMonitor invariants_;  // remembers at which command each violation began
  Traffic traffic_;
  ClusterSnapshot initial_;
  std::string initial_topology_;
  bool is_program_excused_ = false;          // from finishing its task; set by check_end_state()
  std::optional<protocol::Slot> last_slot_;  // of the last mutating command
  bool affects_keys_ = true;                 // false if that slot has no keys
  unsigned remaining_samples_ = 1;           // calls of try_sample() until it does nothing
};

}  // namespace slotlab::test
