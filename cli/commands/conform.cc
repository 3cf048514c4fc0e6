// `slotlab conform`: virtual nodes held to what real servers did, or do now. The comparison is in
// models/analysis/conformance/; here it is shown as it goes, and ends with a status that a script can use.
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
  std::vector<std::string> paths;      // transcripts, and folders of them
  std::optional<std::string> dialect;  // instead of that of the transcript's server
  std::optional<std::string> live;     // a server binary
  std::uint64_t seed = 1;              // of virtual time; the first of the drawn ones
  std::uint64_t random = 0;            // transcripts drawn from seeds; need live
  std::uint64_t steps = 30;            // of each drawn one
  std::optional<unsigned> jobs;        // transcripts at a time; none: 1, of live servers 4
  std::optional<std::string> save;     // folder for the servers' answers to drawn ones that differ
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

// The servers' answers to a drawn transcript that virtual nodes answer differently: a transcript
// that shows the difference for as long as it is there, and keeps it from coming back afterwards.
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
    throw InputError(fmt::format("--save: there is no folder '{}'", path));
  }
}

ExitStatus conform(const ConformOptions& typed) {
  if (typed.random == 0 && typed.paths.empty()) {
    throw InputError("conform: expected a TRANSCRIPT, a folder of them, or --random N");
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
  verb.add_option("TRANSCRIPT", options.paths, "recorded transcripts, and folders of them");
  CLI::Option* const live =
      verb.add_option("--live", options.live,
                      "compare with this server binary, started on loopback ports, instead of "
                      "with what was recorded")
          ->type_name("BINARY");
  CLI::Option* const random =
      verb.add_option("--random", options.random, "besides, N transcripts drawn from seeds")
          ->type_name("N")
          ->transform(count_from(1, 1'000'000))
          ->needs(live);
  verb.add_option("--steps", options.steps, "steps of a drawn transcript (default: 30)")
      ->type_name("N")
      ->transform(count_from(1, 10'000));
  verb.add_option("--seed", options.seed,
                  "of latencies and timers, and the first of drawn transcripts (default: 1)")
      ->type_name("N")
      ->transform(count_from(0));
  verb.add_option("--jobs", options.jobs,
                  "transcripts at a time, 1 to 64 (default: 1, with --live 4)")
      ->type_name("N")
      ->transform(count_from(1, 64));
  verb.add_option("--save", options.save,
                  "save drawn transcripts that differ, with the servers' answers, to this folder")
      ->type_name("FOLDER")
      ->needs(random);
  add_dialect(verb, options.dialect);
  add_json(verb, options.json);
}

}  // namespace

void add_conform(Program& program) {
  program.add({.name = "conform",
               .group = kDevelopers,
               .question = "do virtual nodes answer as real servers do?",
               .examples = "  slotlab conform tests/data/transcripts\n"
                           "  slotlab conform --live redis-server --random 8"},
              declare, conform);
}

}  // namespace slotlab::cli
