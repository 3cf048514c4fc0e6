// The command-line program as a function, callable from main() and from tests.
#pragma once

#include <string>
#include <vector>

#include "tools/cli/exit_status.h"

namespace slotlab::cli {

// Runs the command in `args`, which excludes the program name. Never throws.
ExitStatus run_program(const std::vector<std::string>& args);

}  // namespace slotlab::cli
