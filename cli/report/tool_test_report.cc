#include "cli/report/tool_test_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "cli/report/assumptions.h"
#include "cli/report/colour.h"
#include "sim/base/quantities.h"
#include "cli/report/wrap.h"
#include "cli/commands/options.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

// The key by which runs are grouped. Sorts the most severe outcome first.
struct Kind {
  std::vector<std::string> failed, lost, open, inconclusive;
  bool ended = true;
  bool operator<(const Kind& other) const {
    const auto rank = [](const Kind& kind) {
      return std::tuple(kind.lost.empty(), kind.open.empty(), kind.ended);
    };
    return std::tuple(rank(*this), lost, open, inconclusive) <
           std::tuple(rank(other), other.lost, other.open, other.inconclusive);
  }
};

std::vector<std::string> texts(const std::vector<Wrong>& wrong) {
  std::vector<std::string> out;
  for (const Wrong& each : wrong) out.push_back(each.text);
  return out;
}

// Returns the names of the violated properties.
std::set<std::string> violated(const Outcome& outcome) {
  std::set<std::string> out;
  for (const auto* wrong : {&outcome.lost, &outcome.open}) {
    for (const Wrong& each : *wrong) out.insert(each.property);
  }
  return out;
}

Kind kind_of(const Outcome& outcome) {
  return {outcome.failed, texts(outcome.lost), texts(outcome.open), outcome.inconclusive,
          outcome.ended};
}

bool is_well(const Kind& kind) {
  return kind.lost.empty() && kind.open.empty() && kind.ended && kind.failed.empty() &&
         kind.inconclusive.empty();
}

std::string head(const Kind& kind) {
  // Apply the colour after wrapping, so that escape sequences do not count as columns.
  const auto line = [](std::string_view word, auto colour, const std::vector<std::string>& what) {
    const std::string text =
        wrapped(fmt::format("{}  ", word), fmt::format("{}", fmt::join(what, "; ")));
    return colour(word) + text.substr(word.size());
  };
  std::string text;
  if (!kind.failed.empty()) text += line("FAILED", red, kind.failed);
  if (!kind.lost.empty()) text += line("LOST", red, kind.lost);
  if (!kind.open.empty()) text += line("LEFT OPEN", yellow, kind.open);
  if (!kind.inconclusive.empty()) text += line("INCONCLUSIVE", yellow, kind.inconclusive);
  if (!kind.ended) text += line("TIMEOUT", yellow, {"the program did not exit in time (--timeout)"});
  return text;
}

// Returns the command line that reproduces this run.
std::string repeat(const TrialOptions& options, const Trial& trial) {
  std::string text = "slotlab test " + shell_word(options.file);
  if (options.dialect) text += " --dialect " + shell_word(*options.dialect);
  if (options.again) text += " --rerun";
  if (options.goal) text += " --goal " + shell_word(*options.goal);
  if (options.states_max != TrialOptions().states_max)
    text += fmt::format(" --max-states {}", options.states_max);
  for (const TrialFault& fault : trial.faults) {
    for (const std::string& line : fault.lines) text += " --inject " + shell_word(line.substr(3));
  }
  text += " --";
  for (const std::string& word : options.program) text += " " + shell_word(word);
  return text;
}

// Formats all faults but the last, under whose command the run is listed.
std::string before_last(const Trial& trial) {
  std::string text;
  for (std::size_t i = 0; i + 1 < trial.faults.size(); ++i) {
    text += fmt::format("{} (command {}), then ", trial.faults[i].text, trial.faults[i].command);
  }
  return text;
}

// Formats the most frequent causes in a group of runs.
std::string because(const std::vector<const Trial*>& group) {
  constexpr std::size_t kShown = 3;
  std::vector<std::pair<std::string, std::size_t>> counts;
  for (const Trial* trial : group) {
    for (const std::string& sentence : trial->outcome.because) {
      const auto at =
          std::ranges::find(counts, sentence, &std::pair<std::string, std::size_t>::first);
      at == counts.end() ? void(counts.emplace_back(sentence, 1)) : void(++at->second);
    }
  }
  std::ranges::stable_sort(counts, std::greater(), &std::pair<std::string, std::size_t>::second);
  std::string text;
  for (std::size_t i = 0; i < std::min(counts.size(), kShown); ++i) {
    text += wrapped(i == 0 ? "Cause:  " : "        ", counts[i].first);
  }
  return text;
}

std::string command_text(const Trial& trial, std::uint64_t number) {
  if (number > trial.commands.size()) return fmt::format("{:>4}  (not logged)", number);
  const TrialCommand& command = trial.commands[number - 1];
  return fmt::format("{:>4}  {}: {}", number, command.node, command.text);
}

std::string group_text(const TrialOptions& options, const std::vector<const Trial*>& group) {
  std::string text;
  // One row per command, with the faults injected at it.
  std::vector<std::pair<std::string, std::vector<std::string>>> rows;
  for (const Trial* trial : group) {
    const std::uint64_t number = trial->faults.back().command;
    const std::string row = command_text(*trial, number);
    const auto at = std::ranges::find(rows, row, [](const auto& each) { return each.first; });
    auto& faults = at == rows.end() ? rows.emplace_back(row, std::vector<std::string>{}) : *at;
    faults.second.push_back(before_last(*trial) + trial->faults.back().text);
  }
  for (const auto& [row, faults] : rows) text += row + "\n" + wrapped_list("        ", faults);
  return text + because(group) + wrapped("Replay: ", repeat(options, *group.front()), 4096);
}

std::string session_text(const Trial& trial) {
  std::string text;
  for (std::size_t n = 1; n <= trial.first_commands().size(); ++n)
    text += command_text(trial, n) + "\n";
  return text;
}

// With `rerun`, a slot that is left open is a violation.
ExitStatus run_status(const Outcome& outcome, bool again) {
  if (!outcome.failed.empty() || !outcome.lost.empty() || (again && !outcome.open.empty())) {
    return ExitStatus::violated;
  }
  return outcome.ended && outcome.inconclusive.empty() ? ExitStatus::as_expected
                                                       : ExitStatus::inconclusive;
}

const char* status_name(ExitStatus status) {
  if (status == ExitStatus::as_expected) return "passed";
  return status == ExitStatus::violated ? "failed" : "inconclusive";
}

std::string output_text(const Trial& trial) {
  if (!trial.faults.empty() || is_well(kind_of(trial.outcome))) return "";
  std::string_view output = trial.outcome.output;
  if (output.ends_with('\n')) output.remove_suffix(1);
  if (output.empty()) return "Program output: none\n";
  return fmt::format("Program output:\n  | {}\n", fmt::join(split(output, '\n'), "\n  | "));
}

std::string run_text(const Trial& trial) {
  const Kind kind = kind_of(trial.outcome);
  return fmt::format("{}: {}, {}\n{}{}", trial.faults.empty() ? "Without faults" : "With injected faults",
                     counted(trial.first_start, "command"), trial.outcome.end,
                     is_well(kind) ? "no slot or key is lost, no slot is left open\n"
                                   : head(kind) + because({&trial}),
                     output_text(trial));
}

std::string interrupt_text(const CampaignResult& result) {
  return fmt::format("interrupted after {} of {}", grouped(result.runs.size()),
                     counted(result.runs.size() + result.missing, "run"));
}

std::string totals_text(std::span<const Trial> runs) {
  std::size_t lost = 0, inconclusive = 0, open = 0, inapplicable = 0, clean = 0;
  for (const Trial& trial : runs) {
    const Outcome& outcome = trial.outcome;
    if (!outcome.lost.empty()) {
      ++lost;
    } else if (run_status(outcome, false) == ExitStatus::inconclusive) {
      ++inconclusive;
    } else if (!outcome.open.empty()) {
      ++open;
    } else {
      ++(outcome.inapplicable.empty() ? clean : inapplicable);
    }
  }
  std::string text =
      fmt::format("\n{} with faults: {} with slot or key loss, {} left open, {} clean",
                  counted(runs.size(), "run"), lost, open, clean);
  if (inconclusive > 0) text += fmt::format(", {} inconclusive", inconclusive);
  if (inapplicable > 0) text += fmt::format(", {} with an inapplicable fault", inapplicable);
  return text + "\n";
}

std::vector<std::string> not_checked(const TrialOptions& options, const CampaignResult& result) {
  std::vector<std::string> out = {"values of keys", "concurrent client writes"};
  const auto migrates = [](const TrialCommand& command) {
    return upper(command.text).starts_with("MIGRATE ");
  };
  if (std::ranges::none_of((result.baseline ? *result.baseline : result.runs.front()).commands,
                           migrates)) {
    out.emplace_back("key transfer by MIGRATE (none was sent)");
  }
  if (!options.goal) out.emplace_back("the intended result (--goal)");
  if (result.runs.back().faults.empty()) {
    out.emplace_back("any fault");
  } else if (!options.again) {
    out.emplace_back("recovery of open slots and crashed nodes (--rerun)");
  }
  std::size_t skipped = 0;
  for (const Trial& trial : result.runs) skipped += trial.outcome.search_skipped ? 1 : 0;
  if (skipped > 0)
    out.push_back(
        fmt::format("other gossip interleavings in {} with a node down", counted(skipped, "run")));
  return out;
}

Json run_json(const TrialOptions& options, const Trial& trial) {
  const Outcome& outcome = trial.outcome;
  Json faults = Json::array();
  for (const TrialFault& fault : trial.faults) {
    faults.push_back({{"command", fault.command}, {"fault", fault.text}});
  }
  return {{"faults", std::move(faults)},
          {"verdict", status_name(run_status(outcome, options.again))},
          {"commands", trial.first_start},
          {"end", outcome.end},
          {"failed", outcome.failed},
          {"lost", texts(outcome.lost)},
          {"open", texts(outcome.open)},
          {"inconclusive", outcome.inconclusive},
          {"inapplicable", outcome.inapplicable},
          {"violated", violated(outcome)},
          {"causes", outcome.because},
          {"output", output_text(trial).empty() ? Json() : Json(outcome.output)},
          {"replay", repeat(options, trial)}};
}

}  // namespace

ExitStatus status_of(const TrialOptions& options, const CampaignResult& result) {
  ExitStatus worst = ExitStatus::as_expected;
  for (const TestedCase& each : tested(options, result)) {
    if (each.status == ExitStatus::violated) return each.status;
    if (each.status != ExitStatus::as_expected) worst = each.status;
  }
  return worst;
}

std::string trials_text(const TrialOptions& options, const CampaignResult& result) {
  const std::vector<Trial>& trials = result.runs;
  std::string text = fmt::format("{}: {}\n", upper(status_name(status_of(options, result))),
                                 fmt::join(options.program, " "));
  if (result.missing > 0) text += interrupt_text(result) + "\n";
  if (!result.unexpanded.empty()) {
    text += wrapped_list("Not placeholders, passed unchanged: ",
                         {result.unexpanded.begin(), result.unexpanded.end()});
  }
  text += "\n";
  if (result.baseline) text += run_text(*result.baseline) + "\n";
  if (trials.size() == 1 && !trials.front().commands.empty())
    text += session_text(trials.front()) + "\n";
  text += run_text(trials.front());
  std::map<Kind, std::vector<const Trial*>> groups;
  for (std::size_t i = 1; i < trials.size(); ++i) {
    groups[kind_of(trials[i].outcome)].push_back(&trials[i]);
  }
  if (trials.size() > 1) text += totals_text(std::span(trials).subspan(1));
  for (const auto& [kind, group] : groups) {
    if (is_well(kind)) continue;
    text += "\n" + head(kind) + group_text(options, group);
  }
  return text + "\n" + wrapped_list("Not checked: ", not_checked(options, result)) +
         format_assumptions(result.assumptions);
}

Json trials_json(const TrialOptions& options, const CampaignResult& result) {
  Json runs = Json::array();
  for (const Trial& trial : result.runs) runs.push_back(run_json(options, trial));
  Json commands = Json::array();
  for (const TrialCommand& command : result.runs.front().first_commands()) {
    commands.push_back({{"node", command.node}, {"command", command.text}});
  }
  return {{"format", "slotlab-test/2"},
          {"subject", options.file},
          {"program", options.program},
          {"verdict", status_name(status_of(options, result))},
          {"interrupted", result.missing > 0},
          {"runs_planned", result.runs.size() + result.missing},
          {"not_checked", not_checked(options, result)},
          {"assumptions", assumptions_to_json(result.assumptions)},
          {"unexpanded", result.unexpanded},
          {"commands", std::move(commands)},
          {"baseline", result.baseline ? run_json(options, *result.baseline) : Json()},
          {"runs", std::move(runs)}};
}

std::vector<TestedCase> tested(const TrialOptions& options, const CampaignResult& result) {
  std::vector<TestedCase> cases;
  const auto add = [&](std::string name, ExitStatus status, const std::string& text) {
    cases.push_back({.file = std::move(name),
                     .dialect = options.dialect.value_or(""),
                     .status = status,
                     .summary = text.substr(0, text.find('\n')),
                     .text = text});
  };
  const auto add_run = [&](const Trial& trial) {
    const ExitStatus status = run_status(trial.outcome, options.again);
    if (status == ExitStatus::as_expected && !trial.outcome.inapplicable.empty()) return;
    std::string name = options.file;
    for (const TrialFault& fault : trial.faults) {
      name += fmt::format(", command {}: {}", fault.command, fault.text);
    }
    add(name, status,
        without_colours(head(kind_of(trial.outcome))) + output_text(trial) +
            repeat(options, trial));
  };
  if (result.baseline) add_run(*result.baseline);
  std::ranges::for_each(result.runs, add_run);
  if (result.missing > 0)
    add(options.file + ", remaining runs", ExitStatus::inconclusive, interrupt_text(result));
  return cases;
}

}  // namespace slotlab::cli
