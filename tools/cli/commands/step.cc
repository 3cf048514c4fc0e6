// `slotlab step`: an interactive debugger for choosing events, undoing them and inspecting local
// views. Commands from a pipe or from --do are echoed before their output.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <cstdio>
#include <iostream>

#include "sim/base/input_error.h"
#include "sim/base/text.h"
#include "sim/drive/replay.h"
#include "tools/analysis/check/trace_replay.h"
#include "tools/cli/commands/command.h"
#include "tools/cli/commands/options.h"
#include "tools/cli/commands/step/repl.h"
#include "tools/cli/commands/step/session.h"
#include "tools/cli/report/output.h"

namespace slotlab::cli {
namespace {

struct StepOptions {
  std::string file;                     // scenario or trace file
  std::optional<std::string> commands;  // separated by ';'; default: standard input
  std::optional<std::string> dialect;
};

// Splits the argument of --do at semicolons and normalizes whitespace.
std::vector<std::string> split_step_commands(const std::string& text) {
  std::vector<std::string> lines;
  for (const std::string_view line : split(text, ';')) {
    const auto tokens = split_whitespace(line);
    if (!tokens.empty()) lines.push_back(fmt::format("{}", fmt::join(tokens, " ")));
  }
  return lines;
}

// Runs commands non-interactively. Continues after a failed command, but then returns bad_input.
// `location` precedes the command number in errors, e.g. "standard input: line".
ExitStatus run_step_script(Repl& repl, const char* location,
                           const std::function<bool(std::string&)>& next_line) {
  bool ok = true;
  std::string line;
  for (std::size_t number = 1; next_line(line); ++number) {
    const ReplResult result = repl.execute(line);
    write_out(fmt::format("\n> {}\n", line));
    if (result.failed) {
      write_err(fmt::format("slotlab: error: {} {}: {}", location, number, result.text));
      ok = false;
    } else {
      write_out(result.text);
    }
    if (result.quit) break;
  }
  return ok ? ExitStatus::success : ExitStatus::bad_input;
}

ExitStatus run_interactive(Repl& repl) {
  std::string line;
  for (;;) {
    write_out("> ");
    if (!std::getline(std::cin, line)) {
      write_out("\n");
      return ExitStatus::success;
    }
    const ReplResult result = repl.execute(line);
    write_out((result.failed ? "error: " : "") + result.text);
    if (result.quit) return ExitStatus::success;
  }
}

CheckTarget load_step_target(const StepOptions& options, std::optional<sim::Trace>& trace) {
  if (is_trace_file(options.file)) {
    if (options.dialect) {
      throw InputError("--dialect: a trace has its own dialect; expected a scenario file");
    }
    trace = read_trace_file(options.file);
    if (is_textbook(trace->scenario_path)) {
      throw InputError(
          fmt::format("step: {} is a trace of a textbook model, expected a trace of a "
                      "scenario",
                      options.file));
    }
    return load_trace_target(*trace, SearchKind::full);
  }
  if (is_textbook(options.file)) {
    throw InputError(
        fmt::format("step: '{}' is a textbook model, expected a scenario file", options.file));
  }
  return load_target(options.file, options.dialect, SearchKind::full);
}

ExitStatus step(const StepOptions& options) {
  std::optional<sim::Trace> trace;
  const CheckTarget target = load_step_target(options, trace);
  StepSession session(target);
  if (trace) {
    if (const auto error = session.replay(trace->events)) {
      throw InputError(fmt::format(
          "{}: {}", locate_trace_event(options.file, trace->events[error->step]), error->text()));
    }
    session.go_to(0);
  }
  Repl repl(session);
  write_out(repl.format_banner());
  if (trace) {
    write_out(fmt::format("      (trace loaded: use goto N, with N from 1 to {})\n",
                          session.history_size()));
  }
  if (options.commands) {
    const std::vector<std::string> commands = split_step_commands(*options.commands);
    std::size_t next = 0;
    return run_step_script(repl, "--do: command", [&](std::string& line) {
      if (next == commands.size()) return false;
      line = commands[next++];
      return true;
    });
  }
  if (::isatty(STDIN_FILENO) != 0) return run_interactive(repl);
  return run_step_script(repl, "standard input: line", [](std::string& line) {
    if (std::getline(std::cin, line)) return true;
    if (std::ferror(stdin) != 0) throw InputError("step: cannot read standard input");
    return false;
  });
}

void declare(CLI::App& command, StepOptions& options) {
  command.add_option("FILE", options.file, "Scenario or trace file")->required();
  command
      .add_option("--do", options.commands,
                  "Run these commands, separated by ';', and exit (see --do help)")
      ->type_name("COMMANDS");
  add_dialect(command, options.dialect);
}

}  // namespace

void add_step(Program& program) {
  program.add({.name = "step",
               .group = kInspectionGroup,
               .description = "Step through events interactively and inspect local views",
               .examples = "  slotlab step manual/wrong-order\n"
                           "  slotlab step run.trace --do 'goto 3; view'"},
              declare, step);
}

}  // namespace slotlab::cli
