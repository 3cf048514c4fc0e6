// Probing, and planning for single-slot reshards.
#include "models/operator/tool.h"

#include <algorithm>

#include "models/operator/planner.h"
#include "models/protocol/nodes_text.h"
#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::oper {

namespace {

std::uint8_t find_node_index(const Tool& tool, std::string_view id) {
  const auto index = find_index(tool.nodes, id, &protocol::Identity::id);
  return index ? static_cast<std::uint8_t>(*index) : kNoNodeIndex;
}

// Records a column of a node's own line.
void add_slot_column(const Tool& tool, const protocol::SlotColumn& column, NodeReport& snapshot) {
  using Kind = protocol::SlotColumn::Kind;
  if (column.kind != Kind::owned) {
    snapshot.open = true;
    if (!column.contains(tool.slot)) return;
    (column.kind == Kind::migrating ? snapshot.migrating_to : snapshot.importing_from) =
        find_node_index(tool, column.peer);
    return;
  }
  if (column.contains(tool.slot)) snapshot.owns = true;
  const auto [first, last] = column.range;
  for (protocol::Slot slot = first; tool.selects_slots() && slot <= last; ++slot) {
    snapshot.slots.push_back(slot);
  }
}

ListedNode parse_listed_node(const Tool& tool, protocol::NodeColumns columns) {
  ListedNode node{columns.has_flag("master"), columns.has_flag("fail"), columns.has_flag("fail?"),
                  find_node_index(tool, columns.master_id)};
  while (!columns.slots.empty()) {
    const auto column = protocol::parse_slot_column(protocol::take_column(columns.slots));
    if (!column) continue;
    if (column->kind == protocol::SlotColumn::Kind::owned) {
      node.slots.push_back(column->range);
    } else {
      (column->kind == protocol::SlotColumn::Kind::migrating ? node.migrating : node.importing)
          .emplace(column->range.first, find_node_index(tool, column->peer));
    }
  }
  if (node.master) node.epoch = read_number<std::uint64_t>(columns.epoch).value_or(0);
  return node;
}

std::string parse_version(std::string_view info) {
  std::string version;
  for (const std::string_view line : split(info, '\n')) {
    if (line.starts_with("redis_version:") || line.starts_with("valkey_version:")) version = line;
  }
  return version;
}

// Parses the "myself" line of a CLUSTER NODES reply. The first reply also supplies the list of
// other masters.
void parse_cluster_nodes(const Tool& tool, std::size_t node, const std::string& text,
                         std::vector<NodeReport>& snapshots) {
  const bool first = std::ranges::none_of(snapshots, &NodeReport::replied);
  for (const std::string_view line : split(text, '\n')) {
    protocol::NodeColumns columns = protocol::split_node_line(line);
    if (columns.link_state.empty()) continue;
    const bool master = columns.has_flag("master");
    const bool is_own = columns.has_flag("myself");
    const auto index = is_own ? static_cast<std::uint8_t>(node) : find_node_index(tool, columns.id);
    if (index == kNoNodeIndex) continue;
    if (tool.kind == ToolKind::resume || (tool.finds_slots && is_own))
      snapshots[node].table[index] = parse_listed_node(tool, columns);
    if (!is_own) {
      if (first) snapshots[index].listed = master;
      continue;
    }
    snapshots[node].replied = true;
    snapshots[node].master = master;
    while (!columns.slots.empty()) {
      const auto column = protocol::parse_slot_column(protocol::take_column(columns.slots));
      if (column) add_slot_column(tool, *column, snapshots[node]);
    }
  }
}

void plan_reshard(const Tool& tool, Planner& planner, const std::vector<NodeReport>& snapshots) {
  if (std::ranges::any_of(snapshots, &NodeReport::is_slot_open)) {
    return planner.fail("Please fix your cluster problems before resharding");
  }
  if (snapshots[tool.to].owns) return planner.do_nothing("its destination already owns the slot");
  if (!snapshots[tool.from].owns || !snapshots[tool.to].replied || !snapshots[tool.to].master) {
    return planner.fail(
        "the source does not own the slot, or the target is not a reachable master");
  }
  planner.move_slots({{tool.slot, tool.from, tool.to}});
}

}  // namespace

void ListedNode::encode(sim::Encoder& out) const {
  const auto ends =
      map_to_vector(slots, [](auto range) { return std::pair(range.first, range.last); });
  sim::encode(out,
              std::tie(master, failed, suspected, replica_of, epoch, ends, migrating, importing));
}

std::string format_tool_name(const ToolOptions& tool) {
  const std::string kind = kToolKindNames[static_cast<std::size_t>(tool.kind)];
  return tool.kind == ToolKind::resume
             ? kind
             : kind + " " + kToolVersionNames[static_cast<std::size_t>(tool.version)];
}

Plan make_atomic_migration(ToolVersion version, const std::vector<protocol::SlotRange>& ranges,
                           const std::string& from, const std::string& to) {
  SIM_ASSERT(is_atomic(version) && !ranges.empty());
  const auto has_state = [&](const char* states) {
    return Condition{Condition::Test::migration, states, ranges.front().first};
  };
  const bool is_redis = version == ToolVersion::redis_cli_8_10;
  Plan steps = {make_atomic_start(is_redis, ranges, from, to)};
  if (is_redis) {
    for (const std::string& node : {to, from}) {
      PlanStep& poll =
          steps.emplace_back(make_command_step(node, {"CLUSTER", "MIGRATION", "STATUS", "ALL"}));
      poll.expect = {has_state("running or failed or completed")};  // Redis retries after a failure
      poll.until = has_state("completed");
    }
  } else {
    PlanStep& poll = steps.emplace_back(make_command_step(from, {"CLUSTER", "GETSLOTMIGRATIONS"}));
    poll.expect = {has_state("running or success")};
    poll.until = has_state("success");
  }
  for (PlanStep& step : steps)
    step.error_policy = {OnError::stop, OnNoReply::stop, /*max_retries=*/0};
  return steps;
}

Plan make_probe_steps(const Tool& tool) {
  Plan steps;
  for (const protocol::Identity& node : tool.nodes) {
    const auto probe = [&](const std::string& subject, std::vector<CommandArg> args) {
      PlanStep& step = steps.emplace_back(make_command_step(node.name, std::move(args)));
      step.label.value = subject + " of " + node.name;
      step.error_policy = kContinueOnFailure;
    };
    probe("view", {"CLUSTER", "NODES"});
    if (tool.kind == ToolKind::resume) {
      probe("version", {"INFO", "server"});
    } else if (tool.names_slot()) {
      probe("keys", {"CLUSTER", "COUNTKEYSINSLOT", slot_arg(tool.slot)});
    }
  }
  return steps;
}

void record_probe_reply(const Tool& tool, std::size_t probe, const std::string& text,
                        std::int64_t number, std::vector<NodeReport>& snapshots) {
  snapshots.resize(tool.nodes.size());
  if (!tool.names_slot() && tool.kind != ToolKind::resume) {
    parse_cluster_nodes(tool, probe, text, snapshots);
  } else if (probe % 2 == 0) {
    parse_cluster_nodes(tool, probe / 2, text, snapshots);
  } else if (tool.kind == ToolKind::resume) {
    snapshots[probe / 2].version = parse_version(text);
  } else {
    snapshots[probe / 2].keys =
        static_cast<std::uint16_t>(std::clamp<std::int64_t>(number, 0, 1000));
  }
}

void record_winner(std::uint8_t winner, const std::vector<std::uint8_t>& tied_nodes,
                   Precedence& precedence) {
  std::vector<std::uint8_t> earlier = {winner}, later = tied_nodes;
  for (const auto& [first, second] : precedence) {
    if (second == winner) earlier.push_back(first);
    if (contains(tied_nodes, first)) later.push_back(second);
  }
  std::erase(later, winner);
  for (const std::uint8_t first : earlier) {
    for (const std::uint8_t second : later) precedence.emplace(first, second);
  }
}

ToolPlan compute_plan(const Tool& tool, std::vector<NodeReport> snapshots,
                      const Precedence& precedence) {
  snapshots.resize(tool.nodes.size());
  Planner planner(tool, snapshots, precedence);
  if (tool.selects_slots()) {
    plan_multi_slot(tool, planner, snapshots);
  } else if (tool.kind == ToolKind::reshard) {
    plan_reshard(tool, planner, snapshots);
  } else if (tool.kind == ToolKind::resume) {
    plan_resume(tool, planner, snapshots);
  } else {
    plan_fix(tool, planner, snapshots);
  }
  return planner.finish();
}

}  // namespace slotlab::oper
