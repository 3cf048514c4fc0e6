// `slotlab conform`: compares the model with transcripts or with server binaries. This file reports
// progress and selects the exit status; the comparisons are in tools/analysis/conformance/.
#include <fmt/format.h>

#include <filesystem>
#include <optional>

#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "tools/analysis/conformance/conform.h"
#include "tools/cli/commands/command.h"
#include "tools/cli/commands/options.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/report/conformance_report.h"
#include "tools/cli/report/json_report.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/progress.h"
#include "tools/cli/report/walk_report.h"

namespace slotlab::cli {
namespace {

struct ConformOptions {
  std::vector<std::string> paths;      // transcript files and directories
  std::vector<std::string> servers;    // binaries to simulate; at most one with `paths`
  std::optional<std::string> dialect;  // overrides the dialect of the server
  std::uint64_t seed = 1;              // simulation seed, or that of the first walk
  unsigned threads = 1;
  conformance::WalkOptions walks;  // only the counts
  std::optional<std::string> out_directory;
  bool json = false;
};

ExitStatus compare_transcripts(const ConformOptions& args) {
  if (args.servers.size() > 1) throw InputError("conform: transcripts take only one --server");
  std::optional<cluster::ServerBinary> server;
  if (!args.servers.empty()) server = cluster::validate_server(args.servers[0], &Interrupt::flag());
  std::optional<ProgressLine> progress(!args.json);
  std::size_t completed = 0;
  const conformance::ConformOptions options{.paths = args.paths,
                                            .dialect = args.dialect,
                                            .server = server,
                                            .seed = args.seed,
                                            .jobs = args.threads,
                                            .interrupt = &Interrupt::flag()};
  const conformance::ConformReport report =
      conformance::conform(options, [&](const conformance::Outcome& outcome) {
        ++completed;
        if (args.json) return;
        progress->show_text(
            fmt::format("{}: {}", format_count(completed, "transcript"), outcome.file));
        if (outcome.verdict != conformance::Verdict::passed) {
          write_out(format_transcript_outcome(outcome));
        }
      });
  progress.reset();
  write_out(args.json ? format_json(conformance_to_json(report))
                      : format_conformance_totals(report));
  return to_exit_status(report.status());
}

void require_out_directory(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) {
    throw InputError(fmt::format("--out: '{}' is not a directory; create it first", path));
  }
  require_writable("--out", (std::filesystem::path(path) / "walk.trace").string());
}

// `number` distinguishes the files of several binaries, which may have the same version.
void save_mismatches(const std::string& directory, std::size_t number, ServerConformance& server) {
  for (const conformance::Mismatch& mismatch : server.walks.mismatches) {
    const std::string name = fmt::format("server{}-seed{}.trace", number, mismatch.seed);
    server.traces.push_back((std::filesystem::path(directory) / name).string());
    write_file("--out", server.traces.back(), sim::format_trace(mismatch.trace));
  }
}

void test_server(const ConformOptions& args, ServerConformance& server) {
  ProgressLine progress(!args.json);
  const std::string prefix = server.binary.description() + ": ";
  if (!args.dialect) {
    progress.show_text(prefix + "measuring its rules");
    server.measured = conformance::measure_dialect(server.binary, &Interrupt::flag());
  }
  server.options = args.walks;
  server.options.dialect = args.dialect ? *args.dialect : server.measured->name;
  server.options.first_seed = args.seed;
  server.options.jobs = args.threads;
  server.options.interrupt = &Interrupt::flag();
  server.walks =
      conformance::replay_walks(server.binary, server.options, progress.make_context(prefix));
}

ExitStatus compare_servers(const ConformOptions& args) {
  if (args.dialect) require_dialect(*args.dialect);
  if (args.dialect && args.walks.count == 0) {
    throw InputError("--walks 0 with --dialect compares nothing; omit one of them");
  }
  if (args.out_directory) require_out_directory(*args.out_directory);
  std::vector<ServerConformance> servers;
  for (const std::string& program : args.servers) {
    servers.push_back({program, cluster::validate_server(program, &Interrupt::flag())});
  }
  Status status = Status::passed;
  for (std::size_t i = 0; i < servers.size(); ++i) {
    ServerConformance& server = servers[i];
    test_server(args, server);
    if (args.out_directory) save_mismatches(*args.out_directory, i + 1, server);
    if (status == Status::failed) continue;
    if (server.measured && server.measured->count(conformance::RuleEvidence::undecided) > 0) {
      status = Status::inconclusive;
    }
    if (server.walks.status() != Status::passed) status = server.walks.status();
  }
  write_out(args.json ? format_json(server_conformance_to_json(servers))
                      : format_server_conformance(servers));
  return to_exit_status(status);
}

ExitStatus conform(const ConformOptions& args) {
  if (args.servers.empty() && args.paths.empty()) {
    throw InputError("conform: expected a transcript file, a directory or --server PATH");
  }
  const Interrupt interrupt;
  return args.paths.empty() ? compare_servers(args) : compare_transcripts(args);
}

void declare_walks(CLI::App& command, ConformOptions& options, CLI::Option* server,
                   CLI::Option* paths) {
  const auto add_count = [&](const char* flag, std::size_t& value, std::uint64_t low,
                             std::uint64_t high, const char* help) {
    command.add_option(flag, value, fmt::format("{} (default: {})", help, value))
        ->type_name("N")
        ->transform(count_validator(low, high))
        ->needs(server)
        ->excludes(paths);
  };
  add_count("--walks", options.walks.count, 0, 1'000'000, "Random walks per binary");
  add_count("--events", options.walks.events, 1, 10'000, "Events per walk");
  add_count("--shrink", options.walks.shrink_replays, 0, 1'000'000,
            "Replays to spend on shrinking each mismatch");
  command.add_option("--out", options.out_directory, "Save a trace of each mismatch in DIR")
      ->type_name("DIR")
      ->needs(server)
      ->excludes(paths);
}

void declare(CLI::App& command, ConformOptions& options) {
  CLI::Option* const paths =
      command.add_option("TRANSCRIPT", options.paths, "Transcript files or directories");
  CLI::Option* const server =
      command
          .add_option("--server", options.servers,
                      "Measure the rules of this binary and replay random walks of the model on "
                      "it; repeat to show which rules differ between binaries. With transcripts, "
                      "compare the model with its replies instead of the recorded ones")
          ->type_name("PATH")
          ->allow_extra_args(false);
  declare_walks(command, options, server, paths);
  command
      .add_option("--seed", options.seed,
                  "Seed of the first walk, or of a transcript's latencies and timers (default: 1)")
      ->type_name("N")
      ->transform(count_validator(0));
  command
      .add_option("--threads", options.threads,
                  "Walks or transcripts to run in parallel, 1 to 64 (default: 1)")
      ->type_name("N")
      ->transform(count_validator(1, 64));
  add_dialect(command, options.dialect);
  command.get_option("--dialect")
      ->description("Server version to model (default: as measured, or from the transcript)");
  add_json(command, options.json);
}

}  // namespace

void add_conform(Program& program) {
  program.add({.name = "conform",
               .group = kDevelopmentGroup,
               .description = "Compare the model with transcripts or server binaries",
               .examples = "  slotlab conform tests/data/transcripts\n"
                           "  slotlab conform --server redis-server --walks 20"},
              declare, conform);
}

}  // namespace slotlab::cli
