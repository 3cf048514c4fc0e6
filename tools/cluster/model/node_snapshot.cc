// Converts the state of a model node to a snapshot.
#include "models/node/serving/keyspace.h"
#include "models/properties/view.h"
#include "models/protocol/key_slot.h"
#include "tools/cluster/model/simulated_cluster.h"

namespace slotlab::cluster {
namespace {

// The model treats a range of slots as one slot class. A SlotMap stores runs of classes that map to
// the same node. Returns the slots of one run. REQUIRES: the classes cover all slots, without gaps.
protocol::SlotRange find_run_range(const protocol::SlotMap& map, std::size_t run,
                                   const protocol::SlotClasses& slots) {
  const auto last = static_cast<protocol::SlotClass>(map.end_of(run) - 1);
  return {slots.range(map.runs()[run].first).first, slots.range(last).last};
}

std::vector<protocol::OpenSlot> list_open_slots(const protocol::SlotMap& peers,
                                                const node::NodeSettings& settings) {
  std::vector<protocol::OpenSlot> open;
  for (std::size_t run = 0; run < peers.runs().size(); ++run) {
    const protocol::NodeId peer = peers.runs()[run].node;
    if (peer == protocol::kNoNode) continue;
    const protocol::SlotRange range = find_run_range(peers, run, settings.slots);
    for (protocol::Slot slot = range.first; slot <= range.last; ++slot) {
      open.push_back({slot, settings.directory[peer].id});
    }
  }
  return open;
}

protocol::NodeLine make_node_line(const node::DurableState& config, protocol::NodeId id,
                                  const node::NodeSettings& settings) {
  const node::NodeRecord& record = config.nodes.at(id);
  const protocol::Identity& identity = settings.directory[id];
  protocol::NodeLine line;
  line.id = identity.id;
  if (!record.no_addr) {
    line.ip = identity.ip;
    line.port = identity.port;
    line.bus_port = identity.bus_port();
  }
  line.myself = id == config.me;
  line.master = !record.replica && !record.handshake;
  line.replica = record.replica;
  line.pfail = record.pfail;
  line.fail = record.fail;
  line.handshake = record.handshake;
  line.no_addr = record.no_addr;
  line.no_failover = record.no_failover;
  if (record.master != protocol::kNoNode) line.master_id = settings.directory[record.master].id;
  if (record.shard != protocol::kNoNode) line.shard_id = settings.directory[record.shard].id;
  line.epoch = record.config_epoch;
  line.connected = line.myself || !(record.pfail || record.fail || record.no_addr);
  for (std::size_t run = 0; run < config.owner.runs().size(); ++run) {
    if (config.owner.runs()[run].node != id) continue;
    line.slots.push_back(find_run_range(config.owner, run, settings.slots));
  }
  if (line.myself) {
    line.migrating = list_open_slots(config.migrating_to, settings);
    line.importing = list_open_slots(config.importing_from, settings);
  }
  return line;
}

properties::LocalView make_local_view(const node::DurableState& config,
                                      const node::NodeSettings& settings) {
  properties::LocalView view{.current_epoch = config.current_epoch};
  view.nodes.reserve(config.nodes.size());
  for (const auto& [id, record] : config.nodes) {
    view.nodes.push_back(make_node_line(config, id, settings));
  }
  view.config_epoch = view.compute_config_epoch();
  return view;
}

}  // namespace

properties::NodeSnapshot SimulatedCluster::snapshot_node(
    const std::string& name, const std::vector<protocol::Slot>& key_slots) {
  const node::Node& model = node(name);
  const node::NodeState& state = model.state();
  properties::NodeSnapshot result{.name = name, .status = status(name), .in_sync = false};
  const bool is_down = result.status == sim::Status::down;
  result.view = make_local_view(is_down ? *state.written : state.config, model.settings());
  if (is_down) return result;  // Only its nodes.conf (`state.written`) remains.
  result.view->state_ok = state.memory.state_ok;
  result.sends_keys = properties::sends_keys(state);
  result.in_sync = is_in_sync(*world_, model);
  // In a timed run, only the monitor asks, which judges such a replica by the keys of its master.
  if (options_.timing && *result.in_sync) return result;
  for (const protocol::Slot slot : key_slots) {
    std::vector<std::string>& keys = result.keys[slot] = {};
    const protocol::SlotClass slot_class = *model.settings().slots.find_class(slot);
    if (!node::can_access_keys(state, model.settings(), slot_class)) continue;  // hidden by Redis 8
    const bool is_whole_class = model.settings().slots.size(slot_class) == 1;
    if (is_whole_class) keys.reserve(state.keys[slot_class].size());
    for (const auto& [key, value] : state.keys[slot_class]) {
      if (is_whole_class || protocol::key_slot(key) == slot) keys.push_back(key);
    }
  }
  return result;
}

bool SimulatedCluster::may_store_keys(const std::string& name, protocol::Slot slot) const {
  const node::Node& model = node(name);
  return !model.state().keys[*model.settings().slots.find_class(slot)].empty();
}

std::optional<StoredKeys> SimulatedCluster::read_stored_keys(const std::string& name,
                                                             const std::vector<std::string>& keys) {
  if (status(name) >= sim::Status::down) return std::nullopt;  // down or permanently_down
  const node::Node& model = node(name);
  StoredKeys result(keys.size());
  node::Keys::const_iterator next{}, end{};  // The keys often come in the order of the node.
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (next == end || next->first != keys[i]) {
      const node::Keys& stored =
          model.state().keys[*model.settings().slots.find_class(protocol::key_slot(keys[i]))];
      next = stored.find(keys[i]);
      end = stored.end();
    }
    if (next == end) continue;
    result[i].emplace().value = next->second;
    ++next;
  }
  return result;
}

}  // namespace slotlab::cluster
