// The options that vary the built-in migration or a given scenario.
#pragma once

#include <CLI/CLI.hpp>
#include <optional>
#include <string>

#include "tools/analysis/check/variation.h"

namespace slotlab::cli {

// Adds --crash, --restart, --pause, --partition, --abort and --between.
void add_fault_options(CLI::App& command, Variation& variation);
// Adds --order, --masters, --replicas, --slots, --keys, --atomic and --out.
void add_scenario_options(CLI::App& command, Variation& variation, std::optional<std::string>& out);

// Writes the target's scenario to `out`, if that is set, with the bound of --delays.
// ERRORS: throws InputError if the file cannot be written or the target is a textbook model.
void save_scenario(const std::optional<std::string>& out, const CheckTarget& target,
                   std::optional<std::uint32_t> max_delays);

}  // namespace slotlab::cli
