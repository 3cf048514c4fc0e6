// `slotlab compare`: compares two server binaries or dialects, or the model with transcripts. The
// comparisons are in tools/analysis/compare/.
#include "tools/analysis/compare/compare.h"

#include <fmt/format.h>

#include <filesystem>
#include <optional>

#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "tools/analysis/check/target.h"
#include "tools/analysis/compare/conform.h"
#include "tools/cli/commands/command.h"
#include "tools/cli/commands/options.h"
#include "tools/cli/commands/server_option.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/report/compare_report.h"
#include "tools/cli/report/conformance_report.h"
#include "tools/cli/report/json_report.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/progress.h"
#include "tools/cli/report/shell_quote.h"

namespace slotlab::cli {
namespace {

constexpr const char* kMeasuredModel = "model";

struct CompareArguments {
  std::vector<std::string> paths;  // the new side, or transcript files and directories
  std::optional<std::string> against;
  std::vector<std::string> accepted;
  std::string only;
  std::optional<std::size_t> walks;
  std::optional<std::string> server, dialect;  // for transcripts
  std::optional<std::string> junit;
  std::uint64_t seed = 1;
  unsigned threads = 1;
  bool fails_fast = false, debugs = false, json = false;
};

ExitStatus compare_transcripts(const CompareArguments& args) {
  for (const std::string& path : args.paths) {
    std::error_code error;
    const std::filesystem::file_status status = std::filesystem::status(path, error);
    const bool is_program =
        is_regular_file(status) && !path.ends_with(".json") &&
        (status.permissions() & std::filesystem::perms::owner_exec) != std::filesystem::perms::none;
    if (is_program || (!exists(status) && protocol::find_dialect(path))) {
      throw InputError(
          fmt::format("compare: {} is not a transcript; add --against OLD", quote_input(path)));
    }
  }
  std::optional<cluster::ServerBinary> server;
  if (args.server) server = cluster::validate_server(*args.server, &Interrupt::flag());
  std::optional<ProgressLine> progress(!args.json);
  std::size_t completed = 0;
  const compare::ConformOptions options{.paths = args.paths,
                                        .dialect = args.dialect,
                                        .server = server,
                                        .seed = args.seed,
                                        .jobs = args.threads,
                                        .interrupt = &Interrupt::flag()};
  const compare::ConformReport report =
      compare::conform(options, [&](const compare::Outcome& outcome) {
        ++completed;
        if (args.json) return;
        progress->show_text(
            fmt::format("{}: {}", format_count(completed, "transcript"), outcome.file));
        if (outcome.verdict != compare::Verdict::passed) {
          write_out(format_transcript_outcome(outcome));
        }
      });
  progress.reset();
  write_out(args.json ? format_json(conformance_to_json(report))
                      : format_conformance_totals(report));
  return to_exit_status(report.status());
}

// A name such as "redis-7.2" is a dialect, even if a file has it too.
compare::Side load_side(const std::string& name) {
  if (name == kMeasuredModel) return {};
  if (protocol::find_dialect(name)) return {.dialect = name};
  const std::size_t dash = name.find('-');
  const bool has_version = dash != name.npos && name.find_first_of("0123456789") == dash + 1;
  std::error_code error;
  if (has_version && name.find('/') == name.npos && !std::filesystem::exists(name, error)) {
    require_dialect(name);
  }
  return {.binary = cluster::identify_server(name)};
}

CompareInvocation describe_invocation(const CompareArguments& args) {
  std::string command = fmt::format("slotlab compare {} --against {}", shell_quote(args.paths[0]),
                                    shell_quote(*args.against));
  if (args.seed != 1) command += fmt::format(" --seed {}", args.seed);
  return {args.paths[0], *args.against, command, args.accepted};
}

ExitStatus compare_two_sides(const CompareArguments& args) {
  if (args.paths.size() != 1) {
    throw InputError("compare: expected one server binary or dialect before --against");
  }
  if (args.junit) require_writable("--junit", *args.junit);
  compare::CompareOptions options{.old_side = load_side(*args.against),
                                  .new_side = load_side(args.paths[0]),
                                  .accepted = {args.accepted.begin(), args.accepted.end()},
                                  .only = args.only,
                                  .walks = args.walks,
                                  .seed = args.seed,
                                  .stops_early = args.fails_fast,
                                  .threads = args.threads,
                                  .interrupt = &Interrupt::flag()};
  const bool has_model = *args.against == kMeasuredModel || args.paths[0] == kMeasuredModel;
  if (has_model && !options.old_side.binary && !options.new_side.binary) {
    throw InputError("compare: 'model' has the rules of the other side, which must be a binary");
  }
  if (args.debugs && !options.new_side.binary) {
    throw InputError("--debug: the new side must be a binary");
  }
  if (args.debugs) options.on_stop = wait_for_debugger;
  const compare::Comparison result = [&] {
    ProgressLine progress(!args.json && !args.debugs);
    return compare::compare_sides(options, progress.make_context());
  }();
  const CompareInvocation invocation = describe_invocation(args);
  if (args.junit) write_file("--junit", *args.junit, format_comparison_junit(result, invocation));
  write_out(args.json ? format_json(comparison_to_json(result, invocation))
                      : format_comparison(result, invocation));
  return to_exit_status(result.status);
}

ExitStatus run_compare(const CompareArguments& args) {
  if (args.paths.empty()) {
    throw InputError("compare: expected NEW --against OLD, or a transcript file or directory");
  }
  const Interrupt interrupt;
  return args.against ? compare_two_sides(args) : compare_transcripts(args);
}

void declare_compare_options(CLI::App& command, CompareArguments& args) {
  command.add_option("NEW", args.paths,
                     "The changed server binary, or a dialect of the model. Without --against: "
                     "transcript files or directories to run on the model");
  CLI::Option* const against =
      command
          .add_option("--against", args.against,
                      "The binary before the change, a dialect, or 'model' for the model with the "
                      "measured rules of NEW")
          ->type_name("OLD");
  const std::vector<CLI::Option*> needing_sides = {
      command
          .add_option("--accept", args.accepted,
                      "Allow an intended difference, by the name in the report; may be repeated")
          ->type_name("NAME")
          ->delimiter(',')
          ->allow_extra_args(false),
      command.add_flag("--fail-fast", args.fails_fast, "Stop at the first difference"),
      command
          .add_option("--only", args.only,
                      "Execute one run, or one group: probe, directed, generated, timed, "
                      "transcript or walk")
          ->type_name("RUN"),
      command.add_flag("--debug", args.debugs,
                       "Pause NEW before the first difference, and print the commands that attach "
                       "gdb"),
      command
          .add_option("--walks", args.walks,
                      "Number of random walks (default: the 2 of 20 that cover most)")
          ->type_name("N")
          ->transform(count_validator(0, 1'000'000)),
      command.add_option("--junit", args.junit, "Write the results to FILE as JUnit XML")
          ->type_name("FILE")};
  for (CLI::Option* const option : needing_sides) option->needs(against);
  command
      .add_option("--seed", args.seed,
                  "Seed of the first walk, and of latencies and timers (default: 1)")
      ->type_name("N")
      ->transform(count_validator(0));
  add_json(command, args.json);
  add_threads(command, args.threads);
  command.get_option("--threads")
      ->description("Runs to execute in parallel, 1 to 64 (default: one per CPU)")
      ->group(against->get_group());
  command
      .add_option("--server", args.server,
                  "Compare the model with this binary's replies instead of the recorded ones")
      ->type_name("PATH");
  add_dialect(command, args.dialect);
  command.get_option("--dialect")
      ->description("Server version to model (default: from the transcript)");
  for (const char* const flag : {"--server", "--dialect"}) {
    command.get_option(flag)->group("Transcripts")->excludes(against);
  }
}

}  // namespace

void add_compare(Program& program) {
  program.add({.name = "compare",
               .group = kRegressionGroup,
               .description = "Find what a server patch has changed in the cluster protocol",
               .examples = "  slotlab compare src/valkey-server --against old/valkey-server\n"
                           "  slotlab compare redis-7.2.11 --against redis-7.2.4\n"
                           "  slotlab compare redis-server --against model\n"
                           "  slotlab compare tests/data/transcripts"},
              declare_compare_options, run_compare);
}

}  // namespace slotlab::cli
