#include "models/properties/damage.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/client/client.h"
#include "models/properties/ownership.h"
#include "models/properties/view.h"

namespace slotlab::properties {
namespace {

std::optional<std::string> find_value(const node::Keys& keys, const std::string& key) {
  const auto found = keys.find(key);
  return found == keys.end() ? std::nullopt : std::optional(found->second);
}

bool is_partitioned(const ActorRoles& roles, const sim::SystemView& view, sim::ActorId id) {
  const sim::System& system = view.system();
  const sim::Environment& environment = view.environment();
  return std::ranges::any_of(roles.nodes, [&](sim::ActorId peer) {
    return !(system.is_open(environment, id, peer) && system.is_open(environment, peer, id)) &&
           is_live(view, peer);
  });
}

bool is_open_slot(const node::DurableState& config, protocol::SlotClass slot) {
  return config.migrating_to[slot] != protocol::kNoNode ||
         config.importing_from[slot] != protocol::kNoNode;
}

}  // namespace

bool is_connected(const ActorRoles& roles, const sim::SystemView& view) {
  return std::ranges::none_of(roles.nodes, [&](sim::ActorId id) {
    return is_live(view, id) && is_partitioned(roles, view, id);
  });
}

DamageMonitor::DamageMonitor(const ActorRoles& roles, const sim::SystemView& initial)
    : roles_(roles) {
  for (const sim::ActorId id : roles.nodes) {
    NodeHistory node{.id = id, .state = &node_state(initial, id), .status = status(initial, id)};
    for (const node::Keys& keys : node.state->keys) {
      for (const auto& [key, value] : keys) node.values[key].push_back(value);
    }
    nodes_.push_back(std::move(node));
  }
}

const std::string& DamageMonitor::name(const NodeHistory& node) const {
  return roles_.directory[node.state->config.me].name;
}

void DamageMonitor::add_milestone(Milestone::Kind kind, const NodeHistory& node,
                                  const std::string& action) {
  milestones_.push_back({kind, events_, node.id, name(node) + " " + action});
}

std::size_t DamageMonitor::find_last_event(Milestone::Kind up_to) const {
  std::size_t event = 0;
  for (const Milestone& milestone : milestones_) {
    if (milestone.kind <= up_to) event = milestone.event;
  }
  return event;
}

void DamageMonitor::observe(const sim::SystemView& view) {
  ++events_;
  for (NodeHistory& node : nodes_) {
    const sim::Status old_status = std::exchange(node.status, status(view, node.id));
    if (node.status != sim::Status::up || is_partitioned(roles_, view, node.id)) {
      node.has_failed = true;
    }
    const node::NodeState& before = *std::exchange(node.state, &node_state(view, node.id));
    if (&before == node.state) continue;
    for (const auto& [key, expiry] : before.expires) expiring_keys_.insert(key);
    observe_role(node, before);
    for (std::size_t i = 0; i < roles_.slots.count(); ++i) {
      const auto slot = static_cast<protocol::SlotClass>(i);
      observe_slot(node, before, slot);
      observe_keys(node, before, slot, node.status != old_status);
    }
  }
  if (!linearizable(roles_, view)) observe_replies(view);
}

void DamageMonitor::observe_role(NodeHistory& node, const node::NodeState& before) {
  const node::DurableState& config = node.state->config;
  if (is_master(config) == is_master(before.config)) return;
  if (!is_master(config)) {
    add_milestone(Milestone::Kind::demotion, node, "becomes a replica");
    node.successor = nullptr;
    return;
  }
  const protocol::NodeId old_master = before.config.nodes.at(before.config.me).master;
  for (NodeHistory& master : nodes_) {
    // CLUSTER RESET also makes a replica a master, but without slots.
    if (master.state->config.me == old_master && config.nodes.contains(old_master)) {
      observe_failover(master, node);
    }
  }
}

void DamageMonitor::observe_failover(NodeHistory& master, const NodeHistory& successor) {
  add_milestone(Milestone::Kind::promotion, successor, "replaces " + name(master) + " as master");
  master.successor = &successor;
  master.contested.clear();
  for (std::size_t i = 0; i < roles_.slots.count(); ++i) {
    const auto slot = static_cast<protocol::SlotClass>(i);
    if (claims(master.state->config, slot) && claims(successor.state->config, slot)) {
      master.contested.insert(slot);
    }
  }
  for (const auto& [key, values] : master.values) {
    const auto copy = successor.values.find(key);
    const Value replicated = copy == successor.values.end() ? Value() : copy->second.back();
    for (auto value = values.rbegin(); value != values.rend() && *value != replicated; ++value) {
      add_unreplicated_write(master, key, *value);
    }
  }
}

void DamageMonitor::add_unreplicated_write(const NodeHistory& master, const std::string& key,
                                           const Value& value) {
  if (!master.has_failed) return;
  unprotected_writes_[{key, value}] =
      fmt::format("{} failed, and its write of {} did not reach {} before the promotion",
                  name(master), key, name(*master.successor));
}

void DamageMonitor::observe_slot(NodeHistory& node, const node::NodeState& before,
                                 protocol::SlotClass slot) {
  const node::DurableState& config = node.state->config;
  const auto add = [&](Milestone::Kind kind, const char* action) {
    add_milestone(kind, node, action + format_slot_class(roles_, slot));
  };
  if (claims(config, slot) == claims(before.config, slot)) {
    if (is_open_slot(config, slot) != is_open_slot(before.config, slot)) {
      add(Milestone::Kind::open_slot, is_open_slot(config, slot) ? "opens " : "closes ");
    }
    return;
  }
  add(Milestone::Kind::claim, claims(config, slot) ? "takes " : "releases ");
  node.contested.erase(slot);
  for (NodeHistory& master : nodes_) {
    if (master.successor != &node || !master.contested.contains(slot) ||
        config.owner[slot] != master.state->config.me) {
      continue;
    }
    master.successor = nullptr;
    damage_.push_back({Damage::Kind::undone_failover,
                       fmt::format("the failover from {0} to {1} is undone: {0} takes its slots "
                                   "back, without the writes that {1} has acknowledged",
                                   name(master), name(node)),
                       events_});
  }
}

void DamageMonitor::observe_keys(NodeHistory& node, const node::NodeState& before,
                                 protocol::SlotClass slot, bool has_new_status) {
  if (before.keys[slot] == node.state->keys[slot]) return;
  node::Keys all = before.keys[slot];
  all.insert(node.state->keys[slot].begin(), node.state->keys[slot].end());
  const bool has_lost_slot = claims(before.config, slot) && !claims(node.state->config, slot);
  for (const auto& [key, ignored] : all) {
    const Value old_value = find_value(before.keys[slot], key);
    const Value value = find_value(node.state->keys[slot], key);
    if (value == old_value) continue;
    add_milestone(Milestone::Kind::data, node, (value ? "stores " : "deletes ") + key);
    node.values[key].push_back(value);
    if (has_new_status && !value && is_master(before.config)) {
      unprotected_writes_[{key, old_value}] =
          fmt::format("{} crashed and does not persist {}", name(node), key);
    } else if (node.successor != nullptr) {
      add_unreplicated_write(node, key, value);
    } else if (has_lost_slot && !node.has_failed && before.jobs.list.empty()) {
      unprotected_writes_.erase({key, old_value});  // a healthy master had the value too
    }
  }
}

// Returns why the expected value of a key may be missing, or "".
std::string DamageMonitor::find_documented_loss(const KeyStatus& key) const {
  for (const Value& value : key.acceptable) {
    const auto write = unprotected_writes_.find({key.key, value});
    if (write != unprotected_writes_.end()) return write->second;
  }
  for (const NodeHistory& node : nodes_) {
    const Value value = find_value(node.state->keys[key.slot], key.key);
    if (key.is_lost_with_node && is_master(node.state->config) && node.successor == nullptr &&
        value && key.acceptable.contains(value)) {
      return fmt::format("{} crashed permanently with the only copy of {}", name(node), key.key);
    }
  }
  return {};
}

// Returns why a client may read an old value although the current one exists, or "".
std::string DamageMonitor::find_documented_stale_copy(const KeyStatus& key,
                                                      bool reads_replicas) const {
  for (const NodeHistory& node : nodes_) {
    if (node.status != sim::Status::up ||
        key.acceptable.contains(find_value(node.state->keys[key.slot], key.key))) {
      continue;
    }
    const node::DurableState& config = node.state->config;
    if (node.has_failed && node.successor != nullptr && node.contested.contains(key.slot)) {
      return fmt::format("{} failed, and serves {} until it learns of the failover", name(node),
                         key.key);
    }
    const auto is_ahead = [&](const NodeHistory& master) {
      return master.state->config.me == config.nodes.at(config.me).master &&
             key.acceptable.contains(find_value(master.state->keys[key.slot], key.key));
    };
    if (reads_replicas && std::ranges::any_of(nodes_, is_ahead)) {
      return fmt::format("the replica {} serves a stale copy of {}", name(node), key.key);
    }
  }
  return {};
}

// A wrong reply is classified when it arrives, since later failures cannot explain it.
void DamageMonitor::observe_replies(const sim::SystemView& view) {
  const auto& clients = static_cast<const client::Clients&>(view.actor(roles_.clients));
  const bool reads_replicas = std::ranges::any_of(clients.spec().sessions, [](const auto& session) {
    return session.reads_from != client::kUnknownNode;
  });
  for (const auto& [key_name, history] : clients.state().registers) {
    if (!history.is_violated() || !keys_with_bad_reply_.insert(key_name).second) continue;
    std::string reason;
    for (const KeyStatus& key : inspect_keys(roles_, view)) {
      if (key.key != key_name) continue;
      reason = find_documented_loss(key);
      if (reason.empty() && key.problem.empty()) {
        reason = find_documented_stale_copy(key, reads_replicas);
      }
    }
    damage_.push_back(reason.empty()
                          ? Damage{Damage::Kind::data, clients.state().first_violation, events_}
                          : Damage{Damage::Kind::documented_data, reason, events_});
  }
}

std::vector<Damage> DamageMonitor::list_damage(const sim::SystemView& view) const {
  std::vector<Damage> list = damage_;
  for (const KeyStatus& key : inspect_keys(roles_, view)) {
    // The history of a key ends at its first wrong reply.
    if (key.problem.empty() || expiring_keys_.contains(key.key) ||
        keys_with_bad_reply_.contains(key.key)) {
      continue;
    }
    const std::string reason = find_documented_loss(key);
    const std::size_t event = find_last_event(Milestone::Kind::data);
    list.push_back(reason.empty() ? Damage{Damage::Kind::data, key.problem, event}
                                  : Damage{Damage::Kind::documented_data, reason, event});
  }
  const std::size_t event = find_last_event(Milestone::Kind::claim);
  if (!slot_has_owner(roles_, view)) {
    list.push_back({Damage::Kind::unowned_slot, explain_slot_has_owner(roles_, view), event});
  } else if (is_connected(roles_, view) && !views_agree(roles_, view)) {
    list.push_back({Damage::Kind::views, explain_views_agree(roles_, view), event});
  }
  std::ranges::stable_sort(list, {}, &Damage::kind);
  return list;
}

}  // namespace slotlab::properties
