// Options and value validators shared by several commands.
#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>

#include "sim/explorer.h"
#include "tools/check/question/check.h"
#include "tools/check/target/options.h"
#include "tools/check/target/variation.h"
#include "tools/cli/exit_status.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/report/check_report.h"

namespace slotlab::cli {

// Registration of subcommands. Each command has one file, which defines its
// options struct, flags, help text and implementation.

// Section headings of `slotlab --help`.
inline constexpr const char* kExploreGroup = "Explore failure orderings";
inline constexpr const char* kLearnGroup = "Learn the protocol";
inline constexpr const char* kRegressionGroup = "Regression-test servers, tools and clients";

struct CommandHelp {
  std::string name;
  std::string group;        // One of the headings above.
  std::string description;  // One line, in the imperative.
  std::string examples;     // One or more runnable command lines.
};

// Registers commands with the argument parser and records the exit status of the one that runs.
class CommandRegistry {
 public:
  explicit CommandRegistry(CLI::App& app) : app_(app) {}

  // Adds a command. `declare` binds flags to its options; `run` is called after parsing.
  template <class Options>
  void add(const CommandHelp& help, void (*declare)(CLI::App&, std::type_identity_t<Options>&),
           ExitStatus (*run)(const Options&)) {
    const auto options = std::make_shared<Options>();
    CLI::App& command = *app_.add_subcommand(help.name, help.description);
    command.group(help.group)->footer("Examples:\n" + help.examples);
    declare(command, *options);
    command.final_callback([this, options, run] { status_ = run(*options); });
  }
  ExitStatus status() const { return status_; }

 private:
  CLI::App& app_;
  ExitStatus status_ = ExitStatus::success;
};

void add_check(CommandRegistry& program);
void add_other_commands(CommandRegistry& program);  // those below, unless the build has only check
void add_compare(CommandRegistry& program);
void add_route(CommandRegistry& program);
void add_fuzz(CommandRegistry& program);
void add_learn(CommandRegistry& program);
void add_list(CommandRegistry& program);
void add_serve(CommandRegistry& program);
void add_show(CommandRegistry& program);
void add_step(CommandRegistry& program);
void add_crash_points(CommandRegistry& program);
void add_test(CommandRegistry& program);

unsigned default_thread_count();  // One per CPU, at most 64.
CLI::Option* add_threads(CLI::App& command, unsigned& threads);
// Adds --max-states, --max-memory and --max-time.
void add_limits(CLI::App& command, SearchOptions& search);
CLI::Option* add_duration(CLI::App& command, const char* flag, double& seconds, const char* help);
// Adds --max-time, and makes Ctrl-C exhaust the budget.
void add_time(CLI::App& command, sim::Budget& budget);
void add_dialect(CLI::App& command, std::optional<std::string>& dialect,
                 const std::string& help = "Server version to model (default: from the scenario)");
CLI::Option* add_property(CLI::App& command, std::optional<std::string>& property,
                          const std::string& description);
CLI::Option* add_trace(CLI::App& command, std::optional<std::string>& trace);
void add_junit(CLI::App& command, std::optional<std::string>& junit);
CLI::Option* add_json(CLI::App& command, bool& json);

inline constexpr const char* kExpertGroup = "Expert options";
// Moves `flags` to the help section `group`. Ignores a flag that the command lacks.
void move_to_group(CLI::App& command, const char* group, const std::vector<std::string>& flags);

inline constexpr std::uint64_t kMaxCountOption = 1'000'000'000'000'000'000;
// Accepts an integer in [low, high], with an optional decimal suffix K, M or G.
CLI::Validator count_validator(std::uint64_t low, std::uint64_t high = kMaxCountOption);
CLI::Validator size_validator();      // Converts "512M" or "4G" to bytes; 1K is 1024.
CLI::Validator duration_validator();  // Converts "200ms", "90s", "5m" or "2h" to seconds.

struct CountRange {
  std::uint64_t min = 0, max = kMaxCountOption;  // Both inclusive.
};

// Adds the option `flag TYPE`, such as `--user NAME`.
CLI::Option* add_value(CLI::App& command, const char* flag, const char* type, auto& value,
                       const std::string& help) {
  return command.add_option(flag, value, help)->type_name(type);
}

// Each occurrence of this option takes one value, so that a positional argument can follow.
inline CLI::Option* add_repeatable(CLI::App& command, const char* flag, const char* type,
                                   std::vector<std::string>& values, const std::string& help) {
  return add_value(command, flag, type, values, help)->allow_extra_args(false);
}

// Adds an option that selects an enumerator by its name. `names` is indexed by Enum.
template <class Enum>
CLI::Option* add_enum(CLI::App& command, const char* flag, const char* type, auto& value,
                      const auto& names, const char* help) {
  const std::vector<std::string> choices(names.begin(), names.end());
  const auto store = [&value, choices](const std::string& name) {
    value = static_cast<Enum>(std::ranges::find(choices, name) - choices.begin());
  };
  CLI::Option* const option = command.add_option_function<std::string>(flag, store, help);
  return option->type_name(type)->check(CLI::IsMember(choices));
}

CLI::Option* add_fail_on(CLI::App& command, auto& severity) {
  return add_enum<sim::Severity>(
      command, "--fail-on", "SEVERITY", severity, sim::kSeverityNames,
      "Mildest violation that fails: transient, documented or permanent (default)");
}

// Adds the option `flag N`, whose value count_validator() converts.
CLI::Option* add_count(CLI::App& command, const char* flag, auto& count, CountRange range,
                       const char* help) {
  return add_value(command, flag, "N", count, help)
      ->transform(count_validator(range.min, range.max));
}

CLI::Option* add_file_option(CLI::App& command, const char* flag, auto& path, const char* help) {
  return add_value(command, flag, "FILE", path, help);
}

// Checks that no output file is also an input file or another output file.
// ERRORS: throws InputError otherwise.
void require_distinct_files(const CLI::App& command);

// The options that vary the built-in migration or a given scenario.

// Adds --crash, --restart, --pause, --partition, --failover, --abort and --between.
void add_fault_options(CLI::App& command, Variation& variation);
// Adds --order, --masters, --replicas, --nodes, --shard, --slots, --to, --keys, --traffic, --atomic
// and --out. REQUIRES: the command has its positional argument, the scenario.
void add_scenario_options(CLI::App& command, Variation& variation, std::optional<std::string>& out);

// Writes the target's scenario to `out`, if that is set, with the bound of --delays.
// ERRORS: throws InputError if the file cannot be written or the target is a textbook model.
void save_scenario(const std::optional<std::string>& out, const CheckTarget& target,
                   std::optional<std::uint32_t> max_delays);

struct ServerCheckOptions {
  std::vector<std::string> servers;         // [NAME=]PATH
  std::optional<std::string> against = {};  // An older binary to compare with.
  std::optional<std::size_t> stop_at = {};  // 1-based number of an event.
};
// These three are defined in commands/, so that `check` can be built without tools/servers.
void add_server_check(CLI::App& command, ServerCheckOptions& options);
// REQUIRES: --server is given. ERRORS: throws InputError if the binary cannot be simulated.
std::unique_ptr<Servers> load_checked_servers(const ServerCheckOptions& options);
// Answers `check --against`. REQUIRES: that option is given.
CommandReport compare_case(const Question& question, const ServerCheckOptions& options,
                           const AnalysisContext& context);
// Returns "slotlab WORDS --server PATH --fail-on SEVERITY".
std::string format_server_command(const std::string& words, const std::vector<std::string>& servers,
                                  std::optional<sim::Severity> fail_on);

}  // namespace slotlab::cli
