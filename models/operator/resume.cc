// Completes the slots whose migration was interrupted. The procedure is safe because it never takes
// a slot from a master that has keys in it, which would delete them, and because it overwrites only
// the destination's copy of a key, which no client reads while the source has one.
//
// A plan is made from the views alone, so a check of keys is a step that ends the plan if it fails.
// Tool::shards stands for CLUSTER SHARDS, and Tool::moves for the arguments that a user gives when
// the program asks. Tool::unreachable_masters stands for --gone with each master that is down. The
// model lacks the program's time limits, its final verification, and its checks of sizes, settings,
// payloads and command statistics. It waits until the replicas are stable too, and it has no file
// of saved keys, so MIGRATE REPLACE stands for saving a copy, deleting it and sending MIGRATE.
// SOURCE: tools/resume, whose functions of the same names make the same decisions.
#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <span>

#include "models/operator/planner.h"
#include "sim/base/ranges.h"

namespace slotlab::oper {
namespace {

using NodeIndex = std::uint8_t;
using protocol::Slot;
using Test = Condition::Test;

// The replies of the nodes that belong to the cluster.
class ClusterViews {
 public:
  ClusterViews(const Tool& tool, const std::vector<NodeReport>& snapshots)
      : tool_(tool), snapshots_(snapshots) {
    sim::InputWatch::note_read(protocol::kLowerEpochOrder);  // The plan depends on their epochs.
    for (NodeIndex node = 0; node < snapshots.size(); ++node) {
      if (snapshots[node].table.size() <= 1) continue;
      running_.push_back(node);
      if (get_own(node).master) masters_.push_back(node);
    }
  }

  const std::vector<NodeIndex>& running() const { return running_; }
  const std::vector<NodeIndex>& masters() const { return masters_; }
  const std::string& name(NodeIndex node) const { return tool_.nodes[node].name; }
  const std::string& version(NodeIndex node) const { return snapshots_[node].version; }
  bool hides_keys(NodeIndex node) const { return version(node).starts_with("redis_version:8."); }
  const ListedNode& get_own(NodeIndex node) const { return snapshots_[node].table.at(node); }

  // Returns why gossip or a failover has yet to end, as a clause, or "".
  std::string find_instability() const {
    for (const NodeIndex viewer : running_) {
      const auto& table = snapshots_[viewer].table;
      for (const NodeIndex node : running_) {
        if (!table.contains(node)) return name(viewer) + " does not know " + name(node);
      }
      for (const auto& [node, listed] : table) {
        if (!contains(running_, node)) {
          if (!listed.failed) return name(node) + " does not reply, but is not flagged as failed";
          if (get_own(viewer).replica_of == node) return name(viewer) + " replicates a failed node";
          continue;
        }
        const ListedNode& own = get_own(node);
        if (listed.failed || listed.suspected || listed.master != own.master ||
            listed.replica_of != own.replica_of || listed.epoch < own.epoch)
          return fmt::format("{} has an outdated view of {}", name(viewer), name(node));
        if (node == viewer || !own.master || !get_own(viewer).master) continue;
        if (own.epoch == get_own(viewer).epoch)
          return fmt::format("{} and {} have the same config epoch", name(viewer), name(node));
        if (!intersect_ranges(own.slots, get_own(viewer).slots).empty())
          return fmt::format("{} and {} claim the same slot", name(viewer), name(node));
      }
    }
    return running_.empty() ? "no node replies" : "";
  }

  // These return kNoNodeIndex if there is no such node.
  NodeIndex find_listed_owner(NodeIndex viewer, Slot slot) const {
    for (const auto& [node, listed] : snapshots_[viewer].table) {
      if (contains_slot(listed.slots, slot)) return node;
    }
    return kNoNodeIndex;
  }

  NodeIndex find_claimant(Slot slot) const {
    const auto* const claimant = find_first_if(
        masters_, [&](NodeIndex node) { return contains_slot(get_own(node).slots, slot); });
    return claimant ? *claimant : kNoNodeIndex;
  }

  // Returns the running master of a node's shard.
  NodeIndex find_master(NodeIndex node) const {
    for (std::size_t hops = 0; hops < running_.size() && contains(running_, node); ++hops) {
      if (get_own(node).master) return node;
      node = get_own(node).replica_of;
    }
    if (node == kNoNodeIndex) return node;
    const auto successors = filter_to_vector(
        masters_, [&](NodeIndex master) { return tool_.shards[master] == tool_.shards[node]; });
    return successors.size() == 1 ? successors.front() : kNoNodeIndex;
  }

  // Returns a failed master that owns slots and has not been replaced.
  NodeIndex find_failed_shard() const {
    for (const NodeIndex viewer : running_) {
      for (const auto& [node, listed] : snapshots_[viewer].table) {
        if (find_master(node) != kNoNodeIndex) continue;
        protocol::SlotRanges unclaimed = listed.slots;
        for (const NodeIndex master : masters_)
          unclaimed = subtract_ranges(std::move(unclaimed), get_own(master).slots);
        if (!unclaimed.empty()) return node;
      }
    }
    return kNoNodeIndex;
  }

  // Returns the replaced masters of a running master's shard, each with its last known epoch.
  std::map<NodeIndex, std::uint64_t> list_predecessors(NodeIndex master) const {
    std::map<NodeIndex, std::uint64_t> epochs;
    for (const NodeIndex viewer : running_) {
      for (const auto& [node, listed] : snapshots_[viewer].table) {
        if (listed.master && !contains(running_, node) && find_master(node) == master)
          epochs[node] = std::max(epochs[node], listed.epoch);
      }
    }
    return epochs;
  }

  // Returns the slots that are open, or on whose owner the nodes do not agree.
  std::set<Slot> list_interrupted_slots() const {
    std::set<Slot> slots;
    const auto add = [&](const auto& more) { slots.insert(more.begin(), more.end()); };
    for (const NodeIndex viewer : running_) {
      add(std::views::keys(get_own(viewer).migrating));
      add(std::views::keys(get_own(viewer).importing));
      for (const auto& [node, listed] : snapshots_[viewer].table) {
        const auto claimed =
            contains(masters_, node) ? get_own(node).slots : protocol::SlotRanges();
        add(list_slots(subtract_ranges(listed.slots, claimed)));
        add(list_slots(subtract_ranges(claimed, listed.slots)));
      }
    }
    for (const SlotMove& move : tool_.moves) {  // Other unassigned slots may not be modelled.
      if (find_claimant(move.slot) == kNoNodeIndex) slots.insert(move.slot);
    }
    return slots;
  }

 private:
  const Tool& tool_;
  const std::vector<NodeReport>& snapshots_;
  std::vector<NodeIndex> running_, masters_;
};

// A slot that is to end on `to`. The nodes are running masters, or kNoNodeIndex.
struct Move : SlotMove {
  NodeIndex owner = kNoNodeIndex;       // `from`, `to` or none
  bool is_requested = false;            // The user would name it.
  bool is_named = false;                // The user has named it without being asked.
  bool may_have_marked_itself = false;  // true of `to` if it has keys of the slot
  std::string obstacle = {};            // why the views do not identify the move, as a clause

  bool needs_migration() const { return owner != kNoNodeIndex && owner != to; }
};

// Returns the masters of the nodes that the marks of a slot name as its destination.
std::set<NodeIndex> list_marked_destinations(const ClusterViews& views, Slot slot) {
  std::set<NodeIndex> masters;
  for (const NodeIndex node : views.running()) {
    const ListedNode& own = views.get_own(node);
    if (own.importing.contains(slot)) masters.insert(views.find_master(node));
    if (own.migrating.contains(slot)) masters.insert(views.find_master(own.migrating.at(slot)));
  }
  return masters;
}

// `requested` is the destination that the user would give if asked. Returns all candidates.
std::set<NodeIndex> find_destination(const ClusterViews& views, const Move& move,
                                     NodeIndex requested) {
  std::set<NodeIndex> masters = list_marked_destinations(views, move.slot);
  const bool has_lost_destination = masters.erase(kNoNodeIndex) > 0;
  if (has_lost_destination && move.owner != kNoNodeIndex &&
      views.get_own(move.owner).migrating.contains(move.slot))
    return {};
  if (!masters.empty()) return masters;
  if (move.owner != kNoNodeIndex) return {move.owner};
  if (has_lost_destination) return {};
  // A destination can be replaced before its replica learns that it has taken the slot.
  for (const NodeIndex viewer : views.running()) {
    const NodeIndex listed = views.find_listed_owner(viewer, move.slot);
    if (listed != kNoNodeIndex && !contains(views.masters(), listed))
      masters.insert(views.find_master(listed));
  }
  if (requested != kNoNodeIndex) return {requested};
  return masters.size() == 1 ? masters : std::set<NodeIndex>();
}

// Returns the masters of the other shards that the views name for the slot.
std::set<NodeIndex> find_source(const ClusterViews& views, const Move& move) {
  std::set<NodeIndex> masters;
  for (const NodeIndex node : views.running()) {
    const ListedNode& own = views.get_own(node);
    masters.insert(views.find_master(views.find_listed_owner(node, move.slot)));
    if (own.migrating.contains(move.slot)) masters.insert(views.find_master(node));
    if (own.importing.contains(move.slot))
      masters.insert(views.find_master(own.importing.at(move.slot)));
  }
  masters.erase(kNoNodeIndex);
  masters.erase(move.to);
  return masters;
}

// An older server that starts with keys in the slots of another master imports those slots.
std::set<Slot> list_self_marked_slots(const ClusterViews& views, NodeIndex master) {
  std::set<Slot> slots;
  if (views.hides_keys(master) || views.version(master).starts_with("valkey")) return slots;
  for (const Slot slot : std::views::keys(views.get_own(master).importing)) {
    const auto migrates = [&](NodeIndex node) {
      return views.get_own(node).migrating.contains(slot);
    };
    if (std::ranges::none_of(views.running(), migrates)) slots.insert(slot);
  }
  return slots;
}

// `is_named` says that the user gives the move of Tool::moves without being asked.
Move find_move(const Tool& tool, const ClusterViews& views, Slot slot, bool is_named) {
  Move move{{slot, kNoNodeIndex, kNoNodeIndex}, views.find_claimant(slot)};
  move.is_named = is_named;
  const auto refuse = [&](std::string obstacle) {
    move.from = move.to = kNoNodeIndex;
    move.obstacle = std::move(obstacle);
    return move;
  };
  const SlotMove* const planned = find_by(tool.moves, &SlotMove::slot, slot);
  const NodeIndex requested = planned ? views.find_master(planned->to) : kNoNodeIndex;
  std::set<NodeIndex> destinations = find_destination(views, move, requested);
  if (is_named && list_marked_destinations(views, slot).empty()) destinations = {requested};
  if (destinations.size() > 1) return refuse("the slot is open towards two shards");
  if (destinations.empty() || destinations.contains(kNoNodeIndex))
    return refuse("no running master is known to be the destination");
  move.to = *destinations.begin();
  move.is_requested = move.to == requested;
  if (is_named && !move.is_requested) return refuse("the slot is moving to " + views.name(move.to));
  const std::set<NodeIndex> sources = find_source(views, move);
  if (!sources.empty()) move.from = *sources.begin();
  if (sources.size() > 1 || (tool.names_slot() && is_named && !sources.empty() &&
                             move.from != views.find_master(planned->from)))
    return refuse("a third shard has a part in the slot");
  if (const std::set<Slot> marked = list_self_marked_slots(views, move.to);
      move.needs_migration() && !move.is_requested && marked.contains(slot)) {
    if (marked.size() > 1) return refuse(views.name(move.to) + " may have loaded an old snapshot");
    move.may_have_marked_itself = true;
  }
  return move;
}

// Returns why no key may move, as a clause, or "".
std::string find_migration_obstacle(const ClusterViews& views, const std::vector<Move>& moves) {
  for (const Move& move : moves) {
    if (!move.obstacle.empty()) return move.obstacle;
    for (const NodeIndex node : views.running()) {
      const NodeIndex master = views.get_own(node).replica_of;
      if (move.needs_migration() && (master == move.from || master == move.to) &&
          views.version(node) != views.version(master))
        return views.name(node) + " has another version than its master";
    }
  }
  return "";
}

// Returns a former destination of the move that can undo its failover, or kNoNodeIndex.
// `is_drained` says that the source has nothing left to send.
NodeIndex find_former_destination(const ClusterViews& views, const Move& move, bool is_drained) {
  if (move.to == kNoNodeIndex) return kNoNodeIndex;
  const bool may_have_open_import = std::ranges::any_of(
      views.running(), [&](NodeIndex node) { return views.version(node).starts_with("valkey"); });
  for (const auto& [node, epoch] : views.list_predecessors(move.to)) {
    const std::uint64_t elected = views.get_own(move.to).epoch;
    const bool may_be_unheard = is_drained && elected > epoch + 1;
    if (may_have_open_import || may_be_unheard || elected <= epoch) return node;
  }
  return kNoNodeIndex;
}

// Returns why the move has to wait for a former destination, as a clause, or "". Records in the
// plan that it needs --gone.
std::string check_former_destination(const Tool& tool, const ClusterViews& views, const Move& move,
                                     Planner& planner) {
  const NodeIndex former =
      find_former_destination(views, move, /*is_drained=*/move.owner == kNoNodeIndex);
  if (former == kNoNodeIndex) return "";
  planner.plan().has_missed_master = true;
  return tool.unreachable_masters ? "" : views.name(former) + " can return and undo its failover";
}

// Returns the planned moves that have ended. For these, the program sees that keys have arrived.
std::vector<Move> list_ended_moves(const Tool& tool, const ClusterViews& views) {
  std::vector<Move> moves;
  for (const SlotMove& move : tool.moves) {
    const NodeIndex to = views.find_master(move.to);
    if (views.find_claimant(move.slot) == to) moves.push_back({{move.slot, move.from, to}, to});
  }
  return moves;
}

class ResumePlanner {
 public:
  ResumePlanner(const Tool& tool, const ClusterViews& views, Planner& planner)
      : tool_(tool), views_(views), planner_(planner) {}

  // Gives each slot an owner that all nodes know, and lets clients reach its keys. It moves none.
  void restore_service(const std::vector<Move>& moves) {
    for (const Move& move : moves) check_move_has_begun(move);
    const auto outdated = filter_to_vector(moves, [&](auto& move) { return is_outdated(move); });
    for (const Move& move : outdated) {
      if (move.owner == move.to) setslot(move, move.to, "NODE", move.to, {"NOREPLICAS"});
      announce(move, move.owner);
    }
    for (const Move& move : outdated) await_owner(move, move.owner);
    for (const Move& move : moves) {
      if (move.owner == kNoNodeIndex) assign(move);
    }
    for (const Move& move : moves) {
      if (move.needs_migration() && move.obstacle.empty() && !move.may_have_marked_itself)
        reopen_if_begun(move);
    }
  }

  void move_keys(std::vector<Move> moves) {
    // A master that loses its last slot drops all keys, so its own imports end first.
    const std::vector<NodeIndex> destinations = map_to_vector(moves, &Move::to);
    std::erase_if(moves, [](const Move& move) { return !move.needs_migration(); });
    std::ranges::stable_sort(moves, {},
                             [&](const Move& move) { return contains(destinations, move.from); });
    for (const Move& move : moves) {
      if (move.may_have_marked_itself) expect_key_count(move.to, move.slot, Test::is);
      check_other_masters(move);
      check_unheard_handover(move);
    }
    for (const Move& move : moves) await_replicas(move);
    for (const Move& move : moves) migrate(move, contains(destinations, move.from));
  }

  // After a failover on both sides, only the keys on the destination show that a move has begun.
  void finish_move_if_begun(const Move& move) {
    const OnlyIf has_begun = test_keys(move).value();
    const std::size_t first = planner_.plan().steps.size();
    move_keys({move});
    make_conditional(first, has_begun);
  }

  void check_move_has_not_begun(const Move& move) {
    expect_key_count(move.to, move.slot, Test::is);
  }

  void check_other_masters(const Move& move) {
    for (const NodeIndex master : views_.masters()) {
      if (master != move.owner && master != move.to) expect_key_count(master, move.slot, Test::is);
    }
  }

  void await_up(const std::vector<NodeIndex>& nodes) {
    for (const NodeIndex node : nodes)
      await(node, {"CLUSTER", "INFO"}, {Test::contains, "cluster_state:ok"});
  }

 private:
  bool imports(NodeIndex node, Slot slot) const {
    return views_.get_own(node).importing.contains(slot);
  }

  // A former destination cannot have taken the slot if the source still has keys of it.
  void check_unheard_handover(const Move& move) {
    if (find_former_destination(views_, move, /*is_drained=*/true) == kNoNodeIndex) return;
    planner_.plan().has_missed_master = true;
    if (!tool_.unreachable_masters) expect_key_count(move.owner, move.slot, Test::is_not);
  }

  bool is_outdated(const Move& move) const {
    const auto differs = [&](NodeIndex viewer) {
      return views_.find_listed_owner(viewer, move.slot) != move.owner;
    };
    return move.owner == move.to ||
           (move.needs_migration() && std::ranges::any_of(views_.running(), differs));
  }

  Condition test_slot(Test test, const Move& move, NodeIndex node) const {
    return {.test = test, .number = move.slot, .nodes = {views_.name(node)}};
  }

  void await(NodeIndex node, std::vector<CommandArg> args, Condition condition) {
    PlanStep& step = planner_.send(node, std::move(args));
    step.until = std::move(condition);
    step.error_policy.max_retries = 0;
  }

  void await_owner(const Move& move, NodeIndex owner) {
    for (const NodeIndex node : views_.running())
      await(node, {"CLUSTER", "NODES"}, test_slot(Test::owner, move, owner));
  }

  void setslot(const Move& move, NodeIndex node, const char* action, NodeIndex peer,
               std::vector<std::string> ignored_errors = {}) {
    planner_.select_slot(move.slot);
    planner_.setslot(node, action, peer, OnError::stop, std::move(ignored_errors));
  }

  // Appends steps of which the last counts a master's keys, and returns its reply if there are
  // none. Appends nothing if that would end a migrating state, or if no other master exists.
  std::optional<std::string> count_keys(NodeIndex node, Slot slot) {
    const std::vector<CommandArg> count = {"CLUSTER", "COUNTKEYSINSLOT", slot_arg(slot)};
    if (!views_.hides_keys(node) || imports(node, slot) || views_.find_claimant(slot) == node) {
      planner_.send(node, count);
      return "0";
    }
    const auto* const peer =
        find_first_if(views_.masters(), [&](auto each) { return each != node; });
    if (!peer || views_.get_own(node).migrating.contains(slot)) return std::nullopt;
    planner_.select_slot(slot);
    planner_.send(node, {"MULTI"});
    planner_.setslot(node, "IMPORTING", *peer);
    planner_.send(node, count);
    planner_.set_stable(node);
    planner_.send(node, {"EXEC"});
    return "OK 0 OK";
  }

  // Appends steps that count the destination's keys, and returns the condition that it has some.
  std::optional<OnlyIf> test_keys(const Move& move) {
    const std::optional<std::string> zero = count_keys(move.to, move.slot);
    if (!zero) return std::nullopt;
    return OnlyIf{{std::to_string(planner_.plan().steps.size())}, {Test::is_not, *zero}};
  }

  // Applies a condition to the steps from index `first` on.
  void make_conditional(std::size_t first, const OnlyIf& condition) {
    for (PlanStep& step : std::span(planner_.plan().steps).subspan(first)) step.only_if = condition;
  }

  void open_slot(const Move& move, const std::optional<OnlyIf>& condition) {
    const std::size_t first = planner_.plan().steps.size();
    const bool is_importing = imports(move.to, move.slot);
    if (!is_importing) setslot(move, move.to, "IMPORTING", move.from);
    setslot(move, move.from, "MIGRATING", move.to);
    if (is_importing) setslot(move, move.to, "IMPORTING", move.from);
    if (condition) make_conditional(first, *condition);
  }

  // Clients reach the moved keys only while the slot is open on both sides.
  void reopen_if_begun(const Move& move) {
    const NodeIndex* const target = find_or_null(views_.get_own(move.from).migrating, move.slot);
    if (target && *target == move.to && imports(move.to, move.slot)) return;
    std::optional<OnlyIf> condition = test_keys(move);
    if (!condition) return;
    open_slot(move, condition);
    condition->condition.test = Test::is;
    if_still_closed_[move.slot] = *condition;
  }

  void expect_key_count(NodeIndex node, Slot slot, Test test) {
    if (const auto zero = count_keys(node, slot))
      planner_.plan().steps.back().expect = {{test, *zero}};
  }

  void check_move_has_begun(const Move& move) {
    const auto has_owner = [&](NodeIndex viewer) {
      return views_.find_listed_owner(viewer, move.slot) != kNoNodeIndex;
    };
    if (!list_marked_destinations(views_, move.slot).empty()) return;
    // Only the keys can show that the destination is wrong.
    if (move.is_named || move.owner == kNoNodeIndex) check_other_masters(move);
    if (std::ranges::none_of(views_.running(), has_owner))
      expect_key_count(move.to, move.slot, Test::is_not);
  }

  void await_replicas(const Move& move) {
    for (const NodeIndex node : views_.running()) {
      const NodeIndex master = views_.get_own(node).replica_of;
      if (master == move.from || master == move.to)
        await(node, {"INFO", "replication"}, {Test::contains, "master_link_status:up"});
    }
  }

  // A master that has lost its last slot is a replica, and refuses the command.
  void announce(const Move& move, NodeIndex owner) {
    std::vector<NodeIndex> masters = views_.masters();
    std::ranges::stable_sort(masters, {}, [&](NodeIndex master) { return master != move.from; });
    for (const NodeIndex master : masters) {
      if (master == owner) continue;
      setslot(move, master, "NODE", owner,
              {"ERR Please use SETSLOT only with", "UNBLOCKED", "NOREPLICAS"});
    }
  }

  void hand_over(const Move& move) {
    setslot(move, move.to, "NODE", move.to);
    announce(move, move.to);
    await_owner(move, move.to);
  }

  // Only the end of an import gives the destination an epoch that outranks the failed owner's.
  void assign(const Move& move) {
    const auto* const peer = find_first_if(views_.masters(), [&](NodeIndex master) {
      return move.from == kNoNodeIndex ? master != move.to : master == move.from;
    });
    if (peer && !imports(move.to, move.slot)) setslot(move, move.to, "IMPORTING", *peer);
    hand_over(move);
  }

  void migrate(const Move& move, bool has_source_imported) {
    await_up({move.from, move.to});
    open_slot(move, if_still_closed_[move.slot]);
    planner_.migrate_keys(move.from, move.to, /*replace=*/true);
    planner_.send(move.to, {"CLUSTER", "NODES"}).expect = {
        test_slot(Test::importing, move, move.from)};
    planner_.send(move.from, {"CLUSTER", "NODES"}).expect = {
        test_slot(Test::owner, move, move.from), test_slot(Test::migrating, move, move.to)};
    if (++moved_counts_[move.from] == count_slots(views_.get_own(move.from).slots) &&
        !has_source_imported)
      planner_.send(move.from, {"DBSIZE"}).expect = {{Test::is, "0"}};
    hand_over(move);
  }

  const Tool& tool_;
  const ClusterViews& views_;
  Planner& planner_;
  std::map<NodeIndex, std::uint64_t> moved_counts_;        // slots, by source
  std::map<Slot, std::optional<OnlyIf>> if_still_closed_;  // set by reopen_if_begun()
};

}  // namespace

void plan_resume(const Tool& tool, Planner& planner, const std::vector<NodeReport>& snapshots) {
  const ClusterViews views(tool, snapshots);
  if (std::string reason = views.find_instability(); !reason.empty()) {
    planner.plan().probes_again = tool.awaits_stability;
    return planner.fail(std::move(reason));
  }
  if (const NodeIndex failed = views.find_failed_shard(); failed != kNoNodeIndex)
    return planner.fail("no running master has replaced " + views.name(failed));
  const std::set<Slot> slots = views.list_interrupted_slots();
  const std::vector<Move> moves = map_to_vector(slots, [&](Slot slot) {
    return find_move(tool, views, slot, /*is_named=*/tool.names_slot() && slot == tool.slot);
  });
  std::string risk;
  for (const Move& move : moves) {
    if (!move.obstacle.empty() && (move.is_named || move.owner == kNoNodeIndex))
      return planner.fail(move.obstacle);
    const std::string own = check_former_destination(tool, views, move, planner);
    if (!own.empty() && move.owner == kNoNodeIndex) return planner.fail(own);
    if (risk.empty()) risk = own;
  }
  for (const Move& move : list_ended_moves(tool, views)) {
    if (risk.empty()) risk = check_former_destination(tool, views, move, planner);
  }
  ResumePlanner steps(tool, views, planner);
  if (tool.names_slot() && !slots.contains(tool.slot) &&
      views.find_claimant(tool.slot) == views.find_master(tool.to))
    steps.check_other_masters(find_move(tool, views, tool.slot, /*is_named=*/true));
  const auto stop = [&](std::string obstacle) {
    if (planner.empty()) return planner.fail(std::move(obstacle));
    planner.plan().final_error = std::move(obstacle);
  };
  steps.restore_service(moves);
  if (!risk.empty()) return stop(std::move(risk));
  if (std::string obstacle = find_migration_obstacle(views, moves); !obstacle.empty())
    return stop(std::move(obstacle));
  steps.move_keys(moves);
  // The user names the slot at which the reshard has stopped, unless the views have shown it.
  const SlotMove* const next = find_first_if(tool.moves, [&](const SlotMove& move) {
    const NodeIndex owner = views.find_claimant(move.slot), to = views.find_master(move.to);
    return owner != kNoNodeIndex && to != kNoNodeIndex && owner != to && !slots.contains(move.slot);
  });
  if (next && (tool.names_slot() || std::ranges::none_of(moves, &Move::needs_migration))) {
    const Move move = find_move(tool, views, next->slot, /*is_named=*/true);
    if (std::string obstacle = find_migration_obstacle(views, {move}); !obstacle.empty())
      return stop(std::move(obstacle));
    if (check_former_destination(tool, views, move, planner).empty())
      steps.finish_move_if_begun(move);
    else
      steps.check_move_has_not_begun(move);
  }
  steps.await_up(views.running());
}

}  // namespace slotlab::oper
