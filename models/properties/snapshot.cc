#include "models/properties/snapshot.h"

#include <fmt/format.h>

#include <memory>

#include "models/node/node.h"
#include "models/properties/goal.h"
#include "models/protocol/slot_ranges.h"
#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/system/system.h"

namespace slotlab::properties {
namespace {

constexpr std::size_t kMaxNodeIds = 253;  // the actor limit of sim::System

// Maps each node ID that occurs in a snapshot to the node that has it, or to null if no node with
// a known state has it.
using NodesById = std::map<std::string_view, const NodeSnapshot*>;

bool is_unknown(const NodeSnapshot& node) {
  return !node.status || (!node.view && node.status != sim::Status::permanently_down);
}

NodesById index_nodes(const ClusterSnapshot& snapshot) {
  NodesById nodes;
  for (const NodeSnapshot& node : snapshot.nodes) {
    if (is_unknown(node)) nodes.try_emplace("");  // its ID may be missing from all other views
    if (is_unknown(node) || !node.view) continue;
    const protocol::NodeLine& myself = node.view->myself();
    nodes[myself.id] = &node;
    for (const protocol::NodeLine& line : node.view->nodes) nodes.try_emplace(line.id);
    for (const protocol::OpenSlot& open : myself.migrating) nodes.try_emplace(open.id);
    for (const protocol::OpenSlot& open : myself.importing) nodes.try_emplace(open.id);
  }
  return nodes;
}

protocol::SlotClasses partition_slots(const NodesById& nodes,
                                      const std::vector<protocol::SlotRange>& slots,
                                      std::vector<protocol::SlotRange> ranges) {
  for (const auto& [id, node] : nodes) {
    if (node == nullptr) continue;
    for (const protocol::NodeLine& line : node->view->nodes) {
      append_range(ranges, line.slots);
      for (const auto& [slot, peer] : line.migrating) ranges.push_back({slot, slot});
      for (const auto& [slot, peer] : line.importing) ranges.push_back({slot, slot});
    }
  }
  return protocol::SlotClasses::partition(ranges, slots);
}

}  // namespace

// Presents a snapshot as a system state with one model node per node ID.
//
// In a complete snapshot, an ID without a process is permanently down and has no slots. Otherwise
// it may belong to an unknown node, and gets the state that is most favourable to every property:
// down, able to restart, and claiming all slots. A violation therefore never depends on an unknown
// node.
class SnapshotState final : public sim::SystemView {
 public:
  SnapshotState(const NodesById& nodes, bool is_complete,
                const std::vector<protocol::SlotRange>& slots,
                const std::vector<protocol::SlotRange>& distinguished = {})
      : is_complete_(is_complete) {
    roles_.slots = partition_slots(nodes, slots, distinguished);
    roles_.anchor_owner.assign(roles_.slots.count(), sim::kNoActor);
    sim::SystemSpec spec;
    for (const auto& [id, node] : nodes) {
      roles_.nodes.push_back(sim::ActorId{static_cast<std::uint8_t>(roles_.nodes.size())});
      spec.names.push_back(node != nullptr ? node->name : fmt::format("node {}", id));
      roles_.directory.identities.push_back(
          {.name = spec.names.back(), .id = std::string(id), .actor = roles_.nodes.back()});
    }
    auto settings = std::make_shared<node::NodeSettings>();
    settings->directory = roles_.directory;
    settings->slots = roles_.slots;
    const sim::Status absent = is_complete ? sim::Status::permanently_down : sim::Status::down;
    for (const auto& [id, node] : nodes) {
      environment_.status.push_back(node != nullptr ? *node->status : absent);
      spec.actors.push_back(std::make_shared<const node::Node>(settings, make_state(id, node)));
    }
    system_ = std::make_unique<sim::System>(std::move(spec));
  }

  // Copies the initial owners, anchor slots and moves of a scenario. Nodes are matched by name.
  void copy_start(const ActorRoles& start) {
    const auto find_node = [&](protocol::NodeId id) {
      return id == protocol::kNoNode ? id : roles_.directory.by_name(start.directory[id].name);
    };
    roles_.moves = start.moves;
    roles_.initial_owner.assign(roles_.slots.count(), protocol::kNoNode);
    for (protocol::SlotClass slot = 0; slot < roles_.slots.count(); ++slot) {
      const auto original = start.slots.find_class(roles_.slots.range(slot).first);
      if (!original) continue;
      const protocol::NodeId owner = find_node(start.initial_owner[*original]);
      roles_.initial_owner.set(slot, owner);
      if (start.anchor_owner[*original] != sim::kNoActor && owner != protocol::kNoNode) {
        roles_.anchor_owner[slot] = roles_.directory[owner].actor;
      }
    }
  }

  const ActorRoles& roles() const { return roles_; }
  const sim::Actor& actor(sim::ActorId id) const override {
    return *system_->spec().actors[sim::index(id)];
  }
  const sim::Environment& environment() const override { return environment_; }
  const sim::System& system() const override { return *system_; }

 private:
  // Each view of a large cluster asks for each ID. The identities are in the order of their IDs.
  protocol::NodeId find_id(std::string_view id) const {
    const std::vector<protocol::Identity>& all = roles_.directory.identities;
    const auto found = std::ranges::lower_bound(all, id, {}, &protocol::Identity::id);
    if (found == all.end() || found->id != id) return protocol::kNoNode;
    return protocol::NodeId{static_cast<std::uint8_t>(found - all.begin())};
  }

  // The model names a shard after one of its nodes.
  protocol::NodeId find_shard(const protocol::NodeLine& myself) {
    if (myself.shard_id.empty()) return protocol::kNoNode;
    return shards_.try_emplace(myself.shard_id, find_id(myself.id)).first->second;
  }

  node::NodeState make_state(std::string_view id, const NodeSnapshot* node) {
    node::NodeState state;
    node::DurableState& config = state.config;
    config.me = find_id(id);
    const bool is_unknown = node == nullptr && !is_complete_;
    config.nodes[config.me] = {.replica = node == nullptr && is_complete_};
    config.owner.assign(roles_.slots.count(), is_unknown ? config.me : protocol::kNoNode);
    config.migrating_to.assign(roles_.slots.count(), protocol::kNoNode);
    config.importing_from = config.migrating_to;
    state.keys = node::DataSet(roles_.slots.count());
    if (node != nullptr) {
      for (const auto& [slot, keys] : node->keys) {
        const auto slot_class = roles_.slots.find_class(slot);
        if (slot_class && !keys.empty() && state.keys[*slot_class].empty())
          state.keys.set(*slot_class, keys.front(), "");
      }
      copy_view(*node->view, config);
      config.nodes.at(config.me).shard = find_shard(node->view->myself());
      state.memory.state_ok = node->view->state_ok;
    }
    state.written = config;
    return state;
  }

  void copy_view(const LocalView& view, node::DurableState& config) const {
    const auto assign = [&](protocol::SlotMap& map, protocol::SlotRange range,
                            protocol::NodeId id) {
      for (protocol::Slot slot = range.first; slot <= range.last; ++slot) {
        const auto slot_class = roles_.slots.find_class(slot);
        if (!slot_class) continue;
        map.set(*slot_class, id);
        slot = roles_.slots.range(*slot_class).last;
      }
    };
    for (const protocol::NodeLine& line : view.nodes) {
      const protocol::NodeId id = find_id(line.id);
      node::NodeRecord& record = config.nodes[id];
      record = {.replica = line.replica, .config_epoch = line.epoch};
      record.fail = line.fail;
      record.handshake = line.handshake;
      if (!line.master_id.empty()) record.master = find_id(line.master_id);
      for (const protocol::SlotRange range : line.slots) assign(config.owner, range, id);
    }
    config.current_epoch = view.current_epoch;
    for (const protocol::OpenSlot& open : view.myself().migrating) {
      assign(config.migrating_to, {open.slot, open.slot}, find_id(open.id));
    }
    for (const protocol::OpenSlot& open : view.myself().importing) {
      assign(config.importing_from, {open.slot, open.slot}, find_id(open.id));
    }
  }

  const bool is_complete_;
  ActorRoles roles_;
  std::map<std::string, protocol::NodeId> shards_;  // by shard ID
  sim::Environment environment_;
  std::unique_ptr<sim::System> system_;
};

namespace {

// Returns the reason why the snapshot cannot be presented as a SnapshotState, or "".
std::string find_invalid_ids(const NodesById& nodes, const ClusterSnapshot& snapshot) {
  if (nodes.empty() || nodes.size() > kMaxNodeIds) {
    return fmt::format("expected 1 to {} node IDs, found {}", kMaxNodeIds, nodes.size());
  }
  for (const NodeSnapshot& node : snapshot.nodes) {
    if (is_unknown(node) || !node.view || nodes.at(node.view->myself().id) == &node) continue;
    return fmt::format("{} has the same ID as another node", node.name);
  }
  return "";
}

// Describes the first node whose state is unknown. Returns "" if there is none.
std::string describe_unknown_node(const ClusterSnapshot& snapshot) {
  const NodeSnapshot* const unknown = find_first_if(snapshot.nodes, is_unknown);
  if (unknown == nullptr) return "";
  return fmt::format("the state of {} is unknown: {}", unknown->name, unknown->error);
}

}  // namespace

const protocol::NodeLine& LocalView::myself() const {
  const auto* const line = find_first_if(nodes, &protocol::NodeLine::myself);
  SIM_ASSERT(line != nullptr);
  return *line;
}

const protocol::NodeLine* LocalView::find_node(std::string_view id) const {
  return find_by(nodes, &protocol::NodeLine::id, id);
}

const protocol::NodeLine* LocalView::find_owner(protocol::Slot slot) const {
  return find_first_if(nodes, [&](const auto& line) { return contains_slot(line.slots, slot); });
}

protocol::Epoch LocalView::compute_config_epoch() const {
  const protocol::NodeLine* master = myself().replica ? find_node(myself().master_id) : nullptr;
  return master != nullptr ? master->epoch : myself().epoch;
}

bool is_snapshot_property(const PropertyInfo& property) {
  return property.input == Input::views && (property.backends & kRunningCluster) != 0 &&
         property.modality != sim::Modality::sometimes;
}

SnapshotResult evaluate_property(std::string_view property, const ClusterSnapshot& snapshot,
                                 const std::vector<protocol::SlotRange>& slots) {
  return SnapshotEvaluator(snapshot).evaluate(property, slots);
}

SnapshotResult SnapshotEvaluator::evaluate(std::string_view property,
                                           const protocol::SlotRanges& slots) {
  const std::string unknown = describe_unknown_node(snapshot_);
  std::shared_ptr<const SnapshotState>& state = states_[protocol::merge_ranges(slots)];
  if (!state) {
    const NodesById nodes = index_nodes(snapshot_);
    if (const std::string error = find_invalid_ids(nodes, snapshot_); !error.empty())
      return {.unknown = error};
    state = std::make_shared<const SnapshotState>(nodes, unknown.empty(), slots);
  }
  const PropertyInfo& info = *find_property(property);
  SIM_ASSERT(is_snapshot_property(info) || property == kNoOrphanedKeys, std::string(property));
  if (auto violation = info.find_violation(state->roles(), *state))
    return {sim::Verdict::violated, std::move(*violation)};
  return {unknown.empty() ? sim::Verdict::holds : sim::Verdict::inconclusive, {}, unknown};
}

std::string visit_snapshot(
    const ClusterSnapshot& snapshot, const std::vector<protocol::SlotRange>& ranges,
    const std::function<void(const ActorRoles&, const sim::SystemView&)>& visit) {
  const NodesById nodes = index_nodes(snapshot);
  if (std::string error = find_invalid_ids(nodes, snapshot); !error.empty()) return error;
  const SnapshotState state(nodes, describe_unknown_node(snapshot).empty(), protocol::kEverySlot,
                            ranges);
  visit(state.roles(), state);
  return {};
}

SnapshotResult evaluate_reachability(std::string_view property, const ClusterSnapshot& snapshot,
                                     const ActorRoles& start) {
  const PropertyInfo& info = *find_property(property);
  SIM_ASSERT(info.input == Input::views, std::string(property));
  const NodesById nodes = index_nodes(snapshot);
  std::string error = describe_unknown_node(snapshot);
  if (error.empty()) error = find_invalid_ids(nodes, snapshot);
  if (!error.empty()) return {.unknown = error};
  std::vector<protocol::SlotRange> slots;
  for (std::size_t i = 0; i < start.slots.count(); ++i) {
    slots.push_back(start.slots.range(static_cast<protocol::SlotClass>(i)));
  }
  if (slots.empty()) slots = protocol::kEverySlot;
  SnapshotState state(nodes, /*is_complete=*/true, slots);
  state.copy_start(start);
  const std::optional<Violation> violation = info.find_violation(state.roles(), state);
  if (!violation) return {sim::Verdict::holds};
  return {sim::Verdict::violated, *violation};
}

SnapshotResult evaluate_goal(std::string_view text, const ClusterSnapshot& snapshot) {
  const NodesById nodes = index_nodes(snapshot);
  std::string error = describe_unknown_node(snapshot);
  if (error.empty()) error = find_invalid_ids(nodes, snapshot);
  if (!error.empty()) return {.unknown = error};
  const SnapshotState state(nodes, /*is_complete=*/true, protocol::kEverySlot);
  const auto members = std::make_shared<ActorRoles>(state.roles());
  std::erase_if(members->nodes, [&](sim::ActorId actor) {
    const NodeSnapshot* node = nodes.at(members->directory.identities[sim::index(actor)].id);
    return node != nullptr && is_outside_cluster(*node, snapshot);
  });
  const sim::Predicate goal = parse_goal(text, members, state.system().spec().names, &snapshot);
  return {.verdict = goal(state) ? sim::Verdict::holds : sim::Verdict::violated};
}

bool is_outside_cluster(const NodeSnapshot& node, const ClusterSnapshot& snapshot) {
  if (!node.view || !node.view->myself().slots.empty()) return false;
  bool has_owner = false;
  for (const NodeSnapshot& peer : snapshot.nodes) {
    if (!peer.view) return false;
    if (peer.view->myself().slots.empty()) continue;
    const bool lists_peer = node.view->find_node(peer.view->myself().id) != nullptr;
    if (lists_peer && peer.view->find_node(node.view->myself().id) != nullptr) return false;
    has_owner = true;
  }
  return has_owner;
}

}  // namespace slotlab::properties
