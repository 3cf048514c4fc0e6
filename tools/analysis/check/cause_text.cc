#include "tools/analysis/check/cause_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string_view>
#include <vector>

#include "models/protocol/dialect.h"
#include "sim/base/text.h"
#include "tools/analysis/check/event_clause.h"

namespace slotlab {
namespace {

// Returns the ends of the last atomic migration of the slot, as in "from A to B", or "".
std::string find_atomic_ends(const RunHistory& history) {
  const std::string slot = history.slot_name().substr(history.slot_name().find(' ') + 1);
  for (std::size_t position = history.size(); position > 0; --position) {
    const sim::EventLabel& label = history.event(position).label;
    const auto words = split_whitespace(label.description);
    const auto node = history.find_node(label.to);
    if (!node || !history.find_operator(position) || !is_atomic_migration(label.description) ||
        std::ranges::count(words, slot) == 0) {
      continue;
    }
    if (history.command_name(position) == "MIGRATESLOTS") {
      return fmt::format("from {} to {}", label.to, words.back());
    }
    const protocol::NodeId source = history.state(position - 1, *node).config.owner[history.slot()];
    return fmt::format("from {} to {}", history.name(source), label.to);
  }
  return {};
}

// Returns the ends of the first migration by SETSLOT, or "".
std::string find_open_ends(const RunHistory& history) {
  for (std::size_t position = 0; position <= history.size(); ++position) {
    for (std::size_t node = 0; node < history.node_count(); ++node) {
      const RunHistory::NodeState& state = history.state(position, node);
      if (!state.is_master() || !state.is_open(history.slot())) continue;
      if (position > 0 && history.is_restart(position)) return {};  // It has found foreign keys.
      const protocol::NodeId to = state.config.migrating_to[history.slot()];
      const bool is_source = to != protocol::kNoNode;
      return fmt::format(
          "from {} to {}",
          history.name(is_source ? state.config.me : state.config.importing_from[history.slot()]),
          history.name(is_source ? to : state.config.me));
    }
  }
  return {};
}

// Returns true for a command that changes no slot, key or role, and so marks no point of progress.
bool is_auxiliary_command(const std::string& command) {
  static const std::set<std::string> kCommands = {"COUNTKEYSINSLOT", "GETKEYSINSLOT", "INFO",
                                                  "NODES",           "PING",          "ROLE",
                                                  "SAVECONFIG",      "SLOTS",         "WAIT"};
  return kCommands.contains(command) || command.starts_with("CONFIG");
}

}  // namespace

bool is_atomic_migration(const std::string& command) {
  const std::string name = abbreviate_command(command);
  return name == "MIGRATESLOTS" || name == "MIGRATION IMPORT";
}

std::string describe_setting(const RunHistory& history) {
  if (history.target().roles->slots.count() == 0) return {};
  const std::string atomic = find_atomic_ends(history);
  const std::string ends = atomic.empty() ? find_open_ends(history) : atomic;
  if (ends.empty()) return {};
  return fmt::format("in {} migration {}, ", atomic.empty() ? "a" : "an atomic", ends);
}

std::string describe_timing(const RunHistory& history, std::size_t position) {
  if (history.event(0).operators.size() != 1) return {};
  const std::size_t last = RunHistory::find_last(position - 1, [&](std::size_t p) {
    return history.find_operator(p) && !history.event(p).label.to.empty() &&
           !is_auxiliary_command(history.command_name(p));
  });
  const RunHistory::OperatorState& now = history.event(position - 1).operators.front();
  if (last == 0)
    return now.next_step.empty() || describe_setting(history).empty() ? ""
                                                                      : " before the first step";
  const sim::EventLabel& label = history.event(last).label;
  if (is_atomic_migration(label.description)) return {};
  const std::string command = fmt::format("{} on {}", history.command_name(last), label.to);
  if (history.event(last - 1).operators.front().phase == now.phase) return " during " + command;
  const auto previous = read_number<unsigned>(now.previous_step);
  const auto next = read_number<unsigned>(now.next_step);
  const bool is_latest = history.event(last - 1).operators.front().next_step == now.previous_step;
  if (!is_latest || !previous || !next || *next != *previous + 1) return " after " + command;
  return fmt::format(" between steps {} and {} (after {})", *previous, *next, command);
}

std::string describe_rule(protocol::Rule rule, bool is_enabled) {
  std::string_view text = protocol::rule_description(rule);
  text = text.substr(0, text.find(". "));
  if (text.ends_with('.')) text.remove_suffix(1);
  return fmt::format("the server {} the rule \"{}\"", is_enabled ? "has" : "lacks", text);
}

std::string describe_versions(const RunHistory& history) {
  const auto others = protocol::find_dialect(history.target().dialect);
  std::vector<std::string> versions;
  for (const scenario::NodeSpec& node : history.target().scenario->nodes) {
    if (node.dialect.value.empty()) continue;
    const auto own = protocol::find_dialect(node.dialect.value);
    const bool is_older = own && others && own->rdb_version < others->rdb_version;
    versions.push_back(fmt::format("{} runs {}{}", node.name.value, node.dialect.value,
                                   is_older ? " (too old for the others' RDB format)" : ""));
  }
  if (versions.empty()) return {};
  return versions.size() > 2 ? "the nodes run different versions" : join_with_and(versions);
}

std::string describe_initial_views(const RunHistory& history) {
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    if (history.target().roles->slots.count() == 0) break;
    const protocol::NodeId owner = history.state(0, node).config.owner[history.slot()];
    if (owner == protocol::kNoNode || history.to_node(owner) >= history.node_count() ||
        history.state(0, history.to_node(owner)).claims(history.slot())) {
      continue;
    }
    return fmt::format("{} starts with a wrong view in which {} owns {}", history.name(node),
                       history.name(owner), history.slot_name());
  }
  return "the nodes start with different views of the cluster";
}

std::string introduce_replicas(const RunHistory& history, const std::string& text) {
  const std::string setting = describe_setting(history);
  std::set<std::size_t> seen;
  std::vector<std::string> words;
  for (const std::string_view word : split(text, ' ')) {
    const std::string previous = words.empty() ? "" : words.back();
    const std::string name(word.substr(0, word.find_first_of(",.;')")));
    words.emplace_back(word);
    const auto node = history.find_node(name);
    const bool is_operand = previous == "NODE" || previous == "REPLICATE" || previous == "FORGET";
    if (!node || is_operand || !seen.insert(*node).second || previous == "replica") continue;
    const node::NodeRecord& self = history.state(0, *node).self();
    if (!self.replica || self.master == protocol::kNoNode) continue;
    // The name of a replica that has taken over must not suggest that it still is one.
    const bool is_in_setting = words.size() <= split_whitespace(setting).size();
    if (is_in_setting || previous == "from" || previous == "of") continue;
    words.back() = fmt::format("{}'s replica {}", history.name(self.master), word);
  }
  return join_with_spaces(words);
}

}  // namespace slotlab
