#include "models/node/failover/replica_migration.h"

#include <algorithm>
#include <array>
#include <functional>

#include "models/node/failover/cluster_state.h"
#include "models/node/failover/peer_state.h"
#include "models/node/ownership/slot_table.h"
#include "models/protocol/rules.h"

namespace slotlab::node {

namespace {

constexpr std::size_t kMigrationBarrier = 1;

// Counts the replicas that are not FAIL, indexed by their master's NodeId.
// SOURCE: Redis 7.0.15, clusterCountNonFailingSlaves.
std::array<std::size_t, 256> count_working_replicas(const NodeState& state) {
  std::array<std::size_t, 256> working{};
  for (const auto& [node, record] : state.config.nodes) {
    if (record.replica && !record.fail) ++working[protocol::index(record.master)];
  }
  return working;
}

// Returns the replica with the smallest ID among masters with `max_replicas` working replicas.
NodeId find_migration_candidate(const NodeState& state, const NodeSettings& settings,
                                const std::array<std::size_t, 256>& working,
                                std::size_t max_replicas) {
  std::vector<NodeId> candidates;
  for (const auto& [master, record] : state.config.nodes) {
    if (record.replica || working[protocol::index(master)] != max_replicas) continue;
    append_range(candidates, find_replicas(state, master));
  }
  // Every node compares the same pairs, because each further pair adds orders to a search.
  candidates.push_back(state.config.me);
  return std::ranges::min(
      candidates, std::bind_front(&protocol::Directory::has_smaller_id, &settings.directory));
}

// The server's MIGRATE_TO flag: the master has replicas, working or not, or was flagged earlier.
bool is_migration_target(const NodeState& state, NodeId master) {
  return !find_replicas(state, master).empty() || peer_state(state, master).migrate_target;
}

}  // namespace

std::vector<NodeId> replica_migration_targets(const NodeState& state,
                                              const NodeSettings& settings) {
  const NodeRecord& me = state.config.nodes.at(state.config.me);
  if (!settings.allow_replica_migration || !settings.failure_detection) return {};
  if (me.master == kNoNode || !state.memory.state_ok) return {};
  const auto all_working = count_working_replicas(state);
  std::size_t max_replicas = 0, my_shard_replicas = 0;
  std::vector<NodeId> orphans;
  for (const auto& [master, record] : state.config.nodes) {
    if (record.replica || record.handshake || record.fail) continue;
    const std::size_t working = all_working[protocol::index(master)];
    max_replicas = std::max(max_replicas, working);
    if (master == me.master) my_shard_replicas = working;
    if (working == 0 && is_migration_target(state, master) && owns_slots(state, master)) {
      orphans.push_back(master);
    }
  }
  if (max_replicas < 2 || my_shard_replicas != max_replicas) return {};
  // Only the barrier also excludes replicas that are PFAIL.
  std::vector<NodeId> healthy = find_replicas(state, me.master);
  std::erase_if(healthy, [&](NodeId node) { return is_failing(state.config.nodes.at(node)); });
  if (healthy.size() <= kMigrationBarrier) return {};
  if (orphans.empty()) return {};  // A comparison of IDs would make `check` search both orders.
  if (find_migration_candidate(state, settings, all_working, max_replicas) != state.config.me)
    return {};
  return orphans;
}

void migrate_replica(Context& context, NodeId orphan) {
  set_my_master(context,
                {.master = orphan, .close_slots = true, .trigger = Trigger::orphaned_master});
  // SOURCE: Valkey 9.0.3, clusterHandleReplicaMigration; Redis 8.6.2 behaves the same.
  if (context.rule(Rule::epoch_change_broadcast)) {
    context.todo.save = context.todo.fsync = context.todo.broadcast = true;
  }
}

}  // namespace slotlab::node
