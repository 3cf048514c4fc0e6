// How a verb joins the program. All that is known of a verb stands in its own file in this folder:
// a struct of options with their defaults, the flags they are bound to, its help, and what it does.
#pragma once

#include <CLI/CLI.hpp>
#include <memory>
#include <string>
#include <type_traits>

#include "cli/exit_status.h"

namespace slotlab::cli {

// The headings of `slotlab --help`.
inline constexpr const char* kAsk = "Ask";
inline constexpr const char* kLook = "Look";
inline constexpr const char* kDevelopers = "For developers";

struct VerbHelp {
  std::string name;
  std::string group;     // kAsk, kLook or kDevelopers
  std::string question;  // what it answers, in a few words
  std::string examples;  // command lines that can be pasted, one or more
};

// The command line as it is read, and how the verb that was typed has ended.
class Program {
 public:
  explicit Program(CLI::App& app) : app_(app) {}

  // `declare` binds the options; `run` gets them once the whole command line has been read.
  template <class Options>
  void add(const VerbHelp& help, void (*declare)(CLI::App&, std::type_identity_t<Options>&),
           ExitStatus (*run)(const Options&)) {
    const auto options = std::make_shared<Options>();
    CLI::App& verb = *app_.add_subcommand(help.name, help.question);
    verb.group(help.group)->footer("Examples:\n" + help.examples);
    declare(verb, *options);
    verb.final_callback([this, options, run] { status_ = run(*options); });
  }
  ExitStatus status() const { return status_; }

 private:
  CLI::App& app_;
  ExitStatus status_ = ExitStatus::as_expected;
};

// One for each file of this folder.
void add_check(Program& program);
void add_conform(Program& program);
void add_diagnose(Program& program);
void add_play(Program& program);
void add_route(Program& program);
void add_explain(Program& program);
void add_find(Program& program);
void add_list(Program& program);
void add_serve(Program& program);
void add_show(Program& program);
void add_step(Program& program);
void add_survey(Program& program);
void add_table(Program& program);
void add_test(Program& program);

}  // namespace slotlab::cli
