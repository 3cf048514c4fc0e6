// The atomic slot migration state machine, for both source and target.
//
// Valkey: the source sends a snapshot, the target confirms it, the source pauses writes, the target
// requests the slots, the source grants them, and the target claims them.
// Redis: the target requests the import, the source sends a snapshot, the target confirms it, and
// the source pauses writes and grants the slots in one step.
// In both, the source learns of the new owner through the cluster bus.
#pragma once

#include <vector>

#include "models/node/handlers.h"
#include "models/node/migration/jobs.h"

namespace slotlab::node {

std::vector<TimerHandler> job_steps();
std::vector<MessageHandler> job_messages();

// Redis: starts or restarts an import from the current owner in the local view.
void begin_import(Context& context, Job& job);

}  // namespace slotlab::node
