#include "models/properties/cluster_summary.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <set>

#include "models/properties/view.h"
#include "models/protocol/server_text.h"

namespace slotlab::properties {

namespace {

using node::DurableState;
using protocol::NodeId;
using protocol::SlotClass;

std::string format_node(const ActorRoles& roles, NodeId id) {
  return id == protocol::kNoNode ? "none" : roles.directory[id].name;
}

std::string format_range(const ActorRoles& roles, SlotClass slot) {
  return protocol::format_slot_range(roles.slots.range(slot));
}

ClusterSummary::Ownership summarize_ownership(const ActorRoles& roles, const sim::SystemView& view,
                                              SlotClass slot) {
  ClusterSummary::Ownership out{.slot = format_range(roles, slot), .views = {}, .owned = false};
  for (const sim::ActorId id : roles.nodes) {
    const DurableState* config = effective_config(view, id);
    out.owned = out.owned || (config != nullptr && claims(*config, slot));
    if (!is_live(view, id)) continue;
    const DurableState& own = node_state(view, id).config;
    out.views.emplace_back(view.system().name(id), format_node(roles, own.owner[slot]));
  }
  return out;
}

void add_open_slots(const ActorRoles& roles, const sim::SystemView& view, SlotClass slot,
                    ClusterSummary& summary) {
  for (const sim::ActorId id : roles.nodes) {
    const DurableState* config = effective_config(view, id);
    if (config == nullptr) continue;
    for (const bool migrating : {true, false}) {
      const NodeId peer = (migrating ? config->migrating_to : config->importing_from)[slot];
      if (peer == protocol::kNoNode) continue;
      summary.open_slots.push_back({.node = view.system().name(id),
                                    .slot = format_range(roles, slot),
                                    .peer = format_node(roles, peer),
                                    .migrating = migrating});
    }
  }
}

void add_keys(const ActorRoles& roles, const sim::SystemView& view, SlotClass slot,
              ClusterSummary& summary) {
  std::map<std::string, std::vector<std::string>> locations;
  for (const auto& [key_slot, key] : roles.initial_keys) {
    if (key_slot == slot) locations[key];
  }
  for (const sim::ActorId id : roles.nodes) {
    if (status(view, id) == sim::Status::permanently_down) continue;
    for (const auto& [key, value] : node_state(view, id).keys[slot]) {
      locations[key].push_back(view.system().name(id));
    }
  }
  for (auto& [key, nodes] : locations) {
    summary.keys.push_back(
        {.key = key, .slot = format_range(roles, slot), .nodes = std::move(nodes)});
  }
}

std::string format_ownership(const ClusterSummary::Ownership& slot) {
  if (slot.views.empty()) return fmt::format("slot {}: no live nodes", slot.slot);
  std::map<std::string, std::vector<std::string>> by_owner;
  for (const auto& [observer, local_owner] : slot.views) {
    by_owner[local_owner == "none" ? "no node" : local_owner].push_back(observer);
  }
  if (by_owner.size() == 1) {
    return fmt::format("slot {}: all live nodes see {} as the owner", slot.slot,
                       by_owner.begin()->first);
  }
  std::vector<std::string> views;
  for (const auto& [local_owner, observers] : by_owner) {
    views.push_back(fmt::format("{} {} {}{}", fmt::join(observers, " and "),
                                observers.size() == 1 ? "sees" : "see", local_owner,
                                views.empty() ? " as the owner" : ""));
  }
  return fmt::format("slot {}: {}", slot.slot, fmt::join(views, ", "));
}

// Groups the keys that are stored on the same set of nodes.
void add_key_parts(const ClusterSummary& summary, std::vector<std::string>& parts) {
  std::map<std::vector<std::string>, std::vector<std::string>> by_location;
  for (const ClusterSummary::Key& key : summary.keys) by_location[key.nodes].push_back(key.key);
  for (const auto& [locations, keys] : by_location) {
    const std::string where = locations.empty()
                                  ? std::string("on no node")
                                  : fmt::format("on {}", fmt::join(locations, " and "));
    parts.push_back(fmt::format("{} {}", fmt::join(keys, " and "), where));
  }
}

}  // namespace

ClusterSummary summarize_cluster(const ActorRoles& roles, const sim::SystemView& view) {
  ClusterSummary summary;
  for (std::size_t i = 0; i < roles.slots.count(); ++i) {
    const auto slot = static_cast<SlotClass>(i);
    if (roles.anchor_owner[i] == sim::kNoActor) {
      summary.slots.push_back(summarize_ownership(roles, view, slot));
    }
    add_open_slots(roles, view, slot, summary);
    add_keys(roles, view, slot, summary);
  }
  for (const sim::ActorId id : roles.nodes) {
    if (status(view, id) == sim::Status::down) summary.down.push_back(view.system().name(id));
    if (status(view, id) == sim::Status::permanently_down)
      summary.permanently_down.push_back(view.system().name(id));
  }
  for (const sim::ActorId id : roles.operators) {
    summary.operators.emplace_back(
        view.system().name(id),
        fmt::format("{}", fmt::join(sim::format_fact(get_operator(view, id).local_view()), ", ")));
  }
  return summary;
}

std::string format_owner(const ClusterSummary::Ownership& slot) {
  std::set<std::string> owners;
  for (const auto& [observer, owner] : slot.views) owners.insert(owner);
  if (owners.empty()) return "no live nodes";
  return owners.size() == 1 ? *owners.begin() : "split";
}

std::string format_open_slot(const ClusterSummary::OpenSlot& open_slot) {
  return fmt::format("{} {} {} {} {}", open_slot.node,
                     open_slot.migrating ? "migrating" : "importing", open_slot.slot,
                     open_slot.migrating ? "to" : "from", open_slot.peer);
}

std::string format_summary(const ClusterSummary& summary) {
  std::vector<std::string> parts;
  for (const ClusterSummary::Ownership& slot : summary.slots)
    parts.push_back(format_ownership(slot));
  for (const ClusterSummary::OpenSlot& open_slot : summary.open_slots) {
    parts.push_back(format_open_slot(open_slot));
  }
  add_key_parts(summary, parts);
  if (!summary.down.empty()) {
    parts.push_back(fmt::format("{} down", fmt::join(summary.down, " and ")));
  }
  if (!summary.permanently_down.empty()) {
    parts.push_back(
        fmt::format("{} permanently down", fmt::join(summary.permanently_down, " and ")));
  }
  return fmt::format("{}", fmt::join(parts, "; "));
}

}  // namespace slotlab::properties
