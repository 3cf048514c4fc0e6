// `slotlab step`: an interactive debugger for choosing events, undoing them and inspecting local
// views. Commands from a pipe or from --do are echoed before their output.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <cstdio>
#include <iostream>

#include "cli/report/output.h"
#include "cli/commands/step/session.h"
#include "cli/commands/step/repl.h"
#include "models/analysis/check/trace_replay.h"
#include "cli/commands/options.h"
#include "cli/commands/command.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"
#include "sim/drive/replay.h"

namespace slotlab::cli {
namespace {

struct StepOptions {
  std::string subject;  // scenario or trace file
  std::optional<std::string> commands;  // separated by ';'; default: standard input
  std::optional<std::string> dialect;
};

// Splits the argument of --do at semicolons and normalizes whitespace.
std::vector<std::string> commands_in(const std::string& text) {
  std::vector<std::string> lines;
  for (const std::string_view line : split(text, ';')) {
    const auto words = split_words(line);
    if (!words.empty()) lines.push_back(fmt::format("{}", fmt::join(words, " ")));
  }
  return lines;
}

// Runs commands non-interactively. Continues after a failed command, but then returns bad_input.
// `location` precedes the command number in errors, e.g. "standard input: line".
ExitStatus read_script(Talk& talk, const char* place,
                       const std::function<bool(std::string&)>& next_line) {
  bool all_right = true;
  std::string line;
  for (std::size_t number = 1; next_line(line); ++number) {
    const Heard heard = talk.hear(line);
    write_out(fmt::format("\n> {}\n", line));
    if (heard.wrong) {
      write_err(fmt::format("slotlab: error: {} {}: {}", place, number, heard.text));
      all_right = false;
    } else {
      write_out(heard.text);
    }
    if (heard.quit) break;
  }
  return all_right ? ExitStatus::as_expected : ExitStatus::bad_input;
}

ExitStatus read_terminal(Talk& talk) {
  std::string line;
  for (;;) {
    write_out("> ");
    if (!std::getline(std::cin, line)) {
      write_out("\n");
      return ExitStatus::as_expected;
    }
    const Heard heard = talk.hear(line);
    write_out((heard.wrong ? "error: " : "") + heard.text);
    if (heard.quit) return ExitStatus::as_expected;
  }
}

Subject subject_to_step(const StepOptions& options, std::optional<sim::Trace>& trace) {
  if (is_trace_file(options.subject)) {
    if (options.dialect) {
      throw InputError("--dialect: a trace has its own dialect; expected a scenario file");
    }
    trace = read_trace_file(options.subject);
    if (is_textbook(trace->scenario_path)) {
      throw InputError(
          fmt::format("step: {} is a trace of a textbook model, expected a trace of a "
                      "scenario",
                      options.subject));
    }
    return subject_of(*trace, SearchKind::full);
  }
  if (is_textbook(options.subject)) {
    throw InputError(
        fmt::format("step: '{}' is a textbook model, expected a scenario file", options.subject));
  }
  return load_subject(options.subject, options.dialect, SearchKind::full);
}

ExitStatus step(const StepOptions& options) {
  std::optional<sim::Trace> trace;
  const Subject subject = subject_to_step(options, trace);
  Session session(subject);
  if (trace) {
    const std::vector<std::string> sentences = sim::sentences_of(*trace);
    const std::size_t taken = session.follow(sentences);
    if (taken < sentences.size()) {
      throw InputError(fmt::format("{}: event {} is not enabled: {}",
                                   place_of(options.subject, taken), taken + 1, sentences[taken]));
    }
    session.go_to(0);
  }
  Talk talk(session);
  write_out(talk.greeting());
  if (trace) {
    write_out(fmt::format("      (trace loaded: use goto N, with N from 1 to {})\n", session.known()));
  }
  if (options.commands) {
    const std::vector<std::string> commands = commands_in(*options.commands);
    std::size_t next = 0;
    return read_script(talk, "--do: command", [&](std::string& line) {
      if (next == commands.size()) return false;
      line = commands[next++];
      return true;
    });
  }
  if (::isatty(STDIN_FILENO) != 0) return read_terminal(talk);
  return read_script(talk, "standard input: line", [](std::string& line) {
    if (std::getline(std::cin, line)) return true;
    if (std::ferror(stdin) != 0) throw InputError("step: cannot read standard input");
    return false;
  });
}

void declare(CLI::App& verb, StepOptions& options) {
  verb.add_option("FILE", options.subject, "Scenario or trace file")
      ->required();
  verb.add_option("--do", options.commands,
                  "Run these commands, separated by ';', and exit (see --do help)")
      ->type_name("COMMANDS");
  add_dialect(verb, options.dialect);
}

}  // namespace

void add_step(Program& program) {
  program.add({.name = "step",
               .group = kLook,
               .question = "Step through events interactively and inspect local views",
               .examples = "  slotlab step scenarios/manual/wrong-order.yaml\n"
                           "  slotlab step run.trace --do 'goto 3; view'"},
              declare, step);
}

}  // namespace slotlab::cli
