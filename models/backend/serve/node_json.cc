#include "models/backend/serve/node_json.h"

#include <fmt/format.h>

#include "models/node/ownership/slot_table.h"

namespace slotlab::serve {
namespace {

Json open_slots(const node::Node& node, const protocol::SlotMap& marks) {
  Json out = Json::object();
  for (std::size_t slot = 0; slot < marks.size(); ++slot) {
    if (marks[slot] == protocol::kNoNode) continue;
    const auto range = node.settings().slots.range(static_cast<protocol::SlotClass>(slot));
    out[std::to_string(range.first)] = node.settings().directory[marks[slot]].name;
  }
  return out;
}

}  // namespace

std::string_view status_text(sim::Status status) {
  switch (status) {
    case sim::Status::up:
      return "up";
    case sim::Status::paused:
      return "paused";
    case sim::Status::down:
    case sim::Status::gone:
      break;
  }
  return "down";
}

Json node_json(const Served& served, std::size_t which) {
  const node::Node& node = served.node(which);
  const node::Durable& config = node.state().config;
  const protocol::Directory& directory = node.settings().directory;
  const node::NodeRecord& mine = config.nodes.at(config.me);
  std::size_t keys = 0;
  for (const node::Keys& each : node.state().keys) keys += each.size();
  Json owners = Json::object();
  for (const auto& [id, record] : config.nodes) {
    const protocol::SlotSet slots = node.state().config.owner.slots_of(id);
    if (!slots.empty()) {
      owners[directory[id].name] = protocol::slots_text(node.settings().slots, slots);
    }
  }
  return {{"address", fmt::format("{}:{}", directory[config.me].ip, directory[config.me].port)},
          {"id", directory[config.me].id},
          {"is", status_text(served.status(which))},
          {"role", mine.replica ? "replica" : "master"},
          {"master", mine.master == protocol::kNoNode ? Json() : Json(directory[mine.master].name)},
          {"epoch", mine.config_epoch},
          {"cluster", node.state().memory.state_ok ? "ok" : "fail"},
          {"owners", std::move(owners)},
          {"migrating", open_slots(node, config.migrating_to)},
          {"importing", open_slots(node, config.importing_from)},
          {"keys", keys}};
}

}  // namespace slotlab::serve
