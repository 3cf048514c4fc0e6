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

// For a timed run. Completes a save that has ended, and then does the work at the end of the
// iteration unless that has been done. end_iteration() must follow.
// REQUIRES: the context has an EventLoop.
void continue_iteration(Context& context);

}  // namespace slotlab::node
