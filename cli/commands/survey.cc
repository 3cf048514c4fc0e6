// `slotlab survey`: which ordinary procedures must not meet? The search is in models/analysis/fuzz/; here is
// what is asked of it, and what is told.
#include "models/analysis/fuzz/survey.h"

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
#include "cli/report/wrapped.h"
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
  std::vector<std::string> known;  // files and folders
  std::optional<std::string> out;  // a folder
  bool json = false;
};

std::string name_of(std::size_t number) { return fmt::format("cause-{}", number); }

// The scenario, which `check` finds as it expects, and the run.
void write_cause(const SurveyVerbOptions& options, const SurveyedCause& cause, std::size_t number) {
  const std::string path = fmt::format("{}/{}", *options.out, name_of(number));
  const std::string& dialect = options.survey.dialect;
  const Harm& harm = cause.harm;
  write_file("--out", path + ".yaml", scenario_text(cause.situation, dialect, harm.property));
  const Subject subject = scenario_subject(path + ".yaml", scenario_text(cause.situation, dialect),
                                           std::nullopt, SearchKind::exact);
  sim::Trace trace = trace_of(subject, "replay", harm.timeline);
  trace.property = harm.property;
  save_trace(trace, path + ".trace");
}

// By kinds of procedures, in how many situations.
std::map<std::string, std::uint64_t> ways_of(const SurveyedCause& cause) {
  std::map<std::string, std::uint64_t> ways;
  for (const auto& [seed, kinds] : cause.led) ++ways[kinds];
  return ways;
}

// The most frequent.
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
      "slotlab survey --dialect {} --seed {} --situations 1 --runs {} --steps {} --out FOLDER",
      survey.dialect, cause.seed, survey.runs, survey.steps);
}

std::string cause_text(const SurveyVerbOptions& options, const SurveyedCause& cause,
                       std::size_t number) {
  const Harm& harm = cause.harm;
  std::string text = fmt::format(
      "{}  '{}' is violated {}, in {}\n", red(fmt::format("cause {}", number)), harm.property,
      harm.cost.faults == 0 ? "without any fault" : "with a fault (" + cause.situation.fault + ")",
      counted(cause.led.size(), "situation"));
  text += wrapped("  simplest  ", told(cause.situation));
  text += wrapped_list("  decides   ", {harm.reasons.begin(), harm.reasons.end()});
  text += wrapped_list("  ways      ", ways_told(cause));
  text += options.out
              ? fmt::format("  show      slotlab show {}\n",
                            shell_word(fmt::format("{}/{}.trace", *options.out, name_of(number))))
              : wrapped("  again     ", again(options, cause));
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
  std::string text = fmt::format("Ordinary procedures that meet, {}\n\n", options.survey.dialect);
  std::string known;
  std::size_t number = 0;
  for (const SurveyedCause& cause : survey.causes) {
    if (cause.known.empty()) {
      text += cause_text(options, cause, ++number);
    } else {
      known +=
          fmt::format("known     {}, in {}\n", cause.known, counted(cause.led.size(), "situation"));
    }
  }
  if (number == 0) {
    text += fmt::format("{}no {}violation in {}, in which {} fired\n\n",
                        survey.stopped_by == "situations" ? "" : yellow("INCONCLUSIVE") + ": ",
                        known.empty() ? "" : "new ", counted(survey.runs, "run"),
                        counted(survey.faults, "fault"));
  }
  text += known;
  text += fmt::format("searched  {}, {} of them harmful; {}, {}{}\n",
                      counted(survey.situations, "situation"), grouped(survey.harmful),
                      counted(survey.runs, "run"), counted(survey.events, "event"),
                      survey.stopped_by == "situations" ? "" : "; ended by " + survey.stopped_by);
  return text + format_assumptions(list_assumptions(options.survey));
}

Json json_of(const SurveyVerbOptions& options, const Survey& survey) {
  Json json{{"format", "slotlab-survey/1"}, {"dialect", options.survey.dialect},
            {"seed", options.survey.seed},  {"situations", survey.situations},
            {"harmful", survey.harmful},    {"runs", survey.runs},
            {"events", survey.events},      {"stopped_by", survey.stopped_by},
            {"causes", Json::array()}};
  json["faults_fired"] = survey.faults;
  json["assumptions"] = assumptions_to_json(list_assumptions(options.survey));
  for (const SurveyedCause& cause : survey.causes) {
    json["causes"].push_back(
        {{"known", cause.known.empty() ? Json() : Json(cause.known)},
         {"property", cause.harm.property},
         {"reasons", cause.harm.reasons},
         {"faults", cause.harm.cost.faults},
         {"simplest", told(cause.situation)},
         {"situations", cause.led.size()},
         {"ways", ways_of(cause)},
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
    throw InputError(fmt::format("--out: '{}': {}, expected a folder", folder, error.message()));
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
  return found.stopped_by == "situations" ? ExitStatus::as_expected : ExitStatus::inconclusive;
}

void declare(CLI::App& verb, SurveyVerbOptions& options) {
  SurveyOptions& survey = options.survey;
  add_dialect(verb, options.dialect);
  verb.get_option("--dialect")->description("of which servers (default: redis-7.0)");
  verb.add_option("--situations", survey.situations, "how many to draw (default: 300)")
      ->type_name("N")
      ->transform(count_from(1, 1'000'000'000));
  verb.add_option("--seed", survey.seed, "of the first one, the next has the next (default: 1)")
      ->type_name("N")
      ->transform(count_from(0));
  verb.add_option("--runs", survey.runs, "runs of each, and as many with a fault (default: 64)")
      ->type_name("N")
      ->transform(count_from(1, 1'000'000'000));
  verb.add_option("--steps", survey.steps, "events of a run at most (default: 200)")
      ->type_name("N")
      ->transform(count_from(1, 1'000'000));
  verb.add_option("--known", options.known,
                  "scenario files or folders; what they show is counted, not told")
      ->type_name("PATH");
  verb.add_option("--out", options.out, "a folder for a scenario and a run of each cause")
      ->type_name("FOLDER");
  add_json(verb, options.json);
  add_threads(verb, survey.threads);
  add_time(verb, survey.budget);
}

}  // namespace

void add_survey(Program& program) {
  program.add({.name = "survey",
               .group = kAsk,
               .question = "which ordinary procedures must not meet?",
               .examples = "  slotlab survey --dialect redis-8 --out causes\n"
                           "  slotlab survey --known scenarios/findings --situations 100000"},
              declare, run_survey);
}

}  // namespace slotlab::cli
