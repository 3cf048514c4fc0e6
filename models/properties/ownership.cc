// Properties of the nodes' views: slot ownership, config epochs and open slots.
#include <algorithm>
#include <optional>

#include "models/node/handover_hooks.h"
#include "models/properties/predicates.h"
#include "models/properties/view.h"
#include "models/properties/violation_kinds.h"
#include "sim/base/ranges.h"

namespace slotlab::properties {

namespace {

using node::DurableState;
using protocol::kNoNode;
using protocol::NodeId;
using protocol::SlotClass;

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
  return std::ranges::none_of(roles.nodes, [&](sim::ActorId id) {
    const DurableState* config = effective_config(view, id);
    return config != nullptr && claims(*config, slot) && is_member(roles, view, id);
  });
}

// Returns the first violation that `check` finds in a slot class.
template <auto check>
std::optional<Violation> check_each_slot(const ActorRoles& roles, const sim::SystemView& view) {
  for (std::size_t slot = 0; slot < roles.slots.count(); ++slot) {
    if (auto violation = check(roles, view, static_cast<SlotClass>(slot))) return violation;
  }
  return std::nullopt;
}

std::optional<SlotClass> find_contested_slot(const ActorRoles& roles, const DurableState& a,
                                             const DurableState& b) {
  return find_slot(roles, [&](SlotClass slot) { return claims(a, slot) && claims(b, slot); });
}

std::optional<Violation> find_tied_claims(const ActorRoles& roles, const sim::SystemView& view) {
  const auto [a, b] =
      find_conflicting_masters(roles, view, [&](const DurableState& x, const DurableState& y) {
        return own_epoch(x) == own_epoch(y) && find_contested_slot(roles, x, y).has_value();
      });
  if (a == nullptr) return std::nullopt;
  return at_slot(
      roles, *find_contested_slot(roles, *a, *b),
      {.nodes = {node_name(roles, a->me), node_name(roles, b->me)}, .epoch = own_epoch(*a)});
}

bool have_equal_epochs(const DurableState& a, const DurableState& b) {
  return own_epoch(a) == own_epoch(b);
}

std::optional<Violation> find_epoch_collision(const ActorRoles& roles,
                                              const sim::SystemView& view) {
  const auto [a, b] = find_conflicting_masters(roles, view, have_equal_epochs);
  if (a == nullptr) return std::nullopt;
  return Violation{.nodes = {node_name(roles, a->me), node_name(roles, b->me)},
                   .epoch = own_epoch(*a)};
}

struct OpenSlot {
  SlotClass slot = 0;
  NodeId node_id = kNoNode;
  NodeId peer = kNoNode;
  bool migrating = false;
};

Violation make_open_slot_violation(const ActorRoles& roles, const OpenSlot& open,
                                   Violation::Kind kind) {
  return at_slot(
      roles, open.slot,
      {.kind = kind, .nodes = {node_name(roles, open.node_id), node_name(roles, open.peer)}});
}

// Returns the first open slot for which `violates(config, peer)` is true. `config` belongs to the
// node on which the slot is open, and `peer` is the other end of the migration.
template <class Violates>
std::optional<OpenSlot> find_open_slot_if(const ActorRoles& roles, const sim::SystemView& view,
                                          Violates violates) {
  for (sim::ActorId id : roles.nodes) {
    const DurableState* config = effective_config(view, id);
    if (config == nullptr || !is_member(roles, view, id)) continue;
    for (SlotClass slot = 0; slot < roles.slots.count(); ++slot) {
      const NodeId to = config->migrating_to[slot], from = config->importing_from[slot];
      if (to != kNoNode && violates(*config, to)) return OpenSlot{slot, config->me, to, true};
      if (from != kNoNode && violates(*config, from))
        return OpenSlot{slot, config->me, from, false};
    }
  }
  return std::nullopt;
}

bool is_any_peer(const DurableState&, NodeId) { return true; }

bool no_open_slots(const ActorRoles& roles, const sim::SystemView& view) {
  return !find_open_slot_if(roles, view, is_any_peer);
}

std::optional<Violation> find_open_slot(const ActorRoles& roles, const sim::SystemView& view) {
  using enum Violation::Kind;
  const auto open = find_open_slot_if(roles, view, is_any_peer);
  if (!open) return std::nullopt;
  return make_open_slot_violation(roles, *open, open->migrating ? migrating_slot : importing_slot);
}

std::optional<Violation> find_invalid_peer(const ActorRoles& roles, const sim::SystemView& view) {
  using enum Violation::Kind;
  const auto open = find_open_slot_if(roles, view, [](const DurableState& config, NodeId peer) {
    const auto* record = find_or_null(config.nodes, peer);
    return record == nullptr || record->replica;
  });
  if (!open) return std::nullopt;
  return make_open_slot_violation(roles, *open,
                                  open->migrating ? migrating_to_replica : importing_from_replica);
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

// Whether the owner of a slot that it migrates answers a missing key with ASK, and not TRYAGAIN.
bool sends_ask(const node::Node& owner, SlotClass slot) {
  return !owner.state().config.handover ||
         node::handover::can_redirect(owner.state(), owner.settings(), slot);
}

bool accepts_asking(const sim::SystemView& view, sim::ActorId id, SlotClass slot) {
  const node::NodeState& state = node_state(view, id);
  const DurableState& config = state.config;
  return is_live(view, id) && is_master(config) && state.memory.state_ok &&
         config.owner[slot] != kNoNode &&
         (claims(config, slot) ? config.migrating_to[slot] == kNoNode
                               : config.importing_from[slot] != kNoNode);
}

// The projection of slots-served.
void encode_service(const sim::Actor& actor, sim::Encoder& out) {
  const auto* const server = dynamic_cast<const node::Node*>(&actor);
  if (server == nullptr) return;
  encode_slots_and_keys(actor, out);
  const node::VolatileState& memory = server->state().memory;
  sim::encode(out, std::tie(memory.state_ok, memory.is_out_of_memory));
  for (SlotClass slot = 0; slot < server->settings().slots.count(); ++slot) {
    if (server->state().config.migrating_to[slot] != kNoNode)
      sim::encode(out, sends_ask(*server, slot));
  }
}

}  // namespace

bool slot_has_owner(const ActorRoles& roles, const sim::SystemView& view) {
  return !find_slot(roles, [&](SlotClass slot) { return is_unowned(roles, view, slot); });
}

bool unique_epochs(const ActorRoles& roles, const sim::SystemView& view) {
  return find_conflicting_masters(roles, view, have_equal_epochs).first == nullptr;
}

std::optional<Violation> check_owner(const ActorRoles& roles, const sim::SystemView& view,
                                     SlotClass slot) {
  if (!is_unowned(roles, view, slot)) return std::nullopt;
  return at_slot(roles, slot, {.property = kSlotHasOwner});
}

std::optional<Violation> check_agreement(const ActorRoles& roles, const sim::SystemView& view,
                                         SlotClass slot) {
  using enum Violation::Kind;
  if (is_exempt(roles, view, slot)) return std::nullopt;
  const auto blame = [&](Violation::Kind kind, NodeId id) {
    return at_slot(roles, slot,
                   {.property = kViewsAgree, .kind = kind, .nodes = {node_name(roles, id)}});
  };
  const DurableState* first = nullptr;  // the other views are compared with this one
  for (sim::ActorId id : roles.nodes) {
    if (!is_live_member(roles, view, id)) continue;
    const DurableState& config = node_state(view, id).config;
    if (config.owner[slot] == kNoNode) return blame(unassigned_slot, config.me);
    if (first == nullptr) first = &config;
    if (config.owner[slot] == first->owner[slot]) continue;
    Violation violation = blame(general, first->me);
    violation.nodes.push_back(node_name(roles, config.me));
    violation.values = {node_name(roles, first->owner[slot]), node_name(roles, config.owner[slot])};
    return violation;
  }
  if (first == nullptr) return std::nullopt;  // no live nodes
  const NodeId owner = first->owner[slot];
  const DurableState* owner_config = effective_config(view, roles.directory[owner].actor);
  if (owner_config == nullptr) return blame(gone_owner, owner);
  if (owner_config->me == owner && claims(*owner_config, slot)) return std::nullopt;
  return blame(disclaimed_slot, owner);
}

std::optional<Violation> check_service(const ActorRoles& roles, const sim::SystemView& view,
                                       SlotClass slot) {
  using enum Violation::Kind;
  std::optional<Violation> found;
  for (const sim::ActorId id : roles.nodes) {
    const auto& owner = static_cast<const node::Node&>(view.actor(id));
    const DurableState& config = owner.state().config;
    if (!claims(config, slot) || !is_live_member(roles, view, id)) continue;
    const std::string& name = node_name(roles, config.me);
    const NodeId to = config.migrating_to[slot];
    if (!owner.state().memory.state_ok) {
      if (!found) found = {.property = kSlotsServed, .kind = refusing_owner, .nodes = {name}};
    } else if (to == kNoNode || to == config.me ||
               (sends_ask(owner, slot) && accepts_asking(view, roles.directory[to].actor, slot))) {
      const auto is_full = [&](NodeId node) {
        return node != kNoNode &&
               node_state(view, roles.directory[node].actor).memory.is_out_of_memory;
      };
      if (!is_full(config.me) && !is_full(to)) return std::nullopt;
      found = {.property = kSlotsServed,
               .kind = full_node,
               .nodes = {is_full(config.me) ? name : node_name(roles, to)}};
    } else {
      found = {
          .property = kSlotsServed, .kind = unwritable_slot, .nodes = {name, node_name(roles, to)}};
    }
  }
  return found ? at_slot(roles, slot, *found) : found;
}

std::optional<Violation> find_redirection_loop(const ActorRoles& roles,
                                               const sim::SystemView& view) {
  const auto slot = find_slot(roles, [&](SlotClass each) {
    return std::ranges::any_of(
        roles.nodes, [&](sim::ActorId id) { return redirects_forever(roles, view, id, each); });
  });
  if (!slot) return std::nullopt;
  return at_slot(roles, *slot,
                 {.property = kBoundedRedirects, .kind = Violation::Kind::redirection_loop});
}

std::vector<PropertyInfo> list_ownership_properties() {
  return {
      {.name = kSlotHasOwner,
       .description = "Every slot is claimed by a node that is live or can restart.",
       .backends = kEverywhere,
       .defaults = kToolTest,
       .projection = encode_slots_and_keys,
       .holds = slot_has_owner,
       .find = check_each_slot<check_owner>,
       .message = "{slots} {has} no owner"},
      {.name = kOneOwner,
       .description = "No two live masters claim the same slot with the same config epoch.",
       .backends = kEverywhere,
       .defaults = kToolTest,
       .projection = encode_slots_and_keys,
       .find = find_tied_claims,
       .message = "{slots} is claimed by {node} and {peer} with config epoch {epoch}"},
      {.name = kUniqueEpochs,
       .description = "No two live masters have the same config epoch.",
       .modality = sim::Modality::eventually_always,
       .backends = kEverywhere,
       .projection = encode_slots_and_keys,
       .holds = unique_epochs,
       .find = find_epoch_collision,
       .message = "{node} and {peer} both have config epoch {epoch}"},
      {.name = kViewsAgree,
       .description = "All live nodes agree on the owner of each slot, and that owner claims it.",
       .modality = sim::Modality::eventually_always,
       .backends = kEverywhere,
       .defaults = kToolTest,
       .projection = encode_slots_and_keys,
       .find = check_each_slot<check_agreement>,
       .message = "{slots}: {node} sees {0} as the owner, {peer} sees {1}"},
      {.name = kSlotsServed,
       .description =
           "The owner of each slot accepts writes, or redirects them to a node that does.",
       .modality = sim::Modality::eventually_always,
       .backends = kEverywhere,
       .defaults = kToolTest,
       .input = Input::values,
       .projection = encode_service,
       .find = check_each_slot<check_service>,
       .message = "in the end, {key} can be read but not written"},
      {.name = kNoOpenSlots,
       .description = "No slot is in migrating or importing state.",
       .modality = sim::Modality::eventually_always,
       .backends = kEverywhere,
       .defaults = kToolTest,
       .projection = encode_slots_and_keys,
       .holds = no_open_slots,
       .find = find_open_slot},
      {.name = kMigrationPeersAreMasters,
       .description = "Each node's open slots refer only to peers that are masters in its view.",
       .modality = sim::Modality::eventually_always,
       .backends = kEverywhere,
       .projection = encode_slots_and_keys,
       .find = find_invalid_peer},
  };
}

}  // namespace slotlab::properties
