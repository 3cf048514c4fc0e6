#include "tools/cluster/serve/node_json.h"

#include "models/protocol/server_text.h"

namespace slotlab::serve {
namespace {

using NamesById = std::map<std::string, std::string>;

std::string find_node_name(const NamesById& names, const std::string& id) {
  return names.contains(id) ? names.at(id) : id;
}

Json open_slots_to_json(const std::vector<protocol::OpenSlot>& slots, const NamesById& names) {
  Json out = Json::object();
  for (const protocol::OpenSlot& open : slots)
    out[std::to_string(open.slot)] = find_node_name(names, open.id);
  return out;
}

Json owners_to_json(const properties::LocalView& view, const NamesById& names) {
  std::map<std::string, std::string> owners;
  for (const protocol::NodeLine& line : view.nodes) {
    for (const protocol::SlotRange& range : line.slots) {
      std::string& text = owners[find_node_name(names, line.id)];
      text += (text.empty() ? "" : ",") + protocol::format_slot_range(range);
    }
  }
  return owners;
}

Json view_to_json(const properties::LocalView& view, const NamesById& names) {
  const protocol::NodeLine& myself = view.myself();
  return {
      {"id", myself.id},
      {"role", myself.replica ? "replica" : "master"},
      {"master", myself.master_id.empty() ? Json() : Json(find_node_name(names, myself.master_id))},
      {"epoch", myself.epoch},
      {"cluster_state", view.state_ok ? "ok" : "fail"},
      {"owners", owners_to_json(view, names)},
      {"migrating", open_slots_to_json(myself.migrating, names)},
      {"importing", open_slots_to_json(myself.importing, names)}};
}

const char* format_progress(oper::Progress progress) {
  if (progress == oper::Progress::running) return "running";
  if (progress == oper::Progress::done) return "done";
  return progress == oper::Progress::refused ? "refused" : "aborted";
}

}  // namespace

Json operator_to_json(const oper::Operator& oper) {
  const oper::OperatorState& state = oper.state();
  Json out = {{"finished", state.finished}};  // the number of finished steps
  const bool has_next = state.finished < oper.plan().size();
  out["next"] = has_next ? Json(oper.plan()[state.finished].label.value) : Json();
  out["progress"] = format_progress(state.progress);
  if (oper.is_refused()) out["error"] = oper.format_error();
  return out;
}

Json nodes_to_json(const ClusterServer& server) {
  const std::vector<properties::NodeSnapshot> nodes = server.cluster().snapshot().nodes;
  NamesById names;  // has both the initial and the current ID of each node
  for (const protocol::Identity& node : server.list_identities()) names[node.id] = node.name;
  for (const properties::NodeSnapshot& node : nodes) {
    if (node.view) names[node.view->myself().id] = node.name;
  }
  Json out = Json::object();
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    Json entry = {{"address", server.cluster().endpoints()[i].address()},
                  {"status", cluster::format_status(server.status(i))}};
    if (nodes[i].view) {
      entry.update(view_to_json(*nodes[i].view, names));
      const bool can_count_keys = server.has_model_nodes() || server.status(i) == sim::Status::up;
      entry["keys"] = can_count_keys ? Json(server.nodes().count_keys(i)) : Json();
    } else {
      entry["error"] = nodes[i].error;
    }
    out[nodes[i].name] = std::move(entry);
  }
  return out;
}

}  // namespace slotlab::serve
