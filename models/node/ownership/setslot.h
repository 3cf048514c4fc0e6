// CLUSTER SETSLOT: opens a slot (IMPORTING, MIGRATING), closes it (STABLE) or changes its owner
// (NODE). A node applies the command without consulting other masters, so only the local checks in
// setslot_request.h protect the slot table from operator errors.
#pragma once

#include <string>
#include <vector>

#include "models/node/context.h"
#include "models/node/ownership/setslot_request.h"
#include "models/protocol/command.h"

namespace slotlab::node {

inline constexpr const char* kSetslotInTransaction =
    "assertion failed on SETSLOT in a transaction, as on any Valkey master with a replica";

// Appends to memory().pending, with an unused timer.
void add_pending(Context& context, PendingSetslot pending);

// Runs "CLUSTER SETSLOT slot MIGRATING id | IMPORTING id | STABLE | NODE id [TIMEOUT ms]". With
// Rule::setslot_replicated_first and online replicas, sets context.reply_later and keeps the
// command in memory().pending until the replicas have executed it.
// REQUIRES: `args` is the whole command and has at least four elements.
// ERRORS: returns the server's error reply and leaves the state unchanged.
// SOURCE: Redis 7.0.15, clusterCommand (SETSLOT) in src/cluster.c; Valkey 8.0.1,
// clusterCommandSetSlot in src/cluster_legacy.c.
protocol::Reply setslot(Context& context, const std::vector<std::string>& args);

// Runs a SETSLOT in any role and without replicating it, such as one from the replication stream.
protocol::Reply run_setslot_now(Context& context, const std::vector<std::string>& args);
// Runs a pending SETSLOT on the master after the replicas acknowledge it. Repeats all checks.
protocol::Reply resume_setslot(Context& context, const std::vector<std::string>& args);

}  // namespace slotlab::node
