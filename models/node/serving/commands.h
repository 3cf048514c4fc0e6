// Data, server and connection commands. Model nodes store only strings.
// SOURCE: Redis 7.0.15, src/db.c, src/expire.c, src/t_string.c and src/server.c.
#pragma once

#include <vector>

#include "models/node/handlers.h"

namespace slotlab::node {

std::vector<CommandRow> string_commands();
std::vector<CommandRow> key_commands();  // independent of the value type
// Server-wide commands, and BLPOP, which the model can only redirect or reject.
std::vector<CommandRow> server_commands();
std::vector<CommandRow> session_commands();  // PING, AUTH, HELLO, CLIENT and similar
std::vector<CommandRow> channel_commands();
std::vector<MessageRow> channel_messages();

}  // namespace slotlab::node
