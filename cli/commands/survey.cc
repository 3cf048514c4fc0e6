// `slotlab survey`: fuzzes combinations of routine cluster operations and reports the violations,
// grouped by cause. The search is in models/analysis/fuzz/.
#include "models/analysis/fuzz/scenario_fuzzer.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <ranges>

#include "cli/interrupt.h"
#include "cli/report/assumptions.h"
#include "cli/report/colour.h"
#include "cli/report/json_report.h"
#include "cli/report/output.h"
#include "sim/base/quantities.h"
#include "cli/report/wrap.h"
#include "models/analysis/check/make_trace.h"
#include "cli/commands/scenario_files.h"
#include "cli/commands/options.h"
#include "cli/commands/command.h"
#include "sim/base/input_error.h"

namespace slotlab::cli {
namespace {

struct SurveyVerbOptions {
  SurveyOptions survey;
  std::optional<std::string> dialect;
  std::vector<std::string> known;  // Scenario files and directories.
  std::optional<std::string> out;  // Output directory.
  bool json = false;
};

std::string name_of(std::size_t number) { return fmt::format("cause-{}", number); }

// Writes cause-N.yaml, a scenario that expects the violation, and cause-N.trace, its
// counterexample.
void write_cause(const SurveyVerbOptions& options, const SurveyedCause& cause, std::size_t number) {
  const std::string path = fmt::format("{}/{}", *options.out, name_of(number));
  const std::string& dialect = options.survey.dialect;
  const Harm& harm = cause.harm;
  write_file("--out", path + ".yaml", scenario_text(cause.situation, dialect, harm.property));
  const Subject subject = scenario_subject(path + ".yaml", scenario_text(cause.situation, dialect),
                                           std::nullopt, SearchKind::exact);
  sim::Trace trace = trace_of(subject, "replay", harm.timeline);
  trace.property = harm.property;
  sim::write_trace(trace, path + ".trace");
}

// Counts the failing scenarios for each combination of procedure kinds.
std::map<std::string, std::uint64_t> ways_of(const SurveyedCause& cause) {
  std::map<std::string, std::uint64_t> ways;
  for (const auto& [seed, kinds] : cause.led) ++ways[kinds];
  return ways;
}

// Formats the most frequent combinations with their counts.
std::vector<std::string> ways_told(const SurveyedCause& cause) {
  constexpr std::size_t kMost = 8;
  const auto all = ways_of(cause);
  std::vector<std::pair<std::string, std::uint64_t>> ways(all.begin(), all.end());
  std::ranges::stable_sort(ways, std::ranges::greater(),
                           &std::pair<std::string, std::uint64_t>::second);
  std::vector<std::string> told;
  for (const auto& [way, count] : ways | std::views::take(kMost)) {
    told.push_back(fmt::format("{} ({})", way, count));
  }
  if (ways.size() > kMost) told.push_back(fmt::format("{} more", ways.size() - kMost));
  return told;
}

std::string again(const SurveyVerbOptions& options, const SurveyedCause& cause) {
  const SurveyOptions& survey = options.survey;
  return fmt::format(
      "slotlab survey --dialect {} --seed {} --count 1 --runs {} --steps {} --out DIR",
      survey.dialect, cause.seed, survey.runs, survey.steps);
}

std::string cause_text(const SurveyVerbOptions& options, const SurveyedCause& cause,
                       std::size_t number) {
  const Harm& harm = cause.harm;
  std::string text = fmt::format(
      "{}  '{}' is violated {}, in {}\n", red(fmt::format("Cause {}", number)), harm.property,
      harm.cost.faults == 0 ? "without faults" : "with a fault (" + cause.situation.fault + ")",
      counted(cause.led.size(), "scenario"));
  text += wrapped("  Example:    ", told(cause.situation));
  text += wrapped_list("  Signature:  ", {harm.reasons.begin(), harm.reasons.end()});
  text += wrapped_list("  Operations: ", ways_told(cause));
  text += options.out
              ? fmt::format("  Replay:     slotlab show {}\n",
                            shell_word(fmt::format("{}/{}.trace", *options.out, name_of(number))))
              : wrapped("  Reproduce:  ", again(options, cause));
  return text + "\n";
}

// The assumptions that all generated scenarios share; their epochs and nodes vary.
std::vector<scenario::Assumption> list_assumptions(const SurveyOptions& options) {
  const Situation sample{.procedures = {{.from = "A", .to = "B"}}, .fault = {}};
  auto list = scenario_subject("survey", scenario_text(sample, options.dialect), std::nullopt,
                               SearchKind::exact)
                  .assumptions;
  std::erase_if(list, [](const auto& each) { return each.name == "initial-order"; });
  list.push_back(
      {"sampled", fmt::format("sampled runs (not exhaustive) of at most {} and one fault",
                              counted(options.steps, "random event"))});
  return list;
}

std::string text_of(const SurveyVerbOptions& options, const Survey& survey) {
  std::string text = fmt::format("Random combinations of cluster operations, {}\n\n", options.survey.dialect);
  std::string known;
  std::size_t number = 0;
  for (const SurveyedCause& cause : survey.causes) {
    if (cause.known.empty()) {
      text += cause_text(options, cause, ++number);
    } else {
      known +=
          fmt::format("Known:      {}, in {}\n", cause.known, counted(cause.led.size(), "scenario"));
    }
  }
  if (number == 0) {
    text += fmt::format("{}no {}violation in {} ({} injected)\n\n",
                        survey.stopped_by == "scenarios" ? "" : yellow("INCONCLUSIVE") + ": ",
                        known.empty() ? "" : "new ", counted(survey.runs, "run"),
                        counted(survey.faults, "fault"));
  }
  text += known;
  text += fmt::format("Explored:   {}, {} with violations; {}, {}{}\n",
                      counted(survey.situations, "scenario"), grouped(survey.harmful),
                      counted(survey.runs, "run"), counted(survey.events, "event"),
                      survey.stopped_by == "scenarios" ? "" : "; stopped early: " + survey.stopped_by);
  return text + format_assumptions(list_assumptions(options.survey));
}

Json json_of(const SurveyVerbOptions& options, const Survey& survey) {
  Json json{{"format", "slotlab-survey/2"}, {"dialect", options.survey.dialect},
            {"seed", options.survey.seed},  {"scenarios", survey.situations},
            {"failing_scenarios", survey.harmful},    {"runs", survey.runs},
            {"events", survey.events},      {"stopped_by", survey.stopped_by},
            {"causes", Json::array()}};
  json["faults_injected"] = survey.faults;
  json["assumptions"] = assumptions_to_json(list_assumptions(options.survey));
  for (const SurveyedCause& cause : survey.causes) {
    json["causes"].push_back(
        {{"known", cause.known.empty() ? Json() : Json(cause.known)},
         {"property", cause.harm.property},
         {"reasons", cause.harm.reasons},
         {"faults", cause.harm.cost.faults},
         {"example", told(cause.situation)},
         {"scenarios", cause.led.size()},
         {"combinations", ways_of(cause)},
         {"seed", cause.seed},
         {"scenario", scenario_text(cause.situation, options.survey.dialect, cause.harm.property)},
         {"events", timeline_json(cause.harm.timeline)}});
  }
  return json;
}

void make_folder(const std::string& folder) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (error) {
    throw InputError(fmt::format("--out: cannot create '{}': {}; expected a writable directory", folder, error.message()));
  }
}

ExitStatus run_survey(const SurveyVerbOptions& given) {
  SurveyVerbOptions options = given;
  options.survey.budget.interrupt = &Interrupt::flag();
  options.survey.dialect = options.dialect.value_or(options.survey.dialect);
  require_dialect(options.survey.dialect);
  if (!options.known.empty()) options.survey.known = scenario_files("survey", options.known);
  if (options.out) make_folder(*options.out);
  Survey found;
  {
    const Interrupt interrupt;
    ProgressLine line(true);
    found = survey(options.survey, line);
  }
  std::size_t number = 0;
  for (const SurveyedCause& cause : found.causes) {
    if (!cause.known.empty()) continue;
    ++number;
    if (options.out) write_cause(options, cause, number);
  }
  write_out(options.json ? json_text(json_of(options, found)) : text_of(options, found));
  if (number > 0) return ExitStatus::violated;
  return found.stopped_by == "scenarios" ? ExitStatus::as_expected : ExitStatus::inconclusive;
}

void declare(CLI::App& verb, SurveyVerbOptions& options) {
  SurveyOptions& survey = options.survey;
  add_dialect(verb, options.dialect);
  verb.get_option("--dialect")->description("Server version to model (default: redis-7.0)");
  verb.add_option("--count", survey.situations, "Number of scenarios to generate (default: 300)")
      ->type_name("N")
      ->transform(count_from(1, 1'000'000'000));
  verb.add_option("--seed", survey.seed, "Seed of the first generated scenario (default: 1)")
      ->type_name("N")
      ->transform(count_from(0));
  verb.add_option("--runs", survey.runs, "Runs per scenario, repeated with a fault if all pass (default: 64)")
      ->type_name("N")
      ->transform(count_from(1, 1'000'000'000));
  verb.add_option("--steps", survey.steps, "Maximum events per run (default: 200)")
      ->type_name("N")
      ->transform(count_from(1, 1'000'000));
  verb.add_option("--known", options.known,
                  "Scenario files or directories of known violations; matches are only counted")
      ->type_name("PATH");
  verb.add_option("--out", options.out, "Write a scenario and a trace for each cause to DIR")
      ->type_name("DIR");
  add_json(verb, options.json);
  add_threads(verb, survey.threads);
  add_time(verb, survey.budget);
}

}  // namespace

void add_survey(Program& program) {
  program.add({.name = "survey",
               .group = kAsk,
               .question = "Search random combinations of cluster operations for violations",
               .examples = "  slotlab survey --dialect redis-8 --out causes\n"
                           "  slotlab survey --known scenarios/findings --count 100000"},
              declare, run_survey);
}

}  // namespace slotlab::cli
