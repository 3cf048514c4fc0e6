// `slotlab conform`: compares simulated nodes with transcripts or live servers. This file reports
// progress and selects the exit status; the comparison is in models/analysis/conformance/.
#include <fmt/format.h>

#include <filesystem>
#include <optional>

#include "cli/commands/command.h"
#include "cli/commands/options.h"
#include "cli/interrupt.h"
#include "cli/report/conformance_report.h"
#include "cli/report/json_report.h"
#include "cli/report/output.h"
#include "cli/report/progress.h"
#include "models/analysis/conformance/conform.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"

namespace slotlab::cli {
namespace {

struct ConformOptions {
  std::vector<std::string> paths;             // transcript files and directories
  std::optional<std::string> dialect;         // overrides the dialect of the transcript's server
  std::optional<std::string> live;            // path of a server binary
  std::uint64_t seed = 1;                     // simulation seed, or the first seed for --random
  std::uint64_t random = 0;                   // number of random transcripts; requires `live`
  std::uint64_t steps = 30;                   // per random transcript
  std::optional<unsigned> jobs;               // parallel transcripts; default 1, or 4 with `live`
  std::optional<std::string> save_directory;  // receives random transcripts that differ
  bool json = false;
};

conformance::ConformOptions make_conform_options(const ConformOptions& args,
                                                 const Interrupt& interrupt) {
  conformance::ConformOptions options{.paths = args.paths,
                                      .random = {},
                                      .dialect = args.dialect,
                                      .live = args.live,
                                      .seed = args.seed,
                                      .jobs = args.jobs.value_or(args.live ? 4 : 1),
                                      .interrupt = &interrupt.flag()};
  if (args.random > 0) {
    options.random = conformance::RandomScripts{
        .first_seed = args.seed, .count = args.random, .steps = args.steps};
    options.seed = 1;
  }
  return options;
}

// Saves a random transcript with the live servers' replies if the model disagrees with them. The
// file reproduces the difference and serves as a regression test after the fix.
void save_differing_transcript(const ConformOptions& options, const conformance::Outcome& outcome) {
  if (!options.save_directory || outcome.verdict != conformance::Verdict::differs) return;
  if (outcome.live_transcript.empty() || !outcome.is_random) return;
  const std::filesystem::path path =
      std::filesystem::path(*options.save_directory) / (outcome.name + ".json");
  write_file("--save", path.string(), outcome.live_transcript);
  write_err(fmt::format("slotlab: saved {}\n", path.string()));
}

void require_save_directory(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) {
    throw InputError(fmt::format("--save: '{}' is not a directory; create it first", path));
  }
}

ExitStatus conform(const ConformOptions& args) {
  if (args.random == 0 && args.paths.empty()) {
    throw InputError("conform: expected a transcript file, a directory or --random N");
  }
  if (args.save_directory) require_save_directory(*args.save_directory);
  const Interrupt interrupt;
  std::optional<ProgressLine> progress(!args.json);
  std::size_t completed = 0;
  const conformance::ConformReport report = conformance::conform(
      make_conform_options(args, interrupt), [&](const conformance::Outcome& outcome) {
        ++completed;
        save_differing_transcript(args, outcome);
        if (args.json) return;
        progress->show_text(
            fmt::format("{}: {}", format_count(completed, "transcript"), outcome.file));
        if (outcome.verdict != conformance::Verdict::passed || outcome.attempts > 1) {
          write_out(format_transcript_outcome(outcome));
        }
      });
  progress.reset();
  write_out(args.json ? format_json(conformance_to_json(report))
                      : format_conformance_totals(report));
  return to_exit_status(report.status());
}

void declare(CLI::App& command, ConformOptions& options) {
  command.add_option("TRANSCRIPT", options.paths, "Transcript files or directories");
  CLI::Option* const live =
      command
          .add_option("--live", options.live,
                      "Run this server binary on loopback ports and compare with its replies "
                      "instead of the recorded ones")
          ->type_name("BINARY");
  CLI::Option* const random =
      command.add_option("--random", options.random, "Also run N random transcripts")
          ->type_name("N")
          ->transform(count_validator(1, 1'000'000))
          ->needs(live);
  command.add_option("--steps", options.steps, "Steps per random transcript (default: 30)")
      ->type_name("N")
      ->transform(count_validator(1, 10'000));
  command
      .add_option("--seed", options.seed,
                  "Seed for latencies and timers, or the first seed for --random (default: 1)")
      ->type_name("N")
      ->transform(count_validator(0));
  command
      .add_option("--jobs", options.jobs,
                  "Transcripts to run in parallel, 1 to 64 (default: 1, or 4 with --live)")
      ->type_name("N")
      ->transform(count_validator(1, 64));
  command
      .add_option("--save", options.save_directory,
                  "Save random transcripts that differ, with the servers' replies, in DIR")
      ->type_name("DIR")
      ->needs(random);
  add_dialect(command, options.dialect);
  command.get_option("--dialect")
      ->description("Server version to model (default: the version that recorded the transcript)");
  add_json(command, options.json);
}

}  // namespace

void add_conform(Program& program) {
  program.add({.name = "conform",
               .group = kDevelopmentGroup,
               .description = "Compare the model with transcripts or live servers",
               .examples = "  slotlab conform tests/data/transcripts\n"
                           "  slotlab conform --live redis-server --random 8"},
              declare, conform);
}

}  // namespace slotlab::cli
