// Options and value validators shared by several commands.
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "cli/interrupt.h"
#include "models/analysis/check/options.h"
#include "sim/explorer.h"

namespace slotlab::cli {

void add_threads(CLI::App& verb, unsigned& threads);
void add_search_kind(CLI::App& verb, SearchOptions& search);
// Adds --max-depth, --max-states, --max-memory and --max-time.
void add_limits(CLI::App& verb, SearchOptions& search);
// Adds --max-time, and makes Ctrl-C exhaust the budget.
void add_time(CLI::App& verb, sim::Budget& budget);
void add_checkpoints(CLI::App& verb, SearchOptions& search);
void add_dialect(CLI::App& verb, std::optional<std::string>& dialect);
void add_property(CLI::App& verb, const std::string& flag, std::optional<std::string>& property,
                  const std::string& what);
void add_trace(CLI::App& verb, std::optional<std::string>& trace);
void add_out(CLI::App& verb, std::optional<std::string>& out);
void add_json(CLI::App& verb, bool& json);

// Accepts an integer in [low, high], with an optional decimal suffix K, M or G.
CLI::Validator count_from(std::uint64_t low, std::uint64_t high = 1'000'000'000'000'000'000);
CLI::Validator size_in_bytes();  // Converts "512M" or "4G" to bytes; 1K is 1024.
CLI::Validator time_in_seconds();  // Converts "200ms", "90s", "5m" or "2h" to seconds.
// Lists `choices` in the help and in shell completion, but accepts any value.
CLI::Validator such_as(const std::vector<std::string>& words);

// Checks that no output file is also an input file or another output file.
// ERRORS: throws InputError otherwise.
void require_apart(const CLI::App& verb);
// Quotes `arg` for a POSIX shell, if necessary.
std::string shell_word(const std::string& word);

}  // namespace slotlab::cli
