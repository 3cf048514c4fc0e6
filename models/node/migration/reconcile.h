// Updates atomic slot migration jobs after an ownership change, role change, restart or flush.
#pragma once

#include "models/node/context.h"

namespace slotlab::node {

// Ends the jobs that no longer match the slot table or the node's role. Removes finished jobs
// unless keep_finished_jobs is set.
void reconcile_jobs(Context& context, const Todo& todo);

// After a restart, fails a master's interrupted imports and notifies peers that their migration
// connections are closed.
void recover_jobs(Context& context);

}  // namespace slotlab::node
