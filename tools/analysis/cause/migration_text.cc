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

// Whether `args` is CLUSTER with this subcommand, such as "RESET" or "SETSLOT NODE", in any case.
bool is_cluster_call(const protocol::Args& args, std::string_view subcommand) {
  const auto has = [&](std::size_t i, std::string_view word) {
    return i < args.size() && equals_ignore_case(args[i], word);
  };
  const std::vector<std::string_view> words = split(subcommand, ' ');
  const std::size_t action = words[0] == "SETSLOT" ? 3 : 2;  // CLUSTER SETSLOT <slot> <action>
  return has(0, "CLUSTER") && has(1, words[0]) && (words.size() == 1 || has(action, words[1]));
}

// Whether a command names `slot`. Two numbers in a row are a range, as in "MIGRATION IMPORT 5 9".
// A number before any other word is a single slot, as in "SETSLOT 7 IMPORTING A".
bool names_slot(const protocol::Args& words, protocol::Slot slot) {
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    const auto first = read_number<protocol::Slot>(words[i]);
    if (!first) continue;
    const protocol::Slot last = read_number<protocol::Slot>(words[i + 1]).value_or(*first);
    if (*first <= slot && slot <= last) return true;
    ++i;  // The end of a range must not start another one.
  }
  return false;
}

struct StartedMigration {
  std::string source = {}, destination = {};
  bool is_atomic = false;
  std::optional<std::size_t> op = {};  // nullopt if the slot is open from the start
};

// Whether the command that `op` sends at `position` is a step of the documented SETSLOT procedure.
bool sends_documented_step(const RunHistory& history, std::size_t position, std::size_t op) {
  const oper::Plan& plan = history.scenario().operators[op].steps;
  const std::size_t next_step = history.operator_before(position, op).step_index;
  return next_step < plan.size() && is_documented_step(plan, next_step);
}

// Returns the migration of `slot` to which the command at `position` (at least 1) belongs.
std::optional<StartedMigration> parse_migration_command(const RunHistory& history,
                                                        std::size_t position,
                                                        protocol::SlotClass slot) {
  const std::string& receiver = history.event(position).label.to;
  const auto node = history.find_node(receiver);
  const auto op = history.find_operator(position);
  if (!op || !node || history.is_fix(*op)) return std::nullopt;  // redis-cli --cluster fix
  const protocol::Args& words = history.event(position).commands.front();
  if (!names_slot(words, history.roles().slots.range(slot).first)) return std::nullopt;

  const RunHistory::NodeState& receiver_before = history.state(position - 1, *node);
  const std::string owner = history.name(receiver_before.config.owner[slot]);  // or "none"
  const auto from_to = [&](const std::string& source, const std::string& destination) {
    return StartedMigration{source, destination, starts_atomic_migration(history, position), op};
  };
  const auto is = [&](std::string_view name) { return is_cluster_call(words, name); };
  if (is("MIGRATION IMPORT")) return from_to(owner, receiver);
  const std::string operand(words.back());  // The other commands end with the name of a node.
  if (!history.find_node(operand)) return std::nullopt;
  const bool names_itself = operand == receiver;  // a mistake, as in "B: SETSLOT 7 IMPORTING B"
  if (is("MIGRATESLOTS")) return from_to(receiver, operand);
  if (is("SETSLOT MIGRATING") && !names_itself) return from_to(receiver, operand);
  if (is("SETSLOT IMPORTING")) return from_to(names_itself ? owner : operand, receiver);
  // SETSLOT NODE is a migration only if it takes the slot from an owner as a part of the procedure.
  const bool has_other_owner = history.find_node(owner) && owner != operand;
  if (is("SETSLOT NODE") && has_other_owner && sends_documented_step(history, position, *op))
    return from_to(owner, operand);
  return std::nullopt;
}

// Returns the migrations of history.slot(), in the order of time. An atomic command starts a whole
// migration. A SETSLOT may continue or undo one, so it counts only for a new operator and node.
std::vector<StartedMigration> list_migrations(const RunHistory& history) {
  if (!history.has_slots()) return {};
  const protocol::SlotClass slot = history.slot();
  std::vector<StartedMigration> found;
  for (std::size_t node = 0; found.empty() && node < history.node_count(); ++node) {
    const RunHistory::NodeState& state = history.state(0, node);
    if (!state.is_master() || !state.is_open(slot)) continue;
    const protocol::NodeId to = state.config.migrating_to[slot];
    const protocol::NodeId from = state.config.importing_from[slot];
    found.push_back(to != protocol::kNoNode
                        ? StartedMigration{history.name(node), history.name(to)}
                        : StartedMigration{history.name(from), history.name(node)});
  }
  for (std::size_t position = 1; position <= history.size(); ++position) {
    const auto migration = parse_migration_command(history, position, slot);
    const auto continues = [&](const StartedMigration& each) {
      return each.op == migration->op || each.source == migration->destination ||
             each.destination == migration->destination;
    };
    if (migration && (migration->is_atomic || std::ranges::none_of(found, continues)))
      found.push_back(*migration);
  }
  return found;
}

// Returns the last atomic migration, or else the first.
std::optional<StartedMigration> find_main_migration(const RunHistory& history) {
  const std::vector<StartedMigration> all = list_migrations(history);
  if (all.empty()) return std::nullopt;
  const auto* const atomic = find_last_if(all, [](const auto& each) { return each.is_atomic; });
  return atomic ? *atomic : all.front();
}

}  // namespace

bool starts_atomic_migration(const RunHistory& history, std::size_t position) {
  const std::vector<protocol::Args>& commands = history.event(position).commands;
  return !commands.empty() && (is_cluster_call(commands[0], "MIGRATESLOTS") ||
                               is_cluster_call(commands[0], "MIGRATION IMPORT"));
}

bool has_migration(const RunHistory& history) { return find_main_migration(history).has_value(); }

std::string describe_setting(const RunHistory& history) {
  std::vector<std::string> phrases;
  for (const StartedMigration& each : list_migrations(history)) {
    append_if_absent(phrases,
                     fmt::format("{} migration from {} to {}", each.is_atomic ? "an atomic" : "a",
                                 each.source, each.destination));
  }
  return phrases.empty() ? "" : "in " + join(phrases, " and ") + ", ";
}

std::string describe_other_migration(const RunHistory& history, std::size_t first_op,
                                     std::size_t second_op) {
  const auto main_migration = find_main_migration(history);
  for (std::size_t position = 1; main_migration && position <= history.size(); ++position) {
    const auto op = history.find_operator(position);
    if ((op != first_op && op != second_op) || op == main_migration->op) continue;
    for (protocol::SlotClass slot = 0; slot < history.roles().slots.count(); ++slot) {
      const auto other = parse_migration_command(history, position, slot);
      if (!other) continue;
      if (slot == history.slot()) return "two operators work on the slot at once";
      const std::string subject = properties::format_slot_class(history.roles(), slot);
      const char* const moves = other->is_atomic ? "starts to move atomically" : "starts to move";
      return fmt::format("{} {} from {} to {} at the same time", subject, moves,
                         mention(other->source), mention(other->destination));
    }
  }
  return {};
}

// Adds a role to the first mention of each node: "B's replica B1", or "the third master C".
std::string introduce_nodes(const RunHistory& history, const std::string& text) {
  std::set<std::string> known;  // need no introduction: source, destination and their masters
  const std::vector<StartedMigration> migrations = list_migrations(history);
  for (const StartedMigration& migration : migrations) {
    for (const std::string& name : {migration.source, migration.destination}) {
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
    // A replica that knows no master has no role to name, and "third" presumes one migration.
    if (self.replica || migrations.size() != 1) return std::string();
    const std::string role = has_named_third_master ? "master" : "third master";
    has_named_third_master = true;
    return (starts_sentence ? "The " : "the ") + role;
  });
}

}  // namespace slotlab
