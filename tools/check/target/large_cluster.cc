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

void omit_uninvolved_shards(const std::vector<std::string>& involved, scenario::Scenario& cluster) {
  using scenario::NodeSpec;
  if (cluster.nodes.size() <= scenario::kMaxNodes) return;
  const auto get_shard = [](const NodeSpec& node) {
    return node.replica_of.value_or(node.name).value;
  };
  std::map<std::string, std::size_t> sizes;
  for (const NodeSpec& node : cluster.nodes) ++sizes[get_shard(node)];
  std::set<std::string> kept;
  std::size_t count = 0;
  const auto keep = [&](const NodeSpec& node, std::size_t limit) {
    const std::size_t size = sizes.at(get_shard(node));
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
  // A destination tests whether its epoch is the greatest, and the other masters are its voters.
  const auto get_epoch = [](const NodeSpec& node) { return node.epoch ? node.epoch->value : 0; };
  keep(*std::ranges::max_element(cluster.nodes, {}, get_epoch), scenario::kMaxNodes);
  const std::size_t wanted = std::clamp(3 * count, scenario::kMaxNodes / 4, scenario::kMaxNodes);
  for (const NodeSpec& node : cluster.nodes) keep(node, wanted);
  if (2 * needed.size() >= kept.size() && 2 * needed.size() < sizes.size()) {
    throw InputError(fmt::format(
        "--nodes: the question involves {} shards and the majority that can outvote them, and at "
        "most {} nodes can be simulated; ask about fewer",
        needed.size(), scenario::kMaxNodes));
  }
  cluster.dump.omitted_shards = sizes.size() - kept.size();
  const auto is_omitted = [&](const NodeSpec& node) { return !kept.contains(get_shard(node)); };
  protocol::SlotRanges slots;
  const auto take_slots = [&](NodeSpec& node) {
    for (const auto& range : std::exchange(node.slots, {})) slots.push_back(range.value);
  };
  std::ranges::for_each(cluster.nodes | std::views::filter(is_omitted), take_slots);
  std::erase_if(cluster.nodes, is_omitted);
  for (NodeSpec& heir : cluster.nodes | std::views::reverse) {
    if (heir.slots.empty() || needed.contains(heir.name.value)) continue;
    take_slots(heir);
    for (const protocol::SlotRange range : protocol::merge_ranges(slots))
      heir.slots.push_back({range});
    break;
  }
}

}  // namespace slotlab
