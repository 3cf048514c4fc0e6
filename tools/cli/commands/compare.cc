// `slotlab compare`: compares two sides, each a server binary, a dialect of the model or recorded
// transcripts. The comparison is in tools/servers/compare/.
#include "tools/servers/compare/compare.h"

#include <fmt/format.h>

#include <filesystem>
#include <optional>

#include "sim/base/input_error.h"
#include "sim/base/ranges.h"
#include "tools/check/target/target.h"
#include "tools/cli/commands/report/compare_report.h"
#include "tools/cli/commands/server_option.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/options.h"
#include "tools/cli/report/progress.h"
#include "tools/cli/report/shell_quote.h"

namespace slotlab::cli {
namespace {

// A side with this name is the model, with the version rules that are measured on the other side.
constexpr const char* kMeasuredModel = "model";

struct CompareArguments {
  std::vector<std::string> paths;  // the new side; only transcripts may have several
  std::optional<std::string> against;
  std::optional<std::string> own_runs;  // a file
  std::vector<std::string> accepted;    // the names of differences that do not fail
  compare::CompareOptions options;      // run_compare() adds the sides and `accepted`
  ReportOptions report;
  bool debugs = false;
  bool verbose = false;
};

compare::Side load_recordings(const std::vector<std::string>& paths) {
  const std::vector<std::string> files = compare::find_transcript_files(paths);
  return {.recordings = map_to_vector(files, compare::load_transcript)};
}

bool names_transcripts(const std::string& path) {
  std::error_code error;
  return path.ends_with(".json") || std::filesystem::is_directory(path, error);
}

// Interprets an argument as "model", a dialect, transcripts or a binary, in this order.
compare::Side load_side(const std::string& name) {
  std::error_code error;
  const bool is_model = name == kMeasuredModel || protocol::find_dialect(name);
  if (is_model && std::filesystem::is_regular_file(name, error)) {
    throw InputError(
        fmt::format("compare: {0} is both a model and a file; for the file, use ./{0}", name));
  }
  if (name == kMeasuredModel) return {};  // A default Side is the model without a dialect.
  if (protocol::find_dialect(name)) return {.dialect = name};
  if (names_transcripts(name)) return load_recordings({name});
  const std::size_t dash = name.find('-');
  const bool has_version = dash != name.npos && name.find_first_of("0123456789") == dash + 1;
  const bool is_file = contains(name, '/') || std::filesystem::exists(name, error);
  if (has_version && !is_file) require_dialect(name);  // Reports a misspelled dialect as such.
  return {.binary = cluster::identify_server(name)};
}

bool names_binary_or_dialect(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  if (!exists(status)) return protocol::find_dialect(path).has_value();
  return !names_transcripts(path) &&
         (status.permissions() & fs::perms::owner_exec) != fs::perms::none;
}

// A binary or a dialect must be the only path, and needs --against. Transcripts have neither limit.
compare::Side load_new_side(const CompareArguments& args) {
  if (args.against && args.paths.size() == 1) return load_side(args.paths[0]);
  const std::string* other = find_first_if(args.paths, names_binary_or_dialect);
  if (other == nullptr) return load_recordings(args.paths);
  if (args.against)
    throw InputError("compare: expected one server binary or dialect before --against");
  throw InputError(
      fmt::format("compare: {} is not a transcript; add --against OLD", quote_input(*other)));
}

CompareInvocation describe_invocation(const CompareArguments& args) {
  std::string command = "slotlab compare";
  for (const std::string& path : args.paths) command += " " + quote_path(path);
  if (args.against) command += " --against " + quote_path(*args.against);
  if (args.own_runs) command += " --run " + quote_path(*args.own_runs);
  if (args.options.seed != 1) command += fmt::format(" --seed {}", args.options.seed);
  const std::string new_name = args.paths[0] + (args.paths.size() > 1 ? " and others" : "");
  return {new_name, args.against.value_or(kMeasuredModel), command, args.accepted, args.verbose};
}

void validate_sides(const compare::CompareOptions& options) {
  const compare::Side &old_side = options.old_side, &new_side = options.new_side;
  const bool lacks_dialect = old_side.dialect.empty() || new_side.dialect.empty();
  if (old_side.is_model() && new_side.is_model() && lacks_dialect) {
    throw InputError(
        "compare: 'model' has the rules of the other side, which must be a binary or transcripts");
  }
  if (old_side.is_recorded() && new_side.is_recorded()) {
    throw InputError("compare: only one side can be transcripts");
  }
  if (!options.own_runs.empty() && !(old_side.binary && new_side.binary)) {
    throw InputError("--run: both sides must be server binaries");
  }
  if (options.walks && (old_side.is_recorded() || new_side.is_recorded())) {
    throw InputError("--walks: transcripts have only their recorded runs; omit the option");
  }
}

ExitStatus run_compare(const CompareArguments& args) {
  if (args.paths.empty()) {
    throw InputError("compare: expected NEW --against OLD, or a transcript file or directory");
  }
  const Interrupt interrupt;
  args.report.check_files();
  compare::CompareOptions options = args.options;
  if (args.own_runs) options.own_runs = compare::load_own_runs(*args.own_runs);
  options.old_side = load_side(args.against.value_or(kMeasuredModel));
  options.new_side = load_new_side(args);
  options.accepted.insert(args.accepted.begin(), args.accepted.end());
  options.interrupt = &Interrupt::flag();
  validate_sides(options);
  if (args.debugs && !options.new_side.binary) {
    throw InputError("--debug: the new side must be a binary");
  }
  if (args.debugs) options.on_stop = wait_for_debugger;
  const compare::Comparison result = [&] {  // The progress line is erased when this returns.
    ProgressLine progress(/*enabled=*/!args.report.json && !args.debugs);
    return compare::compare_sides(options, progress.make_context());
  }();
  return write_report(make_compare_report(result, describe_invocation(args)), args.report);
}

void declare_compare_options(CLI::App& command, CompareArguments& args) {
  command.add_option("NEW", args.paths,
                     "The changed server binary, a dialect of the model, or transcript files and "
                     "directories");
  add_value(command, "--against", "OLD", args.against,
            "The binary before the change, a dialect, transcripts, or 'model' for the model "
            "with the rules of NEW (the default for transcripts)");
  add_repeatable(command, "--accept", "NAME", args.accepted,
                 "Allow a difference, damage or an incomplete run, by its name in the report")
      ->delimiter(',');
  command.add_flag("--fail-fast", args.options.stops_early,
                   "Stop at the first difference, unless any is accepted");
  add_value(command, "--run", "FILE", args.own_runs,
            "Add your own script or scenario to the runs, as the group 'own'");
  add_value(command, "--only", "RUN", args.options.only,
            "Execute one run, or one group: probe, directed, generated, timed, transcript, "
            "walk, damage, own, or a recorded server");
  command.add_flag("--verbose", args.verbose,
                   "List the differences and runs that are otherwise only counted");
  command.add_flag("--debug", args.debugs,
                   "Pause NEW before the first difference, and print the commands that attach gdb");
  add_count(command, "--walks", args.options.walks, {.min = 0, .max = 1'000'000},
            "Number of random walks (default: the 2 of 20 that cover most)");
  add_junit(command, args.report.junit);
  add_count(command, "--seed", args.options.seed, {.min = 0},
            "Seed of the first walk, and of latencies and timers (default: 1)");
  add_json(command, args.report.json);
  add_threads(command, args.options.threads)
      ->description("Runs to execute in parallel, 1 to 64 (default: one per CPU)")
      ->group(command.get_option("--against")->get_group());  // Not an expert option here.
}

}  // namespace

void add_compare(CommandRegistry& program) {
  program.add(
      {.name = "compare",
       .group = kRegressionGroup,
       .description = "Find what a server patch has changed, and whether it does more damage",
       .examples = "  slotlab compare src/valkey-server --against old/valkey-server\n"
                   "  slotlab compare redis-7.2.11 --against redis-7.2.4\n"
                   "  slotlab compare redis-server --against model\n"
                   "  slotlab compare scenarios/transcripts"},
      declare_compare_options, run_compare);
}

}  // namespace slotlab::cli
