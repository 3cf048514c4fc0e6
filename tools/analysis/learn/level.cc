#include "tools/analysis/learn/level.h"

#include <fmt/format.h>

#include <bit>

#include "models/properties/goal.h"
#include "models/scenario/reader.h"
#include "models/scenario/write.h"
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

std::vector<Condition> read_conditions(const MapReader& top, std::string_view key) {
  std::vector<Condition> conditions;
  for (const Value& item : read_items(top, key)) {
    const MapReader map = item.map({"text", "state", "sent", "reply", "settled", "before"});
    Condition& condition = conditions.emplace_back();
    condition.text = map.require("text").text();
    condition.state = read_text(map, "state");
    condition.sent = read_texts(map, "sent");
    condition.reply = read_texts(map, "reply");
    if (const auto settled = map.find("settled")) condition.settled = settled->flag();
    if (const auto goal = map.find("before")) condition.before = std::size_t(goal->number(1, 32));
  }
  return conditions;
}

bool reconfigures_cluster(const oper::Command& command) {
  static const std::set<std::string> kQueries = {
      "COUNTKEYSINSLOT", "GETKEYSINSLOT", "HELP", "INFO", "KEYSLOT", "MYID",
      "NODES",           "SHARDS",        "SLOTS"};
  const std::string name = to_upper(command.args[0].text);
  if (name != "CLUSTER") return name == "CONFIG" || name == "DEBUG";
  return command.args.size() < 2 || !kQueries.contains(to_upper(command.args[1].text));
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
                            .map({"title", "intro", "lesson", "scenario", "setup", "steps", "goals",
                                  "any-order", "mistakes", "moves", "solution", "hide", "procedure",
                                  "node", "slot", "commands", "crash-map", "without"});
  Level level;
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
  level.removable_rules = read_texts(top, "without");
  level.procedure = read_text(top, "procedure");
  level.node = read_text(top, "node");
  if (const auto slot = top.find("slot")) {
    level.slot = static_cast<protocol::Slot>(slot->number(0, protocol::kSlots - 1));
  }
  if (const auto commands = top.find("commands")) {
    level.commands =
        static_cast<Level::Commands>(commands->choice({"any", "steps", "steps-in-order"}));
  }
  if (const auto flag = top.find("any-order")) level.has_ordered_goals = !flag->flag();
  return level;
}

bool is_solved(const Level& level, const Progress& progress) {
  return !level.goals.empty() &&
         static_cast<std::size_t>(std::popcount(progress.goals)) == level.goals.size();
}

Referee::Referee(const Level& level, const Model& model) : level_(level) {
  const auto compile = [&](const std::string& expression) {
    if (expression.empty()) return;
    predicates_[expression] =
        properties::parse_goal(expression, model.roles, model.system->spec().names);
  };
  for (const LevelStep& step : level.steps) compile(step.done);
  for (const Condition& goal : level.goals) compile(goal.state);
  for (const Condition& mistake : level.mistakes) compile(mistake.state);
}

void Referee::require_allowed(const Line& line, const Progress& progress) const {
  const auto* command = std::get_if<RedisCommand>(&line.request);
  const bool is_restricted =
      level_.commands != Level::Commands::any && !is_solved(level_, progress);
  if (command == nullptr || !is_restricted) return;
  const auto normalize_step = [](const LevelStep& each) { return normalize_line(each.line); };
  const auto step = find_index(level_.steps, normalize_line(line.text), normalize_step);
  if (!step) {
    if (!reconfigures_cluster(command->command)) return;
    throw InputError(level_.steps.empty()
                         ? "this level needs no command that reconfigures the cluster"
                         : "that is not one of this level's steps; check the node before the '>'");
  }
  const auto first_open = static_cast<std::size_t>(std::countr_one(progress.steps));
  if (level_.commands == Level::Commands::steps_in_order && *step > first_open) {
    throw InputError(
        fmt::format("this level keeps the documented order: step {} comes first", first_open + 1));
  }
}

bool Referee::is_met(const Condition& condition, const Driver& driver,
                     const std::vector<Answer>& answers) const {
  const auto matches = [&](const Answer& answer) {
    const std::string line = normalize_line(answer.line);
    const auto is_sent = [&](const auto& part) { return line.find(to_upper(part)) != line.npos; };
    const auto is_replied = [&](const auto& part) { return answer.reply.find(part) != line.npos; };
    return std::ranges::all_of(condition.sent, is_sent) &&
           std::ranges::all_of(condition.reply, is_replied);
  };
  const bool needs_answer = !condition.sent.empty() || !condition.reply.empty();
  if (needs_answer && std::ranges::none_of(answers, matches)) return false;
  if (!condition.state.empty() && !predicates_.at(condition.state)(driver.world())) return false;
  return !condition.settled || !driver.find_next_change();
}

void Referee::update_steps(const Driver& driver, const std::vector<Answer>& answers,
                           Progress& progress) const {
  for (std::size_t i = 0; i < level_.steps.size(); ++i) {
    const LevelStep& step = level_.steps[i];
    const auto succeeds = [&](const Answer& answer) {
      return normalize_line(answer.line) == normalize_line(step.line) && !answer.value.is_error();
    };
    const bool is_done = step.done.empty() ? std::ranges::any_of(answers, succeeds)
                                           : predicates_.at(step.done)(driver.world());
    if (is_done) progress.steps |= 1u << i;
  }
}

void Referee::update(const Driver& driver, const std::vector<Answer>& answers,
                     Progress& progress) const {
  update_steps(driver, answers, progress);
  if (progress.mistake || is_solved(level_, progress)) return;
  for (std::size_t i = 0; i < level_.mistakes.size(); ++i) {
    const std::size_t before = level_.mistakes[i].before;
    const bool has_expired = before > 0 && progress.has_goal(before - 1);
    if (has_expired || !is_met(level_.mistakes[i], driver, answers)) continue;
    progress.mistake = i;
    return;
  }
  for (std::size_t i = 0; i < level_.goals.size(); ++i) {
    if (progress.has_goal(i)) continue;
    if (is_met(level_.goals[i], driver, answers)) {
      progress.goals |= 1u << i;
    } else if (level_.has_ordered_goals) {
      return;
    }
  }
}

}  // namespace slotlab::learn
