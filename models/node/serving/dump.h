// DUMP and RESTORE. A real payload is binary and has a checksum. The model uses "dump:VALUE", or
// "dumpN:VALUE" with the RDB version N in a cluster of mixed versions.
// SOURCE: Redis 7.0.15, dumpCommand and restoreCommand in src/cluster.c.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "models/node/handlers.h"

namespace slotlab::node {

std::string make_dump_payload(const NodeSettings& settings, std::string_view value);

std::vector<CommandSpec> dump_commands();

}  // namespace slotlab::node
