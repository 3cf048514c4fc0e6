// Parses the command line, runs a command and maps exceptions to the exit statuses in kFooter. A
// property violation is an ordinary result, not an exception.
#include "tools/cli/program.h"

#include <fmt/format.h>

#include <csignal>
#include <new>

#include <CLI/CLI.hpp>
#include <string>
#include <vector>
#include "sim/base/input_error.h"
#include "sim/base/ranges.h"
#include "sim/parallel/budget.h"
#include "tools/cli/mpi_context.h"
#include "tools/cli/options.h"
#include "tools/cli/report/help_formatter.h"
#include "tools/cli/report/output.h"

namespace slotlab::cli {
namespace {

const CLI::Option* find_option_with_value(const CLI::App& command, const std::string& arg) {
  if (!arg.starts_with("-")) return nullptr;
  const CLI::Option* const option = command.get_option_no_throw(arg);
  const bool takes_value = option != nullptr && option->get_type_size() != 0;
  return takes_value ? option : nullptr;
}

// Returns one line "CANDIDATE\tDESCRIPTION" per completion of the last element of `args`, which may
// be an empty string. Returns no lines where a file name is expected.
std::string format_completions(const CLI::App& program, const std::vector<std::string>& args) {
  if (args.empty()) return "";
  const std::string& prefix = args.back();
  std::string text;
  const auto add = [&](const std::string& candidate, const std::string& description) {
    if (candidate.starts_with(prefix)) text += candidate + "\t" + description + "\n";
  };
  const bool is_first_word = args.size() == 1;
  const CLI::App* command = is_first_word ? &program : nullptr;
  for (const CLI::App* each : program.get_subcommands(/*filter=*/{})) {
    if (is_first_word) {
      add(each->get_name(), each->get_description());
    } else if (each->get_name() == args.front()) {
      command = each;
    }
  }
  if (command == nullptr) return "";
  const std::string previous = is_first_word ? "" : args[args.size() - 2];
  if (const CLI::Option* pending = find_option_with_value(*command, previous)) {
    for (const std::string& choice : list_option_choices(*pending)) add(choice, "");
    return text;
  }
  for (const CLI::Option* option : command->get_options()) {
    if (prefix.starts_with("-")) {
      for (const auto& long_name : option->get_lnames())
        add("--" + long_name, option->get_description());
    } else if (option->get_positional()) {
      for (const std::string& choice : list_option_choices(*option)) add(choice, "");
    }
  }
  return text;
}

constexpr const char* kVersion = "slotlab " SLOTLAB_VERSION;
constexpr const char* kAbout =
    "A deterministic simulator and model checker for slot migration in Redis Cluster\n"
    "and Valkey.";
constexpr const char* kFooter =
    "Run slotlab COMMAND --help for the options of a command.\n\n"
    "Examples:\n"
    "  slotlab check --crash B --between 4,5\n"
    "  slotlab learn --list\n\n"
    "Exit status:\n"
    "  0   no failure, or the result that the scenario expects\n"
    "  1   a violation or an unexpected verdict\n"
    "  2   invalid file, trace, option or value\n"
    "  3   inconclusive: a limit, unchecked input or Ctrl-C prevented a verdict\n"
    "  70  internal error\n";

ExitStatus report_bad_input(const std::string& text) {
  write_err(fmt::format("slotlab: error: {}\n", text));
  return ExitStatus::bad_input;
}

std::vector<std::string> list_long_options(const CLI::App& app) {
  std::vector<std::string> names;
  for (const CLI::Option* option : app.get_options()) {
    for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
  }
  return names;
}

// Returns a spelling hint for a value that is not among the choices of its option, or "".
std::string suggest_option_value(const CLI::App& command) {
  for (const CLI::Option* option : command.get_options()) {
    const std::vector<std::string> choices = list_option_choices(*option);
    for (const std::string& value : option->results()) {
      if (choices.empty() || contains(choices, value)) continue;
      try {
        (void)option->reduced_results();  // Validates. Some options accept other values too.
      } catch (const CLI::ParseError&) {
        return did_you_mean(value, choices);
      }
    }
  }
  return "";
}

// Formats a CLI11 error. An unknown argument takes precedence and gets a spelling hint, because a
// required argument that appears to be missing is often just misspelled.
std::string format_parse_error(const CLI::App& app, const CLI::ParseError& error) {
  const auto commands = app.get_subcommands();  // The command that was given, if any.
  const std::string prefix = commands.empty() ? "" : commands.front()->get_name() + ": ";
  std::vector<std::string> unknown_args = app.remaining(/*recurse=*/true);
  std::erase(unknown_args, "--");  // separates the options from a program to run
  if (unknown_args.empty() && commands.empty()) return "missing command; see 'slotlab --help'";
  if (unknown_args.empty()) return prefix + error.what() + suggest_option_value(*commands.front());
  const std::string& arg = unknown_args.front();
  if (arg.starts_with("-")) {
    const std::string option = arg.substr(0, arg.find('='));
    return fmt::format(
        "{}unknown option '{}'{}", prefix, option,
        format_name_hint(option, list_long_options(commands.empty() ? app : *commands.front())));
  }
  if (!commands.empty()) return fmt::format("{}unexpected argument '{}'", prefix, arg);
  const auto names = map_to_vector(app.get_subcommands(/*filter=*/{}), &CLI::App::get_name);  // all
  return fmt::format("unknown command '{}'{}", arg, format_name_hint(arg, names));
}

// Rejects an empty value, as from an unset shell variable. Recent CLI11 would ignore the option.
void require_nonempty_values(const CLI::App& command) {
  for (const CLI::Option* option : command.get_options()) {
    const bool takes_value = !option->get_positional() && option->get_expected_min() > 0;
    if (takes_value && contains(option->results(), "")) {
      throw InputError(fmt::format("{}: the value is empty", option->get_name()));
    }
  }
}

ExitStatus dispatch_command(const std::vector<std::string>& args) {
  CLI::App app(kAbout, "slotlab");
  app.formatter(std::make_shared<HelpFormatter>());
  app.set_version_flag("--version", kVersion, "Print the version");
  app.set_help_flag("-h,--help", "Print this help");
  app.get_formatter()->label("SUBCOMMAND", "COMMAND");
  app.footer(kFooter);
  CommandRegistry program(app);
  add_check(program);
  add_other_commands(program);
  if (!args.empty() && args.front() == "--complete") {  // used by the shell completion scripts
    write_out(format_completions(app, {args.begin() + 1, args.end()}));
    return ExitStatus::success;
  }
  // Runs after parsing and before the command.
  app.parse_complete_callback([&app] {
    for (const CLI::App* command : app.get_subcommands()) {
      require_nonempty_values(*command);
      require_distinct_files(*command);  // No output may overwrite an input or another output.
    }
  });
  try {
    app.require_subcommand(1);
    if (args.empty()) throw CLI::CallForHelp();
    app.parse(std::vector<std::string>(args.rbegin(), args.rend()));  // CLI11 wants them reversed.
  } catch (const CLI::CallForVersion&) {
    write_out(fmt::format("{}\n", kVersion));
  } catch (const CLI::CallForHelp& error) {
    const bool is_unknown_command = app.get_subcommands().empty() && !app.remaining().empty();
    if (is_unknown_command) return report_bad_input(format_parse_error(app, error));
    write_out(app.help());
  } catch (const CLI::ParseError& error) {
    return report_bad_input(format_parse_error(app, error));
  }
  return program.status();
}

}  // namespace

ExitStatus run_program(const std::vector<std::string>& args) {
  // Turn a closed pipe into EPIPE, which write_out() handles.
  std::signal(SIGPIPE, SIG_IGN);
  // Turn a file size limit into EFBIG. Unlike SIG_IGN, a handler does not pass to child programs.
  std::signal(SIGXFSZ, [](int) {});
  try {
    const MpiContext mpi;
    return dispatch_command(args);
  } catch (const InputError& error) {
    return report_bad_input(error.what());
  } catch (const sim::BudgetExceeded& exceeded) {
    write_err(fmt::format("slotlab: stopped before any result was available ({})\n",
                          format_stop_cause(exceeded.reason)));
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
