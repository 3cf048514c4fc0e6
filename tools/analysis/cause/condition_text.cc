#include "tools/analysis/cause/condition_text.h"

#include <fmt/format.h>

#include <optional>
#include <set>
#include <vector>

#include "sim/base/text.h"
#include "tools/analysis/cause/mention.h"
#include "tools/analysis/search/event_clause.h"

namespace slotlab {
namespace {

// Whether an operator sends CLUSTER FAILOVER to `node`, with or without FORCE or TAKEOVER.
bool requests_failover(const RunHistory& history, std::size_t position, std::size_t node) {
  return history.find_operator(position) &&
         history.event(position).label.to == history.name(node) &&
         history.command_name(position).starts_with("FAILOVER");
}

// Returns the number of promotions by CLUSTER FAILOVER in which the two nodes swap their roles.
std::size_t count_role_swaps(const RunHistory& history, std::size_t a, std::size_t b) {
  std::size_t swaps = 0;
  bool is_requested = false;
  for (std::size_t p = 1; p <= history.size(); ++p) {
    if (requests_failover(history, p, a) || requests_failover(history, p, b)) is_requested = true;
    if (history.find_replaced_master(p, a) == b || history.find_replaced_master(p, b) == a) {
      if (is_requested) ++swaps;
      is_requested = false;
    }
  }
  return swaps;
}

// Whether an operator sends a command that can move a slot, key or role.
bool marks_progress(const RunHistory& history, std::size_t position) {
  static const std::set<std::string> kAuxiliary = {"COUNTKEYSINSLOT", "GETKEYSINSLOT", "INFO",
                                                   "NODES",           "SAVECONFIG",    "SLOTS"};
  if (!history.is_operator_command(position)) return false;
  const std::string name = history.command_name(position);  // without the word CLUSTER
  const protocol::Args& args = history.event(position).commands.front();
  return equals_ignore_case(args[0], "CLUSTER") ? !kAuxiliary.contains(name) : name == "MIGRATE";
}

// Whether the operator is between the step `label` and the one with the next number, such as "4"
// and "5". The scenario can label its steps with any text, and list them in any order.
bool is_right_after_step(const RunHistory::OperatorState& state, const std::string& label) {
  const auto number = read_number<unsigned>(label);
  return number && state.previous_step == label &&
         read_number<unsigned>(state.next_step) == *number + 1;
}

// Describes a command by which the master `node` takes history.slot(), if the master had given the
// slot away or another node still claims it.
std::optional<std::string> describe_forced_claim(const RunHistory& history, std::size_t position,
                                                 std::size_t node, const std::string& command) {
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

// Describes a CLUSTER FAILOVER on `node` if it is one of several, or if the node has a new master.
std::optional<std::string> describe_unusual_failover(const RunHistory& history,
                                                     std::size_t position, std::size_t node,
                                                     const std::string& command) {
  const protocol::NodeId master_id = history.state(position - 1, node).self().master;
  if (!requests_failover(history, position, node) || master_id == protocol::kNoNode) return {};
  const std::size_t master = history.to_node(master_id);
  const node::NodeRecord& initial = history.state(0, node).self();
  if (const std::size_t swaps = count_role_swaps(history, node, master); swaps > 1) {
    const std::string& initial_master = history.name(initial.replica ? master : node);
    const std::string& initial_replica = history.name(initial.replica ? node : master);
    return fmt::format("{} and its replica {} swap roles {} by {}", mention(initial_master),
                       mention_without_role(initial_replica),
                       swaps == 2 ? "twice" : fmt::format("{} times", swaps), command);
  }
  const protocol::NodeId first_id = history.state(0, master).config.me;  // before any RESET HARD
  const bool has_initial_master = initial.replica && initial.master == first_id;
  if (has_initial_master) return {};
  return fmt::format("{}, now a replica of {}, runs {}", mention(history.name(node)),
                     mention(history.name(master)), command);
}

// Returns the initial claimant of the slot that has the highest config epoch, or null.
const RunHistory::NodeState* find_initial_owner(const RunHistory& history) {
  const RunHistory::NodeState* owner = nullptr;
  for (const auto& node : history.event(0).nodes) {
    if (!history.has_slots() || !node->claims(history.slot())) continue;
    if (!owner || node->self().config_epoch > owner->self().config_epoch) owner = node.get();
  }
  return owner;
}

}  // namespace

std::string describe_command(const RunHistory& history, std::size_t position,
                             const std::string& command) {
  const std::string& name = history.event(position).label.to;
  if (history.command_name(position) == "SETSLOT STABLE")
    return fmt::format("{} aborts the migration on {}", command, mention(name));
  if (const auto node = history.find_node(name)) {
    if (auto text = describe_forced_claim(history, position, *node, command)) return *text;
    if (auto text = describe_unusual_failover(history, position, *node, command)) return *text;
  }
  return fmt::format("{} runs {}", mention(name), command);
}

std::string describe_next_step(const RunHistory& history, std::size_t position, std::size_t op) {
  const std::string& label = history.event(position).operators[op].next_step;
  const oper::Plan& plan = history.scenario().operators[op].steps;
  const oper::Step* const step = find_by(plan, &oper::Step::label, Sourced<std::string>{label});
  if (!step) return history.format_step(op, label);  // The scenario does not list a tool's steps.
  const std::string command =
      step->send ? abbreviate_command(map_to_vector(step->send->args, &oper::CommandArg::text))
                 : "MIGRATE";
  return fmt::format("{} ({} on {})", history.format_step(op, label), command,
                     mention(step->to.value));
}

// The phrase refers to the last command before the event that marks progress.
std::string describe_timing(const RunHistory& history, std::size_t position) {
  if (history.scenario().operators.size() != 1) return {};
  const RunHistory::OperatorState& now = history.operator_before(position, /*op=*/0);
  const std::size_t sent_at = RunHistory::find_last(
      position - 1, [&](std::size_t p) { return marks_progress(history, p); });
  if (sent_at == 0) {  // There is no such command.
    const bool has_steps_left = !now.next_step.empty();
    return has_migration(history) && has_steps_left ? " before the first step" : "";
  }
  if (starts_atomic_migration(history, sent_at)) return {};  // describe_setting() names it.
  const std::string command = fmt::format("{} on {}", history.command_name(sent_at),
                                          mention(history.event(sent_at).label.to));
  const RunHistory::OperatorState& when_sent = history.operator_before(sent_at, /*op=*/0);
  const bool is_in_same_step = now.step_index == when_sent.step_index;
  if (is_in_same_step) return " during " + command;  // as between two batches of MIGRATE
  const std::string& step = when_sent.next_step;  // the label of the step that has sent the command
  if (is_right_after_step(now, step)) return fmt::format(" after step {} ({})", step, command);
  return " after " + command;
}

std::string describe_rule(protocol::Rule rule, bool is_enabled) {
  std::string text(protocol::rule_summary(rule));
  text.pop_back();                                           // the full stop
  const bool is_command = text[1] >= 'A' && text[1] <= 'Z';  // "SETSLOT ..." keeps its case.
  if (!is_command) text.replace(0, 1, to_lower(text.substr(0, 1)));
  return (is_enabled ? "the modification causes this: " : "unmodified servers avoid this: ") + text;
}

std::string describe_versions(const RunHistory& history) {
  const auto others = protocol::find_dialect(history.target().dialect);  // the default dialect
  std::vector<std::string> versions;
  for (const scenario::NodeSpec& node : history.scenario().nodes) {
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
  for (std::size_t node = 0; node < history.node_count(); ++node) {
    const bool knows_only_itself = history.state(0, node).config.nodes.size() == 1;
    if (knows_only_itself) return mention(history.name(node)) + " is a new, empty node";
  }
  const RunHistory::NodeState* const owner = find_initial_owner(history);
  protocol::NodeId assumed = protocol::kNoNode;  // the first wrong owner that any view lists
  std::vector<std::string> names;                // the nodes that list `assumed`
  for (std::size_t node = 0; owner && node < history.node_count(); ++node) {
    const protocol::NodeId listed = history.state(0, node).config.owner[history.slot()];
    if (listed == protocol::kNoNode || listed == owner->config.me) continue;
    if (assumed == protocol::kNoNode) assumed = listed;
    if (listed == assumed) names.push_back(mention(history.name(node)));
  }
  if (names.empty()) return "the nodes start with different views of the cluster";
  return fmt::format(
      "{} with a wrong view in which {}, not {}, owns {}",
      names.size() == 1 ? names.front() + " starts" : fmt::format("{} nodes start", names.size()),
      mention(history.name(assumed)), mention(history.name(owner->config.me)), history.slot_name());
}

}  // namespace slotlab
