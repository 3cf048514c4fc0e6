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
  bool has_faults;
  std::uint32_t extra_delays;
};
constexpr ProcedureStage kProcedureStages[] = {{false, 0}, {true, 0}, {false, 1}};
constexpr std::size_t kQuickProcedureStages = 2;  // a hint rates edits by the first two only

bool is_comment_or_blank(std::string_view row) {
  const std::vector<std::string_view> words = split_whitespace(row);
  return words.empty() || words.front().starts_with('#');
}

void add_setup_keys(const Level& level, const Session& base, scenario::Scenario& scenario) {
  for (const std::string& text : level.setup) {
    const Line line = base.parse(text);
    const auto* write = std::get_if<RedisCommand>(&line.request);
    if (write == nullptr || !equals_ignore_case(write->command.args[0].text, "SET") ||
        write->command.slots.empty()) {
      continue;
    }
    const Sourced<protocol::Slot> slot{write->command.slots.front().first, {}};
    for (scenario::NodeSpec& node : scenario.nodes) {
      if (node.name.value != write->node) continue;
      if (node.keys.empty() || node.keys.back().slot != slot) node.keys.push_back({slot, {}});
      node.keys.back().names.push_back({write->command.args[1].text, {}});
    }
  }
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
      tests.emplace_back([property](const sim::SystemView& view) {
        if (property.holds(view)) return std::string();
        // The level, not the learner, chose the keys and values, so the message omits them.
        const properties::PropertyInfo& row = *properties::find_row(property);
        if (row.input == properties::Input::values) return std::string(row.message);
        const std::string text = property.explain(view);
        return text.empty() ? property.name + " is violated" : text;
      });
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
  return {kGoal, sim::Modality::always,
          [explain](const sim::SystemView& view) { return explain(view).empty(); }, nullptr,
          explain};
}

ProcedureResult run_procedure_stage(const Level& level, scenario::Scenario scenario,
                                    const ProcedureStage& stage, const AnalysisContext& context) {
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
      .max_states = kMaxProcedureStates,
      .progress = context.on_progress};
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
  for (const sim::PropertyResult& property : found.properties) {
    if (property.verdict == sim::Verdict::bounded && found.stopped_by == sim::StopCause::delays)
      continue;
    result.status = Status::inconclusive;
    result.reason = found.stopped_by == sim::StopCause::delays ? property.explanation
                                                               : "the search ran out of its budget";
  }
  return result;
}

// Returns the result of the first `count` stages, and how many of them have passed.
std::pair<ProcedureResult, std::size_t> run_procedure_stages(const Level& level,
                                                             const std::string& text,
                                                             std::size_t count,
                                                             const AnalysisContext& context) {
  const scenario::Scenario scenario = compile_procedure(level, text);
  ProcedureResult result;
  std::size_t passed = 0;
  for (; passed < count; ++passed) {
    result = run_procedure_stage(level, scenario, kProcedureStages[passed], context);
    if (result.status != Status::passed) break;
  }
  const std::uint32_t delays = scenario.max_delays.value_or(1);
  result.extent = fmt::format("all runs of this cluster with up to {}, or {} without a fault",
                              format_count(delays, "delay"), delays + 1);
  return {std::move(result), passed};
}

struct ProcedureEdit {
  std::string advice;
  std::vector<std::string> rows;
};

// Lists the one-line edits that lengthen the longest common subsequence (LCS) of `rows` and
// `solution`, or remove a row outside it. Repeating such edits always reaches the solution.
std::vector<ProcedureEdit> list_procedure_edits(const std::vector<std::string>& rows,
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
  std::vector<std::size_t> surplus;                          // the command rows outside the LCS
  std::vector<std::pair<std::size_t, std::size_t>> missing;  // (position in rows, solution line)
  for (std::size_t i = 0, j = 0; i < rows.size() || j < solution.size();) {
    if (i < rows.size() && j < solution.size() && is_same(i, j)) {
      ++i;
      ++j;
    } else if (j < solution.size() && common[i][j + 1] == common[i][j]) {
      missing.emplace_back(i, j++);
    } else {
      if (!is_comment_or_blank(rows[i])) surplus.push_back(i);
      ++i;
    }
  }
  std::vector<ProcedureEdit> edits;
  const auto at = [](std::vector<std::string>& lines, std::size_t i) {
    return lines.begin() + static_cast<std::ptrdiff_t>(i);
  };
  for (const auto& gap : missing) {
    const std::size_t position = gap.first, line = gap.second;
    const std::string place =
        position == 0 ? "before line 1" : fmt::format("after line {}", position);
    ProcedureEdit edit{fmt::format("insert `{}` {}", solution[line], place), rows};
    edit.rows.insert(at(edit.rows, position), solution[line]);
    const auto moved =
        std::ranges::find_if(surplus, [&](std::size_t i) { return is_same(i, line); });
    if (moved != surplus.end()) {
      edit.advice = fmt::format("move line {}, `{}`, {}", *moved + 1, solution[line], place);
      edit.rows.erase(at(edit.rows, *moved + (*moved >= position ? 1 : 0)));
      surplus.erase(moved);
    }
    edits.push_back(std::move(edit));
  }
  for (const std::size_t i : surplus) {
    edits.push_back({fmt::format("delete line {}", i + 1), rows});
    edits.back().rows.erase(at(edits.back().rows, i));
  }
  return edits;
}

}  // namespace

scenario::Scenario compile_procedure(const Level& level, const std::string& text) {
  const Session base({"level", level.scenario});
  std::string yaml = level.scenario + "operator:\n  fair: true\n  retries: unlimited\n  steps:\n";
  const auto first_line = static_cast<std::size_t>(std::ranges::count(yaml, '\n')) + 1;
  std::vector<std::size_t> numbers;
  std::size_t number = 0;
  for (const std::string_view row : split(text, '\n')) {
    ++number;
    if (is_comment_or_blank(row)) continue;
    try {
      const std::size_t until = to_lower(row).find(" until ");
      const Line line = base.parse(row.substr(0, until));
      const auto* command = std::get_if<RedisCommand>(&line.request);
      if (command == nullptr) throw InputError("expected a Redis command, as in 'A> PING'");
      if (numbers.size() == kMaxProcedureSteps) throw InputError("expected at most 20 commands");
      yaml += fmt::format("    - {{step: {}, to: {}, send: {}", number, command->node,
                          scenario::format_scalar(command->command.command_text.value));
      if (until != row.npos) {
        yaml += ", until: " + scenario::format_scalar(std::string(row.substr(until + 7)));
      }
      yaml += "}\n";
      numbers.push_back(number);
    } catch (const InputError& error) {
      throw InputError(fmt::format("line {}: {}", number, error.message()));
    }
  }
  if (numbers.empty()) throw InputError("the procedure has no commands");
  scenario::Scenario scenario;
  try {
    scenario = scenario::load_text(yaml, "procedure");
  } catch (const InputError& error) {
    // Each step is one line of `yaml`. For an earlier line, the unsigned `step` wraps around.
    const std::size_t step = error.at().line - first_line;
    if (step >= numbers.size()) throw;
    throw InputError(fmt::format("line {}: {}", numbers[step], error.message()));
  }
  add_setup_keys(level, base, scenario);
  return scenario;
}

ProcedureResult check_procedure(const Level& level, const std::string& text,
                                const AnalysisContext& context) {
  return run_procedure_stages(level, text, std::size(kProcedureStages), context).first;
}

ProcedureHint find_procedure_hint(const Level& level, const std::string& text,
                                  const AnalysisContext& context) {
  std::vector<std::string> rows;
  for (const std::string_view row : split(text, '\n')) rows.emplace_back(row);
  if (rows.size() > kMaxProcedureRows) throw InputError("expected at most 100 lines");
  // Returns the result and a score: 0 for an invalid procedure, else 2 plus 2 for each stage that
  // passes. Scores are even, so that an edit that fails for a new reason can win a tie with 1 more.
  const auto evaluate = [&](const std::string& procedure, std::size_t stages) {
    try {
      auto [result, passed] = run_procedure_stages(level, procedure, stages, context);
      return std::pair(std::move(result), 2 * (passed + 1));
    } catch (const InputError& error) {
      return std::pair(ProcedureResult{Status::failed, error.message()}, std::size_t{0});
    }
  };
  const ProcedureResult current = evaluate(text, std::size(kProcedureStages)).first;
  ProcedureHint hint{current.status, current.reason};
  if (current.status == Status::passed) return hint;
  const std::vector<ProcedureEdit> edits = list_procedure_edits(rows, level.solution);
  std::size_t best = 0;
  for (std::size_t i = 0; i < std::min(edits.size(), kMaxCheckedEdits); ++i) {
    const std::string procedure = fmt::format("{}", fmt::join(edits[i].rows, "\n"));
    auto [result, score] = evaluate(procedure, kQuickProcedureStages);
    if (score > 0 && result.reason != current.reason) ++score;
    if (i > 0 && score <= best) continue;
    best = score;
    hint.advice = edits[i].advice;
    hint.procedure = procedure;
    if (result.status == Status::passed) break;
  }
  return hint;
}

}  // namespace slotlab::learn
