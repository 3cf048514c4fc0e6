#include "tools/learn/session/level.h"

#include <fmt/format.h>

#include "models/scenario/reader.h"
#include "models/scenario/tree_text.h"
#include "sim/base/ranges.h"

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
    const MapReader map = item.map(
        {"text", "state", "reply", "node", "keys", "asking", "settled", "before", "after"});
    LevelCondition& condition = conditions.emplace_back();
    condition.text = map.require("text").text();
    condition.state = read_text(map, "state");
    condition.reply = read_text(map, "reply");
    condition.node = read_text(map, "node");
    condition.keys = read_texts(map, "keys");
    if (const auto asking = map.find("asking")) condition.follows_asking = asking->flag();
    if (const auto settled = map.find("settled")) condition.settled = settled->flag();
    if (const auto goal = map.find("before")) condition.before = std::size_t(goal->number(1, 32));
    if (const auto goal = map.find("after")) condition.after = std::size_t(goal->number(1, 32));
  }
  return conditions;
}

}  // namespace

Level parse_level(std::string_view text, const std::string& file) {
  const scenario::Tree tree = scenario::parse_tree(text, file);
  const MapReader top =
      Value(tree, tree.at, file, "the level").map({"name",      "title",     "intro",
                                                   "lesson",    "scenario",  "setup",
                                                   "steps",     "goals",     "any-order",
                                                   "mistakes",  "moves",     "solution",
                                                   "hide",      "procedure", "node",
                                                   "slot",      "commands",  "steps-in-order",
                                                   "crash-map", "without",   "guide"});
  Level level;
  level.name = read_text(top, "name");
  level.title = top.require("title").text();
  level.intro = top.require("intro").text();
  level.lesson = read_text(top, "lesson");
  if (const auto flag = top.find("guide")) level.links_guide = flag->flag();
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

}  // namespace slotlab::learn
