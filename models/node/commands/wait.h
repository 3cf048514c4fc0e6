// WAIT blocks a client until enough replicas have acknowledged its connection's write offset. A
// server's replicas acknowledge once per second and on request. In the model they acknowledge every
// command, and the acknowledgement can be delayed like any other message.
#pragma once

#include <span>
#include <vector>

#include "models/node/handlers.h"

namespace slotlab::node {

// Advances the write offset of `caller` after one of its commands. Before Redis 7.2 every command
// does so, and WAIT then also covers earlier writes of other connections, such as MIGRATE's.
// SOURCE: woff in processCommand of Redis 7.0.15, and in call of Redis 7.2.4.
void update_write_offset(Context& context, const Caller& caller, bool has_propagated);

std::span<const TimerHandler> wait_steps();
std::vector<CommandSpec> wait_commands();

}  // namespace slotlab::node
