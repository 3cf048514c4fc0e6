#include "tools/analysis/cause/condition_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "models/properties/view.h"
#include "models/protocol/dialect.h"
#include "sim/base/text.h"
#include "tools/analysis/cause/mention.h"
#include "tools/analysis/cause/procedure_difference.h"
#include "tools/analysis/check/event_clause.h"

namespace slotlab {
namespace {

struct StartedMigration {
  protocol::SlotClass slot = 0;  // a range of slots that the model treats as one
  std::string source = {}, destination = {};
  bool is_atomic = false;
  std::optional<std::size_t> op = {};  // nullopt if the slot is open from the start
};

// Whether a command has `slot` as a lone number, as in SETSLOT, or in a range "FIRST LAST".
bool names_slot(const protocol::Args& words, protocol::Slot slot) {
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    const auto first = read_number<protocol::Slot>(words[i]);
    if (!first) continue;
    const protocol::Slot last = read_number<protocol::Slot>(words[++i]).value_or(*first);
    if (*first <= slot && slot <= last) return true;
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
    return StartedMigration{slot, source, destination, starts_atomic_migration(history, position),
                            op};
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
  const std::size_t step = history.event(position - 1).operators[*op].phase;  // its index in `plan`
  if (step >= plan.size()) return std::nullopt;
  const bool changes_owner = owner != operand && history.find_node(owner);
  if (!changes_owner || !is_documented_step(plan, step)) return std::nullopt;
  return from_to(owner, operand);
}

// Returns the last atomic migration of history.slot(), or else its first migration by SETSLOT.
std::optional<StartedMigration> find_main_migration(const RunHistory& history) {
  if (!history.has_slots()) return std::nullopt;
  const protocol::SlotClass slot = history.slot();
  std::optional<StartedMigration> found;
  for (std::size_t node = 0; !found && node < history.node_count(); ++node) {
    const RunHistory::NodeState& state = history.state(0, node);
    if (!state.is_master() || !state.is_open(slot)) continue;
    const protocol::NodeId to = state.config.migrating_to[slot];
    const protocol::NodeId from = state.config.importing_from[slot];
    const bool is_source = to != protocol::kNoNode;
    found = StartedMigration{.slot = slot,
                             .source = is_source ? history.name(node) : history.name(from),
                             .destination = is_source ? history.name(to) : history.name(node)};
  }
  for (std::size_t position = 1; position <= history.size(); ++position) {
    const auto migration = parse_migration_command(history, position, slot);
    if (migration && (migration->is_atomic || !found)) found = migration;
  }
  return found;
}

// Returns the number of promotions by CLUSTER FAILOVER in which the two nodes swap their roles.
std::size_t count_role_swaps(const RunHistory& history, std::size_t a, std::size_t b) {
  std::size_t swaps = 0;
  bool is_requested = false;
  for (std::size_t p = 1; p <= history.size(); ++p) {
    const std::string& to = history.event(p).label.to;
    const bool is_failover =
        history.find_operator(p) && history.command_name(p).starts_with("FAILOVER");
    if (is_failover && (to == history.name(a) || to == history.name(b))) is_requested = true;
    if (history.find_replaced_master(p, a) == b || history.find_replaced_master(p, b) == a) {
      if (is_requested) ++swaps;
      is_requested = false;
    }
  }
  return swaps;
}

// Returns true for a command that moves no slot, key or role, and so marks no point of progress.
bool is_auxiliary_command(const protocol::Args& args) {
  static const std::set<std::string> kAuxiliary = {"COUNTKEYSINSLOT", "GETKEYSINSLOT", "INFO",
                                                   "NODES",           "SAVECONFIG",    "SLOTS"};
  const std::string name = abbreviate_command(args);
  return name != "MIGRATE" &&
         (!equals_ignore_case(args[0], "CLUSTER") || kAuxiliary.contains(name));
}

// Describes a command by which the master `node` takes history.slot(), if the master had given the
// slot away or another node still claims it. Returns an empty string otherwise.
std::string describe_forced_claim(const RunHistory& history, std::size_t position, std::size_t node,
                                  const std::string& command) {
  if (!history.has_slots()) return {};
  const auto claims = [&](std::size_t p) { return history.state(p, node).claims(history.slot()); };
  const bool takes_slot_now = claims(position) && !claims(position - 1);
  if (!takes_slot_now || !history.state(position - 1, node).is_master()) return {};
  const std::size_t released_at =  // 0 if never
      RunHistory::find_last(position, [&](std::size_t p) { return claims(p - 1) && !claims(p); });
  if (released_at > 0 && history.find_operator(released_at)) {
    return fmt::format("{} gives {} away and takes it back with {}", mention(history.name(node)),
                       history.slot_name(), history.command_name(position));
  }
  for (std::size_t other = 0; other < history.node_count(); ++other) {
    const RunHistory::NodeState& state = history.state(position, other);
    if (other == node || !state.is_live() || !state.claims(history.slot())) continue;
    return fmt::format("{} runs {} while {} owns the slot", mention(history.name(node)), command,
                       mention(history.name(other)));
  }
  return {};
}

// Returns a node other than `owner` that owns the slot in some initial view, or kNoNode.
protocol::NodeId find_wrongly_listed_owner(const RunHistory& history, std::size_t owner) {
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    const protocol::NodeId listed = history.state(0, node).config.owner[history.slot()];
    if (listed != protocol::kNoNode && listed != history.state(0, owner).config.me) return listed;
  }
  return protocol::kNoNode;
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
  const properties::ActorRoles& roles = history.roles();
  for (std::size_t position = 1; setting && position <= history.size(); ++position) {
    const auto op = history.find_operator(position);
    if ((op != first && op != second) || op == setting->op) continue;
    for (protocol::SlotClass slot = 0; slot < roles.slots.count(); ++slot) {
      const auto other = parse_migration_command(history, position, slot);
      if (!other) continue;
      std::string subject = properties::format_slot_class(roles, other->slot);
      if (other->slot == setting->slot) subject = "the slot also";
      const char* const moves = other->is_atomic ? "moves atomically" : "moves";
      return fmt::format("{} {} from {} to {} at the same time", subject, moves,
                         mention(other->source), mention(other->destination));
    }
  }
  return {};
}

std::string describe_command(const RunHistory& history, std::size_t position,
                             const std::string& command) {
  const std::string& name = history.event(position).label.to;
  if (history.command_name(position) == "SETSLOT STABLE")
    return fmt::format("{} aborts the migration on {}", command, mention(name));
  const auto node = history.find_node(name);
  const std::string plain = fmt::format("{} runs {}", mention(name), command);
  if (!node) return plain;
  const std::string claim = describe_forced_claim(history, position, *node, command);
  if (!claim.empty()) return claim;
  const protocol::NodeId master_id = history.state(position - 1, *node).self().master;
  const bool is_failover = history.command_name(position).starts_with("FAILOVER");
  if (!is_failover || master_id == protocol::kNoNode) return plain;
  const std::size_t master = history.to_node(master_id);
  const node::NodeRecord& initial = history.state(0, *node).self();
  if (const std::size_t swaps = count_role_swaps(history, *node, master); swaps > 1) {
    return fmt::format("{} and its replica {} swap roles {} by {}",
                       mention(history.name(initial.replica ? master : *node)),
                       mention_without_role(history.name(initial.replica ? *node : master)),
                       swaps == 2 ? "twice" : fmt::format("{} times", swaps), command);
  }
  const bool has_new_master =
      !initial.replica || initial.master != history.state(0, master).config.me;
  if (!has_new_master) return plain;
  return fmt::format("{}, now a replica of {}, runs {}", mention(name),
                     mention(history.name(master)), command);
}

std::string describe_next_step(const RunHistory& history, std::size_t position, std::size_t op) {
  const std::string& label = history.event(position).operators[op].next_step;
  const oper::Plan& plan = history.target().scenario->operators[op].steps;
  const auto step =
      std::ranges::find_if(plan, [&](const auto& s) { return s.label.value == label; });
  if (step == plan.end()) return history.format_step(op, label);
  protocol::Args args;
  if (step->send)
    std::ranges::transform(step->send->args, std::back_inserter(args), &oper::CommandArg::text);
  return fmt::format("{} ({} on {})", history.format_step(op, label),
                     step->send ? abbreviate_command(args) : "MIGRATE", mention(step->to.value));
}

std::string describe_timing(const RunHistory& history, std::size_t position) {
  if (history.event(0).operators.size() != 1) return {};
  // The phrase refers to the last command before the event that is not auxiliary.
  const std::size_t sent_at = RunHistory::find_last(position - 1, [&](std::size_t p) {
    return history.find_operator(p) && !history.event(p).label.to.empty() &&
           !is_auxiliary_command(history.event(p).commands.front());
  });
  const RunHistory::OperatorState& before_event = history.event(position - 1).operators.front();
  if (sent_at == 0) {  // There is no such command.
    const bool is_pending = !before_event.next_step.empty() && !describe_setting(history).empty();
    return is_pending ? " before the first step" : "";
  }
  const sim::EventLabel& label = history.event(sent_at).label;
  if (starts_atomic_migration(history, sent_at)) return {};  // describe_setting() names it.
  const std::string command =
      fmt::format("{} on {}", history.command_name(sent_at), mention(label.to));
  const RunHistory::OperatorState& before_command = history.event(sent_at - 1).operators.front();
  const bool is_in_same_step = before_command.phase == before_event.phase;
  if (is_in_same_step) return " during " + command;
  // A label is any text. Say "after step 4" only if the event lies between the steps "4" and "5".
  const auto previous = read_number<unsigned>(before_event.previous_step);
  const auto next = read_number<unsigned>(before_event.next_step);
  const bool are_consecutive = previous && next && *next == *previous + 1;
  const bool was_sent_by_previous = before_command.next_step == before_event.previous_step;
  if (!are_consecutive || !was_sent_by_previous) return " after " + command;
  return fmt::format(" after step {} ({})", *previous, command);
}

std::string describe_rule(protocol::Rule rule, bool is_enabled) {
  const std::string_view description = protocol::rule_description(rule);
  std::string text(description.substr(0, description.find(". ")));  // the first sentence
  if (text.ends_with('.')) text.pop_back();
  const bool is_command = text[1] >= 'A' && text[1] <= 'Z';  // "SETSLOT ..." keeps its case.
  if (!is_command) text.replace(0, 1, to_lower(text.substr(0, 1)));
  return (is_enabled ? "the modification causes this: " : "unmodified servers avoid this: ") + text;
}

std::string describe_versions(const RunHistory& history) {
  const auto others = protocol::find_dialect(history.target().dialect);  // the default dialect
  std::vector<std::string> versions;
  for (const scenario::NodeSpec& node : history.target().scenario->nodes) {
    if (node.dialect.value.empty()) continue;
    const auto own = protocol::find_dialect(node.dialect.value);
    const bool is_older = own && others && own->rdb_version < others->rdb_version;
    versions.push_back(fmt::format("{} runs {}{}", mention(node.name.value), node.dialect.value,
                                   is_older ? " (too old to load the others' RDB files)" : ""));
  }
  if (versions.empty()) return {};
  return versions.size() > 2 ? "the nodes run different versions" : join_with_and(versions);
}

std::string describe_initial_views(const RunHistory& history) {
  std::optional<std::size_t> owner;  // the claimant with the highest config epoch
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    const RunHistory::NodeState& state = history.state(0, node);
    if (state.config.nodes.size() == 1)
      return mention(history.name(node)) + " is a new, empty node";
    if (!history.has_slots() || !state.claims(history.slot())) continue;
    const protocol::Epoch epoch = state.self().config_epoch;
    if (!owner || epoch > history.state(0, *owner).self().config_epoch) owner = node;
  }
  const protocol::NodeId assumed =
      owner ? find_wrongly_listed_owner(history, *owner) : protocol::kNoNode;
  if (assumed == protocol::kNoNode) return "the nodes start with different views of the cluster";
  std::vector<std::string> names;  // the nodes in whose view `assumed` owns the slot
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    if (history.state(0, node).config.owner[history.slot()] == assumed)
      names.push_back(mention(history.name(node)));
  }
  return fmt::format(
      "{} with a wrong view in which {}, not {}, owns {}",
      names.size() == 1 ? names.front() + " starts" : fmt::format("{} nodes start", names.size()),
      mention(history.name(assumed)), mention(history.name(*owner)), history.slot_name());
}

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
