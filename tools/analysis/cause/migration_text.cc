// The phrases of condition_text.h that name the migrations of a run: "in a migration from A to B".
// A position is the number of an event, or 0 for the initial state. `op` is an operator's index,
// and history.slot() is the slot that the violation concerns.
#include <fmt/format.h>

#include <optional>
#include <set>

#include "models/properties/view.h"
#include "sim/base/text.h"
#include "tools/analysis/cause/condition_text.h"
#include "tools/analysis/cause/mention.h"
#include "tools/analysis/cause/procedure_difference.h"

namespace slotlab {
namespace {

struct StartedMigration {
  std::string source = {}, destination = {};
  bool is_atomic = false;
  std::optional<std::size_t> op = {};  // nullopt if the slot is open from the start
};

// Whether a command has `slot` in a pair of words such as "7 IMPORTING", or the range "5 9".
bool names_slot(const protocol::Args& words, protocol::Slot slot) {
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    const auto first = read_number<protocol::Slot>(words[i]);
    if (!first) continue;
    const protocol::Slot last = read_number<protocol::Slot>(words[i + 1]).value_or(*first);
    if (*first <= slot && slot <= last) return true;
    ++i;  // The second word starts no pair.
  }
  return false;
}

// Returns the migration of `slot` to which the command at `position` belongs.
std::optional<StartedMigration> parse_migration_command(const RunHistory& history,
                                                        std::size_t position,
                                                        protocol::SlotClass slot) {
  const sim::EventLabel& label = history.event(position).label;
  const auto op = history.find_operator(position), node = history.find_node(label.to);
  if (!op || !node || history.is_fix(*op)) return std::nullopt;  // redis-cli --cluster fix
  const protocol::Args& words = history.event(position).commands.front();
  if (!names_slot(words, history.roles().slots.range(slot).first)) return std::nullopt;
  const std::string command = history.command_name(position), operand(words.back());
  const std::string owner = history.name(history.state(position - 1, *node).config.owner[slot]);
  const std::string& receiver = label.to;
  const auto from_to = [&](const std::string& source, const std::string& destination) {
    return StartedMigration{source, destination, starts_atomic_migration(history, position), op};
  };
  if (command == "MIGRATION IMPORT") return from_to(owner, receiver);
  if (!history.find_node(operand)) return std::nullopt;  // The other commands end with a node.
  const bool names_itself = operand == receiver;  // a mistake, as in "B: SETSLOT 7 IMPORTING B"
  if (command == "MIGRATESLOTS") return from_to(receiver, operand);
  if (command == "SETSLOT MIGRATING" && !names_itself) return from_to(receiver, operand);
  if (command == "SETSLOT IMPORTING") return from_to(names_itself ? owner : operand, receiver);
  if (command != "SETSLOT NODE") return std::nullopt;
  // A lone SETSLOT NODE is no migration. It must be a step of the documented six-step procedure.
  const oper::Plan& plan = history.target().scenario->operators[*op].steps;
  const std::size_t step = history.event(position - 1).operators[*op].step_index;
  if (step >= plan.size()) return std::nullopt;
  const bool changes_owner = owner != operand && history.find_node(owner);
  if (!changes_owner || !is_documented_step(plan, step)) return std::nullopt;
  return from_to(owner, operand);
}

// Returns the migration of history.slot() that a report names. An atomic command starts a whole
// migration, so the last one counts. A SETSLOT may continue or undo one, so only the first counts.
std::optional<StartedMigration> find_main_migration(const RunHistory& history) {
  if (!history.has_slots()) return std::nullopt;
  const protocol::SlotClass slot = history.slot();
  std::optional<StartedMigration> found;
  for (std::size_t node = 0; !found && node < history.node_count(); ++node) {
    const RunHistory::NodeState& state = history.state(0, node);
    if (!state.is_master() || !state.is_open(slot)) continue;
    const protocol::NodeId to = state.config.migrating_to[slot];
    const protocol::NodeId from = state.config.importing_from[slot];
    found = to != protocol::kNoNode ? StartedMigration{history.name(node), history.name(to)}
                                    : StartedMigration{history.name(from), history.name(node)};
  }
  for (std::size_t position = 1; position <= history.size(); ++position) {
    const auto migration = parse_migration_command(history, position, slot);
    if (migration && (migration->is_atomic || !found)) found = migration;
  }
  return found;
}

}  // namespace

bool starts_atomic_migration(const RunHistory& history, std::size_t position) {
  const std::string name = history.command_name(position);
  return name == "MIGRATESLOTS" || name == "MIGRATION IMPORT";
}

std::string describe_setting(const RunHistory& history) {
  const auto migration = find_main_migration(history);
  if (!migration) return {};
  return fmt::format("in {} migration from {} to {}, ", migration->is_atomic ? "an atomic" : "a",
                     migration->source, migration->destination);
}

std::string describe_other_migration(const RunHistory& history, std::size_t first,
                                     std::size_t second) {
  const auto setting = find_main_migration(history);
  for (std::size_t position = 1; setting && position <= history.size(); ++position) {
    const auto op = history.find_operator(position);
    if ((op != first && op != second) || op == setting->op) continue;
    for (protocol::SlotClass slot = 0; slot < history.roles().slots.count(); ++slot) {
      const auto other = parse_migration_command(history, position, slot);
      if (!other) continue;
      std::string subject = properties::format_slot_class(history.roles(), slot);
      if (slot == history.slot()) subject = "the slot also";
      const char* const moves = other->is_atomic ? "moves atomically" : "moves";
      return fmt::format("{} {} from {} to {} at the same time", subject, moves,
                         mention(other->source), mention(other->destination));
    }
  }
  return {};
}

// Adds a role to the first mention of each node: "B's replica B1", or "the third master C".
std::string introduce_nodes(const RunHistory& history, const std::string& text) {
  std::set<std::string> known;  // need no introduction: source, destination and their masters
  const auto migration = find_main_migration(history);
  if (migration) {
    for (const std::string& name : {migration->source, migration->destination}) {
      known.insert(name);
      const auto node = history.find_node(name);
      if (node) known.insert(history.name(history.state(0, *node).self().master));
    }
  }
  bool has_named_third_master = false;
  return resolve_mentions(text, [&](const std::string& name, bool starts_sentence) {
    const auto node = history.find_node(name);
    if (!node || known.contains(name)) return std::string();
    const node::NodeRecord& self = history.state(0, *node).self();
    if (self.master != protocol::kNoNode) return history.name(self.master) + "'s replica";
    if (self.replica || !migration) return std::string();
    const std::string role = has_named_third_master ? "master" : "third master";
    has_named_third_master = true;
    return (starts_sentence ? "The " : "the ") + role;
  });
}

}  // namespace slotlab
