// Judges the state in which a program under test has left the cluster.
#pragma once

#include "tools/analysis/test/program_goal.h"

namespace slotlab::test {

// Rates a task that the program has not finished. That is damage if the program had to finish, and
// is only mild if a fault has excused it from that.
inline properties::Rating rate_unfinished_task(bool must_finish) {
  return properties::classify({.is_unfinished = true, .was_interrupted = !must_finish});
}

// The check_*() functions add violations to `run`; find_*() return one for the caller to judge.
// REQUIRES: the program has ended, and the cluster has had time to become quiescent.
struct EndState {
  const ToolTestOptions& options;
  const CommandLog& log;
  ClusterObserver& observer;
  const ProgramGoal& goal;
  TestRun& run;

  // Reports slots that only a crashed master claims, although its replica has been promoted.
  void check_failovers() const;
  void check_owners() const;  // Reports a slot that has lost its owner during the run.
  // Checks all properties. If the program must finish, also checks its goal.
  void check_all(bool must_finish) const;

  // If the goal cannot be evaluated, marks the run as inconclusive and returns nullopt.
  std::optional<properties::Violation> find_unmet_goal() const;
  std::optional<properties::Violation> find_open_slot() const;

 private:
  TestViolation attribute_to_command(properties::Violation violation) const;
  void add_violations(const cluster::FinalJudgement& judgement, const cluster::Evidence& end,
                      bool must_finish) const;
  void check_moved_slots_have_keys(const ClusterSnapshot& snapshot) const;
  void report_unchecked_keys() const;
};

}  // namespace slotlab::test
