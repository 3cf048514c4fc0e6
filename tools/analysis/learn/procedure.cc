#include "tools/analysis/learn/procedure.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "models/properties/goal.h"
#include "models/properties/names.h"
#include "models/properties/predicates.h"
#include "models/properties/violation_text.h"
#include "models/scenario/load.h"
#include "models/scenario/write.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/analysis/check/make_trace.h"
#include "tools/analysis/check/search.h"

namespace slotlab::learn {
namespace {

constexpr std::size_t kMaxProcedureSteps = 20;            // commands
constexpr std::size_t kMaxProcedureRows = 100;            // lines, including comments
constexpr std::uint64_t kMaxProcedureStates = 1'000'000;  // per stage
constexpr std::size_t kMaxCheckedEdits = 5;               // per hint

// One search of a check. kProcedureStages lists them, cheapest first.
struct ProcedureStage {
  bool has_faults = false;
  std::uint32_t extra_delays = 0;
};
constexpr ProcedureStage kProcedureStages[] = {{}, {.has_faults = true}, {.extra_delays = 1}};
constexpr std::size_t kQuickProcedureStages = 2;  // a hint rates edits by the first two only

bool is_comment_or_blank(std::string_view row) {
  const std::vector<std::string_view> words = split_whitespace(row);
  return words.empty() || words.front().starts_with('#');
}

void add_setup_keys(const Level& level, const Session& base, scenario::Scenario& scenario) {
  for (const std::string& text : level.setup) {
    const Line line = base.parse(text);
    const auto* write = std::get_if<RedisCommand>(&line.request);
    if (write == nullptr || write->command.slots.empty()) continue;
    if (!equals_ignore_case(write->command.args[0].text, "SET")) continue;
    const Sourced<protocol::Slot> slot{write->command.slots.front().first, {}};
    for (scenario::NodeSpec& node : scenario.nodes) {
      if (node.name.value != write->node) continue;
      if (node.keys.empty() || node.keys.back().slot != slot) node.keys.push_back({slot, {}});
      node.keys.back().names.push_back({write->command.args[1].text, {}});
    }
  }
}

// Describes the violation of `property` in this state, or returns "" if it holds.
std::string explain_to_learner(const sim::Property& property, const sim::SystemView& view) {
  if (property.holds(view)) return "";
  // The level, not the learner, chose the keys and values, so the message omits them.
  const properties::PropertyInfo& info = *properties::find_row(property);
  if (info.input == properties::Input::values) return std::string(info.message);
  const std::string text = property.explain(view);
  return text.empty() ? property.name + " is violated" : text;
}

// Returns one invariant for all requirements, so that a search ends at the first violation of any.
sim::Property make_level_invariant(const Level& level, const CheckTarget& target, bool has_faults) {
  // Each returns the violation in a state, or an empty string.
  std::vector<std::function<std::string(const sim::SystemView&)>> tests;
  const auto forbid = [&](const std::string& expression, const std::string& problem) {
    const sim::Predicate is_met =
        properties::parse_goal(expression, target.roles, target.system->spec().names);
    tests.emplace_back(
        [=](const sim::SystemView& view) { return is_met(view) ? problem : std::string(); });
  };
  for (const Condition& mistake : level.mistakes) forbid(mistake.state, mistake.text);
  if (!has_faults) {
    for (const sim::Property& property : target.properties) {
      if (property.modality != sim::Modality::always) continue;
      tests.emplace_back(std::bind_front(explain_to_learner, property));
    }
    tests.emplace_back([roles = target.roles](const sim::SystemView& view) {
      const auto loop = properties::find_redirection_loop(*roles, view);
      return loop ? format_violation(*loop) : std::string();
    });
    forbid(properties::kCommandRefused,
           "a node refuses a command, and the procedure stops halfway");
    for (const Condition& goal : level.goals) {
      if (goal.state.empty()) continue;
      forbid(fmt::format("procedure-done and not ({})", goal.state),
             "the procedure ends without this goal: " + goal.text);
    }
  }
  const auto explain = [tests](const sim::SystemView& view) {
    for (const auto& test : tests) {
      if (std::string problem = test(view); !problem.empty()) return problem;
    }
    return std::string();
  };
  const auto holds = [explain](const sim::SystemView& view) { return explain(view).empty(); };
  return {kGoal, sim::Modality::always, holds, nullptr, explain};
}

ProcedureResult run_procedure_stage(const Level& level, scenario::Scenario scenario,
                                    const ProcedureStage& stage) {
  if (!stage.has_faults) scenario.faults.clear();
  CheckTarget target = make_target(scenario);
  std::vector<sim::Property> checked = {make_level_invariant(level, target, stage.has_faults)};
  if (!stage.has_faults && stage.extra_delays == 0) {
    checked.push_back(properties::make_property(properties::kProcedureDone,
                                                sim::Modality::eventually_always, target.roles));
  }
  set_properties(std::move(checked), target);
  const sim::BoundedOptions options{
      .max_delays = std::min(scenario.max_delays.value_or(1) + stage.extra_delays, sim::kMaxDelays),
      .max_states = kMaxProcedureStates};
  const sim::ExploreResult found = search(target, BoundedSearch{options}).search;
  ProcedureResult result{.status = Status::passed};
  for (const sim::PropertyResult& property : found.properties) {
    if (property.verdict != sim::Verdict::violated || !property.run) continue;
    result.status = Status::failed;
    result.reason = property.modality == sim::Modality::always
                        ? property.explanation
                        : "the procedure waits forever for a condition";
    result.trace = make_trace(target, "bounded", make_timeline(target.system, *property.run));
    return result;
  }
  if (found.stopped_by != sim::StopCause::delays)
    return {Status::inconclusive, "the search ran out of its budget"};
  for (const sim::PropertyResult& property : found.properties) {
    if (property.verdict != sim::Verdict::bounded)
      result = {Status::inconclusive, property.explanation};
  }
  return result;
}

// Runs the first `count` stages, up to the first one that does not pass.
ProcedureResult run_procedure_stages(const Level& level, const std::string& text,
                                     std::size_t count) {
  const scenario::Scenario scenario = compile_procedure(level, text);
  ProcedureResult result;
  std::size_t passed = 0;
  for (; passed < count; ++passed) {
    result = run_procedure_stage(level, scenario, kProcedureStages[passed]);
    if (result.status != Status::passed) break;
  }
  const std::uint32_t delays = scenario.max_delays.value_or(1);
  result.extent = fmt::format("all runs of this cluster with up to {}, or {} without a fault",
                              format_count(delays, "delay"), delays + 1);
  result.passed_stages = passed;
  return result;
}

// Like run_procedure_stages(), but an invalid procedure fails instead of throwing.
ProcedureResult try_procedure_stages(const Level& level, const std::string& text,
                                     std::size_t count) try {
  return run_procedure_stages(level, text, count);
} catch (const InputError& error) {
  return {Status::failed, error.message()};
}

struct ProcedureEdit {
  std::string advice;
  std::vector<std::string> rows;  // the procedure after the edit
  auto at(std::size_t i) { return rows.begin() + static_cast<std::ptrdiff_t>(i); }
};

struct ProcedureDiff {
  struct MissingLine {
    std::size_t position = 0;  // the number of rows that precede it
    std::string text;
  };
  std::vector<MissingLine> missing;  // the lines that only the solution has
  std::vector<std::size_t> surplus;  // the indices of the commands that only the learner has
};

// Compares like diff(1), by the longest common subsequence (LCS) of the lines.
ProcedureDiff diff_procedures(const std::vector<std::string>& rows,
                              const std::vector<std::string>& solution) {
  const auto is_same = [&](std::size_t i, std::size_t j) {
    return normalize_line(rows[i]) == normalize_line(solution[j]);
  };
  // common[i][j] is the length of the LCS of rows[i..] and solution[j..].
  std::vector common(rows.size() + 1, std::vector<std::size_t>(solution.size() + 1));
  for (std::size_t i = rows.size(); i-- > 0;) {
    for (std::size_t j = solution.size(); j-- > 0;) {
      common[i][j] =
          is_same(i, j) ? common[i + 1][j + 1] + 1 : std::max(common[i + 1][j], common[i][j + 1]);
    }
  }
  ProcedureDiff diff;
  for (std::size_t i = 0, j = 0; i < rows.size() || j < solution.size();) {
    if (i < rows.size() && j < solution.size() && is_same(i, j)) {
      ++i;
      ++j;
    } else if (j < solution.size() && common[i][j + 1] == common[i][j]) {
      diff.missing.push_back({.position = i, .text = solution[j++]});
    } else {
      if (!is_comment_or_blank(rows[i])) diff.surplus.push_back(i);
      ++i;
    }
  }
  return diff;
}

// Lists the edits of one line that each remove a difference, and so lead towards the solution.
std::vector<ProcedureEdit> list_procedure_edits(const std::vector<std::string>& rows,
                                                ProcedureDiff diff) {
  std::vector<ProcedureEdit> edits;
  for (const auto& [position, text] : diff.missing) {
    const std::string place =
        position == 0 ? "before line 1" : fmt::format("after line {}", position);
    ProcedureEdit edit{fmt::format("insert `{}` {}", text, place), rows};
    edit.rows.insert(edit.at(position), text);
    const auto normalize_row = [&](std::size_t i) { return normalize_line(rows[i]); };
    const auto misplaced = std::ranges::find(diff.surplus, normalize_line(text), normalize_row);
    if (misplaced != diff.surplus.end()) {
      edit.advice = fmt::format("move line {}, `{}`, {}", *misplaced + 1, text, place);
      const bool is_shifted = *misplaced >= position;  // by the inserted line
      edit.rows.erase(edit.at(is_shifted ? *misplaced + 1 : *misplaced));
      diff.surplus.erase(misplaced);
    }
    edits.push_back(std::move(edit));
  }
  for (const std::size_t i : diff.surplus) {
    edits.push_back({fmt::format("delete line {}", i + 1), rows});
    edits.back().rows.erase(edits.back().at(i));
  }
  return edits;
}

}  // namespace

scenario::Scenario compile_procedure(const Level& level, const std::string& text) {
  const Session base({"level", level.scenario});
  std::string yaml = level.scenario + "operator:\n  fair: true\n  retries: unlimited\n  steps:\n";
  std::map<std::ptrdiff_t, std::size_t> numbers;  // a step's line in `yaml` -> its line in `text`
  std::size_t number = 0;
  for (const std::string_view row : split(text, '\n')) {
    ++number;
    if (is_comment_or_blank(row)) continue;
    try {
      constexpr std::string_view kUntil = " until ";
      const std::size_t until = to_lower(row).find(kUntil);
      const Line line = base.parse(row.substr(0, until));
      const auto* command = std::get_if<RedisCommand>(&line.request);
      if (command == nullptr) throw InputError("expected a Redis command, as in 'A> PING'");
      if (numbers.size() == kMaxProcedureSteps) throw InputError("expected at most 20 commands");
      yaml += fmt::format("    - {{step: {}, to: {}, send: {}", number, command->node,
                          scenario::format_scalar(command->command.command_text.value));
      if (until != row.npos) {
        const std::string condition(row.substr(until + kUntil.size()));
        yaml += ", until: " + scenario::format_scalar(condition);
      }
      yaml += "}\n";
      numbers[std::ranges::count(yaml, '\n')] = number;
    } catch (const InputError& error) {
      throw InputError(fmt::format("line {}: {}", number, error.message()));
    }
  }
  if (numbers.empty()) throw InputError("the procedure has no commands");
  scenario::Scenario scenario;
  try {
    scenario = scenario::load_text(yaml, "procedure");
  } catch (const InputError& error) {
    const auto step = numbers.find(static_cast<std::ptrdiff_t>(error.at().line));
    if (step == numbers.end()) throw;
    throw InputError(fmt::format("line {}: {}", step->second, error.message()));
  }
  add_setup_keys(level, base, scenario);
  return scenario;
}

ProcedureResult check_procedure(const Level& level, const std::string& text) {
  return run_procedure_stages(level, text, std::size(kProcedureStages));
}

ProcedureHint find_procedure_hint(const Level& level, const std::string& text) {
  std::vector<std::string> rows;
  for (const std::string_view row : split(text, '\n')) rows.emplace_back(row);
  if (rows.size() > kMaxProcedureRows) throw InputError("expected at most 100 lines");
  const auto current = try_procedure_stages(level, text, std::size(kProcedureStages));
  ProcedureHint hint{current.status, current.reason};
  if (current.status == Status::passed) return hint;
  const auto edits = list_procedure_edits(rows, diff_procedures(rows, level.solution));
  // An edit is better if it passes more stages or, in a tie, if it fails for a new reason.
  const auto rank = [&](const ProcedureResult& result) {
    const bool has_new_reason = result.passed_stages && result.reason != current.reason;
    return std::pair(result.passed_stages, has_new_reason);
  };
  std::optional<ProcedureResult> best;
  for (std::size_t i = 0; i < std::min(edits.size(), kMaxCheckedEdits); ++i) {
    const std::string procedure = fmt::format("{}", fmt::join(edits[i].rows, "\n"));
    const auto result = try_procedure_stages(level, procedure, kQuickProcedureStages);
    if (best && rank(result) <= rank(*best)) continue;
    best = result;
    hint.advice = edits[i].advice;
    hint.procedure = procedure;
    if (result.status == Status::passed) break;
  }
  return hint;
}

}  // namespace slotlab::learn
