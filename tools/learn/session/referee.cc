#include "tools/learn/session/referee.h"

#include <fmt/format.h>

#include <bit>

#include "models/properties/goal.h"
#include "models/protocol/key_slot.h"
#include "models/scenario/key_writes.h"
#include "sim/base/ranges.h"
#include "tools/learn/session/slips.h"

namespace slotlab::learn {
namespace {

// `pattern` is an element of LevelCondition::keys.
bool matches_key(const std::string& pattern, const std::string& key) {
  const protocol::Slot slot = protocol::key_slot(key);
  const bool is_tag = pattern.starts_with('{') && pattern.ends_with('}');
  if (is_tag) return key.find(pattern) != std::string::npos && slot == protocol::key_slot(pattern);
  return pattern == key || pattern == std::to_string(slot);
}

// Returns those keys of the command for which it has got `wanted`; see LevelCondition::reply.
std::vector<std::string> list_answered_keys(const std::string& wanted,
                                            const steps::TypedReply& answer,
                                            const steps::EventExecutor& executor) {
  const node::Node& node = executor.get_node(executor.find_actor(answer.sent.node()));
  const protocol::Reply& reply = answer.value;
  const bool writes = scenario::classify_write(answer.sent.words()).may_write();
  const auto is_answered = [&](const std::string& key, std::size_t position) {
    if (reply.is_error()) return reply.text.starts_with(wanted + " ");
    const auto slot = node.settings().slots.find_class(protocol::key_slot(key));
    const auto* const stored = slot ? find_or_null(node.state().keys[*slot], key) : nullptr;
    if (stored == nullptr || wanted != (writes ? "written" : "read")) return false;
    const protocol::Reply& value = position < reply.items.size() ? reply.items[position] : reply;
    return writes || value == protocol::Reply::bulk(*stored);
  };
  std::vector<std::string> keys;
  std::size_t position = 0;
  for (const oper::CommandArg& arg : answer.sent.command.args) {
    if (arg.kind == oper::CommandArg::Kind::key && is_answered(arg.text, position++))
      keys.push_back(arg.text);
  }
  return keys;
}

}  // namespace

bool is_solved(const Level& level, const LevelProgress& progress) {
  return !level.goals.empty() &&
         static_cast<std::size_t>(std::popcount(progress.goals)) == level.goals.size();
}

Referee::Referee(const Level& level, const steps::Model& model) : level_(level) {
  const auto compile = [&](const std::string& expression) {
    if (expression.empty()) return;
    predicates_[expression] =
        properties::parse_goal(expression, model.roles, model.system->spec().names);
  };
  for (const LevelStep& step : level.steps) compile(step.done);
  for (const LevelCondition& goal : level.goals) compile(goal.state);
  for (const LevelCondition& mistake : level.mistakes) compile(mistake.state);
}

void Referee::require_allowed(const scenario::Step& line, const LevelProgress& progress) const {
  if (is_solved(level_, progress)) return;
  const auto* const sent = std::get_if<scenario::SendAction>(&line.action);
  if (sent == nullptr) return;
  require_taught(level_, *sent);
  const std::optional<std::size_t> step = find_level_step(level_, *sent);
  const auto first_open = static_cast<std::size_t>(std::countr_one(progress.steps));
  if (level_.has_ordered_steps && step && *step > first_open) {
    throw InputError(fmt::format(
        "that is step {}, but this level keeps the documented order: step {} comes first",
        *step + 1, first_open + 1));
  }
}

bool Referee::is_met(const LevelCondition& condition, const steps::EventExecutor& executor,
                     const std::vector<steps::TypedReply>& answers) const {
  const auto matches = [&](const steps::TypedReply& answer) {
    if (!condition.node.empty() && condition.node != answer.sent.node()) return false;
    if (condition.follows_asking && !answer.follows_asking) return false;
    const std::vector<std::string> keys = list_answered_keys(condition.reply, answer, executor);
    return !keys.empty() && std::ranges::all_of(condition.keys, [&](const std::string& pattern) {
      return std::ranges::any_of(keys, std::bind_front(matches_key, pattern));
    });
  };
  if (!condition.reply.empty() && std::ranges::none_of(answers, matches)) return false;
  if (!condition.state.empty() && !predicates_.at(condition.state)(executor.world())) return false;
  return !condition.settled || executor.has_settled();
}

void Referee::update_steps(const steps::EventExecutor& executor,
                           const std::vector<steps::TypedReply>& answers,
                           LevelProgress& progress) const {
  for (std::size_t i = 0; i < level_.steps.size(); ++i) {
    const LevelStep& step = level_.steps[i];
    const auto succeeds = [&](const steps::TypedReply& answer) {
      return find_level_step(level_, answer.sent) == i && !answer.value.is_error();
    };
    const bool is_done = step.done.empty() ? std::ranges::any_of(answers, succeeds)
                                           : predicates_.at(step.done)(executor.world());
    if (is_done) progress.steps |= 1u << i;
  }
}

void Referee::update(const steps::EventExecutor& executor,
                     const std::vector<steps::TypedReply>& answers, LevelProgress& progress) const {
  update_steps(executor, answers, progress);
  if (progress.mistake || is_solved(level_, progress)) return;
  for (std::size_t i = 0; i < level_.mistakes.size(); ++i) {
    const LevelCondition& mistake = level_.mistakes[i];
    if (mistake.before > 0 && progress.has_goal(mistake.before - 1)) continue;
    if (mistake.after > 0 && !progress.has_goal(mistake.after - 1)) continue;
    if (!is_met(mistake, executor, answers)) continue;
    progress.mistake = i;
    return;
  }
  for (std::size_t i = 0; i < level_.goals.size(); ++i) {
    if (progress.has_goal(i)) continue;
    if (is_met(level_.goals[i], executor, answers)) {
      progress.goals |= 1u << i;
    } else if (level_.has_ordered_goals) {
      return;
    }
  }
}

}  // namespace slotlab::learn
