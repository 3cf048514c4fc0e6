// DUMP and RESTORE. A real payload is binary and has a checksum. The model uses the value with a
// fixed prefix, which is enough to reject invalid payloads.
// SOURCE: Redis 7.0.15, dumpCommand and restoreCommand in src/cluster.c.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "models/node/handlers.h"

namespace slotlab::node {

std::string payload_of(std::string_view value);

std::vector<CommandRow> dump_commands();

}  // namespace slotlab::node
