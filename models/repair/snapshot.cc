#include "models/repair/snapshot.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "models/node/persistence/nodes_text.h"
#include "sim/base/input_error.h"

namespace slotlab::repair {

namespace {

scenario::ImportResult import_cluster(const Evidence& evidence, const Health& health) {
  scenario::ImportOptions options{.dialect = evidence.dialect, .slots = evidence.suspect_slots};
  for (const MigrationJob& job : evidence.jobs) {
    options.slots.push_back({job.slots.front().first, job.slots.front().first});
  }
  // One slot of each master is modelled individually, so that a check can refer to it.
  for (const scenario::NodesDump& dump : health.dumps) {
    for (const node::NodeLine& line : node::parse_nodes_text(dump.text, dump.file).nodes) {
      if (line.slots.empty()) continue;
      const protocol::Slot first = line.slots.front().first;
      options.slots.push_back({first, first});
    }
  }
  return scenario::import_dumps(health.dumps, options);
}

// A failed node may be listed with the same address; the node that returned a view is preferred.
std::optional<std::string> find_node_by_address(const std::string& address,
                                                const scenario::ImportResult& cluster) {
  std::optional<std::string> found;
  for (const auto& [name, listed] : cluster.addresses) {
    if (listed == address && (!found || cluster.nodes_with_dump.contains(name))) found = name;
  }
  return found;
}

// Merges the pasted replies. A slot's key count and key names may come from separate commands.
void add_pasted_keys(const PastedOutput& pasted, const scenario::ImportResult& cluster,
                     KeysByNode& keys) {
  for (const KeyCountReply& each : pasted.keys) {
    const auto node = find_node_by_address(each.address, cluster);
    if (!node) {
      throw InputError(each.file, {.line = static_cast<std::uint32_t>(each.line), .column = 1},
                       fmt::format("no CLUSTER NODES output lists {}; specify the node "
                                   "with -h and -p, or use --keys ADDRESS=N",
                                   each.address));
    }
    SlotKeys& slot_keys = keys[*node].slots[each.slot];
    slot_keys.count = std::max(slot_keys.count, *each.count);
    if (each.has_all_names) slot_keys.names = each.names;
  }
}

}  // namespace

Snapshot make_snapshot(const Evidence& evidence) {
  Snapshot snapshot;
  snapshot.health = check_health(evidence);
  if (snapshot.health.dumps.empty()) return snapshot;
  snapshot.cluster = import_cluster(evidence, snapshot.health);
  add_pasted_keys(evidence.pasted, snapshot.cluster, snapshot.keys);
  for (const scenario::NodeSpec& node : snapshot.cluster.scenario.nodes) {
    const auto counts = evidence.keys.find(node.id->value);
    if (counts != evidence.keys.end()) snapshot.keys[node.name.value] = counts->second;
    if (node.replica_of) snapshot.keys.erase(node.name.value);
  }
  return snapshot;
}

bool add_key_count(Snapshot& snapshot, const std::string& address, std::uint64_t count) {
  const auto node = find_node_by_address(address, snapshot.cluster);
  if (!node) return snapshot.cluster.scenario.nodes.empty();
  if (snapshot.cluster.scenario.node(*node)->replica_of) return true;
  NodeKeys& keys = snapshot.keys[*node];
  keys.complete = true;
  for (const auto& [status, group] : group_slots_by_status(snapshot.cluster, {})) {
    for (const protocol::Slot slot : group.slots) {
      keys.slots[slot].count = std::max(keys.slots[slot].count, count);
    }
  }
  return true;
}

}  // namespace slotlab::repair
