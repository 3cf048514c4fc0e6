#include "tools/analysis/compare/conform.h"

#include <algorithm>
#include <filesystem>
#include <mutex>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "sim/base/text.h"
#include "sim/os/clock.h"
#include "sim/parallel/batch.h"
#include "tools/cluster/model/simulated_cluster.h"
#include "tools/cluster/process/process_cluster.h"

namespace slotlab::compare {
namespace {

namespace fs = std::filesystem;

constexpr const char* kUnknownCommand = "ERR unknown command";

protocol::Dialect select_dialect(const Transcript& transcript, const std::string& server,
                                 const ConformOptions& options) {
  const std::string name = options.dialect.value_or(make_dialect_name(server));
  const auto dialect = protocol::find_dialect(name);
  if (dialect) return *dialect;
  const std::string known = fmt::format("{}", fmt::join(protocol::dialect_names(), ", "));
  if (options.dialect) {
    throw InputError(fmt::format("unknown dialect '{}'; expected one of: {}", name, known));
  }
  throw InputError(fmt::format("{}: no dialect matches server '{}'; select one of: {}",
                               transcript.file, server, known));
}

// Returns the commands that the server implements and the model does not, sorted.
std::vector<std::string> find_unknown_commands(const std::vector<Difference>& differences) {
  std::set<std::string> unknown;
  const auto is_unknown = [](const Json& reply) {
    const Json text = reply.is_object() ? reply.value("value", Json()) : Json();
    return text.is_string() && text.get<std::string>().starts_with(kUnknownCommand);
  };
  for (const Difference& difference : differences) {
    if (difference.script.contains("cmd") && is_unknown(difference.got) &&
        !is_unknown(difference.expected)) {
      unknown.insert(to_upper(difference.script["cmd"][0].get<std::string>()));
    }
  }
  return {unknown.begin(), unknown.end()};
}

// Returns the reference results: from the binary if there is one, otherwise from the transcript.
RunOutput compute_expected_output(const Transcript& transcript, const ConformOptions& options) {
  if (!options.server) return get_recorded_output(transcript);
  return run_steps(transcript,
                   *start_servers(transcript, *options.server,
                                  {.seed = options.seed, .interrupt = options.interrupt}));
}

std::size_t count_comparisons(const Transcript& transcript, const RunOutput& output) {
  std::size_t count = output.final_views.size();
  for (std::size_t i = 0; i < output.steps.size(); ++i) {
    const Step& step = transcript.steps[i];
    if (const auto* view_step = std::get_if<ViewStep>(&step.action))
      count += view_step->nodes.size();
    if (std::holds_alternative<CommandStep>(step.action)) ++count;
  }
  return count;
}

}  // namespace

std::size_t ConformReport::count(Verdict verdict) const {
  return static_cast<std::size_t>(
      std::count_if(outcomes.begin(), outcomes.end(),
                    [&](const Outcome& outcome) { return outcome.verdict == verdict; }));
}

Status ConformReport::status() const {
  if (count(Verdict::differs) > 0) return Status::failed;
  return interrupted || count(Verdict::not_run) > 0 ? Status::inconclusive : Status::passed;
}

Outcome check_transcript(const Transcript& transcript, const ConformOptions& options) {
  const std::string server = options.server ? options.server->description() : transcript.server;
  const protocol::Dialect dialect = select_dialect(transcript, server, options);
  Outcome outcome{.file = transcript.file,
                  .name = transcript.name,
                  .server = server,
                  .dialect = dialect.name,
                  .steps = transcript.steps.size(),
                  .differences = {},
                  .unknown_commands = {}};
  const RunOutput expected = compute_expected_output(transcript, options);
  cluster::SimulatedCluster cluster(
      transcript.cluster,
      {.dialect = dialect.name, .seed = options.seed, .slots = find_referenced_slots(transcript)});
  const RunOutput got = run_steps(transcript, cluster);
  outcome.differences = find_differences(transcript, expected, got);
  outcome.compared =
      std::min(count_comparisons(transcript, expected), count_comparisons(transcript, got));
  outcome.wait_error = expected.wait_error;
  if (outcome.wait_error) outcome.verdict = Verdict::not_run;
  if (!outcome.differences.empty()) outcome.verdict = Verdict::differs;
  outcome.unknown_commands = find_unknown_commands(outcome.differences);
  // An unimplemented command may cause later differences, but not earlier ones.
  if (!outcome.differences.empty() &&
      !find_unknown_commands({outcome.differences.front()}).empty()) {
    outcome.verdict = Verdict::not_run;
  }
  return outcome;
}

std::vector<std::string> find_transcript_files(const std::vector<std::string>& paths) {
  std::vector<std::string> files;
  for (const std::string& path : paths) {
    std::error_code error;
    if (!fs::is_directory(path, error)) {
      if (!fs::exists(path, error))
        throw InputError(fmt::format("{}: no such file or directory", path));
      files.push_back(path);
      continue;
    }
    std::vector<std::string> found;
    for (const auto& entry : fs::recursive_directory_iterator(path, error)) {
      if (entry.path().extension() == ".json") found.push_back(entry.path().string());
    }
    if (error) throw InputError(fmt::format("{}: {}", path, error.message()));
    if (found.empty()) {
      throw InputError(fmt::format("{}: directory contains no transcripts (*.json)", path));
    }
    std::sort(found.begin(), found.end());
    files.insert(files.end(), found.begin(), found.end());
  }
  return files;
}

ConformReport conform(const ConformOptions& options,
                      const std::function<void(const Outcome&)>& on_outcome) {
  const std::vector<std::string> files = find_transcript_files(options.paths);
  std::vector<std::optional<Outcome>> outcomes(files.size());
  std::mutex mutex;          // guards outcomes, reported and report
  std::size_t reported = 0;  // number of outcomes passed to on_outcome
  ConformReport report;
  const auto run = [&](std::size_t i) {
    std::optional<Outcome> outcome;
    try {
      if (!options.interrupt || !*options.interrupt) {
        outcome = check_transcript(load_transcript(files[i]), options);
      }
    } catch (const os::Interrupted&) {
      outcome.reset();
    }
    const std::lock_guard guard(mutex);
    report.interrupted = report.interrupted || !outcome;
    outcomes[i] = std::move(outcome);
    for (; reported < outcomes.size() && outcomes[reported]; ++reported) {
      if (on_outcome) on_outcome(*outcomes[reported]);
    }
  };
  sim::for_each_task({.threads = options.jobs, .is_pinned = true}, files.size(), run);
  for (std::optional<Outcome>& outcome : outcomes) {
    if (outcome) report.outcomes.push_back(std::move(*outcome));
  }
  return report;
}

}  // namespace slotlab::compare
