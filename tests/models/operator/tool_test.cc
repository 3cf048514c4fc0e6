// Tests the plans that tools compute, mainly for interrupted migrations. The expected command
// sequences were observed with redis-cli 7.0.15. A is the source, B the target and C a third
// master.
#include "models/operator/tool.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "models/operator/slot_selection.h"

namespace slotlab::oper {
namespace tool_test {

constexpr std::uint8_t kA = 0, kB = 1;
const NodeReport kHealthy{.replied = true, .master = true, .keys = 0, .slots = {}};

Tool make_tool(ToolKind kind, ToolVersion version = ToolVersion::redis_cli_7_0) {
  Tool tool;
  tool.kind = kind;
  tool.version = version;
  tool.slot = 3300;
  tool.from = kA;
  tool.to = kB;
  for (std::uint8_t i = 0; i < 3; ++i) {
    const std::string name(1, static_cast<char>('A' + i));
    tool.nodes.push_back({name, std::string(40, static_cast<char>('a' + i))});
  }
  return tool;
}

// A owns the slot and is migrating it to B, which is importing it.
std::vector<NodeReport> open_slot(std::uint16_t keys_a, std::uint16_t keys_b) {
  std::vector<NodeReport> snapshots(3, kHealthy);
  snapshots[kA].owns = true;
  snapshots[kA].migrating_to = kB;
  snapshots[kA].keys = keys_a;
  snapshots[kB].importing_from = kA;
  snapshots[kB].keys = keys_b;
  return snapshots;
}

std::vector<std::string> format_steps(const ToolPlan& plan) {
  std::vector<std::string> out;
  for (const PlanStep& step : plan.steps) {
    std::string text =
        step.move ? "MIGRATE to " + step.move->to.value : step.send->command_text.value;
    for (const std::string_view prefix : {"CLUSTER SETSLOT 3300 ", "CLUSTER "}) {
      if (text.rfind(prefix, 0) == 0) text = text.substr(prefix.size());
    }
    out.push_back(step.to.value + " " + text);
  }
  return out;
}

using Lines = std::vector<std::string>;

TEST(Fix, ResumesMigrationIfTargetHasNoKeys) {
  EXPECT_EQ(format_steps(compute_plan(make_tool(ToolKind::fix), open_slot(3, 0))),
            (Lines{"B IMPORTING A", "A MIGRATING B", "A MIGRATE to B", "B NODE B", "A NODE B",
                   "C NODE B"}));
}

TEST(Fix, RollsBackIfSourceHasMoreKeys) {
  EXPECT_EQ(format_steps(compute_plan(make_tool(ToolKind::fix), open_slot(2, 1))),
            (Lines{"A STABLE", "A MULTI", "A DELSLOTS 3300", "A ADDSLOTS 3300", "A BUMPEPOCH",
                   "A EXEC", "B DELSLOTS 3300", "B NODE A", "B IMPORTING A", "B MIGRATE to A",
                   "B STABLE", "B NODE A", "C NODE A"}));
}

TEST(Fix, ChoosesTargetIfItHasMoreKeys) {
  const Lines steps = format_steps(compute_plan(make_tool(ToolKind::fix), open_slot(1, 2)));
  EXPECT_EQ(steps.front(), "B STABLE");
  EXPECT_NE(std::find(steps.begin(), steps.end(), "A MIGRATE to B"), steps.end());
}

TEST(Fix, BreaksTiesByListOrder) {
  EXPECT_EQ(format_steps(compute_plan(make_tool(ToolKind::fix), open_slot(1, 1))).front(),
            "A STABLE");
}

TEST(Fix, ReportsATieUntilItIsDecided) {
  using Nodes = std::vector<std::uint8_t>;
  const Tool tool = make_tool(ToolKind::fix);
  EXPECT_EQ(compute_plan(tool, open_slot(2, 1)).tied_nodes, Nodes{});
  EXPECT_EQ(compute_plan(tool, open_slot(1, 1)).tied_nodes, (Nodes{kA, kB}));
  Precedence precedence;  // B precedes C, which precedes A.
  record_winner(2, {kA, 2}, precedence);
  record_winner(kB, {kB, 2}, precedence);
  const ToolPlan plan = compute_plan(tool, open_slot(1, 1), precedence);
  EXPECT_EQ(plan.tied_nodes, Nodes{});
  EXPECT_EQ(format_steps(plan).front(), "B STABLE");
}

TEST(Fix, RedisTribKeepsMigrationDirection) {
  EXPECT_EQ(format_steps(compute_plan(make_tool(ToolKind::fix, ToolVersion::redis_trib_3_0),
                                      open_slot(2, 1))),
            (Lines{"B IMPORTING A", "A MIGRATING B", "A MIGRATE to B", "A NODE B", "B NODE B",
                   "C NODE B"}));
}

TEST(Fix, ClearsMigratingStateOnOwner) {
  std::vector<NodeReport> snapshots = open_slot(2, 0);
  snapshots[kB].importing_from = kNoNodeIndex;
  EXPECT_EQ(format_steps(compute_plan(make_tool(ToolKind::fix), snapshots)), (Lines{"A STABLE"}));
}

TEST(Fix, ClearsUnmatchedImportingState) {
  std::vector<NodeReport> snapshots = open_slot(0, 0);
  snapshots[kA].migrating_to = kNoNodeIndex;
  EXPECT_EQ(format_steps(compute_plan(make_tool(ToolKind::fix), snapshots)),
            (Lines{"B MIGRATE to A", "B STABLE", "B NODE A", "C NODE A"}));
}

TEST(Fix, LeavesHealthySlotUnchanged) {
  std::vector<NodeReport> snapshots(3, kHealthy);
  snapshots[kA].owns = true;
  const ToolPlan plan = compute_plan(make_tool(ToolKind::fix), snapshots);
  EXPECT_TRUE(plan.steps.empty());
  EXPECT_TRUE(plan.error.empty());
}

// If COUNTKEYSINSLOT gets no reply, redis-cli 7.0.15 reports an error and changes nothing.
TEST(Fix, FailsIfKeyCountIsMissing) {
  for (const std::uint8_t unresponsive : {kA, kB}) {
    std::vector<NodeReport> snapshots = open_slot(1, 1);
    snapshots[unresponsive].keys.reset();
    const ToolPlan plan = compute_plan(make_tool(ToolKind::fix), snapshots);
    EXPECT_EQ(plan.error, "Can't select a slot owner. Impossible to fix.");
    EXPECT_TRUE(plan.steps.empty());
  }
  // A missing count is harmless if the tool does not need it.
  std::vector<NodeReport> snapshots = open_slot(2, 0);
  snapshots[kB].importing_from = kNoNodeIndex;
  snapshots[kA].keys.reset();
  EXPECT_EQ(format_steps(compute_plan(make_tool(ToolKind::fix), snapshots)), (Lines{"A STABLE"}));
}

TEST(Fix, FailsIfListedMasterIsUnreachable) {
  Tool tool = make_tool(ToolKind::fix);
  std::vector<NodeReport> snapshots = open_slot(2, 0);
  for (NodeReport& each : snapshots) each.listed = true;
  snapshots[2].replied = false;
  EXPECT_NE(compute_plan(tool, snapshots).error.find("a master is unreachable"), std::string::npos);
  EXPECT_TRUE(compute_plan(tool, snapshots).steps.empty());
  tool.unreachable_masters = true;
  EXPECT_EQ(format_steps(compute_plan(tool, snapshots)),
            (Lines{"B IMPORTING A", "A MIGRATING B", "A MIGRATE to B", "B NODE B", "A NODE B"}));
  tool.unreachable_masters = false;
  snapshots[2].listed = false;  // a replica
  EXPECT_EQ(compute_plan(tool, snapshots).error, "");
  snapshots[2].listed = true;
  tool.version = ToolVersion::redis_trib_3_0;
  EXPECT_EQ(compute_plan(tool, snapshots).error, "");
}

// redis-cli sends MIGRATE to the other owners without setting them to importing.
TEST(Fix, ResolvesMultipleOwnersByKeyCount) {
  Tool tool = make_tool(ToolKind::fix);
  std::vector<NodeReport> snapshots(3, kHealthy);
  snapshots[kA].owns = true;
  snapshots[kA].keys = 1;
  snapshots[kB].keys = 2;
  EXPECT_TRUE(compute_plan(tool, snapshots).steps.empty());
  tool.search_multiple_owners = true;
  EXPECT_EQ(
      format_steps(compute_plan(tool, snapshots)),
      (Lines{"B MULTI", "B DELSLOTS 3300", "B ADDSLOTS 3300", "B BUMPEPOCH", "B EXEC",
             "A DELSLOTS 3300", "A NODE B", "A MIGRATE to B", "C DELSLOTS 3300", "C NODE B"}));
  snapshots[kB].keys = 0;
  EXPECT_TRUE(compute_plan(tool, snapshots).steps.empty());
}

// Case 2 treats the only node with keys as the owner and sends it no command. The subsequent
// coverage check finds the slot unassigned and assigns it to that node.
TEST(Fix, CoversSlotOfUnreachableOwner) {
  Tool tool = make_tool(ToolKind::fix);
  tool.unreachable_masters = true;
  std::vector<NodeReport> snapshots(3, kHealthy);
  snapshots[kA].replied = false;
  snapshots[kB].importing_from = kA;
  snapshots[kB].keys = 1;
  EXPECT_EQ(format_steps(compute_plan(tool, snapshots)),
            (Lines{"C NODE B", "B MULTI", "B DELSLOTS 3300", "B ADDSLOTS 3300", "B BUMPEPOCH",
                   "B EXEC"}));
  tool.version = ToolVersion::redis_trib_3_0;
  snapshots[kB].importing_from = kNoNodeIndex;
  EXPECT_EQ(format_steps(compute_plan(tool, snapshots)), (Lines{"B ADDSLOTS 3300"}));
}

TEST(Reshard, RejectsOpenSlot) {
  EXPECT_FALSE(compute_plan(make_tool(ToolKind::reshard), open_slot(1, 0)).error.empty());
}

TEST(Probe, ParsesMyselfLine) {
  const Tool tool = make_tool(ToolKind::fix);
  std::vector<NodeReport> snapshots;
  const std::string b(40, 'b');
  record_probe_reply(tool, 0,
                     std::string(40, 'a') +
                         " 127.0.0.1:7001@17001 myself,master - 0 0 1 connected 0-5460 [3300->-" +
                         b + "]\n" + b +
                         " 127.0.0.1:7002@17002 master - 0 0 2 connected 5461-10922\n",
                     0, snapshots);
  record_probe_reply(tool, 1, "", 4, snapshots);
  EXPECT_EQ(snapshots[kA], (NodeReport{.replied = true,
                                       .master = true,
                                       .owns = true,
                                       .migrating_to = kB,
                                       .keys = 4,
                                       .open = true,
                                       .slots = {}}));
  EXPECT_FALSE(snapshots[kB].replied);
  EXPECT_TRUE(snapshots[kB].listed);
  // The second node's view of other nodes is ignored.
  record_probe_reply(tool, 2,
                     b + " 127.0.0.1:7002@17002 myself,master - 0 0 2 connected 5461-10922\n" +
                         std::string(40, 'c') + " 127.0.0.1:7003@17003 master - 0 0 3 connected\n",
                     0, snapshots);
  EXPECT_TRUE(snapshots[kB].replied);
  EXPECT_FALSE(snapshots[2].listed);
}

NodeSlots make_node_slots(std::uint8_t node, protocol::Slot first, std::size_t count,
                          std::uint16_t weight = 1) {
  NodeSlots out{.node = node, .slots = {}, .weight = weight};
  for (std::size_t i = 0; i < count; ++i) {
    out.slots.push_back(static_cast<protocol::Slot>(first + i));
  }
  return out;
}

// Formats moves as "7:0>1 8:0>1" (slot:from>to).
std::string text(const std::vector<SlotMove>& moves) {
  std::string out;
  for (const SlotMove& move : moves) {
    out += (out.empty() ? "" : " ") + std::to_string(move.slot) + ":" + std::to_string(move.from) +
           ">" + std::to_string(move.to);
  }
  return out;
}

TEST(SlotSelection, ReshardTakesLowestSlotsProportionally) {
  // Requesting 5 slots from three equal sources yields 2 + 1 + 1.
  EXPECT_EQ(
      text(compute_reshard_moves(
          {make_node_slots(0, 0, 9), make_node_slots(1, 10, 9), make_node_slots(2, 20, 9)}, 3, 5)),
      "0:0>3 1:0>3 10:1>3 20:2>3");
  // The largest source goes first, regardless of list order.
  EXPECT_EQ(
      text(compute_reshard_moves({make_node_slots(0, 0, 2), make_node_slots(1, 10, 6)}, 2, 3)),
      "10:1>2 11:1>2 12:1>2");
  EXPECT_EQ(text(compute_reshard_moves({make_node_slots(0, 0, 2)}, 1, 9)), "0:0>1 1:0>1");
  EXPECT_EQ(text(compute_reshard_moves({make_node_slots(0, 0, 0)}, 1, 9)), "");
  EXPECT_EQ(text(compute_reshard_moves({}, 1, 9)), "");
}

TEST(SlotSelection, RebalanceDistributesByWeight) {
  EXPECT_EQ(text(compute_rebalance_moves({make_node_slots(0, 0, 4), make_node_slots(1, 10, 0)}, 2)),
            "0:0>1 1:0>1");
  EXPECT_EQ(text(compute_rebalance_moves({make_node_slots(0, 0, 2), make_node_slots(1, 10, 2)}, 2)),
            "");
  // With weights 1 and 3, the second node gets three quarters.
  EXPECT_EQ(
      text(compute_rebalance_moves({make_node_slots(0, 0, 4), make_node_slots(1, 10, 4, 3)}, 2)),
      "0:0>1 1:0>1");
  // Weight 0 drains a node. The remainder goes to the nodes with a deficit.
  EXPECT_EQ(
      text(compute_rebalance_moves(
          {make_node_slots(0, 0, 3, 0), make_node_slots(1, 10, 1), make_node_slots(2, 20, 1)}, 2)),
      "0:0>1 1:0>1 2:0>2");
  EXPECT_EQ(text(compute_rebalance_moves({make_node_slots(0, 0, 3, 0)}, 2)), "");
}

TEST(SlotSelection, RebalanceRespectsThreshold) {
  const std::vector<NodeSlots> uneven = {make_node_slots(0, 0, 52), make_node_slots(1, 100, 48)};
  EXPECT_EQ(compute_rebalance_moves(uneven, 5).size(), 0u);
  EXPECT_EQ(compute_rebalance_moves(uneven, 3).size(), 2u);
}

TEST(SlotSelection, RebalanceReachesTargetsFromAnyDistribution) {
  for (std::size_t a = 0; a < 12; ++a) {
    for (std::size_t b = 0; b < 12; ++b) {
      for (const unsigned each : {1u, 2u, 5u}) {
        const auto weight = static_cast<std::uint16_t>(each);
        const std::vector<NodeSlots> before = {make_node_slots(0, 0, a),
                                               make_node_slots(1, 100, b, weight),
                                               make_node_slots(2, 200, 7)};
        std::vector<std::size_t> counts = {a, b, 7};
        const auto moves = compute_rebalance_moves(before, 0);
        for (const SlotMove& move : moves) {
          ASSERT_NE(move.from, move.to);
          --counts[move.from];
          ++counts[move.to];
        }
        if (moves.empty()) continue;
        const std::size_t total = a + b + 7, weights = 2u + weight;
        for (std::size_t i = 0; i < 3; ++i) {
          const std::size_t expected = total * (i == 1 ? weight : 1u) / weights;
          EXPECT_GE(counts[i], expected) << a << " " << b << " " << weight;
          EXPECT_LE(counts[i], expected + 2) << a << " " << b << " " << weight;
        }
      }
    }
  }
}

TEST(Rebalance, MovesSlotsSequentiallyAndRejectsOpenSlots) {
  Tool tool = make_tool(ToolKind::rebalance);
  tool.use_empty_masters = true;
  std::vector<NodeReport> snapshots(3, kHealthy);
  snapshots[kA].slots = {1, 2, 3};
  const ToolPlan plan = compute_plan(tool, snapshots);
  ASSERT_EQ(plan.error, "");
  std::vector<std::string> sent;
  for (const PlanStep& step : plan.steps) {
    sent.push_back(step.to.value + " " +
                   (step.move ? "move" : step.send->command_text.value.substr(16)));
  }
  EXPECT_EQ(sent, (Lines{"B 1 IMPORTING A", "A 1 MIGRATING B", "A move", "B 1 NODE B", "A 1 NODE B",
                         "C 1 NODE B", "C 2 IMPORTING A", "A 2 MIGRATING C", "A move", "C 2 NODE C",
                         "A 2 NODE C", "B 2 NODE C"}));
  EXPECT_EQ(plan.steps[2].move->slot.value, 1);
  EXPECT_EQ(plan.steps[8].move->slot.value, 2);
  tool.use_empty_masters = false;
  EXPECT_TRUE(compute_plan(tool, snapshots).steps.empty());
  snapshots[2].open = true;
  EXPECT_EQ(compute_plan(tool, snapshots).error,
            "Please fix your cluster problems before rebalancing");
}

TEST(Reshard, SelectsSlotsOnlyFromSources) {
  Tool tool = make_tool(ToolKind::reshard);
  tool.count = 1;
  tool.sources = {2};
  std::vector<NodeReport> snapshots(3, kHealthy);
  snapshots[kA].slots = {1, 2, 3};
  snapshots[2].slots = {9};
  EXPECT_EQ(compute_plan(tool, snapshots).steps.front().send->command_text.value,
            "CLUSTER SETSLOT 9 IMPORTING C");
  snapshots[kB].master = false;
  EXPECT_EQ(compute_plan(tool, snapshots).error, "The specified node is not known or not a master");
}

// The commands are those of valkey-cli 9.1.0 for the same cluster.
TEST(Reshard, MigratesAtomicallyOncePerSource) {
  Tool tool = make_tool(ToolKind::reshard, ToolVersion::valkey_cli_9_1_atomic);
  tool.count = 12;
  tool.sources = {kA, 2};
  std::vector<NodeReport> snapshots(3, kHealthy);
  snapshots[kA].slots = {0, 1, 2, 5};
  for (protocol::Slot slot = 100; slot < protocol::kSlots; ++slot) {
    snapshots[slot <= 8000 ? kA : 2].slots.push_back(slot);
  }
  EXPECT_EQ(format_steps(compute_plan(tool, snapshots)),
            (Lines{"C MIGRATESLOTS SLOTSRANGE 8001 8007 NODE B", "C GETSLOTMIGRATIONS",
                   "A MIGRATESLOTS SLOTSRANGE 0 2 5 5 100 100 NODE B", "A GETSLOTMIGRATIONS"}));
}

TEST(Probe, RecordsAllSlotsForRebalance) {
  Tool tool = make_tool(ToolKind::rebalance);
  EXPECT_EQ(make_probe_steps(tool).size(), 3u);
  std::vector<NodeReport> snapshots;
  record_probe_reply(tool, 1,
                     std::string(40, 'b') +
                         " 127.0.0.1:7002@17002 myself,master - 0 0 2 connected 5-7 9 [9->-" +
                         std::string(40, 'a') + "]\n",
                     0, snapshots);
  EXPECT_EQ(snapshots[kB].slots, (std::vector<protocol::Slot>{5, 6, 7, 9}));
  EXPECT_TRUE(snapshots[kB].open);
  EXPECT_FALSE(snapshots[kA].replied);
}

}  // namespace tool_test
}  // namespace slotlab::oper
