#include "models/analysis/tool_test/end_state.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/encoder.h"

namespace slotlab::tool_test {
namespace {

const node::DurableState& node_config(const backend::SimulatedCluster& cluster, sim::ActorId id) {
  return backend::get_node(cluster.world(), id).state().config;
}

// Returns the configuration of the first running node that satisfies `test`, or null.
template <class Test>
const node::DurableState* find_running(const backend::SimulatedCluster& cluster, Test test) {
  for (const sim::ActorId id : cluster.nodes()) {
    const bool up = cluster.world().environment().status[index(id)] == sim::Status::up;
    if (up && test(node_config(cluster, id))) return &node_config(cluster, id);
  }
  return nullptr;
}

}  // namespace

std::string encode_topology(const backend::SimulatedCluster& cluster) {
  sim::Encoder out;
  for (const sim::ActorId id : cluster.nodes()) {
    const node::DurableState& config = node_config(cluster, id);
    for (const auto* map : {&config.owner, &config.migrating_to, &config.importing_from}) {
      for (std::size_t slot = 0; slot < map->size(); ++slot) sim::encode(out, (*map)[slot]);
    }
    for (const auto& [peer, record] : config.nodes) {
      sim::encode(out, peer);
      sim::encode(out, record.master);
    }
  }
  return out.str();
}

properties::ActorRolesPtr find_cluster_members(const backend::SimulatedCluster& cluster) {
  auto members = std::make_shared<properties::ActorRoles>(*cluster.roles());
  std::erase_if(members->nodes, [&](sim::ActorId id) {
    const node::DurableState& config = node_config(cluster, id);
    return config.nodes.size() == 1 && config.owner.slots_of(config.me).empty() &&
           !find_running(cluster, [&](const node::DurableState& peer) {
             return peer.me != config.me && peer.nodes.find(config.me) != peer.nodes.end();
           });
  });
  return members;
}

std::vector<UnservedSlot> find_unserved_slots(const backend::SimulatedCluster& cluster) {
  const properties::ActorRoles& roles = *cluster.roles();
  std::vector<UnservedSlot> out;
  for (const sim::ActorId id : cluster.nodes()) {
    const node::DurableState& owner = node_config(cluster, id);
    const node::DurableState* successor =
        find_running(cluster, [&](const node::DurableState& peer) {
          const auto known = owner.nodes.find(peer.me);
          return known != owner.nodes.end() && known->second.master == owner.me &&
                 !peer.nodes.at(peer.me).replica;
        });
    for (std::size_t slot = 0; slot < roles.slots.count(); ++slot) {
      const auto claims = [&](const node::DurableState& each) {
        return each.owner[slot] == each.me;
      };
      if (!claims(owner) || find_running(cluster, claims)) continue;
      std::string text =
          fmt::format("slot {} is not served: its owner {} is unavailable",
                      roles.slots.range(static_cast<protocol::SlotClass>(slot)).first,
                      roles.directory[owner.me].name);
      if (successor)
        text +=
            fmt::format(", and {} was promoted without it", roles.directory[successor->me].name);
      out.push_back({std::move(text), successor != nullptr});
      break;
    }
  }
  return out;
}

}  // namespace slotlab::tool_test
