// Reads the cluster password. It is never a command-line argument, because other users can see
// those.
#pragma once

#include <string>

namespace slotlab::cli {

// Prompts on the terminal if `prompt` is set; otherwise reads REDISCLI_AUTH, as redis-cli does.
// Returns an empty string if there is no password.
std::string read_password(bool prompt);

}  // namespace slotlab::cli
