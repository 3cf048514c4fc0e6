// Registration of subcommands. Each command has one file in this directory, which defines its
// options struct, flags, help text and implementation.
#pragma once

#include <CLI/CLI.hpp>
#include <memory>
#include <string>
#include <type_traits>

#include "tools/cli/exit_status.h"

namespace slotlab::cli {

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
class Program {
 public:
  explicit Program(CLI::App& app) : app_(app) {}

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

void add_check(Program& program);
void add_compare(Program& program);
void add_route(Program& program);
void add_fuzz(Program& program);
void add_learn(Program& program);
void add_list(Program& program);
void add_serve(Program& program);
void add_show(Program& program);
void add_step(Program& program);
void add_crash_points(Program& program);
void add_test(Program& program);

}  // namespace slotlab::cli
