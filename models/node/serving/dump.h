// DUMP and RESTORE. A real payload is binary and has a checksum. The model uses the value with a
// fixed prefix, which is enough to reject invalid payloads.
// SOURCE: Redis 7.0.15, dumpCommand and restoreCommand in src/cluster.c.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "models/node/handlers.h"

namespace slotlab::node {

std::string make_dump_payload(std::string_view value);

std::vector<CommandSpec> dump_commands();

}  // namespace slotlab::node
