// Options and value validators shared by several commands.
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "sim/explorer.h"
#include "tools/analysis/check/options.h"
#include "tools/cli/interrupt.h"

namespace slotlab::cli {

unsigned default_thread_count();  // One per CPU.
void add_threads(CLI::App& command, unsigned& threads);
void add_search_kind(CLI::App& command, SearchOptions& search);
// Adds --max-states, --max-memory and --max-time.
void add_limits(CLI::App& command, SearchOptions& search);
// Adds --max-time, and makes Ctrl-C exhaust the budget.
void add_time(CLI::App& command, sim::Budget& budget);
void add_dialect(CLI::App& command, std::optional<std::string>& dialect);
void add_property(CLI::App& command, const std::string& flag, std::optional<std::string>& property,
                  const std::string& description);
void add_trace(CLI::App& command, std::optional<std::string>& trace);
void add_out(CLI::App& command, std::optional<std::string>& out);
void add_json(CLI::App& command, bool& json);

// Lists those of `flags` that the command has under "Expert options".
void mark_as_expert(CLI::App& command, const std::vector<std::string>& flags);

// Accepts an integer in [low, high], with an optional decimal suffix K, M or G.
CLI::Validator count_validator(std::uint64_t low, std::uint64_t high = 1'000'000'000'000'000'000);
CLI::Validator size_validator();      // Converts "512M" or "4G" to bytes; 1K is 1024.
CLI::Validator duration_validator();  // Converts "200ms", "90s", "5m" or "2h" to seconds.
// Lists `choices` in the help and in shell completion, but accepts any value.
CLI::Validator suggest_choices(const std::vector<std::string>& choices);

// Checks that no output file is also an input file or another output file.
// ERRORS: throws InputError otherwise.
void require_distinct_files(const CLI::App& command);

}  // namespace slotlab::cli
