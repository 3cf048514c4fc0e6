#include "tools/learn/session/procedure.h"

#include <fmt/format.h>

#include "models/operator/operator.h"
#include "models/properties/goal.h"
#include "models/properties/names.h"
#include "models/properties/predicates.h"
#include "models/properties/violation_text.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/key_writes.h"
#include "models/scenario/load.h"
#include "models/scenario/step_syntax.h"
#include "models/scenario/write.h"
#include "sim/base/input_text.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/check/answer/ending_text.h"
#include "tools/check/counterexample/recovery.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/explanation/run_summary.h"
#include "tools/check/search/engines.h"
#include "tools/learn/session/session.h"
#include "tools/learn/session/slips.h"

namespace slotlab::learn {
namespace {

constexpr std::size_t kMaxProcedureSteps = 20;            // commands
constexpr std::uint64_t kMaxProcedureStates = 1'000'000;  // per stage

// One search of a check. kProcedureStages lists them, cheapest first.
struct ProcedureStage {
  bool has_faults = false;
  std::uint32_t extra_delays = 0;
};
constexpr ProcedureStage kProcedureStages[] = {{}, {.has_faults = true}, {.extra_delays = 1}};

// Turns each SET of the level's setup into an initial key, since a search does not run the setup.
void add_setup_keys(const Level& level, const Session& base, scenario::Scenario& scenario) {
  for (const std::string& text : level.setup) {
    const scenario::Step line = base.parse(text);
    const auto* write = std::get_if<scenario::SendAction>(&line.action);
    if (write == nullptr || write->command.slots.empty()) continue;
    if (!equals_ignore_case(write->command.args[0].text, "SET")) continue;
    const Sourced<protocol::Slot> slot{write->command.slots.front().first, {}};
    for (scenario::NodeSpec& node : scenario.nodes) {
      if (node.name.value != write->node()) continue;
      if (node.keys.empty() || node.keys.back().slot != slot) node.keys.push_back({slot, {}});
      node.keys.back().names.push_back({write->command.args[1].text, {}});
    }
  }
}

// Describes the violation of `property` in this state, or returns "" if it holds.
std::string explain_to_learner(const sim::Property& property, const sim::SystemView& view) {
  if (property.holds(view)) return "";
  // The level, not the learner, chose the keys and values, so the message omits them.
  const properties::PropertyInfo& info = *properties::find_property_info(property);
  if (info.input == properties::Input::values) return std::string(info.message);
  const std::string text = property.explain(view);
  if (property.name == properties::kNoKeyLoss) return "the key " + text;  // "alice is lost"
  return text.empty() ? property.name + " is violated" : text;
}

// Returns one invariant for all requirements, so that a search ends at the first violation of any.
sim::Property make_level_invariant(const Level& level, const CheckTarget& target, bool has_faults) {
  // Each returns the violation in a state, or an empty string.
  std::vector<std::function<std::string(const sim::SystemView&)>> tests;
  const auto forbid = [&](const std::string& expression, const std::string& problem) {
    const sim::Predicate is_met =
        properties::parse_goal(expression, target.roles, target.system->spec().names);
    tests.emplace_back([=](const sim::SystemView& view) { return is_met(view) ? problem : ""; });
  };
  for (const LevelCondition& mistake : level.mistakes) forbid(mistake.state, mistake.text);
  if (!has_faults) {
    for (const sim::Property& property : target.properties) {
      if (property.modality != sim::Modality::always) continue;
      tests.emplace_back(std::bind_front(explain_to_learner, property));
    }
    tests.emplace_back([roles = target.roles](const sim::SystemView& view) {
      const auto loop = properties::find_redirection_loop(*roles, view);
      return loop ? format_violation(*loop) : std::string();
    });
    tests.emplace_back([id = target.roles->operators.front()](const sim::SystemView& view) {
      const auto& op = static_cast<const oper::Operator&>(view.actor(id));
      if (!op.is_refused()) return std::string();
      const oper::PlanStep& step = op.plan().at(op.phase());  // Its label is its line number.
      return fmt::format("{} refuses line {}{}", step.to.value, step.label.value,
                         locate_stop(op).detail);
    });
    for (const LevelCondition& goal : level.goals) {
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
  return {/*name=*/kLearnLevelGoal, sim::Modality::always, holds, nullptr, explain};
}

// If the run ends in an outage or a loss of data, gives `result` the words and causes of `check`.
ProcedureResult add_outcome(ProcedureResult result, scenario::Scenario scenario,
                            const sim::Run& run) {
  scenario.checks = make_default_checks(scenario);
  scenario.expects.clear();
  const CheckTarget target = make_target(scenario);
  for (std::size_t i = 0; i < target.properties.size(); ++i) {
    const std::optional<Finding> summary = summarize_run(target, i, {.actions = run.actions});
    if (!summary || summary->outcome.kind() < OutcomeKind::outage) continue;
    result.reason = describe_finding(*summary);
    result.causes = summary->list_causes();
    break;
  }
  return result;
}

ProcedureResult run_procedure_stage(const Level& level, scenario::Scenario scenario,
                                    const ProcedureStage& stage, Effort effort) {
  if (!stage.has_faults) scenario.faults.clear();
  CheckTarget target = make_target(scenario);
  std::vector<sim::Property> checked = {make_level_invariant(level, target, stage.has_faults)};
  if (!stage.has_faults && stage.extra_delays == 0) {  // the first stage also checks termination
    checked.push_back(properties::make_property(properties::kProcedureDone,
                                                sim::Modality::eventually_always, target.roles));
  }
  set_properties(std::move(checked), target);
  const sim::BoundedOptions options{
      .max_delays = std::min(scenario.max_delays.value_or(1) + stage.extra_delays, sim::kMaxDelays),
      .max_states = kMaxProcedureStates};
  const sim::ExploreResult found = search(target, BoundedSearch{options}).search;
  for (const sim::PropertyResult& property : found.properties) {
    if (property.verdict != sim::Verdict::violated || !property.run) continue;
    const bool hangs = property.modality != sim::Modality::always;
    const ProcedureResult result{
        .status = AnalysisStatus::failed,
        .reason = hangs ? "the procedure waits forever for a condition" : property.explanation,
        .trace = make_trace(target, "bounded", make_timeline(target.system, *property.run))};
    return effort == Effort::quick ? result : add_outcome(result, scenario, *property.run);
  }
  const bool has_searched_all = found.stopped_by == sim::StopCause::delays;  // within the bound
  if (!has_searched_all) return {AnalysisStatus::inconclusive, "the search ran out of its budget"};
  for (const sim::PropertyResult& property : std::views::reverse(found.properties)) {
    if (property.verdict != sim::Verdict::bounded)  // `bounded` is the pass of such a search
      return {AnalysisStatus::inconclusive, property.explanation};
  }
  return {AnalysisStatus::passed};
}

// Returns the step of one row, such as "B> CLUSTER NODES until owner 7 B", at its line `number`.
scenario::Tree parse_procedure_row(const Level& level, const Session& base, std::string_view row,
                                   std::uint32_t number) {
  constexpr std::string_view kUntil = " until ";
  decode_text(row, "procedure");  // A trace could not store a control character.
  const std::size_t until = (to_lower(row) + " ").find(kUntil);
  const auto scope = scenario::make_step_scope(scenario::kInSession, base.scenario().node_names());
  const scenario::Step line = base.parse(row.substr(0, until), "",
                                         map_to_vector(level.commands, [](const std::string& each) {
                                           return each.substr(0, each.find(' '));
                                         }));
  const auto* command = std::get_if<scenario::SendAction>(&line.action);
  if (command == nullptr) throw InputError("expected a Redis command, as in 'A> PING'");
  const std::vector<std::string_view> words = split_whitespace(row);
  if (!contains(row, '>') && !equals_ignore_case(words.front(), command->node())) {
    throw InputError(fmt::format("begin with the node that gets the command, as in 'B> {}'",
                                 command->command.command_text.value));
  }
  for (const oper::CommandArg& arg : command->command.args | std::views::drop(2)) {
    const std::string hint = arg.text.size() > 3 ? did_you_mean(arg.text, {"until"}) : "";
    if (!hint.empty() && arg.kind == oper::CommandArg::Kind::plain)
      throw InputError("unexpected " + quote_input(arg.text) + hint);
  }
  require_taught(level, *command);
  if (scenario::classify_write(command->words()).may_write())  // The judge would excuse that.
    throw InputError("the procedure must move the keys without changing them");
  const Position at{number, 1};
  scenario::Tree step{.kind = scenario::Tree::Kind::map, .at = at};
  const auto add = [&](const char* key, std::string_view text) {
    step.add(key, scenario::make_scalar(std::string(text), at));
  };
  add("step", std::to_string(number));
  add("to", command->node());
  add("send", command->command.command_text.value);
  if (until == row.npos) return step;
  std::vector<std::string> condition;
  for (const std::string_view word : split_whitespace(row.substr(until + kUntil.size() - 1)))
    condition.push_back(condition.empty() ? to_lower(word)
                                          : respell_node(scope, std::string(word)));
  if (condition.empty()) throw InputError("'until' needs a condition, such as 'owner 749 B'");
  add("until", join(condition, " "));
  return step;
}

}  // namespace

bool is_comment_or_blank(std::string_view row) {
  const std::vector<std::string_view> words = split_whitespace(row);
  return words.empty() || words.front().starts_with('#');
}

scenario::Scenario compile_procedure(const Level& level, const std::string& text) {
  const Session base({"level", level.scenario});  // only to parse lines
  scenario::Tree steps{.kind = scenario::Tree::Kind::list, .at = {}};
  std::uint32_t number = 0;
  for (const std::string_view row : split(text, '\n')) {
    ++number;
    if (is_comment_or_blank(row)) continue;
    try {
      steps.items.push_back(parse_procedure_row(level, base, row, number));
      if (steps.items.size() > kMaxProcedureSteps) throw InputError("expected at most 20 commands");
    } catch (const InputError& error) {
      throw InputError(fmt::format("line {}: {}", number, error.message()));
    }
  }
  if (steps.items.empty()) throw InputError("the procedure has no commands");
  scenario::Tree op{.kind = scenario::Tree::Kind::map, .at = {}};
  op.add("fair", scenario::make_scalar("true"));
  op.add("retries", scenario::make_scalar("unlimited"));
  op.add("steps", std::move(steps));
  scenario::Tree tree = scenario::parse_tree(level.scenario, "level");
  tree.add("operator", std::move(op));
  scenario::Scenario scenario;
  try {
    scenario = scenario::load_tree(tree, "procedure");
  } catch (const InputError& error) {  // The rest of the tree has been loaded before.
    throw InputError(fmt::format("line {}: {}", error.at().line, error.message()));
  }
  scenario.nodes = scenario::load_for_serving(level.scenario, "level").nodes;  // no default keys
  add_setup_keys(level, base, scenario);
  return scenario;
}

ProcedureResult check_procedure(const Level& level, const std::string& text, Effort effort) {
  const std::size_t count = std::size(kProcedureStages) - (effort == Effort::quick ? 1 : 0);
  const scenario::Scenario scenario = compile_procedure(level, text);
  ProcedureResult result;
  std::size_t passed = 0;
  for (; passed < count; ++passed) {
    result = run_procedure_stage(level, scenario, kProcedureStages[passed], effort);
    if (result.status != AnalysisStatus::passed) break;
  }
  const std::uint32_t delays = scenario.max_delays.value_or(1);
  result.extent = fmt::format("all runs of this cluster with up to {}, or {} without a fault",
                              format_count(delays, "delay"), std::min(delays + 1, sim::kMaxDelays));
  result.passed_stages = passed;
  return result;
}

}  // namespace slotlab::learn
