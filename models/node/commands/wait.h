// WAIT blocks a client until enough replicas have acknowledged its connection's write offset. A
// server's replicas acknowledge once per second and on request. In the model they acknowledge every
// command, and the acknowledgement can be delayed like any other message.
#pragma once

#include <vector>

#include "models/node/handlers.h"

namespace slotlab::node {

std::vector<TimerHandler> wait_steps();
std::vector<CommandSpec> wait_commands();

// Parses a timeout in milliseconds, and limits it to about 30 years. Returns the error reply for
// an invalid one. SOURCE: Redis 7.0.15, getTimeoutFromObjectOrReply.
std::optional<Reply> read_timeout_ms(const std::string& text, std::uint64_t& timeout_ms);

}  // namespace slotlab::node
