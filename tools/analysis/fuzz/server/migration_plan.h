// Turns a `migrate` step of a scenario's `script` into commands. The step names only slots and a
// destination; the source is whichever master owns the first slot at that time.
#pragma once

#include "models/operator/tool.h"
#include "tools/analysis/fuzz/server/run_context.h"

namespace slotlab::fuzz::server {

// Returns the six documented steps, or the command that starts an atomic migration. If the
// migration cannot start, returns the reason instead, such as "the slot is open on B". Reads the
// nodes' views, and changes nothing.
oper::ToolPlan plan_migration(RunContext& context, const scenario::MigrateAction& migrate);

}  // namespace slotlab::fuzz::server
