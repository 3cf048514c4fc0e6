// Each predicate and its explanation share one function that finds the first violation, so they
// cannot disagree.
#include "models/properties/ownership.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "models/properties/view.h"

namespace slotlab::properties {

namespace {

using node::DurableState;
using protocol::kNoNode;
using protocol::NodeId;
using protocol::SlotClass;

const std::string& node_name(const ActorRoles& roles, NodeId id) {
  return roles.directory[id].name;
}

// Returns the first slot class for which `violates` is true.
template <class Violates>
std::optional<SlotClass> find_slot(const ActorRoles& roles, Violates violates) {
  for (std::size_t slot = 0; slot < roles.slots.count(); ++slot) {
    if (violates(static_cast<SlotClass>(slot))) return static_cast<SlotClass>(slot);
  }
  return std::nullopt;
}

// Returns true for the anchor slot of a permanently down node, and for a slot of another cluster.
bool is_exempt(const ActorRoles& roles, const sim::SystemView& view, SlotClass slot) {
  if (!roles.unjoined.empty() && roles.initial_owner[slot] != kNoNode &&
      is_in_other_cluster(roles, view, roles.directory[roles.initial_owner[slot]].actor)) {
    return true;
  }
  const sim::ActorId anchor_owner = roles.anchor_owner[slot];
  return anchor_owner != sim::kNoActor &&
         status(view, anchor_owner) == sim::Status::permanently_down;
}

bool is_unowned(const ActorRoles& roles, const sim::SystemView& view, SlotClass slot) {
  if (is_exempt(roles, view, slot)) return false;
  return std::none_of(roles.nodes.begin(), roles.nodes.end(), [&](sim::ActorId id) {
    const DurableState* config = effective_config(view, id);
    return config != nullptr && claims(*config, slot) && is_member(roles, view, id);
  });
}

std::optional<SlotClass> find_unowned_slot(const ActorRoles& roles, const sim::SystemView& view) {
  return find_slot(roles, [&](SlotClass slot) { return is_unowned(roles, view, slot); });
}

std::optional<SlotClass> find_contested_slot(const ActorRoles& roles, const DurableState& a,
                                             const DurableState& b) {
  return find_slot(roles, [&](SlotClass slot) { return claims(a, slot) && claims(b, slot); });
}

auto find_tied_claims(const ActorRoles& roles, const sim::SystemView& view) {
  return find_conflicting_masters(roles, view, [&](const DurableState& a, const DurableState& b) {
    return own_epoch(a) == own_epoch(b) && find_contested_slot(roles, a, b).has_value();
  });
}

auto find_epoch_collision(const ActorRoles& roles, const sim::SystemView& view) {
  return find_conflicting_masters(roles, view, [](const DurableState& a, const DurableState& b) {
    return own_epoch(a) == own_epoch(b);
  });
}

// Describes why the live nodes do not agree on a valid owner of `slot`. Returns an empty string if
// they do.
std::string describe_disagreement(const ActorRoles& roles, const sim::SystemView& view,
                                  SlotClass slot) {
  if (is_exempt(roles, view, slot)) return "";
  NodeId owner = kNoNode;
  NodeId reference_node =
      kNoNode;  // the first live node; the other views are compared with its view
  for (sim::ActorId id : roles.nodes) {
    if (!is_live_member(roles, view, id)) continue;
    const DurableState& config = node_state(view, id).config;
    const NodeId local_owner = config.owner[slot];
    if (local_owner == kNoNode)
      return fmt::format("{} lists no owner", node_name(roles, config.me));
    if (reference_node == kNoNode) {
      owner = local_owner;
      reference_node = config.me;
    } else if (local_owner != owner) {
      return fmt::format("{} sees {} as the owner, {} sees {}", node_name(roles, reference_node),
                         node_name(roles, owner), node_name(roles, config.me),
                         node_name(roles, local_owner));
    }
  }
  if (reference_node == kNoNode) return "";  // no live nodes
  const DurableState* owner_config = effective_config(view, roles.directory[owner].actor);
  if (owner_config == nullptr) {
    return fmt::format("assigned to {}, which is permanently down", node_name(roles, owner));
  }
  if (owner_config->me == owner && claims(*owner_config, slot)) return "";
  return fmt::format("assigned to {}, which does not claim it", node_name(roles, owner));
}

struct OpenSlot {
  SlotClass slot = 0;
  NodeId node_id = kNoNode;
  NodeId peer = kNoNode;
  bool migrating = false;
};

// Example: "slot 7 is still open on A: migrating to B".
std::string describe_open_slot(const ActorRoles& roles, const OpenSlot& open, const char* phrase) {
  return fmt::format("{} {} on {}: {} {}", format_slot_class(roles, open.slot), phrase,
                     node_name(roles, open.node_id),
                     open.migrating ? "migrating to" : "importing from",
                     node_name(roles, open.peer));
}

// Returns the first open slot for which `violates(config, peer)` is true. `config` belongs to the
// node on which the slot is open, and `peer` is the other end of the migration.
template <class Violates>
std::optional<OpenSlot> find_open_slot_if(const ActorRoles& roles, const sim::SystemView& view,
                                          Violates violates) {
  for (sim::ActorId id : roles.nodes) {
    const DurableState* config = effective_config(view, id);
    if (config == nullptr || !is_member(roles, view, id)) continue;
    for (std::size_t i = 0; i < roles.slots.count(); ++i) {
      const auto slot = static_cast<SlotClass>(i);
      if (config->migrating_to[i] != kNoNode && violates(*config, config->migrating_to[i])) {
        return OpenSlot{slot, config->me, config->migrating_to[i], true};
      }
      if (config->importing_from[i] != kNoNode && violates(*config, config->importing_from[i])) {
        return OpenSlot{slot, config->me, config->importing_from[i], false};
      }
    }
  }
  return std::nullopt;
}

std::optional<OpenSlot> find_open_slot(const ActorRoles& roles, const sim::SystemView& view) {
  return find_open_slot_if(roles, view, [](const DurableState&, NodeId) { return true; });
}

std::optional<OpenSlot> find_open_slot_with_invalid_peer(const ActorRoles& roles,
                                                         const sim::SystemView& view) {
  return find_open_slot_if(roles, view, [](const DurableState& config, NodeId peer) {
    const auto known = config.nodes.find(peer);
    return known == config.nodes.end() || known->second.replica;
  });
}

// Returns a live node in cluster state FAIL, or kNoActor.
sim::ActorId find_node_in_fail_state(const ActorRoles& roles, const sim::SystemView& view) {
  const auto it = std::find_if(roles.nodes.begin(), roles.nodes.end(), [&](sim::ActorId id) {
    return is_live_member(roles, view, id) && !node_state(view, id).memory.state_ok;
  });
  return it == roles.nodes.end() ? sim::kNoActor : *it;
}

// Follows MOVED and ASK from `id`. Without a cycle, a node gets the request at most twice: with and
// without ASKING.
bool redirects_forever(const ActorRoles& roles, const sim::SystemView& view, sim::ActorId id,
                       SlotClass slot) {
  bool is_asking = false;
  for (std::size_t hops = 0; hops <= 2 * roles.nodes.size(); ++hops) {
    if (!is_live(view, id)) return false;
    const node::DurableState& config = node_state(view, id).config;
    const bool is_owner = claims(config, slot);
    if (!is_owner && is_asking && config.importing_from[slot] != protocol::kNoNode) return false;
    const protocol::NodeId next = is_owner ? config.migrating_to[slot] : config.owner[slot];
    if (next == protocol::kNoNode) return false;
    is_asking = is_owner;
    id = roles.directory[next].actor;
  }
  return true;
}

}  // namespace

bool slot_has_owner(const ActorRoles& roles, const sim::SystemView& view) {
  return !find_unowned_slot(roles, view).has_value();
}

std::string explain_slot_has_owner(const ActorRoles& roles, const sim::SystemView& view) {
  const auto slot = find_unowned_slot(roles, view);
  return slot ? describe_unowned_slot(roles, view, *slot) : "";
}

std::string describe_unowned_slot(const ActorRoles& roles, const sim::SystemView& view,
                                  SlotClass slot) {
  if (!is_unowned(roles, view, slot)) return "";
  return format_slot_class(roles, slot) +
         (roles.slots.size(slot) == 1 ? " has no owner" : " have no owner");
}

std::string describe_disputed_slot(const ActorRoles& roles, const sim::SystemView& view,
                                   SlotClass slot) {
  const std::string text = describe_disagreement(roles, view, slot);
  return text.empty() ? text : format_slot_class(roles, slot) + ": " + text;
}

bool one_owner(const ActorRoles& roles, const sim::SystemView& view) {
  return find_tied_claims(roles, view).first == nullptr;
}

std::string explain_one_owner(const ActorRoles& roles, const sim::SystemView& view) {
  const auto [a, b] = find_tied_claims(roles, view);
  if (a == nullptr) return "";
  return fmt::format("{} is claimed by {} and {} with config epoch {}",
                     format_slot_class(roles, *find_contested_slot(roles, *a, *b)),
                     node_name(roles, a->me), node_name(roles, b->me), own_epoch(*a));
}

bool unique_epochs(const ActorRoles& roles, const sim::SystemView& view) {
  return find_epoch_collision(roles, view).first == nullptr;
}

std::string explain_unique_epochs(const ActorRoles& roles, const sim::SystemView& view) {
  const auto [a, b] = find_epoch_collision(roles, view);
  if (a == nullptr) return "";
  return fmt::format("{} and {} both have config epoch {}", node_name(roles, a->me),
                     node_name(roles, b->me), own_epoch(*a));
}

bool views_agree(const ActorRoles& roles, const sim::SystemView& view) {
  return !find_slot(roles, [&](SlotClass slot) {
            return !describe_disagreement(roles, view, slot).empty();
          }).has_value();
}

std::string explain_views_agree(const ActorRoles& roles, const sim::SystemView& view) {
  const auto slot = find_slot(
      roles, [&](SlotClass each) { return !describe_disagreement(roles, view, each).empty(); });
  return slot ? describe_disputed_slot(roles, view, *slot) : "";
}

std::string describe_redirection_loop(const ActorRoles& roles, const sim::SystemView& view) {
  const auto slot = find_slot(roles, [&](SlotClass each) {
    return std::ranges::any_of(
        roles.nodes, [&](sim::ActorId id) { return redirects_forever(roles, view, id, each); });
  });
  return slot ? "clients of " + format_slot_class(roles, *slot) + " are redirected in a loop" : "";
}

bool no_open_slots(const ActorRoles& roles, const sim::SystemView& view) {
  return !find_open_slot(roles, view).has_value();
}

std::string explain_no_open_slots(const ActorRoles& roles, const sim::SystemView& view) {
  const auto open = find_open_slot(roles, view);
  return open ? describe_open_slot(roles, *open, "is still open") : "";
}

bool migration_peers_are_masters(const ActorRoles& roles, const sim::SystemView& view) {
  return !find_open_slot_with_invalid_peer(roles, view).has_value();
}

std::string explain_migration_peers_are_masters(const ActorRoles& roles,
                                                const sim::SystemView& view) {
  const auto open = find_open_slot_with_invalid_peer(roles, view);
  if (!open) return "";
  return fmt::format("{}, which is not a master", describe_open_slot(roles, *open, "is open"));
}

bool state_ok(const ActorRoles& roles, const sim::SystemView& view) {
  return find_node_in_fail_state(roles, view) == sim::kNoActor;
}

std::string explain_state_ok(const ActorRoles& roles, const sim::SystemView& view) {
  const sim::ActorId id = find_node_in_fail_state(roles, view);
  if (id == sim::kNoActor) return "";
  return fmt::format("{} is in cluster state fail", view.system().name(id));
}

}  // namespace slotlab::properties
