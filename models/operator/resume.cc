// Completes the slots whose migration was interrupted. The procedure is safe because it never takes
// a slot from a master that has keys in it, which would delete them, and because it overwrites only
// the destination's copy of a key, which no client reads while the source has one.
// SOURCE: docs/howto/interrupted-reshard.md, which has the same commands.
#include <fmt/format.h>

#include "models/operator/planner.h"
#include "sim/base/ranges.h"

namespace slotlab::oper {
namespace {

// The replies of the nodes that belong to the cluster.
class ClusterViews {
 public:
  ClusterViews(const Tool& tool, const std::vector<NodeSnapshot>& snapshots)
      : tool_(tool), snapshots_(snapshots) {
    for (std::uint8_t node = 0; node < snapshots.size(); ++node) {
      if (snapshots[node].table.size() > 1) running_.push_back(node);
    }
  }

  bool claims(std::uint8_t node, protocol::Slot slot) const {
    return node != kNoNodeIndex && contains_slot(get_own(node).slots, slot);
  }

  // Returns why gossip or a failover has yet to end, as a clause, or "".
  std::string describe_instability() const {
    for (const std::uint8_t viewer : running_) {
      for (const auto& [node, listed] : snapshots_[viewer].table) {
        if (!contains(running_, node)) {
          if (!listed.failed) return name(node) + " does not reply, but is not flagged as failed";
          if (get_own(viewer).replica_of == node) return name(viewer) + " replicates a failed node";
        } else if (listed.failed || listed.master != get_own(node).master ||
                   (listed.epoch > 0 && listed.epoch < get_own(node).epoch)) {
          return fmt::format("{} has an outdated view of {}", name(viewer), name(node));
        } else if (node != viewer &&
                   !intersect_ranges(get_own(node).slots, get_own(viewer).slots).empty()) {
          return fmt::format("{} and {} claim the same slot", name(viewer), name(node));
        }
      }
    }
    return running_.empty() ? "no node replies" : "";
  }

  // Returns kNoNodeIndex unless the shard has exactly one running master.
  std::uint8_t find_master(std::uint8_t shard) const {
    const auto masters = filter_to_vector(running_, [&](std::uint8_t node) {
      return tool_.shards[node] == shard && get_own(node).master;
    });
    return masters.size() == 1 ? masters.front() : kNoNodeIndex;
  }

  std::vector<std::uint8_t> list_replicas(std::uint8_t master) const {
    return filter_to_vector(running_,
                            [&](auto node) { return get_own(node).replica_of == master; });
  }

  // Whether the slot is open, or the masters do not agree on a running owner.
  bool is_interrupted(protocol::Slot slot) const {
    const auto* const owner =
        find_first_if(running_, [&](auto node) { return claims(node, slot); });
    return !owner || std::ranges::any_of(running_, [&](std::uint8_t node) {
      const ListedNode* const listed = find_or_null(snapshots_[node].table, *owner);
      return !list_peers(node, slot).empty() ||
             (get_own(node).master && (!listed || !contains_slot(listed->slots, slot)));
    });
  }

  // Returns why a move between the present masters is not known to be safe, as a clause, or "".
  std::string describe_obstacle(const SlotMove& move) const {
    if (move.to == kNoNodeIndex) return "the destination's shard has no single running master";
    if (move.from == kNoNodeIndex) return "the source's shard has no single running master";
    if (get_own(move.from).importing.contains(move.slot) ||
        get_own(move.to).migrating.contains(move.slot))
      return "the slot is open in the other direction";
    const auto is_third = [&](std::uint8_t node) {
      return node == kNoNodeIndex || (tool_.shards[node] != tool_.shards[move.from] &&
                                      tool_.shards[node] != tool_.shards[move.to]);
    };
    for (const std::uint8_t node : running_) {
      std::vector<std::uint8_t> involved = list_peers(node, move.slot);
      if (!involved.empty() && get_own(node).master) involved.push_back(node);
      for (const auto& [owner, listed] : snapshots_[node].table) {
        if (contains_slot(listed.slots, move.slot)) involved.push_back(owner);
      }
      if (std::ranges::any_of(involved, is_third)) return "a third shard has a part in the slot";
      const std::uint8_t master = get_own(node).replica_of;
      if ((master == move.from || master == move.to) &&
          snapshots_[node].version != snapshots_[master].version)
        return name(node) + " has another version than its master";
    }
    return {};
  }

 private:
  const ListedNode& get_own(std::uint8_t node) const { return snapshots_[node].table.at(node); }
  const std::string& name(std::uint8_t node) const { return tool_.nodes[node].name; }

  std::vector<std::uint8_t> list_peers(std::uint8_t node, protocol::Slot slot) const {
    std::vector<std::uint8_t> peers;
    for (const auto* open : {&get_own(node).migrating, &get_own(node).importing}) {
      if (open->contains(slot)) peers.push_back(open->at(slot));
    }
    return peers;
  }

  const Tool& tool_;
  const std::vector<NodeSnapshot>& snapshots_;
  std::vector<std::uint8_t> running_;
};

void await_reply(Step& step, const char* text) {
  step.until = {Condition::Test::contains, text};
  step.error_policy.max_retries = 0;
}

// A Redis master ignores gossip about a slot that it imports. After a failover of the source, it
// therefore lists a failed owner, and replies CLUSTERDOWN even to MIGRATE.
void agree_on_owner(const ClusterViews& views, const SlotMove& move, Planner& planner) {
  planner.select_slot(move.slot);
  if (views.claims(move.from, move.slot)) {
    for (const std::size_t master : planner.masters()) {
      if (master != move.from) planner.setslot(master, "NODE", move.from);
    }
    return;
  }
  // Only the end of an import gives the destination an epoch that outranks the failed owner's.
  if (!views.claims(move.to, move.slot)) planner.setslot(move.to, "IMPORTING", move.from);
  planner.announce_owner(move.from, move.to);
}

void migrate_slot(const SlotMove& move, Planner& planner) {
  planner.select_slot(move.slot);
  planner.setslot(move.to, "IMPORTING", move.from);
  planner.setslot(move.from, "MIGRATING", move.to);
  planner.migrate_keys(move.from, move.to, /*replace=*/true);
  planner.announce_owner(move.from, move.to);
}

// After a failover on both sides, only the keys on the destination show that a move has begun.
// Redis 8.8 counts them only while it imports the slot.
void migrate_if_begun(const SlotMove& move, Planner& planner) {
  Plan& steps = planner.plan().steps;
  planner.select_slot(move.slot);
  planner.setslot(move.to, "IMPORTING", move.from);
  planner.send(move.to, {"CLUSTER", "COUNTKEYSINSLOT", slot_arg(move.slot)});
  const std::size_t count = steps.size();
  planner.set_stable(move.to);
  migrate_slot(move, planner);
  for (std::size_t i = count; i < steps.size(); ++i)
    steps[i].only_if = {{std::to_string(count)},
                        {i == count ? Condition::Test::is : Condition::Test::is_not, "0"}};
}

// Appends the queries that must succeed before the first change. Returns the masters of the moves.
std::set<std::uint8_t> check_preconditions(const ClusterViews& views,
                                           const std::vector<SlotMove>& moves, Planner& planner) {
  std::set<std::uint8_t> masters;
  for (const SlotMove& move : moves) {
    masters.insert({move.from, move.to});
    if (views.claims(move.from, move.slot) || views.claims(move.to, move.slot)) continue;
    planner.send(move.from, {"CLUSTER", "COUNTKEYSINSLOT", slot_arg(move.slot)}).expect = {
        {Condition::Test::is, "0"}};
  }
  for (const std::uint8_t master : masters) {
    for (const std::uint8_t replica : views.list_replicas(master))
      await_reply(planner.send(replica, {"INFO", "replication"}), "master_link_status:up");
  }
  return masters;
}

}  // namespace

void plan_resume(const Tool& tool, Planner& planner, const std::vector<NodeSnapshot>& snapshots) {
  const ClusterViews views(tool, snapshots);
  if (std::string reason = views.describe_instability(); !reason.empty()) {
    planner.plan().probes_again = tool.awaits_stability;
    return planner.fail(std::move(reason));
  }
  const std::vector<SlotMove> planned = map_to_vector(tool.moves, [&](const SlotMove& move) {
    return SlotMove{move.slot, views.find_master(move.from), views.find_master(move.to)};
  });
  const auto is_interrupted = [&](const SlotMove& move) { return views.is_interrupted(move.slot); };
  const auto is_at_source = [&](const SlotMove& move) {
    return views.claims(move.from, move.slot);
  };
  std::vector<SlotMove> moves = filter_to_vector(planned, is_interrupted);
  const SlotMove* const next = find_first_if(planned, is_at_source);
  if (next && std::ranges::none_of(moves, is_at_source)) moves.push_back(*next);
  for (const SlotMove& move : moves) {
    if (std::string reason = views.describe_obstacle(move); !reason.empty())
      return planner.fail(std::move(reason));
  }
  const std::set<std::uint8_t> masters = check_preconditions(views, moves, planner);
  for (const SlotMove& move : filter_to_vector(moves, is_interrupted))
    agree_on_owner(views, move, planner);
  for (const std::uint8_t master : masters)
    await_reply(planner.send(master, {"CLUSTER", "INFO"}), "cluster_state:ok");
  for (const SlotMove& move : filter_to_vector(moves, is_at_source))
    is_interrupted(move) ? migrate_slot(move, planner) : migrate_if_begun(move, planner);
}

}  // namespace slotlab::oper
