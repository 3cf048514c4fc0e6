// The --server option, which selects real server binaries.
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "models/backend/process/server_binary.h"

namespace slotlab::cli {

// Adds the repeatable option --server [NAME=]PATH. `purpose` begins its help text.
CLI::Option* add_server(CLI::App& command, std::vector<std::string>& values,
                        const std::string& purpose);

// Validates each binary with backend::validate_server(). Unless `values` is empty, the result
// contains the default binary.
// ERRORS: throws InputError for a repeated name, a missing default or an unusable binary.
backend::ServerBinaries load_servers(const std::vector<std::string>& values);

}  // namespace slotlab::cli
