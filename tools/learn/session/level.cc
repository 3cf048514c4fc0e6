#include "tools/learn/session/level.h"

#include <fmt/format.h>

#include <bit>

#include "models/node/modules.h"
#include "models/properties/goal.h"
#include "models/scenario/involvement.h"
#include "models/scenario/reader.h"
#include "models/scenario/tree_text.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::learn {
namespace {

using scenario::MapReader;
using scenario::Value;

std::string read_text(const MapReader& map, std::string_view key) {
  const auto value = map.find(key);
  return value ? value->text() : "";
}

std::vector<Value> read_items(const MapReader& map, std::string_view key) {
  const auto value = map.find(key);
  if (!value) return {};
  std::vector<Value> items = value->list_or_one("an item");
  if (items.size() > 32) value->fail("expected at most 32 items");  // Progress has 32 bits
  return items;
}

std::vector<std::string> read_texts(const MapReader& map, std::string_view key) {
  return map_to_vector(read_items(map, key), [](const Value& item) { return item.text(); });
}

std::vector<LevelCondition> read_conditions(const MapReader& top, std::string_view key) {
  std::vector<LevelCondition> conditions;
  for (const Value& item : read_items(top, key)) {
    const MapReader map =
        item.map({"text", "state", "sent", "reply", "settled", "before", "after"});
    LevelCondition& condition = conditions.emplace_back();
    condition.text = map.require("text").text();
    condition.state = read_text(map, "state");
    condition.sent = read_texts(map, "sent");
    condition.reply = read_texts(map, "reply");
    if (const auto settled = map.find("settled")) condition.settled = settled->flag();
    if (const auto goal = map.find("before")) condition.before = std::size_t(goal->number(1, 32));
    if (const auto goal = map.find("after")) condition.after = std::size_t(goal->number(1, 32));
  }
  return conditions;
}

// `pattern` has the syntax of Level::commands.
bool matches_command_pattern(const oper::PlanCommand& command, std::string_view pattern) {
  const std::vector<std::string_view> words = split_whitespace(pattern);
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (words[i] == "...") return true;
    if (i == command.args.size()) return false;
    if (words[i] != "*" && !equals_ignore_case(command.args[i].text, words[i])) return false;
  }
  return words.size() == command.args.size();
}

bool is_query_command(const oper::PlanCommand& command) {
  // The server's flag `readonly` marks only the commands that read keys.
  constexpr std::string_view kOthers =
      "ASKING,READONLY,READWRITE,WAIT ...,COMMAND ...,CONFIG GET ...,CLUSTER HELP";
  const std::string name = to_lower(command.args[0].text);
  const auto* const spec = find_by(node::command_specs(), &node::CommandSpec::name, name);
  const auto matches = [&](std::string_view each) {
    return matches_command_pattern(command, each);
  };
  return scenario::is_query(command) || (spec && spec->has('r')) ||
         std::ranges::any_of(split(kOthers, ','), matches);
}

std::optional<std::size_t> find_level_step(const Level& level, const scenario::Step& line) {
  const auto normalize_step = [](const LevelStep& each) { return normalize_line(each.line); };
  return find_index(level.steps, normalize_line(line.text), normalize_step);
}

}  // namespace

std::string normalize_line(const std::string& line) {
  std::string text;
  for (const std::string_view word : split_whitespace(line)) text += to_upper(word) + " ";
  return text;
}

Level parse_level(std::string_view text, const std::string& file) {
  const scenario::Tree tree = scenario::parse_tree(text, file);
  const MapReader top = Value(tree, tree.at, file, "the level")
                            .map({"name",  "title",    "intro",          "lesson",    "scenario",
                                  "setup", "steps",    "goals",          "any-order", "mistakes",
                                  "moves", "solution", "hide",           "procedure", "node",
                                  "slot",  "commands", "steps-in-order", "crash-map", "without"});
  Level level;
  level.name = read_text(top, "name");
  level.title = top.require("title").text();
  level.intro = top.require("intro").text();
  level.lesson = read_text(top, "lesson");
  level.scenario = fmt::format("title: {}\n{}", scenario::format_scalar(level.title),
                               top.require("scenario").text());
  level.setup = read_texts(top, "setup");
  for (const Value& item : read_items(top, "steps")) {
    const MapReader map = item.map({"text", "line", "done"});
    level.steps.push_back(
        {map.require("text").text(), map.require("line").text(), read_text(map, "done")});
  }
  level.goals = read_conditions(top, "goals");
  level.mistakes = read_conditions(top, "mistakes");
  level.moves = read_texts(top, "moves");
  level.solution = read_texts(top, "solution");
  level.hidden = read_texts(top, "hide");
  level.crash_map = read_texts(top, "crash-map");
  for (const Value& item : read_items(top, "without")) {
    const MapReader map = item.map({"rule", "intro"});
    level.removable_rules.push_back({map.require("rule").text(), map.require("intro").text()});
  }
  level.procedure = read_text(top, "procedure");
  level.node = read_text(top, "node");
  if (const auto slot = top.find("slot")) {
    level.slot = static_cast<protocol::Slot>(slot->number(0, protocol::kSlots - 1));
  }
  level.commands = read_texts(top, "commands");
  if (const auto flag = top.find("steps-in-order")) level.has_ordered_steps = flag->flag();
  if (const auto flag = top.find("any-order")) level.has_ordered_goals = !flag->flag();
  return level;
}

void require_taught(const Level& level, const scenario::Step& line) {
  const auto* const sent = std::get_if<scenario::SendAction>(&line.action);
  if (sent == nullptr || level.goals.empty()) return;
  if (is_query_command(sent->command) || find_level_step(level, line)) return;
  std::vector<std::string> accepted = {"commands that only read"};
  if (!level.steps.empty()) accepted.emplace_back("its steps, each on the node before the '>'");
  for (const std::string& pattern : level.commands) {
    if (matches_command_pattern(sent->command, pattern)) return;
    accepted.push_back(pattern);
  }
  throw InputError("try that in the sandbox. This level accepts: " + join(accepted, "; "));
}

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
  require_taught(level_, line);
  const std::optional<std::size_t> step = find_level_step(level_, line);
  const auto first_open = static_cast<std::size_t>(std::countr_one(progress.steps));
  if (level_.has_ordered_steps && step && *step > first_open) {
    throw InputError(
        fmt::format("this level keeps the documented order: step {} comes first", first_open + 1));
  }
}

bool Referee::is_met(const LevelCondition& condition, const steps::EventExecutor& executor,
                     const std::vector<steps::TypedReply>& answers) const {
  const auto matches = [&](const steps::TypedReply& answer) {
    const std::string line = normalize_line(answer.line);
    const auto is_sent = [&](const auto& part) { return line.find(to_upper(part)) != line.npos; };
    const auto is_replied = [&](const auto& part) {
      return answer.reply.starts_with(part) || answer.reply.find('\n' + part) != line.npos;
    };
    if (contains(answer.value.items, protocol::Reply::nil())) return false;  // A key was not read.
    if (!condition.sent.empty() && !line.starts_with(to_upper(condition.sent[0]))) return false;
    return std::ranges::all_of(condition.sent, is_sent) &&
           std::ranges::all_of(condition.reply, is_replied);
  };
  const bool needs_answer = !condition.sent.empty() || !condition.reply.empty();
  if (needs_answer && std::ranges::none_of(answers, matches)) return false;
  if (!condition.state.empty() && !predicates_.at(condition.state)(executor.world())) return false;
  return !condition.settled || executor.has_settled();
}

void Referee::update_steps(const steps::EventExecutor& executor,
                           const std::vector<steps::TypedReply>& answers,
                           LevelProgress& progress) const {
  for (std::size_t i = 0; i < level_.steps.size(); ++i) {
    const LevelStep& step = level_.steps[i];
    const auto succeeds = [&](const steps::TypedReply& answer) {
      return normalize_line(answer.line) == normalize_line(step.line) && !answer.value.is_error();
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
