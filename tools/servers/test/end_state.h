// Judges the state in which a program under test has left the cluster.
#pragma once

#include "tools/cluster/run/execution.h"
#include "tools/servers/test/program_goal.h"

namespace slotlab::test {

// Rates a task that the program has not finished. That is damage if the program had to finish, and
// is only mild if a fault has excused it from that.
inline properties::Rating rate_unfinished_task(bool must_finish) {
  return properties::classify({.is_unfinished = true, .was_interrupted = !must_finish});
}

// The check_*() functions record violations; find_*() return one for the caller to judge.
// REQUIRES: the program has ended, and except for check_all(), the cluster is quiescent.
struct ProgramEnd {
  const CommandLog& log;
  ProgramContext& context;
  run::Execution& execution;
  const ProgramGoal& goal;
  TestRun& run;
  // By property and severity, as the last check_all() has found them.
  std::map<std::pair<std::string, sim::Severity>, std::set<std::string>> damaged_keys = {};

  // Reports slots that only a crashed master claims, although its replica has been promoted.
  void check_failovers() const;
  void check_owners() const;  // Reports a slot that has lost its owner during the run.
  // Waits until the cluster is quiescent, and has the execution judge it. If the program must
  // finish, also checks its goal.
  void check_all(bool must_finish);
  // Copies the violations that have been recorded so far to the outcome of the run.
  void update_outcome() const;

  // If the goal cannot be evaluated, marks the run as inconclusive and returns nullopt.
  std::optional<properties::Violation> find_unmet_goal() const;
  std::optional<properties::Violation> find_open_slot() const;

 private:
  cluster::Procedure describe_procedure(bool must_finish) const;
  properties::Violation name_damage(const cluster::Damage& damage, const ClusterSnapshot& members,
                                    bool must_finish);
  void check_stopped_nodes(const ClusterSnapshot& members, bool must_finish) const;
  void check_moved_slots_have_keys(const ClusterSnapshot& snapshot) const;
};

}  // namespace slotlab::test
