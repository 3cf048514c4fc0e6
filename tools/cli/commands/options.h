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

unsigned default_thread_count();  // One per CPU, at most 64.
void add_threads(CLI::App& command, unsigned& threads);
void add_search_kind(CLI::App& command, SearchOptions& search);
// Adds --max-states, --max-memory and --max-time.
void add_limits(CLI::App& command, SearchOptions& search);
CLI::Option* add_duration(CLI::App& command, const char* flag, double& seconds, const char* help);
// Adds --max-time, and makes Ctrl-C exhaust the budget.
void add_time(CLI::App& command, sim::Budget& budget);
void add_dialect(CLI::App& command, std::optional<std::string>& dialect,
                 const std::string& help = "Server version to model (default: from the scenario)");
void add_property(CLI::App& command, const std::string& flag, std::optional<std::string>& property,
                  const std::string& description);
void add_trace(CLI::App& command, std::optional<std::string>& trace);
void add_junit(CLI::App& command, std::optional<std::string>& junit);
CLI::Option* add_fail_on(CLI::App& command, std::optional<std::string>& severity);
void add_json(CLI::App& command, bool& json);

// Moves `flags` to the help section "Expert options". Ignores a flag that the command lacks.
void mark_as_expert(CLI::App& command, const std::vector<std::string>& flags);

inline constexpr std::uint64_t kMaxCountOption = 1'000'000'000'000'000'000;
// Accepts an integer in [low, high], with an optional decimal suffix K, M or G.
CLI::Validator count_validator(std::uint64_t low, std::uint64_t high = kMaxCountOption);
CLI::Validator size_validator();      // Converts "512M" or "4G" to bytes; 1K is 1024.
CLI::Validator duration_validator();  // Converts "200ms", "90s", "5m" or "2h" to seconds.

struct CountRange {
  std::uint64_t min = 0, max = kMaxCountOption;  // Both inclusive.
};

// Adds the option `flag N`, whose value count_validator() converts.
template <class Count>
CLI::Option* add_count(CLI::App& command, const char* flag, Count& count, CountRange range,
                       const char* description) {
  CLI::Option* const option = command.add_option(flag, count, description);
  return option->type_name("N")->transform(count_validator(range.min, range.max));
}

CLI::Option* add_file_option(CLI::App& command, const char* flag, auto& path, const char* help) {
  return command.add_option(flag, path, help)->type_name("FILE");
}

// Checks that no output file is also an input file or another output file.
// ERRORS: throws InputError otherwise.
void require_distinct_files(const CLI::App& command);

}  // namespace slotlab::cli
