#include "models/analysis/conformance/conform.h"

#include <algorithm>
#include <filesystem>
#include <mutex>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "models/analysis/conformance/random_script.h"
#include "models/analysis/conformance/live_target.h"
#include "models/analysis/conformance/simulated_target.h"
#include "sim/base/text.h"
#include "sim/search/worker_pool.h"

namespace slotlab::conform {
namespace {

namespace fs = std::filesystem;

constexpr const char* kUnknownCommand = "ERR unknown command";

protocol::Dialect dialect_for(const Transcript& transcript, const std::string& server,
                              const ConformOptions& options) {
  const std::string name = options.dialect.value_or(dialect_of_server(server));
  const auto dialect = protocol::dialect_named(name);
  if (dialect) return *dialect;
  const std::string known = fmt::format("{}", fmt::join(protocol::dialect_names(), ", "));
  if (options.dialect) {
    throw InputError(fmt::format("--dialect: unknown dialect '{}'; expected one of: {}", name, known));
  }
  throw InputError(
      fmt::format("{}: no dialect matches server '{}'; choose one with --dialect: {}",
                  transcript.file, server, known));
}

// Returns the commands that the server implements and the model does not, sorted.
std::vector<std::string> unknown_commands(const std::vector<Difference>& differences) {
  std::set<std::string> unknown;
  const auto is_unknown = [](const Json& reply) {
    const Json text = reply.is_object() ? reply.value("value", Json()) : Json();
    return text.is_string() && text.get<std::string>().starts_with(kUnknownCommand);
  };
  for (const Difference& difference : differences) {
    if (is_unknown(difference.got) && !is_unknown(difference.expected)) {
      unknown.insert(upper(difference.script["cmd"][0].get<std::string>()));
    }
  }
  return {unknown.begin(), unknown.end()};
}

// Returns the reference results: from live servers if requested, otherwise from the transcript.
Recording expected_from(const Transcript& transcript, const std::string& dialect,
                        const ConformOptions& options) {
  if (!options.live) return expected_of(transcript);
  RealTarget cluster(transcript, *options.live, dialect, options.interrupt);
  return run_steps(transcript, cluster);
}

std::size_t compared_in(const Transcript& transcript, const Recording& recording) {
  std::size_t count = recording.final_views.size();
  for (std::size_t i = 0; i < recording.steps.size(); ++i) {
    const Step& step = transcript.steps[i];
    if (const auto* look = std::get_if<LookStep>(&step.what)) count += look->nodes.size();
    if (std::holds_alternative<CommandStep>(step.what)) ++count;
  }
  return count;
}

// Formats the transcript with the replies and views of `output`. Returns "" for an incomplete run.
std::string recorded_text(const Transcript& transcript, const std::string& server,
                          const Recording& recording) {
  if (recording.stuck || recording.steps.size() != transcript.steps.size()) return {};
  Json script = transcript.json;
  script["server"] = server;
  for (std::size_t i = 0; i < transcript.steps.size(); ++i) {
    Json& step = script["steps"][i];
    if (step.contains("reply")) step["reply"] = recording.steps[i];
    if (step.contains("saw")) step["saw"] = recording.steps[i];
  }
  script["final"] = recording.final_views;
  return script_text(script);
}

// A transcript that is loaded or generated on demand.
struct Source {
  std::string file;
  std::optional<ScriptOptions> drawn;

  Transcript transcript() const {
    return drawn ? parse_transcript(script_text(random_script(*drawn)), file)
                 : load_transcript(file);
  }
};

std::vector<Source> sources_of(const ConformOptions& options) {
  std::vector<Source> sources;
  for (const std::string& file : transcript_files(options.paths)) sources.push_back({file, {}});
  if (!options.random) return sources;
  for (std::size_t i = 0; i < options.random->count; ++i) {
    const std::uint64_t seed = options.random->first_seed + i;
    sources.push_back({fmt::format("seed {}", seed),
                       ScriptOptions{.seed = seed, .steps = options.random->steps}});
  }
  return sources;
}

}  // namespace

std::size_t ConformReport::count(Verdict verdict) const {
  return static_cast<std::size_t>(
      std::count_if(outcomes.begin(), outcomes.end(),
                    [&](const Outcome& outcome) { return outcome.verdict == verdict; }));
}

Outcome conform_one(const Transcript& transcript, const ConformOptions& options) {
  const std::string server =
      options.live ? live::version_of(*options.live).text : transcript.server;
  const protocol::Dialect dialect = dialect_for(transcript, server, options);
  Outcome outcome{.file = transcript.file,
                  .name = transcript.name,
                  .server = server,
                  .dialect = dialect.name,
                  .steps = transcript.steps.size(),
                  .differences = {},
                  .unknown_commands = {},
                  .recorded = {}};
  for (outcome.takes = 1;; ++outcome.takes) {
    const bool last = !options.live || outcome.takes >= options.takes;
    try {
      const Recording expected = expected_from(transcript, dialect.name, options);
      VirtualTarget cluster(transcript, dialect.name, options.seed);
      const Recording got = run_steps(transcript, cluster);
      outcome.differences = differences(transcript, expected, got);
      outcome.compared = std::min(compared_in(transcript, expected), compared_in(transcript, got));
      outcome.stuck = expected.stuck;
      if (options.live) outcome.recorded = recorded_text(transcript, server, expected);
      if (outcome.differences.empty() || last) break;
    } catch (const ServersStalled&) {
      if (last) throw;
    }
  }
  if (outcome.stuck) outcome.verdict = Verdict::not_run;
  if (!outcome.differences.empty()) outcome.verdict = Verdict::differs;
  outcome.unknown_commands = unknown_commands(outcome.differences);
  if (!outcome.unknown_commands.empty()) outcome.verdict = Verdict::not_run;
  return outcome;
}

std::vector<std::string> transcript_files(const std::vector<std::string>& paths) {
  std::vector<std::string> files;
  for (const std::string& path : paths) {
    std::error_code error;
    if (!fs::is_directory(path, error)) {
      if (!fs::exists(path, error)) throw InputError(fmt::format("{}: no such file or directory", path));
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
                      const std::function<void(const Outcome&)>& done) {
  const std::vector<Source> sources = sources_of(options);
  std::vector<std::optional<Outcome>> outcomes(sources.size());
  std::mutex lock;  // guards outcomes, reported and report
  std::size_t shown = 0;  // number of outcomes passed to on_outcome
  ConformReport report;
  const auto run = [&](std::size_t i) {
    std::optional<Outcome> outcome;
    try {
      if (!options.interrupt || !*options.interrupt) {
        outcome = conform_one(sources[i].transcript(), options);
      }
    } catch (const live::Interrupted&) {
      outcome.reset();
    }
    const std::lock_guard hold(lock);
    report.interrupted = report.interrupted || !outcome;
    outcomes[i] = std::move(outcome);
    for (; shown < outcomes.size() && outcomes[shown]; ++shown) {
      if (done) done(*outcomes[shown]);
    }
  };
  sim::WorkerPool(options.jobs).run(sources.size(), run);
  for (std::optional<Outcome>& outcome : outcomes) {
    if (outcome) report.outcomes.push_back(std::move(*outcome));
  }
  return report;
}

}  // namespace slotlab::conform
