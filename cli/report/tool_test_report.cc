#include "cli/report/tool_test_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "cli/report/assumptions.h"
#include "cli/report/colour.h"
#include "cli/report/shell_quote.h"
#include "cli/report/wrap.h"
#include "models/backend/serve/control_syntax.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

using tool_test::TestRun;

// The key by which runs are grouped. Sorts the most severe outcome first.
struct OutcomeKey {
  std::vector<std::string> failed, lost, open, inconclusive;
  bool exited = true;
  bool operator<(const OutcomeKey& other) const {
    const auto rank = [](const OutcomeKey& key) {
      return std::tuple(key.lost.empty(), key.open.empty(), key.exited);
    };
    return std::tuple(rank(*this), lost, open, inconclusive) <
           std::tuple(rank(other), other.lost, other.open, other.inconclusive);
  }
};

std::vector<std::string> collect_descriptions(const std::vector<tool_test::Violation>& violations) {
  std::vector<std::string> out;
  for (const tool_test::Violation& each : violations) out.push_back(each.text);
  return out;
}

// Returns the names of the violated properties.
std::set<std::string> list_violated_properties(const tool_test::TestOutcome& outcome) {
  std::set<std::string> out;
  for (const auto* violations : {&outcome.lost, &outcome.open}) {
    for (const tool_test::Violation& each : *violations) out.insert(each.property);
  }
  return out;
}

OutcomeKey make_outcome_key(const tool_test::TestOutcome& outcome) {
  return {outcome.failed, collect_descriptions(outcome.lost), collect_descriptions(outcome.open),
          outcome.inconclusive, outcome.exited};
}

bool is_clean(const OutcomeKey& key) {
  return key.lost.empty() && key.open.empty() && key.exited && key.failed.empty() &&
         key.inconclusive.empty();
}

std::string format_outcome(const OutcomeKey& key) {
  // Apply the colour after wrapping, so that escape sequences do not count as columns.
  const auto format_line = [](std::string_view label, auto colour,
                              const std::vector<std::string>& details) {
    const std::string text =
        wrap_text(fmt::format("{}  ", label), fmt::format("{}", fmt::join(details, "; ")));
    return colour(label) + text.substr(label.size());
  };
  std::string text;
  if (!key.failed.empty()) text += format_line("FAILED", red, key.failed);
  if (!key.lost.empty()) text += format_line("LOST", red, key.lost);
  if (!key.open.empty()) text += format_line("LEFT OPEN", yellow, key.open);
  if (!key.inconclusive.empty()) text += format_line("INCONCLUSIVE", yellow, key.inconclusive);
  if (!key.exited)
    text += format_line("TIMEOUT", yellow, {"the program did not exit in time (--timeout)"});
  return text;
}

// Returns the command line that reproduces this run.
std::string format_replay_command(const tool_test::ToolTestOptions& options, const TestRun& run) {
  std::string text = "slotlab test " + shell_quote(options.scenario.file);
  if (options.dialect) text += " --dialect " + shell_quote(*options.dialect);
  if (run.faults.empty()) text += " --faults 0";
  if (options.timeout_seconds != tool_test::ToolTestOptions().timeout_seconds) {
    text += fmt::format(" --timeout {}s", options.timeout_seconds);
  }
  if (options.rerun) text += " --rerun";
  if (options.goal) text += " --goal " + shell_quote(*options.goal);
  if (options.max_states != tool_test::ToolTestOptions().max_states)
    text += fmt::format(" --max-states {}", options.max_states);
  for (const tool_test::TestFault& fault : run.faults) {
    for (const serve::FaultTrigger& trigger : fault.triggers)
      text += " --inject " + shell_quote(serve::format_trigger(trigger));
  }
  text += " --";
  for (const std::string& arg : options.program) text += " " + shell_quote(arg);
  return text;
}

// Formats all faults but the last, under whose command the run is listed.
std::string format_earlier_faults(const TestRun& run) {
  std::string text;
  for (std::size_t i = 0; i + 1 < run.faults.size(); ++i) {
    text += fmt::format("{} (command {}), then ", run.faults[i].text, run.faults[i].command());
  }
  return text;
}

// Formats the most frequent causes in a group of runs.
std::string format_causes(const std::vector<const TestRun*>& group) {
  constexpr std::size_t kMaxCausesShown = 3;
  std::vector<std::pair<std::string, std::size_t>> counts;
  for (const TestRun* run : group) {
    for (const std::string& cause : run->outcome.causes) {
      const auto it = std::ranges::find(counts, cause, &std::pair<std::string, std::size_t>::first);
      it == counts.end() ? void(counts.emplace_back(cause, 1)) : void(++it->second);
    }
  }
  std::ranges::stable_sort(counts, std::greater(), &std::pair<std::string, std::size_t>::second);
  std::string text;
  for (std::size_t i = 0; i < std::min(counts.size(), kMaxCausesShown); ++i) {
    text += wrap_text(i == 0 ? "Cause:  " : "        ", counts[i].first);
  }
  return text;
}

std::string format_logged_command(const TestRun& run, std::uint64_t number) {
  if (number > run.commands.size()) return fmt::format("{:>4}  (not logged)", number);
  const tool_test::ToolCommand& command = run.commands[number - 1];
  return fmt::format("{:>4}  {}: {}", number, command.node, command.text());
}

std::string format_run_group(const tool_test::ToolTestOptions& options,
                             const std::vector<const TestRun*>& group) {
  std::string text;
  // One row per command, with the faults injected at it.
  std::vector<std::pair<std::string, std::vector<std::string>>> rows;
  for (const TestRun* run : group) {
    const std::uint64_t number = run->faults.back().command();
    const std::string row = format_logged_command(*run, number);
    const auto it = std::ranges::find(rows, row, [](const auto& each) { return each.first; });
    auto& faults = it == rows.end() ? rows.emplace_back(row, std::vector<std::string>{}) : *it;
    faults.second.push_back(format_earlier_faults(*run) + run->faults.back().text);
  }
  for (const auto& [row, faults] : rows) text += row + "\n" + wrap_list("        ", faults);
  return text + format_causes(group) +
         wrap_text("Replay: ", format_replay_command(options, *group.front()), 4096);
}

std::string format_command_log(const TestRun& run) {
  std::string text;
  for (std::size_t n = 1; n <= run.first_commands().size(); ++n)
    text += format_logged_command(run, n) + "\n";
  return text;
}

const char* format_test_status(Status status) {
  if (status == Status::passed) return "passed";
  return status == Status::failed ? "failed" : "inconclusive";
}

std::string format_program_output(const TestRun& run) {
  if (!run.faults.empty() || is_clean(make_outcome_key(run.outcome))) return "";
  std::string_view output = run.outcome.output;
  if (output.ends_with('\n')) output.remove_suffix(1);
  if (output.empty()) return "Program output: none\n";
  return fmt::format("Program output:\n  | {}\n", fmt::join(split(output, '\n'), "\n  | "));
}

std::string format_test_run(const TestRun& run) {
  const OutcomeKey key = make_outcome_key(run.outcome);
  return fmt::format("{}: {}, {}\n{}{}",
                     run.faults.empty() ? "Without faults" : "With injected faults",
                     format_count(run.first_command_count, "command"), run.outcome.termination,
                     is_clean(key) ? "no slot or key is lost, no slot is left open\n"
                                   : format_outcome(key) + format_causes({&run}),
                     format_program_output(run));
}

std::string format_interrupt(const tool_test::CampaignResult& result) {
  return fmt::format("interrupted after {} of {}", format_number(result.runs.size()),
                     format_count(result.runs.size() + result.missing, "run"));
}

std::string format_run_totals(std::span<const TestRun> runs) {
  const auto [lost, inconclusive, open, inapplicable, clean] = tool_test::count_outcomes(runs);
  std::string text =
      fmt::format("\n{} with faults: {} with slot or key loss, {} left open, {} clean",
                  format_count(runs.size(), "run"), lost, open, clean);
  if (inconclusive > 0) text += fmt::format(", {} inconclusive", inconclusive);
  if (inapplicable > 0) text += fmt::format(", {} with an inapplicable fault", inapplicable);
  return text + "\n";
}

std::vector<std::string> list_unchecked(const tool_test::ToolTestOptions& options,
                                        const tool_test::CampaignResult& result) {
  std::vector<std::string> out = {"values of keys", "concurrent client writes"};
  if (!result.has_key_transfer()) {
    out.emplace_back("key transfer by MIGRATE (none was sent)");
  }
  if (!options.goal) out.emplace_back("the intended result (--goal)");
  if (result.runs.back().faults.empty()) {
    out.emplace_back("any fault");
  } else if (!options.rerun) {
    out.emplace_back("recovery of open slots and crashed nodes (--rerun)");
  }
  const std::size_t skipped = result.count_skipped_searches();
  if (skipped > 0)
    out.push_back(fmt::format("other gossip interleavings in {} with a node down",
                              format_count(skipped, "run")));
  return out;
}

Json test_run_to_json(const tool_test::ToolTestOptions& options, const TestRun& run) {
  const tool_test::TestOutcome& outcome = run.outcome;
  Json faults = Json::array();
  for (const tool_test::TestFault& fault : run.faults) {
    faults.push_back({{"command", fault.command()}, {"fault", fault.text}});
  }
  return {{"faults", std::move(faults)},
          {"verdict", format_test_status(outcome.compute_status(options.rerun))},
          {"commands", run.first_command_count},
          {"termination", outcome.termination},
          {"failed", outcome.failed},
          {"lost", collect_descriptions(outcome.lost)},
          {"open", collect_descriptions(outcome.open)},
          {"inconclusive", outcome.inconclusive},
          {"inapplicable", outcome.inapplicable},
          {"violated", list_violated_properties(outcome)},
          {"causes", outcome.causes},
          {"output", format_program_output(run).empty() ? Json() : Json(outcome.output)},
          {"replay", format_replay_command(options, run)}};
}

}  // namespace

std::string format_campaign(const tool_test::ToolTestOptions& options,
                            const tool_test::CampaignResult& result) {
  const std::vector<TestRun>& runs = result.runs;
  std::string text = fmt::format("{}: {}\n", to_upper(format_test_status(result.status)),
                                 fmt::join(options.program, " "));
  if (result.missing > 0) text += format_interrupt(result) + "\n";
  if (!result.unexpanded.empty()) {
    text += wrap_list("Not placeholders, passed unchanged: ",
                      {result.unexpanded.begin(), result.unexpanded.end()});
  }
  text += "\n";
  if (result.baseline) text += format_test_run(*result.baseline) + "\n";
  if (runs.size() == 1 && !runs.front().commands.empty())
    text += format_command_log(runs.front()) + "\n";
  text += format_test_run(runs.front());
  std::map<OutcomeKey, std::vector<const TestRun*>> groups;
  for (std::size_t i = 1; i < runs.size(); ++i) {
    groups[make_outcome_key(runs[i].outcome)].push_back(&runs[i]);
  }
  if (runs.size() > 1) text += format_run_totals(std::span(runs).subspan(1));
  for (const auto& [key, group] : groups) {
    if (is_clean(key)) continue;
    text += "\n" + format_outcome(key) + format_run_group(options, group);
  }
  return text + "\n" + wrap_list("Not checked: ", list_unchecked(options, result)) +
         format_assumptions(result.assumptions);
}

Json campaign_to_json(const tool_test::ToolTestOptions& options,
                      const tool_test::CampaignResult& result) {
  Json runs = Json::array();
  for (const TestRun& run : result.runs) runs.push_back(test_run_to_json(options, run));
  Json commands = Json::array();
  for (const tool_test::ToolCommand& command : result.runs.front().first_commands()) {
    commands.push_back({{"node", command.node}, {"command", command.text()}});
  }
  return {{"format", "slotlab-test/2"},
          {"target", options.scenario.file},
          {"program", options.program},
          {"verdict", format_test_status(result.status)},
          {"interrupted", result.missing > 0},
          {"runs_planned", result.runs.size() + result.missing},
          {"not_checked", list_unchecked(options, result)},
          {"assumptions", assumptions_to_json(result.assumptions)},
          {"unexpanded", result.unexpanded},
          {"commands", std::move(commands)},
          {"baseline", result.baseline ? test_run_to_json(options, *result.baseline) : Json()},
          {"runs", std::move(runs)}};
}

std::vector<TestReportCase> make_test_cases(const tool_test::ToolTestOptions& options,
                                            const tool_test::CampaignResult& result) {
  std::vector<TestReportCase> cases;
  const auto add = [&](std::string name, ExitStatus status, const std::string& text) {
    cases.push_back({.file = std::move(name),
                     .dialect = options.dialect.value_or(""),
                     .status = status,
                     .summary = text.substr(0, text.find('\n')),
                     .text = text});
  };
  const auto add_run = [&](const TestRun& run) {
    const ExitStatus status = to_exit_status(run.outcome.compute_status(options.rerun));
    if (status == ExitStatus::success && !run.outcome.inapplicable.empty()) return;
    std::string name = options.scenario.file;
    for (const tool_test::TestFault& fault : run.faults) {
      name += fmt::format(", command {}: {}", fault.command(), fault.text);
    }
    add(name, status,
        strip_colours(format_outcome(make_outcome_key(run.outcome))) + format_program_output(run) +
            format_replay_command(options, run));
  };
  if (result.baseline) add_run(*result.baseline);
  std::ranges::for_each(result.runs, add_run);
  if (result.missing > 0)
    add(options.scenario.file + ", remaining runs", ExitStatus::inconclusive,
        format_interrupt(result));
  return cases;
}

}  // namespace slotlab::cli
