// `slotlab step`: controls a simulated cluster with commands from a terminal, a pipe or --do.
#include <editline/readline.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cstdio>
#include <cstring>
#include <iostream>
#include <sstream>

#include "models/scenario/step_syntax.h"
#include "sim/base/input_error.h"
#include "sim/base/input_text.h"
#include "sim/base/text.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/saved/trace_file.h"
#include "tools/cli/commands/repl.h"
#include "tools/cli/options.h"
#include "tools/cli/report/output.h"
#include "tools/cli/web/page_template.h"
#include "tools/learn/session/level.h"

namespace slotlab::cli {
namespace {

struct StepOptions {
  std::string file;                     // scenario or trace file; empty: the sandbox of `learn`
  std::optional<std::string> commands;  // separated by ';'; default: standard input
  std::optional<std::string> dialect;
};

// Echoes and executes each command. Continues after a failed one, but then returns bad_input.
// `location` precedes the line number in errors, for example "standard input: line".
ExitStatus run_step_script(Repl& repl, std::istream& script, char separator, const char* location) {
  ExitStatus status = ExitStatus::success;
  const auto goes_on = [&] { return !repl.has_quit() && !Interrupt::flag(); };
  std::string line;
  for (std::size_t number = 1; goes_on() && std::getline(script, line, separator); ++number) {
    const auto report = [&](const InputError& error) {
      write_err(fmt::format("slotlab: error: {} {}: {}\n", location, number, error.message()));
      status = ExitStatus::bad_input;
    };
    try {
      line = decode_text(line, location);
    } catch (const InputError& error) {
      report(error);
      continue;
    }
    for (const std::string& command : scenario::split_steps(line)) {
      if (!goes_on()) break;
      write_out(fmt::format("\n> {}\n", command));
      std::string output;
      try {
        output = repl.execute(command);
      } catch (const InputError& error) {
        report(name_invisible_character(InputError(error.what()), command, location));
      }
      write_out(output);  // outside the try block: a write error ends the script
    }
  }
  if (Interrupt::flag()) write_err("slotlab: interrupted\n");
  const bool is_partial = Interrupt::flag() || repl.has_omission();
  return status == ExitStatus::success && is_partial ? ExitStatus::inconclusive : status;
}

// These are global because the callbacks of libedit have no context argument.
const Repl* completing_repl = nullptr;
std::vector<std::string> repl_completions;

char** complete_repl_word(const char* prefix, int start, int) {
  rl_attempted_completion_over = 1;  // no file names
  repl_completions = completing_repl->complete(
      std::string(rl_line_buffer, static_cast<std::size_t>(start)), prefix);
  // libedit calls this with i = 0, 1, ... until it returns null, and frees the strings.
  return rl_completion_matches(prefix, [](const char*, int i) {
    const auto position = static_cast<std::size_t>(i);
    return position < repl_completions.size() ? ::strdup(repl_completions[position].c_str())
                                              : nullptr;
  });
}

ExitStatus run_interactive(Repl& repl) {
  completing_repl = &repl;
  rl_attempted_completion_function = complete_repl_word;
  rl_getc_function = [](std::FILE*) {  // A signal ends the line, which is then discarded.
    int byte = read_byte_unless_interrupted();
    while (byte > 0x7f) byte = read_byte_unless_interrupted();  // libedit would see a Meta key.
    return Interrupt::flag() ? '\n' : byte;
  };
  while (!repl.has_quit()) {
    if (!Interrupt::resume()) return ExitStatus::inconclusive;
    const std::unique_ptr<char, void (*)(void*)> line(::readline(repl.prompt().c_str()), std::free);
    if (Interrupt::flag()) continue;
    if (!line) {  // end of input
      write_out("\n");
      break;
    }
    if (*line != '\0') ::add_history(line.get());
    std::string output;
    try {
      for (const std::string& command : scenario::split_steps(line.get())) {
        if (!repl.has_quit() && !Interrupt::flag()) output += repl.execute(command);
      }
    } catch (const InputError& error) {
      output += fmt::format("error: {}\n", error.what());
    }
    write_out(output);
  }
  return ExitStatus::success;
}

Repl open_repl(const StepOptions& options) {
  if (options.dialect) require_dialect(*options.dialect);
  if (options.file.empty()) {  // The first level of `learn` is its sandbox.
    const std::string text = learn::parse_level(level_files().front(), "sandbox").scenario;
    return Repl(learn::Setup{"sandbox", text, options.dialect.value_or("")}, /*future=*/{});
  }
  std::optional<sim::Trace> trace;
  if (is_trace_file(options.file)) {
    if (options.dialect) {
      throw InputError("--dialect: a trace has its own dialect; expected a scenario file");
    }
    trace = read_trace_file(options.file);
  }
  const CheckTarget target = trace ? load_trace_target(*trace, SearchKind::full)
                                   : load_target(options.file, options.dialect, SearchKind::full);
  if (!target.scenario) {
    throw InputError(
        fmt::format("step: '{}' is a textbook model, expected a scenario file", target.name));
  }
  const learn::Setup setup{.name = target.name,
                           .text = target.scenario_text(),
                           .dialect = target.dialect,
                           .defaults = trace ? trace->defaults : ""};
  if (!trace) return Repl(setup, /*future=*/{});
  resolve_trace_actions(*target.space, *trace, options.file);      // throws unless it replays
  return Repl(setup, /*future=*/learn::list_trace_lines(*trace));  // for `goto` and `redo`
}

ExitStatus run_step(const StepOptions& options) {
  Repl repl = open_repl(options);
  const Interrupt interrupt;
  write_out(repl.format_banner());
  if (options.commands) {
    std::istringstream script(join(scenario::split_steps(*options.commands), std::string(1, '\0')));
    return run_step_script(repl, script, '\0', "--do: command");
  }
  if (::isatty(STDIN_FILENO) != 0) return run_interactive(repl);
  const ExitStatus status = run_step_script(repl, std::cin, '\n', "standard input: line");
  if (std::ferror(stdin) != 0 && !Interrupt::flag())
    throw InputError("step: cannot read standard input");
  return status;
}

void declare(CLI::App& command, StepOptions& options) {
  command.add_option("FILE", options.file, "Scenario or trace file (default: six nodes)");
  add_value(command, "--do", "COMMANDS", options.commands,
            "Run these commands, separated by ';', and exit (see --do help)");
  add_dialect(command, options.dialect);
}

}  // namespace

void add_step(CommandRegistry& program) {
  program.add({.name = "step",
               .group = kLearnGroup,
               .description = "Type commands and inject faults into a simulated cluster",
               .examples = "  slotlab step\n"
                           "  slotlab step demo/right-order --do 'step until 4; crash B; settle'\n"
                           "  slotlab step run.trace --do 'goto 3; view'"},
              declare, run_step);
}

}  // namespace slotlab::cli
