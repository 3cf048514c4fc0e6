// Probing, and planning for single-slot reshards and controllers.
#include "models/operator/tool.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/operator/planner.h"
#include "sim/base/text.h"

namespace slotlab::oper {

namespace {

constexpr std::size_t kSlotsFrom = 8;  // zero-based, in a CLUSTER NODES line

std::uint8_t node_with(const Tool& tool, std::string_view id) {
  for (std::size_t i = 0; i < tool.nodes.size(); ++i) {
    if (tool.nodes[i].id == id) return static_cast<std::uint8_t>(i);
  }
  return kNobody;
}

// Parses one slot field of a node's own line: "0-5460", "7", "[7->-ID]" or "[7-<-ID]".
void read_slot_word(const Tool& tool, std::string_view word, Seen& seen) {
  if (word.front() == '[') {
    const std::size_t mark = word.find_first_of("><");
    if (mark == std::string_view::npos || mark < 2 || word.size() < mark + 3) return;
    seen.open = true;
    if (protocol::read_slot(word.substr(1, word.find('-') - 1)) != tool.slot) return;
    const std::uint8_t other = node_with(tool, word.substr(mark + 2, word.size() - mark - 3));
    (word[mark] == '>' ? seen.migrating_to : seen.importing_from) = other;
    return;
  }
  const auto range = protocol::read_slots(word);
  if (!range) return;
  if (range->first <= tool.slot && tool.slot <= range->last) seen.owns = true;
  for (protocol::Slot slot = range->first; tool.chooses() && slot <= range->last; ++slot) {
    seen.slots.push_back(slot);
  }
}

// Parses the "myself" line of a CLUSTER NODES reply. The first reply also supplies the list of
// other masters.
void read_nodes(const Tool& tool, std::size_t node, const std::string& text,
                std::vector<Seen>& seen) {
  const bool first =
      std::none_of(seen.begin(), seen.end(), [](const Seen& each) { return each.answered; });
  for (const std::string_view line : split(text, '\n')) {
    const std::vector<std::string_view> words = split_words(line);
    if (words.size() < kSlotsFrom) continue;
    const std::string_view flags = words[2];
    const bool master = flags.find("master") != std::string_view::npos;
    if (flags.find("myself") == std::string_view::npos) {
      const std::uint8_t other = first ? node_with(tool, words[0]) : kNobody;
      if (other != kNobody) seen[other].listed = master;
      continue;
    }
    seen[node].answered = true;
    seen[node].master = master;
    for (std::size_t i = kSlotsFrom; i < words.size(); ++i) {
      read_slot_word(tool, words[i], seen[node]);
    }
  }
}

ToolPlan plan_reshard(const Tool& tool, const std::vector<Seen>& seen) {
  Planner planner(tool, seen);
  for (const Seen& each : seen) {
    if (each.answered && (each.migrating_to != kNobody || each.importing_from != kNobody)) {
      planner.complain("Please fix your cluster problems before resharding");
      return planner.take();
    }
  }
  if (seen[tool.to].owns) return planner.take();
  if (!seen[tool.from].owns || !seen[tool.to].answered || !seen[tool.to].master) {
    planner.complain("the source does not own the slot, or the target is not a reachable master");
    return planner.take();
  }
  planner.move_slot(tool.from, tool.to, false);
  return planner.take();
}

ToolPlan plan_controller(const Tool& tool, const std::vector<Seen>& seen) {
  Planner planner(tool, seen);
  const std::size_t to = tool.to, from = tool.from;
  if (!seen[to].answered || !seen[to].master) {
    planner.complain("the target is unreachable or not a master");
    return planner.take();
  }
  if (seen[to].owns) {
    for (const std::size_t each : planner.masters()) {
      const Seen& other = seen[each];
      const bool marked = other.migrating_to != kNobody || other.importing_from != kNobody;
      if (!planner.empty() || (!marked && (each == to || !other.owns))) continue;
      planner.setslot(each, "NODE", to);
    }
  } else if (seen[to].importing_from == kNobody) {
    planner.setslot(to, "IMPORTING", from);
  } else if (seen[from].answered && seen[from].owns && seen[from].migrating_to == kNobody) {
    planner.setslot(from, "MIGRATING", to);
  } else if (seen[from].answered && seen[from].keys.value_or(0) > 0) {
    planner.move_keys(from, to, tool.replace);
  } else {
    planner.setslot(to, "NODE", to);
  }
  return planner.take();
}

}  // namespace

std::vector<Step> look_steps(const Tool& tool) {
  std::vector<Step> steps;
  for (const ToolNode& node : tool.nodes) {
    for (const bool count : {false, true}) {
      if (count && tool.chooses()) continue;  // key counts are not needed
      Step step;
      step.label = fmt::format("{} of {}", count ? "keys" : "view", node.name);
      step.target = node.actor;
      step.target_name = node.name;
      step.words = {"CLUSTER", "NODES"};
      if (count) step.words = {"CLUSTER", "COUNTKEYSINSLOT", std::to_string(tool.slot)};
      for (const std::string& word : step.words) {
        step.typed += (step.typed.empty() ? "" : " ") + word;
      }
      step.reaction = {.on_error = OnError::carry_on, .on_no_answer = OnNoAnswer::skip};
      steps.push_back(std::move(step));
    }
  }
  return steps;
}

void read_answer(const Tool& tool, std::size_t question, const std::string& text,
                 std::int64_t number, std::vector<Seen>& seen) {
  seen.resize(tool.nodes.size());
  if (tool.chooses()) {
    read_nodes(tool, question, text, seen);
  } else if (question % 2 == 0) {
    read_nodes(tool, question / 2, text, seen);
  } else {
    seen[question / 2].keys = static_cast<std::uint16_t>(std::clamp<std::int64_t>(number, 0, 1000));
  }
}

ToolPlan plan_of(const Tool& tool, const std::vector<Seen>& seen) {
  std::vector<Seen> all = seen;
  all.resize(tool.nodes.size());
  if (tool.chooses()) return plan_shares(tool, all);
  switch (tool.kind) {
    case ToolKind::reshard:
      return plan_reshard(tool, all);
    case ToolKind::controller:
      return plan_controller(tool, all);
    case ToolKind::fix:
    case ToolKind::rebalance:  // handled above
      break;
  }
  return plan_fix(tool, all);
}

}  // namespace slotlab::oper
