// Drives oper::Operator over real connections. The operator decides every command of a plan; the
// runner only adds pauses, queries, CLUSTER SAVECONFIG and safety checks, and limits the first
// MIGRATE to one key, which tests the route to the target. Internal to this directory.
#pragma once

#include "tools/analysis/repair/sessions.h"

namespace slotlab::repair {

// The objects that all rounds of a repair share. Each round plans from a new diagnosis.
struct RepairEnvironment {
  Transport& transport;
  const RepairOptions& options;
  RepairObserver& observer;
  const AnalysisContext& context;
  RepairResult& result;

  // ERRORS: both throw RepairStop if the repair was interrupted.
  void check_interrupt() const;
  void wait(sim::Duration time) const;
};

// Pauses that double from `first` up to 1 s, until their sum reaches RepairOptions::max_wait.
class Backoff {
 public:
  explicit Backoff(sim::Duration first) : next_(first) {}
  bool wait(const RepairEnvironment& environment);  // returns false if the time is used up
  sim::Duration elapsed() const { return elapsed_; }

 private:
  sim::Duration next_, elapsed_;
};

// Runs `plan` once for each of `slots`, in place of the slot that it names, and returns the
// completed slots. The plan was verified with the diagnosed config epochs, so once it changes one,
// the other slots are left for a new diagnosis. Adds each slot to `started` before its first step.
// ERRORS: throws RepairStop, which ends the round, if a step or a safety check fails.
SlotSet run_plan(const RepairEnvironment& environment, Sessions& sessions, const oper::Plan& plan,
                 const std::vector<protocol::Slot>& slots, SlotSet& started);

// Returns the slots in which a node has keys, although it neither owns nor imports them.
// REQUIRES: `plan` is make_locate_repair()'s plan for that node. ERRORS: throws RepairStop.
std::vector<protocol::Slot> locate_hidden_keys(const RepairEnvironment& environment,
                                               Sessions& sessions, const oper::Plan& plan);

}  // namespace slotlab::repair
