// Deferred work that runs at the end of every node event, in the server's order. Handlers request
// it by setting flags. An event and its deferred work form one atomic step
// (docs/internals/search.md).
#pragma once

#include "models/node/context.h"

namespace slotlab::node {

// Runs the work in context.todo: manual failover, election, job reconciliation, cluster state
// update, save and broadcast. Repeats while that work sets further flags.
// SOURCE: Redis 7.0.15, clusterBeforeSleep in src/cluster.c.
void before_sleep(Context& context);

}  // namespace slotlab::node
