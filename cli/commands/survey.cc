// `slotlab survey`: fuzzes combinations of routine cluster operations and reports the violations,
// grouped by cause. The search is in models/analysis/fuzz/.
#include "models/analysis/fuzz/scenario_fuzzer.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <ranges>

#include "cli/commands/command.h"
#include "cli/commands/options.h"
#include "cli/interrupt.h"
#include "cli/report/assumptions.h"
#include "cli/report/colour.h"
#include "cli/report/json_report.h"
#include "cli/report/output.h"
#include "cli/report/wrap.h"
#include "models/analysis/check/make_trace.h"
#include "models/analysis/check/scenario_files.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"

namespace slotlab::cli {
namespace {

struct SurveyCommandOptions {
  ScenarioFuzzOptions fuzz;
  std::optional<std::string> dialect;
  std::vector<std::string> known;  // Scenario files and directories.
  std::optional<std::string> out;  // Output directory.
  bool json = false;
};

std::string format_cause_name(std::size_t number) { return fmt::format("cause-{}", number); }

// Writes cause-N.yaml, a scenario that expects the violation, and cause-N.trace, its
// counterexample.
void write_cause(const SurveyCommandOptions& options, const FailureGroup& cause,
                 std::size_t number) {
  const std::string path = fmt::format("{}/{}", *options.out, format_cause_name(number));
  const std::string& dialect = options.fuzz.dialect;
  const FailureSignature& signature = cause.signature;
  write_file("--out", path + ".yaml",
             format_generated_scenario(cause.generated, dialect, signature.property));
  const CheckTarget target =
      parse_target(path + ".yaml", format_generated_scenario(cause.generated, dialect),
                   std::nullopt, SearchKind::exact);
  sim::Trace trace = make_trace(target, "replay", signature.timeline);
  trace.property = signature.property;
  sim::write_trace(trace, path + ".trace");
}

// Counts the failing scenarios for each combination of procedure kinds.
std::map<std::string, std::uint64_t> count_combinations(const FailureGroup& cause) {
  std::map<std::string, std::uint64_t> combinations;
  for (const auto& [seed, kinds] : cause.occurrences) ++combinations[kinds];
  return combinations;
}

// Formats the most frequent combinations with their counts.
std::vector<std::string> format_top_combinations(const FailureGroup& cause) {
  constexpr std::size_t kMaxShown = 8;
  const auto counts = count_combinations(cause);
  std::vector<std::pair<std::string, std::uint64_t>> combinations(counts.begin(), counts.end());
  std::ranges::stable_sort(combinations, std::ranges::greater(),
                           &std::pair<std::string, std::uint64_t>::second);
  std::vector<std::string> parts;
  for (const auto& [combination, count] : combinations | std::views::take(kMaxShown)) {
    parts.push_back(fmt::format("{} ({})", combination, count));
  }
  if (combinations.size() > kMaxShown)
    parts.push_back(fmt::format("{} more", combinations.size() - kMaxShown));
  return parts;
}

std::string format_survey_command(const SurveyCommandOptions& options, const FailureGroup& cause) {
  const ScenarioFuzzOptions& fuzz = options.fuzz;
  return fmt::format(
      "slotlab survey --dialect {} --seed {} --count 1 --runs {} --steps {} --out DIR",
      fuzz.dialect, cause.seed, fuzz.runs, fuzz.max_events);
}

std::string format_failure_group(const SurveyCommandOptions& options, const FailureGroup& cause,
                                 std::size_t number) {
  const FailureSignature& signature = cause.signature;
  std::string text = fmt::format(
      "{}  '{}' is violated {}, in {}\n", red(fmt::format("Cause {}", number)), signature.property,
      signature.cost.faults == 0 ? "without faults"
                                 : "with a fault (" + cause.generated.fault + ")",
      format_count(cause.occurrences.size(), "scenario"));
  text += wrap_text("  Example:    ", describe_procedures(cause.generated));
  text += wrap_list("  Signature:  ", {signature.reasons.begin(), signature.reasons.end()});
  text += wrap_list("  Operations: ", format_top_combinations(cause));
  text += options.out ? fmt::format("  Replay:     slotlab show {}\n",
                                    shell_quote(fmt::format("{}/{}.trace", *options.out,
                                                            format_cause_name(number))))
                      : wrap_text("  Reproduce:  ", format_survey_command(options, cause));
  return text + "\n";
}

// The assumptions that all generated scenarios share; their epochs and nodes vary.
std::vector<scenario::Assumption> list_fuzz_assumptions(const ScenarioFuzzOptions& options) {
  const GeneratedScenario sample{.procedures = {{.from = "A", .to = "B"}}, .fault = {}};
  auto list = parse_target("survey", format_generated_scenario(sample, options.dialect),
                           std::nullopt, SearchKind::exact)
                  .assumptions;
  std::erase_if(list, [](const auto& assumption) { return assumption.name == "initial-order"; });
  list.push_back(
      {"sampled", fmt::format("sampled runs (not exhaustive) of at most {} and one fault",
                              format_count(options.max_events, "random event"))});
  return list;
}

std::string format_survey_report(const SurveyCommandOptions& options,
                                 const ScenarioFuzzResult& result) {
  std::string text =
      fmt::format("Random combinations of cluster operations, {}\n\n", options.fuzz.dialect);
  std::string known;
  std::size_t number = 0;
  for (const FailureGroup& cause : result.causes) {
    if (cause.known_file.empty()) {
      text += format_failure_group(options, cause, ++number);
    } else {
      known += fmt::format("Known:      {}, in {}\n", cause.known_file,
                           format_count(cause.occurrences.size(), "scenario"));
    }
  }
  if (number == 0) {
    text += fmt::format("{}no {}violation in {} ({} injected)\n\n",
                        result.stopped_by == "scenarios" ? "" : yellow("INCONCLUSIVE") + ": ",
                        known.empty() ? "" : "new ", format_count(result.runs, "run"),
                        format_count(result.faults, "fault"));
  }
  text += known;
  text += fmt::format(
      "Explored:   {}, {} with violations; {}, {}{}\n",
      format_count(result.scenario_count, "scenario"), format_number(result.failing_scenarios),
      format_count(result.runs, "run"), format_count(result.events, "event"),
      result.stopped_by == "scenarios" ? "" : "; stopped early: " + result.stopped_by);
  return text + format_assumptions(list_fuzz_assumptions(options.fuzz));
}

Json survey_to_json(const SurveyCommandOptions& options, const ScenarioFuzzResult& result) {
  Json json{{"format", "slotlab-survey/2"},
            {"dialect", options.fuzz.dialect},
            {"seed", options.fuzz.seed},
            {"scenarios", result.scenario_count},
            {"failing_scenarios", result.failing_scenarios},
            {"runs", result.runs},
            {"events", result.events},
            {"stopped_by", result.stopped_by},
            {"causes", Json::array()}};
  json["faults_injected"] = result.faults;
  json["assumptions"] = assumptions_to_json(list_fuzz_assumptions(options.fuzz));
  for (const FailureGroup& cause : result.causes) {
    json["causes"].push_back(
        {{"known", cause.known_file.empty() ? Json() : Json(cause.known_file)},
         {"property", cause.signature.property},
         {"reasons", cause.signature.reasons},
         {"faults", cause.signature.cost.faults},
         {"example", describe_procedures(cause.generated)},
         {"scenarios", cause.occurrences.size()},
         {"combinations", count_combinations(cause)},
         {"seed", cause.seed},
         {"scenario", format_generated_scenario(cause.generated, options.fuzz.dialect,
                                                cause.signature.property)},
         {"events", timeline_to_json(cause.signature.timeline)}});
  }
  return json;
}

void create_output_directory(const std::string& directory) {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) {
    throw InputError(fmt::format("--out: cannot create '{}': {}; expected a writable directory",
                                 directory, error.message()));
  }
}

ExitStatus run_survey(const SurveyCommandOptions& parsed_options) {
  SurveyCommandOptions options = parsed_options;
  options.fuzz.budget.interrupt = &Interrupt::flag();
  options.fuzz.dialect = options.dialect.value_or(options.fuzz.dialect);
  require_dialect(options.fuzz.dialect);
  if (!options.known.empty()) options.fuzz.known_files = find_scenario_files(options.known);
  if (options.out) create_output_directory(*options.out);
  ScenarioFuzzResult result;
  {
    const Interrupt interrupt;
    ProgressLine progress_line(true);
    result = fuzz_scenarios(options.fuzz, progress_line);
  }
  std::size_t number = 0;
  for (const FailureGroup& cause : result.causes) {
    if (!cause.known_file.empty()) continue;
    ++number;
    if (options.out) write_cause(options, cause, number);
  }
  write_out(options.json ? format_json(survey_to_json(options, result))
                         : format_survey_report(options, result));
  if (number > 0) return ExitStatus::failure;
  return result.stopped_by == "scenarios" ? ExitStatus::success : ExitStatus::inconclusive;
}

void declare_survey_options(CLI::App& command, SurveyCommandOptions& options) {
  ScenarioFuzzOptions& fuzz = options.fuzz;
  add_dialect(command, options.dialect);
  command.get_option("--dialect")->description("Server version to model (default: redis-7.0)");
  command
      .add_option("--count", fuzz.scenario_count, "Number of scenarios to generate (default: 300)")
      ->type_name("N")
      ->transform(count_validator(1, 1'000'000'000));
  command.add_option("--seed", fuzz.seed, "Seed of the first generated scenario (default: 1)")
      ->type_name("N")
      ->transform(count_validator(0));
  command
      .add_option("--runs", fuzz.runs,
                  "Runs per scenario, repeated with a fault if all pass (default: 64)")
      ->type_name("N")
      ->transform(count_validator(1, 1'000'000'000));
  command.add_option("--steps", fuzz.max_events, "Maximum events per run (default: 200)")
      ->type_name("N")
      ->transform(count_validator(1, 1'000'000));
  command
      .add_option("--known", options.known,
                  "Scenario files or directories of known violations; matches are only counted")
      ->type_name("PATH");
  command.add_option("--out", options.out, "Write a scenario and a trace for each cause to DIR")
      ->type_name("DIR");
  add_json(command, options.json);
  add_threads(command, fuzz.threads);
  add_time(command, fuzz.budget);
}

}  // namespace

void add_survey(Program& program) {
  program.add({.name = "survey",
               .group = kAnalysisGroup,
               .description = "Search random combinations of cluster operations for violations",
               .examples = "  slotlab survey --dialect redis-8 --out causes\n"
                           "  slotlab survey --known scenarios/findings --count 100000"},
              declare_survey_options, run_survey);
}

}  // namespace slotlab::cli
