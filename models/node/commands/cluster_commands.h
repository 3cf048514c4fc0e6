// The CLUSTER subcommands. Each runs its checks in the server's order and returns the server's
// exact reply text, because cluster tools depend on it. To add a subcommand, add a function and a
// CommandSpec to the file for its topic.
#pragma once

#include <vector>

#include "models/node/handlers.h"

namespace slotlab::node {

// Commands that query, assign and unassign slots. ADDSLOTS and DELSLOTS are purely local: they
// neither bump the epoch nor broadcast. Peers see the change in the next packet header.
std::vector<CommandSpec> slot_commands();
std::vector<CommandSpec> epoch_commands();  // BUMPEPOCH and SET-CONFIG-EPOCH
std::vector<CommandSpec> node_commands();   // membership, replication, failover and RESET
std::vector<CommandSpec> info_commands();   // the local view, in the server's formats

}  // namespace slotlab::node
