// The report of `slotlab test`, which runs a program many times (a campaign): first without faults
// (the baselines), and then once per selected fault point, such as "A crashes at command 12".
// format_campaign() shows the worst baseline, the endings of all runs, the coverage, and
// what was not checked. make_test_report() adds the JSON details, findings and JUnit cases.
// A violation is transient, documented (it has an excuse, such as asynchronous replication) or
// permanent, in ascending severity. A run is inapplicable if its fault could not be injected.
#include "tools/cli/commands/report/test_report.h"

#include <fmt/ranges.h>

#include <fmt/format.h>
#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "models/properties/names.h"
#include "models/properties/violation_text.h"
#include "models/scenario/ranges.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/check/question/decision_text.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/ending_table.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/servers/serve/control_syntax.h"
#include "tools/servers/test/command_log.h"

namespace slotlab::cli {
namespace {

// Rebuilds the command line from the faults of a run and the options that have non-default values.

std::string format_test_options(const test::ToolTestOptions& options) {
  const test::ToolTestOptions defaults;
  std::string text;
  if (options.dialect) text += " --dialect " + shell_quote(*options.dialect);
  for (const auto& [name, binary] : options.binaries) {
    text += " --server " + shell_quote(name.empty() ? binary.path : name + "=" + binary.path);
  }
  if (options.timeout_seconds != defaults.timeout_seconds) {
    text += fmt::format(" --timeout {}s", options.timeout_seconds);
  }
  if (options.rerun) text += " --rerun";
  if (options.controller) text += " --controller";
  if (options.traffic) text += " --traffic";
  if (options.goal) text += " --goal " + shell_quote(*options.goal);
  if (options.max_states != defaults.max_states)
    text += fmt::format(" --max-states {}", options.max_states);
  if (options.fail_on != defaults.fail_on)
    text += fmt::format(" --fail-on {}", sim::severity_name(options.fail_on));
  return text;
}

using test::TestAnswer;
using test::TestRun;
using test::ToolTestOptions;

constexpr std::size_t kMaxCommandsShown = 60;  // of a single run

bool is_clean(const TestRun& run) {
  return run.outcome.violations.empty() && run.accepted.empty() && run.outcome.is_complete;
}

std::set<std::string> list_violated_properties(const TestRun& run, sim::Severity min_severity) {
  std::set<std::string> out;
  for (const run::RunViolation& each : run.outcome.violations) {
    if (each.severity >= min_severity) out.insert(each.property);
  }
  return out;
}

std::size_t count_runs(const TestAnswer& result, bool (*test)(const TestRun&)) {
  return static_cast<std::size_t>(std::ranges::count_if(
      result.list_all_runs(), [&](const TestRun* run) { return test(*run); }));
}

// Whether only --accept keeps the run from failing.
bool is_accepted_run(const ToolTestOptions& options, const TestRun& run) {
  return !run.accepted.empty() && run.compute_status(options.fail_on) == AnalysisStatus::passed;
}

struct FailureNames {
  std::set<std::string> accepted;
  std::set<std::string> of_protocol, of_program;  // the others
};

FailureNames list_failure_names(const TestAnswer& result) {
  FailureNames names;
  for (const TestRun& run : result.runs) {
    for (const run::RunViolation& each : run.accepted)
      names.accepted.insert(run.names.at(each.property));
    for (const run::RunViolation& each : run.outcome.violations) {
      if (const std::string* name = find_or_null(run.names, each.property))
        (run.is_of_protocol(each) ? names.of_protocol : names.of_program).insert(*name);
    }
  }
  return names;
}

std::vector<std::string> list_unused_names(const ToolTestOptions& options,
                                           const TestAnswer& result) {
  const std::set<std::string> used = list_failure_names(result).accepted;
  return filter_to_vector(options.accepted, [&](auto& name) { return !used.contains(name); });
}

// Returns "accepted 17 known failures", or "" if there are none.
std::string describe_accepted(const TestAnswer& result) {
  const std::size_t count = list_failure_names(result).accepted.size();
  return count == 0 ? "" : "accepted " + format_count(count, "known failure");
}

// The option has only the failures that any correct program has.
std::string format_new_failures(const FailureNames& names) {
  constexpr std::size_t kMaxNamesShown = 5;
  const std::size_t own = names.of_program.size(), shared = names.of_protocol.size();
  std::string text;
  if (own > 0) {
    text = "\nThese failures are the program's own, so look for a bug in it:\n";
    for (const std::string& name : names.of_program | std::views::take(kMaxNamesShown))
      text += "  " + name + "\n";
    if (own > kMaxNamesShown)
      text += fmt::format("  ({}; see --json)\n", format_count(own - kMaxNamesShown, "other name"));
  }
  if (shared == 0) return text;
  const std::string which = own > 0       ? format_count(shared, "other failure")
                            : shared == 1 ? "this failure"
                                          : "all these failures";
  text += "\n" + wrap_text("", "The documented steps share " + which +
                                   ": the program has sent them in their order, each only after "
                                   "the last one had succeeded.");
  return text +
         fmt::format("\nIf the program cannot avoid {}, add this before '--':\n--accept {}\n",
                     shared == 1 ? "this failure" : "these failures",
                     fmt::join(names.of_protocol, ","));
}

// Says what to remove from --accept, and what to add. The option is one line, to be copied.
std::string format_accept_advice(const ToolTestOptions& options, const TestAnswer& result) {
  if (result.runs.empty() && result.status == AnalysisStatus::failed)
    return options.accepted.empty() ? "" : "\nA failure without any fault cannot be accepted.\n";
  std::string text;
  if (const auto unused = list_unused_names(options, result); !unused.empty()) {
    const bool is_sample = !options.requested.empty() || result.runs.size() < result.points;
    text = is_sample ? "\nThese entries of --accept did not occur, but not all faults were tried:\n"
                     : "\nThese entries of --accept did not occur, so you can remove them:\n";
    for (const std::string& name : unused) text += "  " + printable(name) + "\n";
  }
  return text + format_new_failures(list_failure_names(result));
}

std::string format_outcome(const ToolTestOptions& options, const TestRun& run) {
  std::string text;
  for (const run::RunViolation& each : run.outcome.violations) {
    std::string detail = describe_failure(run, each);
    if (!each.excuse.empty()) detail += ", because " + format_excuse(each.excuse);
    const auto colour = each.severity >= options.fail_on ? red : yellow;
    text += format_banner(colour(to_upper(sim::severity_name(each.severity))), detail);
  }
  for (const run::RunViolation& each : run.accepted)
    text += format_banner(yellow("ACCEPTED"), describe_failure(run, each));
  for (const std::string& reason : run.outcome.unchecked)
    text += format_banner(yellow("INCONCLUSIVE"), reason);
  if (run.timed_out) {
    std::string advice = fmt::format("the program made no progress for {} s; raise --timeout",
                                     options.timeout_seconds);
    if (!options.controller) advice += ", or use --controller if it never exits";
    text += format_banner(yellow("TIMEOUT"), advice);
  }
  return text;
}

std::string format_run_causes(const TestRun& run) {
  return format_answer_line("Cause", join(run.causes, "\n"));
}

// Returns the options that select the seed and the faults of a run.
std::string format_run_selection(const TestRun& run) {
  std::vector<std::string> words;
  if (run.plan.seed != 1) words = {fmt::format("--seed {}", run.plan.seed)};
  if (run.plan.faults.empty()) words.emplace_back("--seeds 1 --faults 0");
  for (const test::TestFault& fault : run.plan.faults) {
    for (const serve::FaultTrigger& trigger : fault.triggers)
      words.push_back("--inject " + shell_quote(serve::format_trigger(trigger)));
  }
  // If `slotlab test` stopped the program early, the replay must stop it at the same command.
  if (run.stopped_at != 0) words.push_back(fmt::format("--inject '{} abort'", run.stopped_at));
  return join_with_spaces(words);
}

// Returns the table, and the cause of its worst failure.
std::string format_test_endings(const ToolTestOptions& options, const TestAnswer& result) {
  const auto select = [&](const Ending& each) {
    return format_run_selection(result.get_run(each.examples.front()));
  };
  const std::vector<EndingColumn> columns = {{"Runs", result.sample.endings, nullptr, select}};
  const std::string table = format_endings(columns) + "\n";
  const std::vector<const Ending*> failures = list_worst_first(result.sample.endings);
  if (failures.empty()) return table;
  const TestRun& worst = result.get_run(failures.front()->examples.front());
  const bool has_cause = !worst.causes.empty() && !worst.plan.faults.empty();
  return table +
         format_answer_line(
             "Example", has_cause ? worst.plan.faults.back().text + ": " + worst.causes[0] : "") +
         "Details    " + format_replay_command(options, worst) + "\n";
}

// Returns the faults at the command with this number, as a suffix of its line, or "".
std::string mark_faults(const TestRun& run, std::uint64_t number) {
  std::vector<std::string> actions;
  for (const test::TestFault& fault : run.plan.faults) {
    for (const serve::FaultTrigger& trigger : fault.triggers) {
      constexpr const char* kTimings[] = {"", " midway", " after"};
      if (trigger.command != number) continue;
      actions.push_back(serve::format_action(trigger.action) +
                        kTimings[static_cast<std::size_t>(trigger.timing)]);
    }
  }
  return actions.empty() ? "" : red("  <- fault: " + join(actions, ", "));
}

// Lists the commands of the program's first invocation. Of the middle of a long list, only those
// around a fault remain.
std::string format_command_log(const TestRun& run) {
  const std::size_t count = run.faultable_commands().size();
  std::string text;
  std::size_t omitted = 0;
  for (std::size_t number = 1; number <= count; ++number) {
    const auto is_near = [&](const test::TestFault& fault) {
      return fault.command() <= number + 2 && number <= fault.command() + 2;
    };
    if (std::min(number - 1, count - number) >= kMaxCommandsShown / 2 &&
        std::ranges::none_of(run.plan.faults, is_near)) {
      ++omitted;
      continue;
    }
    if (omitted > 0)
      text += fmt::format("      ({}; see --json)\n",
                          format_count(std::exchange(omitted, 0), "other command"));
    text += fmt::format("{:>4}  {}{}\n", number, run.commands[number - 1].describe(),
                        mark_faults(run, number));
  }
  return text.empty() ? text : "Commands:\n" + text;
}

std::string format_program_output(const ToolTestOptions& options, const TestRun& run) {
  if (run.compute_status(options.fail_on) == AnalysisStatus::passed) return "";
  std::string_view output = run.output;
  if (output.ends_with('\n')) output.remove_suffix(1);
  if (output.empty()) return "Program output: none\n";
  return fmt::format("Program output:\n  | {}\n", fmt::join(split(output, '\n'), "\n  | "));
}

std::string format_test_run(const ToolTestOptions& options, const TestRun& run) {
  std::string text = fmt::format(
      "{} (seed {}): {}, {}\n", run.plan.faults.empty() ? "Without faults" : "With injected faults",
      run.plan.seed, format_count(run.faultable_count, "command"), run.termination);
  if (is_clean(run)) return text + "no slot, key or write is lost, no slot is left open\n";
  return text + format_outcome(options, run) + format_run_causes(run) +
         format_program_output(options, run);
}

// Returns the first worst baseline. Failing ranks above incomplete; severity breaks ties.
const TestRun& select_baseline(const ToolTestOptions& options, const TestAnswer& result) {
  return *std::ranges::max_element(result.baselines, {}, [&](const TestRun& run) {
    const bool fails = run.severity() >= options.fail_on;
    return std::tuple(fails, !run.outcome.is_complete, run.severity());
  });
}

// Returns the run whose commands the JSON lists: that of --inject (`requested`), or a baseline.
const TestRun& select_listed_run(const ToolTestOptions& options, const TestAnswer& result) {
  const bool is_requested = !options.requested.empty() && !result.runs.empty();
  return is_requested ? result.runs.front() : select_baseline(options, result);
}

std::string describe_missing_runs(const TestAnswer& result) {
  if (result.missing > 0) {
    return fmt::format("interrupted after {} of {} with faults", format_number(result.runs.size()),
                       format_count(result.runs.size() + result.missing, "run"));
  }
  if (!result.exceeds_budget) return "";
  return "the default budget does not cover every group of fault points; choose one with --budget";
}

// Counts the runs in which `slotlab test` stopped the program some commands after the fault.
std::size_t count_shortened_runs(const TestAnswer& result) {
  return count_runs(result, [](const TestRun& each) { return each.stopped_at != 0; });
}

std::size_t count_real_time_runs(const TestAnswer& result) {
  return count_runs(result, [](const TestRun& each) { return each.used_real_time(); });
}

std::string format_test_coverage(const ToolTestOptions& options, const TestAnswer& result) {
  std::vector<std::string> parts = {format_count(result.baselines.size(), "seed")};
  if (options.requested.empty() && result.points > 0) {
    parts.push_back(fmt::format("{} of {}", format_number(result.runs.size()),
                                format_count(result.points, "fault point")));
    parts.push_back(fmt::format("{} of {} of equivalent points", format_number(result.groups_run),
                                format_count(result.groups, "group")));
  }
  if (const std::uint64_t writes = result.baselines.front().client_writes) {
    parts.push_back(format_count(writes, "client write") + " in the first run");
  }
  std::string text = wrap_list("Coverage   ", parts);
  if (const std::size_t count = count_real_time_runs(result)) {
    text +=
        wrap_text("Timing     ",
                  fmt::format("not deterministic: in {}, the program waited on a real timer and "
                              "the cluster followed the real clock, so a replay may differ",
                              format_count(count, "run")));
  }
  return text;
}

// Returns the names of the read commands that the model does not implement, from the runs without
// faults. Writes are omitted, because an unimplemented write already affects the verdict.
std::set<std::string> list_unmodelled_commands(const TestAnswer& result) {
  std::set<std::string> names;
  for (const TestRun& run : result.baselines) {
    for (const test::ToolCommand& command : run.commands) {
      if (!command.is_unmodelled || test::is_unmodelled_write(command)) continue;
      names.insert(printable(to_upper(command.args[0])));
    }
  }
  return names;
}

std::string format_caveats_of_pass(const ToolTestOptions& options, const TestAnswer& result) {
  std::string text;
  if (result.groups_run < result.groups) {
    text += fmt::format("Only a sample: --budget covers {} of {} of fault points.\n",
                        format_number(result.groups_run), format_count(result.groups, "group"));
  }
  if (count_runs(result, [](const TestRun& each) { return !each.outcome.violations.empty(); }) >
      0) {
    text += fmt::format("Violations milder than {} do not fail the test; see --fail-on.\n",
                        sim::severity_name(options.fail_on));
  }
  return text;
}

std::vector<std::string> list_unchecked(const ToolTestOptions& options, const TestAnswer& result) {
  std::vector<std::string> out;
  const TestRun& baseline = result.baselines.front();
  if (baseline.client_writes == 0) {
    out.emplace_back(options.traffic ? "concurrent client writes (none succeeded)"
                                     : "concurrent client writes (--traffic)");
  }
  if (std::ranges::none_of(baseline.commands, &test::ToolCommand::is_migrate)) {
    out.emplace_back("key transfer by MIGRATE (none was sent)");
  }
  if (const std::set<std::string> names = list_unmodelled_commands(result); !names.empty()) {
    out.push_back(
        fmt::format("the effect of {} (not modelled; use --server)", fmt::join(names, " and ")));
  }
  for (const scenario::CheckSpec& check : options.scenario.checks) {
    if (is_goal(check) && check.name() != properties::kProcedureDone)
      out.push_back("whether a run reaches " + check.name());
  }
  if (!options.goal) out.emplace_back("the intended result (--goal)");
  if (result.runs.empty()) {
    out.emplace_back("any fault");
  } else if (!options.requires_recovery()) {
    out.emplace_back("completion after a fault (--rerun)");
  }
  if (const std::size_t count = count_shortened_runs(result)) {
    out.push_back(fmt::format("the end of {} stopped at least {} commands after the fault",
                              format_count(count, "run"), test::kShortenedTail));
  }
  const auto skips_search = [](const TestRun& each) { return each.search_skipped; };
  if (const std::size_t count = count_runs(result, skips_search)) {
    const std::string runs = format_count(count, "run");
    out.push_back("other orders of gossip after the program ends (" + runs + ")");
  }
  return out;
}

Json test_run_to_json(const ToolTestOptions& options, const TestRun& run) {
  const AnalysisStatus status = run.compute_status(options.fail_on);
  Json faults = Json::array(), violations = Json::array();
  for (const test::TestFault& fault : run.plan.faults) {
    faults.push_back({{"command", fault.command()}, {"fault", fault.text}});
  }
  for (const run::RunViolation& each : run.outcome.violations) {
    violations.push_back({{"property", each.property},
                          {"severity", sim::severity_name(each.severity)},
                          {"text", describe_failure(run, each)},
                          {"name", text_or_null(find_or_default(run.names, each.property))},
                          {"documented_steps", run.is_of_protocol(each)},
                          {"excuse", text_or_null(format_excuse(each.excuse))}});
  }
  return {{"seed", run.plan.seed},
          {"faults", std::move(faults)},
          {"status", result_status_name(status)},
          {"severity", severity_or_null(run.severity())},
          {"commands", run.faultable_count},
          {"termination", run.termination},
          {"client_writes", run.client_writes},
          {"violations", std::move(violations)},
          {"accepted",
           map_to_vector(run.accepted, [&](auto& each) { return run.names.at(each.property); })},
          {"violated", list_violated_properties(run, sim::Severity::documented)},
          {"inconclusive", run.outcome.unchecked},
          {"inapplicable", run.inapplicable},
          {"causes", run.causes},
          {"output", status == AnalysisStatus::passed ? Json() : Json(run.output)},
          {"replay", format_replay_command(options, run)}};
}

// A program that moves only one batch of keys passes on slots that have no more.
std::string describe_tested_size(const scenario::Scenario& scenario) {
  std::set<std::uint32_t> counts;
  for (const auto& [slot, count] : scenario::count_keys(scenario)) counts.insert(count);
  const std::string masters = "on " + format_count(scenario.master_names().size(), "master");
  if (counts.empty()) return masters + " without keys";
  return fmt::format("{}, with {}{} per slot in {}", masters,
                     counts.size() > 1 ? format_number(*counts.begin()) + " to " : "",
                     format_count(*counts.rbegin(), "key"),
                     format_count(scenario::count_keys(scenario).size(), "slot"));
}

// `report` must have what was not checked.
std::string format_test_banner(const ToolTestOptions& options, const TestAnswer& result,
                               const CommandReport& report) {
  std::vector<std::string> clauses;  // The first says why the result is incomplete, if it is.
  if (result.status == AnalysisStatus::inconclusive && !report.unchecked.empty())
    clauses = {report.unchecked.front()};
  if (result.status == AnalysisStatus::failed && result.missing > 0)
    clauses = {describe_missing_runs(result)};
  if (result.status == AnalysisStatus::passed) clauses = {describe_tested_size(options.scenario)};
  clauses.push_back(fmt::format("tested {} without faults and {} with faults",
                                format_count(result.baselines.size(), "run"),
                                format_number(result.runs.size())));
  std::vector<run::RunViolation> all;
  for (const TestRun* run : result.list_all_runs()) {
    if (!is_accepted_run(options, *run)) append_range(all, run->outcome.violations);
  }
  const std::optional<properties::Violation> documented = find_documented_damage(all);
  const std::string accepted = describe_accepted(result);
  if (!accepted.empty() && result.status == AnalysisStatus::passed) {
    clauses.insert(clauses.begin(), accepted);
    if (documented) {
      clauses.push_back(fmt::format("documented {}: {}", outcome_name(documented->outcome()),
                                    format_with_excuse(*documented)));
    }
    return format_banner(yellow("NO NEW FAILURE"), join(clauses, "\n"));
  }
  if (!accepted.empty()) clauses.push_back(accepted);
  if (!has_failure(result.sample.endings))
    return format_sample_banner(result.status, documented, clauses);
  const Finding& worst = list_worst_first(result.sample.endings).front()->finding();
  return format_sample_banner(result.status, worst.violation, clauses, worst.headline);
}

std::string format_campaign(const ToolTestOptions& options, const TestAnswer& result) {
  std::string text;
  if (result.status == AnalysisStatus::passed) text += format_caveats_of_pass(options, result);
  const TestRun& baseline = select_baseline(options, result);
  if (!is_clean(baseline) || result.runs.empty()) text += "\n" + format_test_run(options, baseline);
  const bool is_single_run = !options.requested.empty() || options.max_faults == 0;
  if (baseline.plan.seed != options.seed || (result.runs.empty() && !is_single_run))
    text += "Details    " + format_replay_command(options, baseline) + "\n";
  if (is_single_run) {
    if (!result.runs.empty()) text += "\n" + format_test_run(options, result.runs.front());
    text += format_command_log(select_listed_run(options, result)) + "\n";
  } else if (!result.runs.empty()) {
    text += format_test_endings(options, result);
  }
  text += format_test_coverage(options, result);
  const std::vector<std::string> unchecked = list_unchecked(options, result);
  if (!unchecked.empty()) text += wrap_list("Unchecked  ", unchecked);
  return text + format_answer_line("More", "--json has every run and the assumptions.") +
         format_accept_advice(options, result);
}

Json campaign_details_to_json(const ToolTestOptions& options, const TestAnswer& result) {
  const auto run_to_json = [&](const TestRun& run) { return test_run_to_json(options, run); };
  Json commands = Json::array();
  for (const test::ToolCommand& command : select_listed_run(options, result).faultable_commands()) {
    commands.push_back({{"node", command.node}, {"command", command.text()}});
  }
  const FailureNames names = list_failure_names(result);
  std::set<std::string> unaccepted = names.of_protocol;
  unaccepted.insert(names.of_program.begin(), names.of_program.end());
  return {{"target", options.scenario.file},
          {"program", options.program},
          {"interrupted", result.missing > 0},
          {"runs_planned", result.runs.size() + result.missing},
          {"coverage",
           {{"points", result.points},
            {"points_run", result.runs.size()},
            {"groups", result.groups},
            {"groups_run", result.groups_run},
            {"shortened_runs", count_shortened_runs(result)}}},
          {"accepted", names.accepted},
          {"unaccepted", unaccepted},
          {"unused", list_unused_names(options, result)},
          {"real_time_runs", count_real_time_runs(result)},
          {"commands", std::move(commands)},
          {"baselines", map_to_vector(result.baselines, run_to_json)},
          {"runs", map_to_vector(result.runs, run_to_json)}};
}

std::vector<TestReportCase> make_test_cases(const ToolTestOptions& options,
                                            const TestAnswer& result) {
  std::vector<TestReportCase> cases;
  const auto add = [&](const std::string& name, ExitStatus status, const std::string& text) {
    cases.push_back({.file = options.scenario.file,
                     .run = ", " + name,
                     .dialect = options.dialect.value_or(""),
                     .status = status,
                     .summary = text.substr(0, text.find('\n')),
                     .text = text});
  };
  for (const TestRun* run : result.list_all_runs()) {
    const ExitStatus status = to_exit_status(run->compute_status(options.fail_on));
    if (status == ExitStatus::success && !run->inapplicable.empty()) continue;
    std::string name = fmt::format("seed {}", run->plan.seed);
    for (const test::TestFault& fault : run->plan.faults) {
      name += fmt::format(", command {}: {}", fault.command(), fault.text);
    }
    add(name, status,
        strip_colours(format_outcome(options, *run)) + format_run_causes(*run) +
            format_program_output(options, *run) + format_replay_command(options, *run));
    if (status == ExitStatus::failure) cases.back().severity = run->severity();
    if (is_accepted_run(options, *run)) cases.back().note = "accepted";
  }
  if (const std::string reason = describe_missing_runs(result); !reason.empty()) {
    add("remaining runs", ExitStatus::inconclusive, reason);
  }
  return cases;
}

}  // namespace

std::string format_replay_command(const test::ToolTestOptions& options, const test::TestRun& run) {
  std::string text = "slotlab test " + quote_path(options.scenario.file);
  text += format_test_options(options) + " " + format_run_selection(run);
  text += " --";
  for (const std::string& arg : options.program) text += " " + shell_quote(arg);
  return text;
}

CommandReport make_test_report(const ToolTestOptions& options, const TestAnswer& result) {
  CommandReport report{.format = "slotlab-test/4",
                       .status = result.status,
                       .assumptions = result.assumptions,
                       .details = campaign_details_to_json(options, result),
                       .cases = make_test_cases(options, result)};
  if (const std::string reason = describe_missing_runs(result); !reason.empty())
    report.unchecked = {reason};
  for (const Ending* ending : list_worst_first(result.sample.endings)) {
    const Finding& finding = ending->finding();
    const std::string command =
        format_replay_command(options, result.get_run(ending->examples.front()));
    report.findings.emplace_back(finding_to_json(finding, command))["runs"] = finding.runs;
  }
  std::set<std::string> unchecked_keys;
  for (const TestRun* run : result.list_all_runs()) {
    for (const auto& reason : run->outcome.unchecked) append_if_absent(report.unchecked, reason);
    if (run->timed_out)
      append_if_absent(report.unchecked, "the end of a run that timed out is unknown");
    unchecked_keys.insert(run->outcome.unchecked_keys.begin(), run->outcome.unchecked_keys.end());
  }
  append_range(report.unchecked, list_unchecked(options, result));
  report.text = format_test_banner(options, result, report);
  report.text += add_unchecked_keys(report, unchecked_keys) + format_campaign(options, result);
  return report;
}

}  // namespace slotlab::cli
