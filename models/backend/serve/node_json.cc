#include "models/backend/serve/node_json.h"

#include <fmt/format.h>

#include "models/node/ownership/slot_table.h"

namespace slotlab::serve {
namespace {

Json open_slots_to_json(const node::Node& node, const protocol::SlotMap& peers) {
  Json out = Json::object();
  for (std::size_t slot = 0; slot < peers.size(); ++slot) {
    if (peers[slot] == protocol::kNoNode) continue;
    const auto range = node.settings().slots.range(static_cast<protocol::SlotClass>(slot));
    out[std::to_string(range.first)] = node.settings().directory[peers[slot]].name;
  }
  return out;
}

}  // namespace

const oper::Operator& get_operator(const ClusterServer& server, sim::ActorId id) {
  return dynamic_cast<const oper::Operator&>(server.cluster().world().actor(id));
}

Json operator_to_json(const oper::Operator& oper) {
  using Progress = oper::Progress;
  const oper::OperatorState& state = oper.state();
  Json out = {{"finished", state.finished}};
  const bool has_next = state.finished < oper.plan().size();
  out["next"] = has_next ? Json(oper.plan()[state.finished].label.value) : Json();
  out["progress"] = state.progress == Progress::running   ? "running"
                    : state.progress == Progress::done    ? "done"
                    : state.progress == Progress::refused ? "refused"
                                                          : "aborted";
  if (oper.is_refused()) out["error"] = oper.format_error();
  return out;
}

Json node_to_json(const ClusterServer& server, std::size_t node_index) {
  const node::Node& node = server.node(node_index);
  const node::DurableState& config = node.state().config;
  const protocol::Directory& directory = node.settings().directory;
  const node::NodeRecord& myself = config.nodes.at(config.me);
  std::size_t keys = 0;
  for (const node::Keys& slot_keys : node.state().keys) keys += slot_keys.size();
  Json owners = Json::object();
  for (const auto& [id, record] : config.nodes) {
    const protocol::SlotSet slots = node.state().config.owner.slots_of(id);
    if (!slots.empty()) {
      owners[directory[id].name] = protocol::format_slots(node.settings().slots, slots);
    }
  }
  return {
      {"address", fmt::format("{}:{}", directory[config.me].ip, directory[config.me].port)},
      {"id", directory[config.me].id},
      {"status", backend::format_status(server.status(node_index))},
      {"role", myself.replica ? "replica" : "master"},
      {"master", myself.master == protocol::kNoNode ? Json() : Json(directory[myself.master].name)},
      {"epoch", myself.config_epoch},
      {"cluster_state", node.state().memory.state_ok ? "ok" : "fail"},
      {"owners", std::move(owners)},
      {"migrating", open_slots_to_json(node, config.migrating_to)},
      {"importing", open_slots_to_json(node, config.importing_from)},
      {"keys", keys}};
}

}  // namespace slotlab::serve
