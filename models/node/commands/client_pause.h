// CLIENT PAUSE and CLIENT UNPAUSE.
#pragma once

#include "models/node/handlers.h"

namespace slotlab::node {

std::vector<TimerHandler> client_pause_steps();
std::vector<CommandSpec> client_pause_commands();

}  // namespace slotlab::node
