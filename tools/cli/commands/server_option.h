// The --server option, which selects real server binaries.
#pragma once

#include <CLI/CLI.hpp>
#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/replay/replay.h"
#include "tools/cluster/process/server_binary.h"

namespace slotlab::cli {

// Adds the repeatable option --server [NAME=]PATH. `purpose` begins its help text.
CLI::Option* add_server(CLI::App& command, std::vector<std::string>& values,
                        const std::string& purpose);

// Validates each binary with cluster::validate_server(). Unless `values` is empty, the result
// contains the default binary.
// ERRORS: throws InputError for a repeated name, a missing default or an unusable binary.
cluster::ServerBinaries load_servers(const std::vector<std::string>& values);

// Adds the option --stop-at N, where N is the 1-based number of an event.
CLI::Option* add_stop_at(CLI::App& command, std::optional<std::size_t>& event);
// Prints the commands that attach gdb, and waits for a line of input, its end, or Ctrl-C.
void wait_for_debugger(std::size_t event, const std::string& label,
                       const std::vector<replay::DebugTarget>& targets);

}  // namespace slotlab::cli
