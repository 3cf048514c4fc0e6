// Executes steps on a served cluster. They come from the control language (control_syntax.h) or
// from an analysis, and run immediately or when a trigger fires.
#pragma once

#include <cstdint>

#include "models/scenario/step.h"
#include "tools/servers/serve/node_backend.h"

namespace slotlab::serve {

class ClusterServer;

using scenario::CommandFault;
using scenario::StepAction;

// Runs an action when the Nth client command arrives, as in "at 5 crash B". These actions name no
// node, because they apply to that command itself:
//   "at 5 abort"       scenario::FaultAction with FaultKind::abort: kills the program that sent it
//   "at 5 close"       CommandFault with Kind::reject; likewise "at 5 hang" and "at 5 drop-reply"
struct FaultTrigger {
  enum class Timing : std::uint8_t {
    before,  // before the command executes
    midway,  // during MIGRATE, as soon as a key exists on two nodes; requires the manual clock
    after,   // FaultKind::abort only: the command executes, but the program does not see the reply
  };
  std::uint64_t command = 0;  // 1-based, counted across all nodes
  StepAction action = {};
  Timing timing = Timing::before;
};

Json operator_to_json(const oper::Operator& oper);  // its progress, for control replies

// Runs an action and returns its control reply, or null if the reply is sent later.
// ERRORS: throws InputError if the action is not possible in the current state.
Json apply_action(ClusterServer& server, const StepAction& action);

}  // namespace slotlab::serve
