// `slotlab learn`: serves the page with the levels and the sandbox.
#include <fmt/format.h>
#include <unistd.h>

#include <csignal>

#include "tools/cli/options.h"
#include "tools/cli/report/output.h"
#include "tools/cli/web/page_template.h"
#include "tools/cli/web/server/browser.h"
#include "tools/cli/web/server/page_server.h"
#include "tools/cli/web/server/render_page.h"
#include "tools/learn/session/level.h"

namespace slotlab::cli {
namespace {

struct LearnOptions {
  std::string level;  // if empty, the page opens the first unsolved level
  std::optional<std::uint16_t> port;
  std::optional<std::string> out;
  bool list = false;
  bool no_open = false;
};

ExitStatus run_learn(const LearnOptions& options) {
  std::string list, name = options.level == "sandbox" ? options.level : "";
  for (std::size_t i = 1; i < level_files().size(); ++i) {  // File 0 is the sandbox.
    const learn::Level level = learn::parse_level(level_files()[i], "level");
    list += fmt::format("{:>7}  {}\n", i, level.title);
    if (options.level == std::to_string(i)) name = level.name;
  }
  if (!options.level.empty() && name.empty()) {
    throw InputError(fmt::format("learn: unknown level {}; expected 1 to {} or 'sandbox'",
                                 quote_input(options.level), level_files().size() - 1));
  }
  if (options.list) {
    write_out(list + "sandbox  Six nodes, any command and any fault\n");
    return ExitStatus::success;
  }
  if (options.out) {
    require_writable("--out", *options.out, kPageFile);
    write_file("--out", *options.out, kPageFile, render_learn_page());
    return ExitStatus::success;
  }
  // The browser holds all the state, so a signal may end the server at once, even during a search.
  for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { ::_exit(0); });
  serve_page(options.port, [&](const std::string& root) {
    const std::string url = name.empty() ? root : root + "#level=" + name;
    write_out(fmt::format("Slotlab is running at {}\n", url));
    const bool is_opening = !options.no_open && open_in_browser(url);
    write_out(fmt::format("{} Press Ctrl-C to stop.\n",
                          is_opening ? "If no browser opens, paste this address into one."
                                     : "Open this address in a browser."));
  });
  return ExitStatus::success;
}

void declare(CLI::App& command, LearnOptions& options) {
  command.add_option("LEVEL", options.level,
                     "Level number, or 'sandbox' (default: the first unsolved level)");
  command.add_flag("--list", options.list, "List the levels");
  add_count(command, "--port", options.port, {.max = 65535},
            "Port on 127.0.0.1 (default: 16384, if it is free)");
  command.add_flag("--no-open", options.no_open, "Only print the address of the page");
  add_file_option(command, "-o,--out", options.out, "Write the page to a file that needs no server")
      ->excludes("--list", "--port", "LEVEL");
}

}  // namespace

void add_learn(CommandRegistry& program) {
  program.add({.name = "learn",
               .group = kLearnGroup,
               .description = "Learn in a browser how a slot moves, and how that can fail",
               .examples = "  slotlab learn\n"
                           "  slotlab learn sandbox\n"
                           "  slotlab learn --list"},
              declare, run_learn);
}

}  // namespace slotlab::cli
