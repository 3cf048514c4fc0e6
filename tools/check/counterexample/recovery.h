// A recovery is an operator that runs once a migration has stopped and the cluster is stable.
#pragma once

#include <string>
#include <vector>

#include "models/properties/outcome.h"
#include "tools/check/target/target.h"
#include "tools/cluster/cause/finding.h"

namespace slotlab {

// Returns `fix` in the version of the dialect, or `resume`. Both find their slots themselves.
scenario::OperatorSpec make_recovery(oper::ToolKind kind, const std::string& dialect);

// What a recovery has made of one run.
struct RecoveredRun {
  properties::Outcome before = {}, after = {};  // `after` is unfinished only if a slot is open.
  bool has_outcome = false;   // The cluster has become stable, and the model knows each command.
  bool lacks_master = false;  // A fix has found a master unreachable.
  std::string stop = {};      // see locate_stop()
  std::vector<std::string> commands = {};  // such as "B1> CLUSTER SETSLOT 7 STABLE", if recorded

  void set_end(properties::Outcome end, const oper::Operator& recovery);
  properties::OutcomeKind kind() const {
    return loses_data() ? properties::OutcomeKind::data_loss : after.kind();
  }
  bool loses_data() const;  // beyond what was lost before
  auto members() { return std::tie(before, after, has_outcome, lacks_master, stop, commands); }
};

// Returns why the operator's poll has not ended, as a clause, or "" if it has had no reply to one.
std::string describe_wait(const oper::Operator& op);
OperatorStop locate_stop(const oper::Operator& op);  // It is empty if the operator is done.

// Returns the target's system with `recovery` as its last actor, so that its runs remain valid.
CheckTarget add_recovery_actor(const CheckTarget& target, const scenario::OperatorSpec& recovery);

// Continues a run of the search without delays, first until it is stable and then with `recovery`.
// REQUIRES: `recovery` is not fair and waits for no operator.
RecoveredRun recover_counterexample(const CheckTarget& target, const sim::Run& run,
                                    const scenario::OperatorSpec& recovery);

}  // namespace slotlab
