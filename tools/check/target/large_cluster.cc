#include "tools/check/target/large_cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "models/protocol/slot_ranges.h"
#include "sim/base/input_error.h"

namespace slotlab {
namespace {

// What decides how a shard survives a fault.
struct ShardKind {
  bool has_slots = false;
  std::size_t nodes = 0, successors = 0;  // the replicas that may fail over
  auto operator<=>(const ShardKind&) const = default;
};

std::string get_shard(const scenario::NodeSpec& node) {
  return node.replica_of.value_or(node.name).value;
}

std::map<std::string, ShardKind> classify_shards(const scenario::Scenario& cluster) {
  std::map<std::string, ShardKind> kinds;
  for (const scenario::NodeSpec& node : cluster.nodes) {
    ShardKind& kind = kinds[get_shard(node)];
    kind.has_slots |= !node.slots.empty();
    ++kind.nodes;
    if (node.replica_of && !node.no_failover) ++kind.successors;
  }
  return kinds;
}

// The last uninvolved master of the most frequent kind gets the slots, so that they add to no
// unusual risk.
void hand_over_slots(protocol::SlotRanges slots, const std::set<std::string>& involved,
                     const std::map<std::string, ShardKind>& kinds, scenario::Scenario& cluster) {
  std::map<ShardKind, std::size_t> counts;
  for (const auto& [shard, kind] : kinds) ++counts[kind];
  const auto count_alike = [&](const auto& node) { return counts.at(kinds.at(get_shard(node))); };
  scenario::NodeSpec* heir = nullptr;
  for (scenario::NodeSpec& node : cluster.nodes) {
    if (node.slots.empty() || involved.contains(node.name.value)) continue;
    if (heir == nullptr || count_alike(node) >= count_alike(*heir)) heir = &node;
  }
  if (heir == nullptr) return;
  cluster.dump.heir = heir->name.value;
  for (const auto& range : std::exchange(heir->slots, {})) slots.push_back(range.value);
  for (const protocol::SlotRange range : protocol::merge_ranges(slots))
    heir->slots.push_back({range});
}

}  // namespace

void omit_uninvolved_shards(const std::vector<std::string>& involved, scenario::Scenario& cluster) {
  using scenario::NodeSpec;
  if (cluster.nodes.size() <= scenario::kMaxNodes) return;
  const std::map<std::string, ShardKind> kinds = classify_shards(cluster);
  std::set<std::string> kept;
  std::size_t count = 0;
  const auto keep = [&](const NodeSpec& node, std::size_t limit) {
    const std::size_t size = kinds.at(get_shard(node)).nodes;
    if (count + size <= limit && kept.insert(get_shard(node)).second) count += size;
  };
  for (const std::string& name : involved) {
    if (const NodeSpec* const node = cluster.node(name)) keep(*node, SIZE_MAX);
  }
  if (count > scenario::kMaxNodes) {
    throw InputError(fmt::format(
        "--nodes: the question involves {} nodes, and at most {} can be simulated; ask about a "
        "part, such as a move of some --slots, or operations/remove-a-shard with --to",
        count, scenario::kMaxNodes));
  }
  const std::set<std::string> needed = kept;
  // A fault of any node must be able to hit a master without a replica, for example.
  std::set<ShardKind> seen;
  for (const std::string& shard : needed) seen.insert(kinds.at(shard));
  for (const NodeSpec& node : cluster.nodes) {
    if (seen.insert(kinds.at(get_shard(node))).second) keep(node, scenario::kMaxNodes);
  }
  // A destination tests whether its epoch is the greatest, and the other masters are its voters.
  const auto get_epoch = [](const NodeSpec& node) { return node.epoch ? node.epoch->value : 0; };
  keep(*std::ranges::max_element(cluster.nodes, {}, get_epoch), scenario::kMaxNodes);
  const std::size_t wanted = std::clamp(3 * count, scenario::kMaxNodes / 4, scenario::kMaxNodes);
  for (const NodeSpec& node : cluster.nodes) keep(node, wanted);
  if (2 * needed.size() >= kept.size() && 2 * needed.size() < kinds.size()) {
    throw InputError(fmt::format(
        "--nodes: the question involves {} shards and the majority that can outvote them, and at "
        "most {} nodes can be simulated; ask about fewer",
        needed.size(), scenario::kMaxNodes));
  }
  cluster.dump.omitted_shards = kinds.size() - kept.size();
  const auto is_omitted = [&](const NodeSpec& node) { return !kept.contains(get_shard(node)); };
  protocol::SlotRanges slots;
  for (const NodeSpec& node : cluster.nodes | std::views::filter(is_omitted)) {
    for (const auto& range : node.slots) slots.push_back(range.value);
  }
  std::erase_if(cluster.nodes, is_omitted);
  hand_over_slots(std::move(slots), needed, kinds, cluster);
}

}  // namespace slotlab
