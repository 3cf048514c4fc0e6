#include "tools/analysis/server/script/script_history.h"

#include <algorithm>
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::run {
namespace {

bool is_syntax_error(const std::string& output) {
  return contains_any(to_lower(output),
                      {"unknown command", "unknown subcommand", "unknown --cluster", "syntax error",
                       "unrecognized option", "wrong number of arg", "invalid ", "not an integer"});
}

// Whether the line of `node` in `view`, a reply to CLUSTER NODES, shows why the condition failed.
// For "owner 7 A", that is the line of the actual owner. Only the `myself` line has open slots.
bool is_relevant_node(const std::string& node, const std::string& view, oper::Condition condition) {
  if (!condition.tests_slot()) return contains(condition.nodes, node);
  if (condition.test != oper::Condition::Test::owner)
    condition.test = oper::Condition::Test::myself;
  condition.nodes = {node};  // now it asks: is `node` the owner, or the `myself` line?
  return oper::matches({oper::StepResult::Status::ok, view}, condition);
}

std::string select_view_lines(const std::string& text, const oper::Condition& condition) {
  std::string lines;
  for (const std::string_view line : split(text, '\n')) {
    const std::string name(line.substr(0, line.find(' ')));
    if (name.empty() || !is_relevant_node(name, text, condition)) continue;
    lines += (lines.empty() ? "" : "; ") + std::string(line);
  }
  return lines;
}

// Returns the position of the longest part of `pattern` that occurs in `text`, or npos.
std::size_t find_similar_text(std::string_view text, std::string_view pattern) {
  constexpr std::size_t kMinLength = 4, kMaxLength = 64, kMaxTextBytes = 1 << 16;
  if (const std::size_t position = text.find(pattern); position != text.npos) return position;
  const std::size_t tail_start = text.size() > kMaxTextBytes ? text.size() - kMaxTextBytes : 0;
  pattern = pattern.substr(0, kMaxLength);  // this and `tail_start` bound the cost of the loops
  for (std::size_t length = pattern.size(); length >= kMinLength; --length) {
    for (std::size_t start = 0; start + length <= pattern.size(); ++start) {
      const std::size_t position = text.find(pattern.substr(start, length), tail_start);
      if (position != text.npos) return position;
    }
  }
  return text.npos;
}

}  // namespace

RunOutcome judge_script(const std::vector<scenario::ScriptStep>& specs,
                        const ScriptHistory& history, RunOutcome outcome) {
  std::set<Goal>& achieved = outcome.achieved;  // A pass needs each goal in some run.
  outcome.ignored_errors.resize(specs.size());
  append_range(outcome.operations, history.operations);
  outcome.unchecked.insert(history.unchecked.begin(), history.unchecked.end());
  const auto add_result = [&](const StepRecord& step, const std::string& prefix) {
    const StepResult& result = step.result;
    achieved.insert(result.achieved.begin(), result.achieved.end());
    if (result.error.empty()) return;
    achieved.erase({Goal::step_completed, name_step(step.index)});
    if (specs[step.index].ignores_errors) {
      outcome.ignored_errors[step.index] = result.error;
    } else {
      outcome.errors.insert(prefix + name_step(step.index) + ": " + result.error);
      outcome.has_failed_step |= !step.was_hit;
    }
  };
  for (const StepRecord& step : history.steps) {
    const scenario::ScriptStep& spec = specs[step.index];
    if (step.result.log) outcome.logs["step." + std::to_string(step.index + 1)] = *step.result.log;
    // Even a step that may fail must be well-formed, so that a typo does not pass as its failure.
    if (!is_syntax_error(step.result.output))
      achieved.insert({Goal::step_well_formed, name_step(step.index)});
    if (step.result.error.empty()) {
      achieved.insert({Goal::step_completed, name_step(step.index)});
      if (!std::holds_alternative<scenario::SleepAction>(spec.action))
        achieved.insert({Goal::any_step_completed});
    }
    add_result(step, spec.background ? "" : "the script stopped at ");
  }
  for (const StepRecord& effect : history.effects) add_result(effect, "");
  if (history.has_reached_end && !history.has_pending_effect)
    achieved.insert({Goal::script_completed});
  outcome.has_failed_step |= history.has_pending_effect;
  return outcome;
}

std::optional<std::string> find_excerpt(const std::string& text, const oper::Condition& condition) {
  constexpr std::size_t kContextBytes = 60;
  if (condition.tests_view()) {  // `text` is a reply to CLUSTER NODES
    const std::string lines = select_view_lines(text, condition);
    return lines.empty() ? std::nullopt : std::optional(lines);
  }
  const std::size_t position = find_similar_text(text, condition.text);
  if (position == text.npos || condition.text.empty()) return std::nullopt;
  const std::size_t previous_newline = text.substr(0, position).rfind('\n');
  const std::size_t line_start = previous_newline == text.npos ? 0 : previous_newline + 1;
  const std::string up_to_line_end = text.substr(0, text.find_first_of("\r\n", position));
  if (position - line_start <= kContextBytes) return up_to_line_end.substr(line_start);
  return "..." + up_to_line_end.substr(position - kContextBytes);
}

bool contains_pattern(std::string_view line, std::string_view pattern) {
  for (const std::string_view part : split(pattern, '*')) {
    const std::size_t position = line.find(part);
    if (position == line.npos) return false;
    line.remove_prefix(position + part.size());
  }
  return true;
}

bool contains_any(const std::string& text, const std::vector<std::string>& parts) {
  return std::ranges::any_of(parts, [&](const auto& part) { return text.find(part) != text.npos; });
}

}  // namespace slotlab::run
