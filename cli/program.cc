// Parses the command line, dispatches to a command and maps exceptions to exit statuses: 2 for
// invalid input, 3 for exhausted resources, 70 for internal errors. A property violation is an
// ordinary result, not an exception.
#include "cli/program.h"

#include <fmt/format.h>

#include <csignal>
#include <new>

#include "cli/completion.h"
#include "cli/report/help_formatter.h"
#include "cli/report/output.h"
#include "sim/base/suggestion.h"
#include "cli/mpi_context.h"
#include "cli/commands/options.h"
#include "cli/commands/command.h"
#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/search/budget.h"

namespace slotlab::cli {
namespace {

constexpr const char* kVersion = "slotlab 0.1.0";
constexpr const char* kAbout =
    "A deterministic simulator and model checker for slot migration in Redis Cluster\n"
    "and Valkey.";
constexpr const char* kFooter =
    "Run slotlab COMMAND --help for options and examples.\n\n"
    "Exit status:\n"
    "  0   all properties hold, or match the scenario's expectations\n"
    "  1   a property is violated, or does not match its expectation\n"
    "  2   invalid file, trace, option or value\n"
    "  3   inconclusive: a limit or Ctrl-C stopped the search before a verdict\n"
    "  70  internal error\n";

ExitStatus bad_input(const std::string& text) {
  write_err(fmt::format("slotlab: error: {}\n", text));
  return ExitStatus::bad_input;
}

std::vector<std::string> options_of(const CLI::App& app) {
  std::vector<std::string> names;
  for (const CLI::Option* option : app.get_options()) {
    for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
  }
  return names;
}

// Formats a CLI11 error. An unknown argument takes precedence and gets a spelling hint, because a
// required argument that appears to be missing is often just misspelled.
std::string complaint(const CLI::App& app, const CLI::ParseError& error) {
  const auto verbs = app.get_subcommands();
  const std::string where = verbs.empty() ? "" : verbs.front()->get_name() + ": ";
  const std::vector<std::string> strangers = app.remaining(true);
  if (strangers.empty()) return where + error.what();
  const std::string& word = strangers.front();
  if (word.starts_with("-")) {
    const std::string option = word.substr(0, word.find('='));
    return fmt::format("{}unknown option '{}'{}", where, option,
                       suggestion(option, options_of(verbs.empty() ? app : *verbs.front())));
  }
  if (!verbs.empty()) return fmt::format("{}unexpected argument '{}'", where, word);
  std::vector<std::string> names;
  for (const CLI::App* each : app.get_subcommands({})) names.push_back(each->get_name());
  return fmt::format("unknown command '{}'{}", word, suggestion(word, names));
}

ExitStatus run_verb(const std::vector<std::string>& words) {
  CLI::App app(kAbout, "slotlab");
  app.formatter(std::make_shared<HelpPage>());
  app.set_version_flag("--version", kVersion, "Print the version");
  app.set_help_flag("-h,--help", "Print this help");
  app.get_formatter()->label("SUBCOMMAND", "COMMAND");
  app.footer(kFooter);
  Program program(app);
  for (const auto add :
       {add_diagnose, add_route, add_check, add_explain, add_find, add_table, add_survey, add_test,
        add_show, add_play, add_step, add_serve, add_list, add_conform}) {
    add(program);
  }
  if (!words.empty() && words.front() == "--complete") {
    write_out(completions(app, {words.begin() + 1, words.end()}));
    return ExitStatus::as_expected;
  }
  // Runs after parsing and before the command.
  app.parse_complete_callback([&app] {
    for (const CLI::App* verb : app.get_subcommands()) require_apart(*verb);
  });
  try {
    app.require_subcommand(1);
    app.parse(std::vector<std::string>(words.rbegin(), words.rend()));
  } catch (const CLI::CallForVersion&) {
    write_out(fmt::format("{}\n", kVersion));
  } catch (const CLI::CallForHelp&) {
    write_out(app.help());
  } catch (const CLI::ParseError& error) {
    return bad_input(complaint(app, error));
  }
  return program.status();
}

}  // namespace

ExitStatus program(const std::vector<std::string>& words) {
  // Turn a closed pipe into EPIPE, which write_out() handles.
  std::signal(SIGPIPE, SIG_IGN);
  try {
    const Together others;
    return run_verb(words);
  } catch (const InputError& error) {
    return bad_input(error.what());
  } catch (const sim::Spent& spent) {
    write_err(fmt::format("slotlab: stopped before any result was available (reason: {})\n", spent.what));
    return ExitStatus::inconclusive;
  } catch (const std::bad_alloc&) {
    write_err("slotlab: out of memory; set --max-memory to stop earlier with partial results\n");
    return ExitStatus::inconclusive;
  } catch (const std::exception& error) {
    write_err(
        fmt::format("slotlab: internal error: {}\nThis is a bug in Slotlab; please "
                    "report it with the command line.\n",
                    error.what()));
    return ExitStatus::internal;
  }
}

}  // namespace slotlab::cli
