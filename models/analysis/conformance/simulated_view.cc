#include "models/analysis/conformance/simulated_view.h"

#include <map>

#include "models/node/serving/keyspace.h"

namespace slotlab::conform {
namespace {

using node::NodeState;
using protocol::kNoNode;
using protocol::NodeId;

// The keys of objects in a view are sorted by name.
Json make_sorted_object(const std::map<std::string, Json>& entries) {
  Json object = Json::object();
  for (const auto& [name, value] : entries) object[name] = value;
  return object;
}

Json owners_json(const NodeState& state, const node::NodeSettings& settings,
                 const NameResolver& resolve_name, std::string& unassigned) {
  std::map<NodeId, protocol::SlotSet> slots;
  for (std::size_t i = 0; i < state.config.owner.size(); ++i) {
    slots[state.config.owner[i]].add(static_cast<protocol::SlotClass>(i));
  }
  std::map<std::string, Json> owners;
  for (const auto& [owner, set] : slots) {
    const std::string text = protocol::format_slots(settings.slots, set);
    if (owner == kNoNode) {
      unassigned = text;
    } else {
      owners[resolve_name(owner)] = text;
    }
  }
  return make_sorted_object(owners);
}

// Lists open slots in ascending order, except those in `hidden_by`: a slot that is both migrating
// and importing is reported only as migrating.
Json open_slots_json(const protocol::SlotMap& open_slots, const protocol::SlotMap& hidden_by,
                     const node::NodeSettings& settings, const NameResolver& resolve_name) {
  Json out = Json::object();
  for (std::size_t i = 0; i < open_slots.size(); ++i) {
    if (open_slots[i] == kNoNode || (hidden_by.size() > 0 && hidden_by[i] != kNoNode)) continue;
    const protocol::SlotRange range = settings.slots.range(static_cast<protocol::SlotClass>(i));
    for (std::size_t slot = range.first; slot <= range.last; ++slot) {
      out[std::to_string(slot)] = resolve_name(open_slots[i]);
    }
  }
  return out;
}

Json keys_json(const NodeState& state, const node::NodeSettings& settings,
               const std::vector<protocol::Slot>& watched_slots) {
  Json out = Json::object();
  for (const protocol::Slot slot : watched_slots) {
    Json& keys = out[std::to_string(slot)] = Json::array();
    const auto slot_class = settings.slots.find_class(slot);
    if (!slot_class || !node::can_access_keys(state, settings, *slot_class)) continue;
    for (const auto& [key, value] : state.keys[*slot_class]) keys.push_back(key);
  }
  return out;
}

}  // namespace

Json make_simulated_view(const NodeState& state, const node::NodeSettings& settings,
                         const std::vector<protocol::Slot>& watched_slots,
                         const NameResolver& resolve_name) {
  const node::DurableState& config = state.config;
  const node::NodeRecord& me = config.nodes.at(config.me);
  const auto master = config.nodes.find(me.master);
  std::map<std::string, Json> epochs, replicas, failed;
  for (const auto& [id, record] : config.nodes) {
    const std::string name = resolve_name(id);
    if (record.replica) {
      replicas[name] = record.master == kNoNode ? Json(nullptr) : Json(resolve_name(record.master));
    } else if (!record.handshake) {
      epochs[name] = record.config_epoch;
    }
    if (record.fail || record.pfail) failed[name] = record.fail ? "fail" : "fail?";
  }
  std::string unassigned;
  Json owners = owners_json(state, settings, resolve_name, unassigned);
  Json view = Json::object();
  view["role"] = !me.replica            ? "master"
                 : me.master == kNoNode ? "replica of None"
                                        : "replica of " + resolve_name(me.master);
  view["state"] = state.memory.state_ok ? "ok" : "fail";
  view["currentEpoch"] = config.current_epoch;
  view["configEpoch"] =
      me.replica && master != config.nodes.end() ? master->second.config_epoch : me.config_epoch;
  view["owners"] = std::move(owners);
  if (!unassigned.empty()) view["unassigned"] = unassigned;
  view["epochs"] = make_sorted_object(epochs);
  view["replicas"] = make_sorted_object(replicas);
  view["failed"] = make_sorted_object(failed);
  view["migrating"] = open_slots_json(config.migrating_to, {}, settings, resolve_name);
  view["importing"] =
      open_slots_json(config.importing_from, config.migrating_to, settings, resolve_name);
  view["keys"] = keys_json(state, settings, watched_slots);
  return view;
}

}  // namespace slotlab::conform
