// Expands names in braces in the arguments of a program under test.
#pragma once

#include <string>
#include <vector>

#include "tools/servers/serve/cluster_server.h"

namespace slotlab::test {

// Replaces {A}, {A.id}, {A.host}, {A.port}, {seeds} and {directory}, and {{name}} by {name}. Leaves
// ${name}, the hash tags of the scenario's keys, and braces around anything but a name unchanged.
// ERRORS: throws InputError for any other name in braces.
std::vector<std::string> expand_placeholders(std::vector<std::string> args,
                                             serve::ClusterServer& server,
                                             const std::string& directory);

}  // namespace slotlab::test
