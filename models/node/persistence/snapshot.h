// dump.rdb, which a node without an append-only file loads when it restarts, and SAVE and BGSAVE.
#pragma once

#include <vector>

#include "models/node/handlers.h"

namespace slotlab::node {

// Writes the data set to dump.rdb, if a restart in this run would load that file. That ends a
// BGSAVE.
void save_dump(NodeState& state, const NodeSettings& settings);
// Replaces the data set with dump.rdb. A replica also recovers its position in the stream.
void load_dump(NodeState& state, const NodeSettings& settings);

std::vector<TimerHandler> snapshot_steps();
std::vector<CommandSpec> snapshot_commands();

}  // namespace slotlab::node
