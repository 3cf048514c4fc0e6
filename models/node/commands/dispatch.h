// Command dispatch: validation and routing in the server's order, connection flags and
// transactions.
// SOURCE: Redis 7.0.15, processCommand in src/server.c, and src/multi.c.
#pragma once

#include <vector>

#include "models/node/handlers.h"
#include "models/node/replies.h"

namespace slotlab::node {

// Handlers for commands from clients and MIGRATE sources. All commands are postponed while the node
// is blocked in MIGRATE. Writes are also postponed during a write pause.
std::vector<MessageHandler> client_messages();

// Commands that change the flags or the transaction of the connection.
std::vector<CommandSpec> connection_commands();

// Runs one command for context.caller. If it sets context.reply_later, the return value is unused
// and a later event sends the reply.
Reply serve(Context& context, const Args& args);

// If a MIGRATE ended in this event, runs the rest of its transaction and sends the reply.
void resume_after_migrate(Context& context);

// Runs postponed commands in arrival order while the node is neither blocked nor paused.
void run_postponed_commands(Context& context);

}  // namespace slotlab::node
