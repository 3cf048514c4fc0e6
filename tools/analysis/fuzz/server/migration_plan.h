// Plans the `migrate` step of a script from the current state of the cluster.
#pragma once

#include "models/operator/tool.h"
#include "tools/analysis/fuzz/server/run_context.h"

namespace slotlab::fuzz::server {

// Returns the commands, or the reason why a careful tool would not start.
oper::ToolPlan plan_migration(RunContext& context, const scenario::MigrateAction& migrate);

}  // namespace slotlab::fuzz::server
