#include "tools/analysis/session/procedure.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/properties/goal.h"
#include "models/properties/ownership.h"
#include "models/scenario/write.h"
#include "sim/base/text.h"
#include "tools/analysis/check/make_trace.h"
#include "tools/analysis/check/search.h"

namespace slotlab::session {
namespace {

constexpr std::size_t kMaxProcedureSteps = 20;
constexpr std::uint64_t kMaxProcedureStates = 500'000;

// Returns the level's scenario with the procedure as its operator. Steps are labelled with their
// line numbers.
CheckTarget compile_procedure(const Level& level, const std::string& text) {
  const Session base({"level", level.scenario});
  std::string yaml = level.scenario + "operator:\n  retries: unlimited\n  steps:\n";
  const auto first_line = static_cast<std::size_t>(std::ranges::count(yaml, '\n')) + 1;
  std::vector<std::size_t> numbers;
  std::size_t number = 0;
  for (const std::string_view row : split(text, '\n')) {
    ++number;
    if (split_whitespace(row).empty() || row.starts_with('#')) continue;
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
  try {
    return parse_target("procedure", yaml, std::nullopt, SearchKind::exact);
  } catch (const InputError& error) {
    const std::size_t step = error.at().line - first_line;
    if (step >= numbers.size()) throw;
    throw InputError(fmt::format("line {}: {}", numbers[step], error.message()));
  }
}

void add_level_properties(const Level& level, CheckTarget& target) {
  std::vector<sim::Property> checked = target.properties;
  const auto describe_loop = [roles = target.roles](const sim::SystemView& view) {
    return properties::describe_redirection_loop(*roles, view);
  };
  checked.push_back({"no-loop", sim::Modality::always,
                     [=](const sim::SystemView& view) { return describe_loop(view).empty(); },
                     nullptr, describe_loop});
  const auto add = [&](const std::string& expression, std::string problem) {
    checked.push_back(
        {fmt::format("goal-{}", checked.size()), sim::Modality::always,
         properties::parse_goal(expression, target.roles, target.system->spec().names), nullptr,
         [problem](const sim::SystemView&) { return problem; }});
  };
  add("not command-refused", "a node refuses a command, and the procedure stops halfway");
  for (const Condition& goal : level.goals) {
    if (goal.state.empty()) continue;
    add(fmt::format("not procedure-done or ({})", goal.state),
        "the procedure ends without this goal: " + goal.text);
  }
  checked.push_back(
      properties::make_property("procedure-done", sim::Modality::sometimes, target.roles));
  set_properties(std::move(checked), target);
}

}  // namespace

ProcedureResult check_procedure(const Level& level, const std::string& text,
                                const AnalysisContext& context) {
  CheckTarget target = compile_procedure(level, text);
  add_level_properties(level, target);
  const sim::ExploreResult found =
      search(target, ExhaustiveSearch{make_explore_options({}, kMaxProcedureStates)}, context)
          .search;
  ProcedureResult result{.status = Status::passed, .states = found.states};
  for (const sim::PropertyResult& property : found.properties) {
    if (property.verdict != sim::Verdict::violated) continue;
    result.status = Status::failed;
    result.reason = property.run ? property.explanation : "the procedure can never finish";
    if (property.run) {
      result.trace = make_trace(target, "exhaustive", make_timeline(target.system, *property.run));
    }
    return result;
  }
  for (const sim::PropertyResult& property : found.properties) {
    if (property.verdict == sim::Verdict::holds) continue;
    result.status = Status::inconclusive;
    result.reason = found.complete ? property.explanation : "the search ran out of its budget";
  }
  return result;
}

}  // namespace slotlab::session
