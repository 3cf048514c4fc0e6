// Commands that start, cancel and list atomic slot migrations.
#pragma once

#include <vector>

#include "models/node/handlers.h"

namespace slotlab::node {

std::vector<CommandSpec> by_source_commands();  // Valkey 9: CLUSTER MIGRATESLOTS and related
std::vector<CommandSpec> by_target_commands();  // Redis 8: CLUSTER MIGRATION
// DEBUG subcommands with which tests suspend a migration at points where it could be delayed.
std::vector<CommandSpec> debug_commands();

}  // namespace slotlab::node
