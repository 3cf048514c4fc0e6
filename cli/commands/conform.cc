// `slotlab conform`: compares simulated nodes with transcripts or live servers. This file reports
// progress and selects the exit status; the comparison is in models/analysis/conformance/.
#include <fmt/format.h>

#include <filesystem>
#include <optional>

#include "cli/interrupt.h"
#include "models/analysis/conformance/conform.h"
#include "cli/report/json_report.h"
#include "cli/report/output.h"
#include "cli/report/progress.h"
#include "sim/base/quantities.h"
#include "cli/commands/options.h"
#include "cli/commands/command.h"
#include "sim/base/input_error.h"

namespace slotlab::cli {
namespace {

struct ConformOptions {
  std::vector<std::string> paths;  // transcript files and directories
  std::optional<std::string> dialect;  // overrides the dialect of the transcript's server
  std::optional<std::string> live;  // path of a server binary
  std::uint64_t seed = 1;  // simulation seed, or the first seed for --random
  std::uint64_t random = 0;  // number of random transcripts; requires `live`
  std::uint64_t steps = 30;  // per random transcript
  std::optional<unsigned> jobs;  // parallel transcripts; default 1, or 4 with `live`
  std::optional<std::string> save;  // receives random transcripts that differ
  bool json = false;
};

conform::ConformOptions options_of(const ConformOptions& typed, const Interrupt& interrupt) {
  conform::ConformOptions options{.paths = typed.paths,
                                  .random = {},
                                  .dialect = typed.dialect,
                                  .live = typed.live,
                                  .seed = typed.seed,
                                  .jobs = typed.jobs.value_or(typed.live ? 4 : 1),
                                  .interrupt = &interrupt.flag()};
  if (typed.random > 0) {
    options.random = conform::RandomScripts{
        .first_seed = typed.seed, .count = typed.random, .steps = typed.steps};
    options.seed = 1;
  }
  return options;
}

// Saves a random transcript with the live servers' replies if the model disagrees with them. The
// file reproduces the difference and serves as a regression test after the fix.
void save(const ConformOptions& options, const conform::Outcome& outcome) {
  if (!options.save || outcome.verdict != conform::Verdict::differs) return;
  if (outcome.recorded.empty() || !outcome.name.starts_with("random-")) return;
  const std::filesystem::path path =
      std::filesystem::path(*options.save) / (outcome.name + ".json");
  write_file("--save", path.string(), outcome.recorded);
  write_err(fmt::format("slotlab: saved {}\n", path.string()));
}

void require_folder(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) {
    throw InputError(fmt::format("--save: '{}' is not a directory; create it first", path));
  }
}

ExitStatus conform(const ConformOptions& typed) {
  if (typed.random == 0 && typed.paths.empty()) {
    throw InputError("conform: expected a transcript file, a directory or --random N");
  }
  if (typed.save) require_folder(*typed.save);
  const Interrupt interrupt;
  std::optional<ProgressLine> line(!typed.json);
  std::size_t run = 0;
  const conform::ConformReport report =
      conform::conform(options_of(typed, interrupt), [&](const conform::Outcome& outcome) {
        ++run;
        save(typed, outcome);
        if (typed.json) return;
        line->show_text(fmt::format("{}: {}", counted(run, "transcript"), outcome.file));
        if (outcome.verdict != conform::Verdict::passed || outcome.takes > 1) {
          write_out(conform::outcome_text(outcome));
        }
      });
  line.reset();
  write_out(typed.json ? json_text(conform::report_json(report)) : conform::totals_text(report));
  if (report.count(conform::Verdict::differs) > 0) return ExitStatus::violated;
  const bool all = !report.interrupted && report.count(conform::Verdict::not_run) == 0;
  return all ? ExitStatus::as_expected : ExitStatus::inconclusive;
}

void declare(CLI::App& verb, ConformOptions& options) {
  verb.add_option("TRANSCRIPT", options.paths, "Transcript files or directories");
  CLI::Option* const live =
      verb.add_option("--live", options.live,
                      "Run this server binary on loopback ports and compare with its replies "
                      "instead of the recorded ones")
          ->type_name("BINARY");
  CLI::Option* const random =
      verb.add_option("--random", options.random, "Also run N random transcripts")
          ->type_name("N")
          ->transform(count_from(1, 1'000'000))
          ->needs(live);
  verb.add_option("--steps", options.steps, "Steps per random transcript (default: 30)")
      ->type_name("N")
      ->transform(count_from(1, 10'000));
  verb.add_option("--seed", options.seed,
                  "Seed for latencies and timers, or the first seed for --random (default: 1)")
      ->type_name("N")
      ->transform(count_from(0));
  verb.add_option("--jobs", options.jobs,
                  "Transcripts to run in parallel, 1 to 64 (default: 1, or 4 with --live)")
      ->type_name("N")
      ->transform(count_from(1, 64));
  verb.add_option("--save", options.save,
                  "Save random transcripts that differ, with the servers' replies, in DIR")
      ->type_name("DIR")
      ->needs(random);
  add_dialect(verb, options.dialect);
  add_json(verb, options.json);
}

}  // namespace

void add_conform(Program& program) {
  program.add({.name = "conform",
               .group = kDevelopers,
               .question = "Compare the model with transcripts or live servers",
               .examples = "  slotlab conform tests/data/transcripts\n"
                           "  slotlab conform --live redis-server --random 8"},
              declare, conform);
}

}  // namespace slotlab::cli
