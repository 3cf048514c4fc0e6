// Probing, and planning for single-slot reshards and controllers.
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
void add_slot_column(const Tool& tool, const protocol::SlotColumn& column, NodeSnapshot& snapshot) {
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

// Parses the "myself" line of a CLUSTER NODES reply. The first reply also supplies the list of
// other masters.
void parse_cluster_nodes(const Tool& tool, std::size_t node, const std::string& text,
                         std::vector<NodeSnapshot>& snapshots) {
  const bool first = std::ranges::none_of(snapshots, &NodeSnapshot::replied);
  for (const std::string_view line : split(text, '\n')) {
    protocol::NodeColumns columns = protocol::split_node_line(line);
    if (columns.link_state.empty()) continue;
    const bool master = columns.has_flag("master");
    if (!columns.has_flag("myself")) {
      const std::uint8_t other = first ? find_node_index(tool, columns.id) : kNoNodeIndex;
      if (other != kNoNodeIndex) snapshots[other].listed = master;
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

void plan_reshard(const Tool& tool, Planner& planner, const std::vector<NodeSnapshot>& snapshots) {
  if (std::ranges::any_of(snapshots, &NodeSnapshot::is_slot_open)) {
    return planner.fail("Please fix your cluster problems before resharding");
  }
  if (snapshots[tool.to].owns) return planner.do_nothing("its destination already owns the slot");
  if (!snapshots[tool.from].owns || !snapshots[tool.to].replied || !snapshots[tool.to].master) {
    return planner.fail(
        "the source does not own the slot, or the target is not a reachable master");
  }
  planner.move_slots({{tool.slot, tool.from, tool.to}});
}

void plan_controller(const Tool& tool, Planner& planner,
                     const std::vector<NodeSnapshot>& snapshots) {
  const std::size_t to = tool.to, from = tool.from;
  if (!snapshots[to].replied || !snapshots[to].master) {
    return planner.fail("the target is unreachable or not a master");
  }
  if (snapshots[to].owns) {
    for (const std::size_t each : planner.masters()) {
      const NodeSnapshot& other = snapshots[each];
      if (!planner.empty() || (!other.is_slot_open() && (each == to || !other.owns))) continue;
      planner.setslot(each, "NODE", to);
    }
  } else if (snapshots[to].importing_from == kNoNodeIndex) {
    planner.setslot(to, "IMPORTING", from);
  } else if (snapshots[from].replied && snapshots[from].owns &&
             snapshots[from].migrating_to == kNoNodeIndex) {
    planner.setslot(from, "MIGRATING", to);
  } else if (snapshots[from].replied && snapshots[from].keys.value_or(0) > 0) {
    planner.migrate_keys(from, to, tool.replace);
  } else {
    planner.setslot(to, "NODE", to);
  }
}

}  // namespace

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
      Step& poll =
          steps.emplace_back(make_command_step(node, {"CLUSTER", "MIGRATION", "STATUS", "ALL"}));
      poll.expect = {has_state("running or failed or completed")};  // Redis retries after a failure
      poll.until = has_state("completed");
    }
  } else {
    Step& poll = steps.emplace_back(make_command_step(from, {"CLUSTER", "GETSLOTMIGRATIONS"}));
    poll.expect = {has_state("running or success")};
    poll.until = has_state("success");
  }
  for (Step& step : steps) step.error_policy = {OnError::stop, OnNoReply::stop, /*max_retries=*/0};
  return steps;
}

Plan make_probe_steps(const Tool& tool) {
  Plan steps;
  for (const protocol::Identity& node : tool.nodes) {
    const auto probe = [&](const std::string& subject, std::vector<CommandArg> args) {
      Step& step = steps.emplace_back(make_command_step(node.name, std::move(args)));
      step.label.value = subject + " of " + node.name;
      step.error_policy = kContinueOnFailure;
    };
    probe("view", {"CLUSTER", "NODES"});
    if (!tool.selects_slots()) probe("keys", {"CLUSTER", "COUNTKEYSINSLOT", slot_arg(tool.slot)});
  }
  return steps;
}

void record_probe_reply(const Tool& tool, std::size_t probe, const std::string& text,
                        std::int64_t number, std::vector<NodeSnapshot>& snapshots) {
  snapshots.resize(tool.nodes.size());
  if (tool.selects_slots()) {
    parse_cluster_nodes(tool, probe, text, snapshots);
  } else if (probe % 2 == 0) {
    parse_cluster_nodes(tool, probe / 2, text, snapshots);
  } else {
    snapshots[probe / 2].keys =
        static_cast<std::uint16_t>(std::clamp<std::int64_t>(number, 0, 1000));
  }
}

ToolPlan compute_plan(const Tool& tool, std::vector<NodeSnapshot> snapshots) {
  snapshots.resize(tool.nodes.size());
  Planner planner(tool, snapshots);
  if (tool.selects_slots()) {
    plan_multi_slot(tool, planner, snapshots);
  } else if (tool.kind == ToolKind::reshard) {
    plan_reshard(tool, planner, snapshots);
  } else if (tool.kind == ToolKind::controller) {
    plan_controller(tool, planner, snapshots);
  } else {
    plan_fix(tool, planner, snapshots);
  }
  return planner.finish();
}

}  // namespace slotlab::oper
