// Where a password comes from: never from the command line, which others can read.
#pragma once

#include <string>

namespace slotlab::cli {

// REDISCLI_AUTH, which redis-cli reads as well; with `ask`, what is typed at the terminal. Empty if
// there is none.
std::string read_password(bool ask);

}  // namespace slotlab::cli
