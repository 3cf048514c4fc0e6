// Command dispatch: validation and routing in the server's order, connection flags and
// transactions.
// SOURCE: Redis 7.0.15, processCommand in src/server.c, and src/multi.c.
#pragma once

#include <vector>

#include "models/node/replies.h"
#include "models/node/handlers.h"

namespace slotlab::node {

// Handlers for commands from clients and MIGRATE sources. All commands are postponed while the node
// is blocked in MIGRATE. Writes are also postponed during a write pause.
std::vector<MessageRow> client_messages();

// Commands that change the flags or the transaction of the connection.
std::vector<CommandRow> connection_commands();

// Runs one command for context.caller. If it sets context.reply_later, the return value is unused
// and a later event sends the reply.
Reply serve(Context& context, const Words& words);

// If a MIGRATE ended in this event, runs the rest of its transaction and sends the reply.
void after_migrate(Context& context);

// Runs postponed commands in arrival order while the node is neither blocked nor paused.
void run_waiting(Context& context);

}  // namespace slotlab::node
