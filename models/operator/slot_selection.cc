#include "models/operator/slot_selection.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "models/operator/planner.h"
#include "sim/base/ranges.h"

namespace slotlab::oper {

namespace {

struct Balance : NodeSlots {
  std::int64_t surplus = 0;  // current slot count minus target; negative for a deficit
};

std::int64_t count_slots(const std::vector<NodeSlots>& allocations) {
  std::int64_t count = 0;
  for (const NodeSlots& entry : allocations) count += std::ssize(entry.slots);
  return count;
}

bool exceeds_threshold(std::int64_t actual, std::int64_t expected, std::uint8_t threshold) {
  if (actual == 0) return expected > 1;
  return std::abs(100 * actual - 100 * expected) > threshold * actual;
}

// Distributes the rounding remainder round-robin over the nodes that have no surplus.
void distribute_remainder(std::vector<Balance>& nodes) {
  std::int64_t remainder = 0;
  for (const Balance& entry : nodes) remainder += entry.surplus;
  while (remainder > 0) {
    for (Balance& entry : nodes) {
      if (entry.surplus > 0 || remainder == 0) continue;
      --entry.surplus;
      --remainder;
    }
  }
}

// Moves the lowest `count` slots of `source` to `target`.
void transfer_slots(Balance& source, Balance& target, std::int64_t count,
                    std::vector<SlotMove>& moves) {
  const auto end = source.slots.begin() + static_cast<std::ptrdiff_t>(count);
  for (auto slot = source.slots.begin(); slot != end; ++slot) {
    moves.push_back({.slot = *slot, .from = source.node, .to = target.node});
  }
  source.slots.erase(source.slots.begin(), end);
  source.surplus -= count;
  target.surplus += count;
}

std::vector<NodeSlots> collect_allocations(const Tool& tool,
                                           const std::vector<NodeReport>& snapshots) {
  std::vector<NodeSlots> allocations;
  for (std::size_t i = 0; i < snapshots.size(); ++i) {
    if (!snapshots[i].replied || !snapshots[i].master) continue;
    NodeSlots allocation{.node = static_cast<std::uint8_t>(i), .slots = snapshots[i].slots};
    for (const auto& [slot, omitted] : tool.omitted_slots) {
      if (contains(snapshots[i].slots, slot)) append_range(allocation.slots, omitted);
    }
    std::ranges::stable_sort(allocation.slots);
    if (i < tool.weights.size()) allocation.weight = tool.weights[i];
    if (allocation.slots.empty() && !tool.use_empty_masters) allocation.weight = 0;
    allocations.push_back(std::move(allocation));
  }
  return allocations;
}

// SOURCE: redis-cli 8.8.0, clusterManagerGetCoveredSlots, which asks only the nodes that it
// reaches.
bool covers_all_slots(const Tool& tool, const std::vector<NodeReport>& snapshots) {
  protocol::SlotRanges claimed;
  for (const NodeReport& node : snapshots) append_range(claimed, protocol::join_slots(node.slots));
  return subtract_ranges(tool.all_slots, claimed).empty();
}

std::string explain_empty_plan(const Tool& tool, const std::vector<NodeSlots>& masters) {
  if (tool.kind == ToolKind::reshard) return "no source has slots";
  const auto* empty = find_first_if(masters, [](const auto& each) { return each.slots.empty(); });
  if (empty && !tool.use_empty_masters) {
    return fmt::format("it ignores the empty master {} without 'use-empty-masters: true'",
                       tool.nodes[empty->node].name);
  }
  if (std::ranges::none_of(masters, &NodeSlots::weight)) return "every weight is 0";
  return fmt::format("every master is within the threshold of {} % of its share", tool.threshold);
}

}  // namespace

std::vector<SlotMove> compute_reshard_moves(std::vector<NodeSlots> sources, std::uint8_t to,
                                            std::uint32_t count) {
  const auto size = [](const NodeSlots& source) { return source.slots.size(); };
  std::ranges::stable_sort(sources, std::greater(), size);
  const std::int64_t total = count_slots(sources);
  std::vector<SlotMove> moves;
  for (std::size_t i = 0; i < sources.size() && total > 0; ++i) {
    const std::int64_t part = count * static_cast<std::int64_t>(sources[i].slots.size());
    std::int64_t quota = i == 0 ? (part + total - 1) / total : part / total;
    for (const protocol::Slot slot : sources[i].slots) {
      if (quota-- == 0 || moves.size() == count) break;
      moves.push_back({.slot = slot, .from = sources[i].node, .to = to});
    }
  }
  return moves;
}

std::vector<SlotMove> compute_rebalance_moves(std::vector<NodeSlots> nodes,
                                              std::uint8_t threshold) {
  std::int64_t weight = 0;
  for (const NodeSlots& entry : nodes) weight += entry.weight;
  std::vector<SlotMove> moves;
  if (weight == 0) return moves;
  const std::int64_t total = count_slots(nodes);
  std::vector<Balance> balances;
  bool unbalanced = false;
  for (NodeSlots& entry : nodes) {
    const std::int64_t actual = std::ssize(entry.slots);
    const std::int64_t expected = total * entry.weight / weight;
    unbalanced = unbalanced || exceeds_threshold(actual, expected, threshold);
    balances.push_back({std::move(entry), actual - expected});
  }
  if (!unbalanced) return moves;
  distribute_remainder(balances);
  std::ranges::stable_sort(balances, {}, &Balance::surplus);
  std::size_t target = 0, source = balances.size() - 1;
  while (target < source) {
    const std::int64_t count =
        std::min(std::abs(balances[target].surplus), std::abs(balances[source].surplus));
    transfer_slots(balances[source], balances[target], count, moves);
    if (balances[target].surplus == 0) ++target;
    if (balances[source].surplus == 0) --source;
  }
  return moves;
}

void plan_multi_slot(const Tool& tool, Planner& planner, const std::vector<NodeReport>& snapshots) {
  if (std::ranges::any_of(snapshots, &NodeReport::open) || !covers_all_slots(tool, snapshots)) {
    return planner.fail(
        fmt::format("Please fix your cluster problems before {}",
                    tool.kind == ToolKind::rebalance ? "rebalancing" : "resharding"));
  }
  const auto is_master = [&](std::uint8_t node) { return snapshots[node].master; };
  std::vector<NodeSlots> allocations = collect_allocations(tool, snapshots);
  std::vector<SlotMove> moves;
  if (tool.kind == ToolKind::rebalance) {
    moves = compute_rebalance_moves(allocations, tool.threshold);
  } else if (!is_master(tool.to) || !std::ranges::all_of(tool.sources, is_master)) {
    return planner.fail("The specified node is not known or not a master");
  } else {
    std::erase_if(allocations, [&](const NodeSlots& entry) {
      return entry.node == tool.to || !contains(tool.sources, entry.node);
    });
    moves = compute_reshard_moves(allocations, tool.to, tool.count);
  }
  if (moves.empty()) return planner.do_nothing(explain_empty_plan(tool, allocations));
  planner.move_slots(filter_to_vector(moves, [&](const SlotMove& move) {
    return std::ranges::binary_search(snapshots[move.from].slots, move.slot);  // It is not omitted.
  }));
}

}  // namespace slotlab::oper
