#include "tests/mutants/script_variator.h"

#include <fmt/format.h>

#include <algorithm>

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

}  // namespace

ScriptVariator::ScriptVariator(const std::string& text, sim::Random& random) : random_(random) {
  for (const std::string_view line : split(text, '\n')) {
    if (line.empty() || line.starts_with('#')) continue;
    const std::size_t space = line.find(' ');
    lines_.insert(lines_.end(), read_number<std::size_t>(line.substr(0, space)).value(),
                  std::string(line.substr(space)));
  }
}

replay::EventScript ScriptVariator::make_events(const scenario::Scenario& cluster,
                                                const std::string& focus) {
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
  return replay::split_script(text);
}

void ScriptVariator::insert_events(Script& script, std::size_t position, const std::string& focus) {
  const replay::EventScript more = make_events(find_cluster(script.cluster), focus);
  script.events.insert(script.events.begin() + static_cast<std::ptrdiff_t>(position), more.begin(),
                       more.end());
}

Script ScriptVariator::vary(Script script, const Script& other) {
  replay::EventScript& events = script.events;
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
  if (random_.bernoulli(1, 3)) events.push_back({"settle"});
  return script;
}

}  // namespace slotlab::generator
