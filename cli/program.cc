// From words to an exit status: which verb, and what becomes of whatever it throws. Three
// audiences, three kinds of failure: a violated property is a result and never gets here; bad input
// is the user's to mend (2); anything else is ours (70).
#include "cli/program.h"

#include <fmt/format.h>

#include <csignal>
#include <new>

#include "cli/completion.h"
#include "cli/report/help_page.h"
#include "cli/report/output.h"
#include "cli/suggest.h"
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
    "Tries every ordering of messages, operator steps and failures of a Redis Cluster\n"
    "slot migration, and says whether a slot can lose its owner.";
constexpr const char* kFooter =
    "slotlab VERB --help tells the options of a verb, with examples.\n\n"
    "Exit status:\n"
    "  0   everything holds, or came out as the scenario expects\n"
    "  1   something is violated, or did not come out as expected\n"
    "  2   bad input: a file, trace, option or value that cannot be used\n"
    "  3   inconclusive: a bound or Ctrl-C ended the search before an answer\n"
    "  70  a fault of slotlab's own\n";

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

// What CLI11 found wrong, or rather the first word that nobody understood, with what might have
// been meant: the word that is missed is often the one that was misspelt.
std::string complaint(const CLI::App& app, const CLI::ParseError& error) {
  const auto verbs = app.get_subcommands();
  const std::string where = verbs.empty() ? "" : verbs.front()->get_name() + ": ";
  const std::vector<std::string> strangers = app.remaining(true);
  if (strangers.empty()) return where + error.what();
  const std::string& word = strangers.front();
  if (word.starts_with("-")) {
    const std::string option = word.substr(0, word.find('='));
    return fmt::format("{}there is no option '{}'{}", where, option,
                       suggestion(option, options_of(verbs.empty() ? app : *verbs.front())));
  }
  if (!verbs.empty()) return fmt::format("{}'{}' is one argument too many", where, word);
  std::vector<std::string> names;
  for (const CLI::App* each : app.get_subcommands({})) names.push_back(each->get_name());
  return fmt::format("there is no verb '{}'{}", word, suggestion(word, names));
}

ExitStatus run_verb(const std::vector<std::string>& words) {
  CLI::App app(kAbout, "slotlab");
  app.formatter(std::make_shared<HelpPage>());
  app.set_version_flag("--version", kVersion, "print the version");
  app.set_help_flag("-h,--help", "print this page");
  app.get_formatter()->label("SUBCOMMAND", "VERB");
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
  // After all words have been read, before the verb runs.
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
  // A reader that goes away shows up as an error of write(), which write_out() deals with.
  std::signal(SIGPIPE, SIG_IGN);
  try {
    const Together others;
    return run_verb(words);
  } catch (const InputError& error) {
    return bad_input(error.what());
  } catch (const sim::Spent& spent) {
    write_err(fmt::format("slotlab: ended by {} before there was anything to tell\n", spent.what));
    return ExitStatus::inconclusive;
  } catch (const std::bad_alloc&) {
    write_err("slotlab: out of memory; --memory ends a search in time and keeps what it found\n");
    return ExitStatus::inconclusive;
  } catch (const std::exception& error) {
    write_err(
        fmt::format("slotlab: internal error: {}\nThis is a fault of slotlab's own; please "
                    "report it with the command line.\n",
                    error.what()));
    return ExitStatus::internal;
  }
}

}  // namespace slotlab::cli
