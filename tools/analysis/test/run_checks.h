// Connects one test run to cluster::Monitor, which decides whether the properties hold. Adds the
// goal of the program (the topology that it must reach), and attributes violations to its commands.
// A run calls the three groups of public functions in the order in which they are declared.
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

  // 1. While the program runs.
  void record_fault() { observe_views_and_keys(); }  // call before a fault is injected
  // Call just before a node executes a command of the program.
  void record_command(std::uint64_t number, const ToolCommand& command, const protocol::Args& args);
  // Evaluates the properties and lets the clients run. That is expensive, so each mutating command
  // allows only a few samples. After those, this returns false, and the caller can stop sampling.
  bool try_sample();
  ClusterSnapshot observe_views();  // Updates is_violated(), and returns the cluster's members.
  bool is_violated(const char* property) const { return invariants_.active().contains(property); }
  // If the goal and all properties of the views hold, returns the slots and roles in an encoded
  // form, by which the caller can tell whether the cluster stays in that state.
  std::optional<std::string> observe_topology_at_goal();

  // 2. Each time the program has ended: the first two, and then any of the others.
  void record_exit();
  // Advances time until the cluster is quiescent, or else marks the run as inconclusive.
  void settle();
  // Reports slots that only a crashed master claims, although its replica has been promoted.
  void check_failovers();
  void check_owners();  // Reports a slot that has lost its owner during the run.
  // The goal is that of --goal. By default, it is to change the topology and keep full coverage.
  std::optional<TestViolation> find_unmet_goal();
  std::optional<TestViolation> find_open_slot();

  // 3. At the end, reports all violations. Pass false if a fault excuses the program from
  // finishing: an open slot, for example, then has only the mild severity `documented`.
  void check_end_state(bool must_be_complete);

 private:
  // The monitor calls these four to ask which slots need an owner, whether a violation is merely
  // unfinished work, which client reads the keys, and whether a property of clients holds.
  cluster::SlotRanges list_slots(const ClusterSnapshot&) const override {
    return invariants_.slots();
  }
  properties::LossFacts describe_task(const std::string& property) const override;
  cluster::RoutingClient& prepare_reads() override { return traffic_.finish(); }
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
  void require_keys_in_moved_slots(const ClusterSnapshot& snapshot);  // else it is inconclusive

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
  bool starts_without_slots_ = false;
  bool is_program_excused_ = false;          // from finishing its task; set by check_end_state()
  std::optional<protocol::Slot> last_slot_;  // of the last mutating command
  bool affects_keys_ = true;                 // false if that slot has no keys
  unsigned remaining_samples_ = 1;           // calls of try_sample() until it does nothing
};

}  // namespace slotlab::test
