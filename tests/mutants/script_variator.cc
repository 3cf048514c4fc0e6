#include "tests/mutants/script_variator.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "models/scenario/step_syntax.h"
#include "sim/base/text.h"

namespace slotlab::generator {
namespace {

// Replaces each "(a|b)" by one alternative, from the inside out.
std::string pick_alternatives(std::string text, sim::Random& random) {
  for (std::size_t end = 0; (end = text.find(')')) != text.npos;) {
    const std::size_t start = text.rfind('(', end);
    const std::string inside = text.substr(start + 1, end - start - 1);
    text.replace(start, end - start + 1, pick_item(split(inside, '|'), random));
  }
  return text;
}

// Adds each text that pick_alternatives() can return.
void list_alternatives(const std::string& text, std::set<std::string>& texts) {
  const std::size_t end = text.find(')');
  if (end == text.npos) return void(texts.insert(text));
  const std::size_t start = text.rfind('(', end);
  const std::string inside = text.substr(start + 1, end - start - 1);
  for (const std::string_view each : split(inside, '|'))
    list_alternatives(std::string(text).replace(start, end - start + 1, each), texts);
}

// play_script() removes an invalid step, so a mistake in a line would otherwise go unnoticed.
void check_line(std::string line) {
  constexpr std::pair<const char*, const char*> kValues[] = {
      {"$X", "X"},    {"$Y", "Y"}, {"$O", "O"},    {"$R", "R"},   {"$M", "M"},
      {"$S", "3300"}, {"$T", "8"}, {"$K", "{b}1"}, {"$L", "{b}2"}};
  const scenario::StepScope scope =
      scenario::make_step_scope(scenario::kInDirectedRun, {"A", "B", "C", "X", "Y", "O", "R", "M"});
  for (const auto& [variable, value] : kValues) replace_all(line, variable, value);
  std::set<std::string> texts;
  list_alternatives(line, texts);
  for (const std::string& text : texts) {
    for (const std::string& event : scenario::split_steps(text)) {
      if (!event.starts_with(kRandomEvent)) scenario::parse_steps(event, scope);
    }
  }
}

}  // namespace

ScriptVariator::ScriptVariator(const std::string& text, sim::Random& random) : random_(random) {
  for (const std::string_view line : split(text, '\n')) {
    if (line.empty() || line.starts_with('#')) continue;
    const std::size_t space = line.find(' ');
    lines_.insert(lines_.end(), read_number<std::size_t>(line.substr(0, space)).value(),
                  std::string(line.substr(space)));
    check_line(std::string(line.substr(space)));
  }
}

Events ScriptVariator::make_events(const scenario::Scenario& cluster, const std::string& focus) {
  constexpr protocol::Slot kSlotOfB = 3300, kSlotOfC = 7365;
  std::vector<std::pair<protocol::Slot, std::string>> slots;  // with their owners
  std::vector<std::pair<std::string, std::string>> replicas;  // with their masters
  for (const scenario::NodeSpec& node : cluster.nodes) {
    if (node.replica_of) replicas.emplace_back(node.name.value, node.replica_of->value);
    for (const auto& range : node.slots) {
      const protocol::Slot slot = range.value.first;
      slots.insert(slots.end(), slot == kSlotOfB ? 3 : 1, {slot, node.name.value});
    }
  }
  const std::vector<std::string> nodes = cluster.node_names();
  if (slots.empty()) return {};
  if (replicas.empty()) replicas.emplace_back(pick_item(nodes, random_), pick_item(nodes, random_));
  std::string text = pick_alternatives(pick_item(lines_, random_), random_);
  if (text.find("$K") != text.npos) {
    std::erase_if(slots,
                  [&](auto& each) { return each.first != kSlotOfB && each.first != kSlotOfC; });
    if (slots.empty()) return {};
  }
  const auto [slot, owner] = pick_item(slots, random_);
  const auto [replica, master] = pick_item(replicas, random_);
  const char* const tag = slot == kSlotOfB ? "{b}" : "{c}";
  replace_all(text, "$X", focus.empty() ? pick_item(nodes, random_) : focus);
  replace_all(text, "$Y", pick_item(nodes, random_));
  replace_all(text, "$O", owner);
  replace_all(text, "$R", replica);
  replace_all(text, "$M", master);
  replace_all(text, "$S", std::to_string(slot));
  replace_all(text, "$T", std::to_string(pick_item(slots, random_).first));
  replace_all(text, "$K", fmt::format("{}{}", tag, random_.bernoulli(2, 3) ? 1 : 3));
  replace_all(text, "$L", fmt::format("{}{}", tag, random_.between(2, 4)));
  return scenario::split_steps(text);
}

void ScriptVariator::insert_events(Script& script, std::size_t position, const std::string& focus) {
  const Events more = make_events(find_cluster(script.cluster), focus);
  script.events.insert(script.events.begin() + static_cast<std::ptrdiff_t>(position), more.begin(),
                       more.end());
}

Script ScriptVariator::vary(Script script, const Script& other) {
  Events& events = script.events;
  if (random_.bernoulli(1, 10) && find_cluster(script.cluster).nodes.size() > 1) {
    const std::string line = kClusterOptions[random_.below(std::size(kClusterOptions))];
    if (script.cluster.find(line.substr(0, line.find(' '))) == line.npos) {
      script.cluster += (script.cluster.ends_with('\n') ? "" : "\n") + line;
    }
  }
  // The first events often set up the state, so that the others work in any cluster.
  if (random_.bernoulli(1, 12)) {
    const std::vector<std::string> nodes = find_cluster(other.cluster).node_names();
    const auto is_known = [&](const auto& node) { return std::ranges::count(nodes, node) > 0; };
    if (std::ranges::all_of(find_cluster(script.cluster).node_names(), is_known)) {
      script.cluster = other.cluster;
      events.insert(events.begin(), other.events.begin(),
                    other.events.begin() +
                        static_cast<std::ptrdiff_t>(random_.below(other.events.size() + 1)));
    }
  }
  if (random_.bernoulli(1, 4)) events.resize(random_.below(events.size() + 1));
  for (std::size_t i = random_.between(1, 4); i > 0; --i) {
    const std::size_t position = random_.below(events.size() + 1);
    if (position < events.size() && random_.bernoulli(1, 6)) {
      events.erase(events.begin() + static_cast<std::ptrdiff_t>(position));
    } else {
      insert_events(script, random_.bernoulli(1, 3) ? events.size() : position, "");
    }
  }
  if (random_.bernoulli(1, 3)) events.push_back("drain");
  return script;
}

}  // namespace slotlab::generator
