// The --server option, which selects real server binaries.
#pragma once

#include <CLI/CLI.hpp>
#include <optional>
#include <string>
#include <vector>

#include "tools/cli/commands/report/damage_report.h"

namespace slotlab::cli {

// Adds the repeatable option --server [NAME=]PATH. `purpose` begins its help text.
CLI::Option* add_server(CLI::App& command, std::vector<std::string>& values,
                        const std::string& purpose);

// Validates each binary with cluster::validate_server(). Unless `values` is empty, the result
// contains the default binary.
// ERRORS: throws InputError for a repeated name, a missing default or an unusable binary.
cluster::ServerBinaries load_servers(const std::vector<std::string>& values);

CLI::Option* add_against(CLI::App& command, std::optional<std::string>& path);
// Returns options that have only the binaries of --server and --against. ERRORS: as load_servers().
run::DamageOptions load_compared_servers(const std::vector<std::string>& servers,
                                         const std::string& against);
DamageInvocation describe_compared_servers(const std::vector<std::string>& servers,
                                           const std::string& against,
                                           std::optional<sim::Severity> fail_on);

// Prints the commands that attach gdb, and waits for a line of input, its end, or Ctrl-C.
void wait_for_debugger(std::size_t event, const std::string& label,
                       const std::vector<replay::DebugTarget>& targets);

}  // namespace slotlab::cli
