// MIGRATE. The source connects to the target, sends one RESTORE-ASKING per key, and deletes each
// key when it reads the successful reply. The source is blocked for the whole command.
// SOURCE: Redis 7.0.15, migrateCommand in src/cluster.c.
#pragma once

#include <vector>

#include "models/node/handlers.h"

namespace slotlab::node {

// The MIGRATE command. It replies immediately with an error or NOKEY, or else sets
// VolatileState::migration and Context::reply_later.
std::vector<CommandSpec> migrate_commands();

// Timer and message handlers for a MIGRATE in progress. They set Context::migrate_reply when it
// ends.
std::vector<TimerHandler> migrate_steps();
std::vector<MessageHandler> migrate_messages();

}  // namespace slotlab::node
