// The property table, and the state accessors declared in view.h.
#include "models/properties/registry.h"

#include <algorithm>
#include <string>
#include <typeinfo>
#include <utility>

#include "models/properties/clients.h"
#include "models/properties/failover.h"
#include "models/properties/keys.h"
#include "models/properties/ownership.h"
#include "models/properties/projection.h"
#include "models/properties/reachability.h"
#include "models/properties/view.h"
#include "models/protocol/server_text.h"
#include "sim/base/assert.h"

namespace slotlab::properties {

namespace {

using sim::Modality;

std::vector<PropertyInfo> make_registry() {
  return {
      {"slot-has-owner", "Every slot is claimed by a node that is live or can restart.",
       Modality::always, slot_has_owner, explain_slot_has_owner},
      {"one-owner", "No two live masters claim the same slot with the same config epoch.",
       Modality::always, one_owner, explain_one_owner},
      {"unique-epochs", "No two live masters have the same config epoch.",
       Modality::eventually_always, unique_epochs, explain_unique_epochs},
      {"views-agree", "All live nodes agree on the owner of each slot, and that owner claims it.",
       Modality::eventually_always, views_agree, explain_views_agree},
      {"no-open-slots", "No slot is in migrating or importing state.", Modality::eventually_always,
       no_open_slots, explain_no_open_slots},
      {"no-orphaned-keys", "No live master stores a key in a slot that it does not own.",
       Modality::eventually_always, no_orphaned_keys, explain_no_orphaned_keys},
      {"no-key-loss", "Every initial key is stored on a node that is live or can restart.",
       Modality::always, no_key_loss, explain_no_key_loss, nullptr, Scope::data},
      {"state-ok", "Every live node's cluster state is ok.", Modality::eventually_always, state_ok,
       explain_state_ok},
      {"migration-peers-are-masters",
       "Each node's open slots refer only to peers that are masters in its view.",
       Modality::eventually_always, migration_peers_are_masters,
       explain_migration_peers_are_masters},
      {"failover-possible",
       "Every permanently down master has been replaced, has no live replica, or has a "
       "replica that can win an election.",
       Modality::eventually_always, failover_possible, explain_failover_possible},
      {"replicas-have-master",
       "Every live replica replicates a master that is live or can restart.",
       Modality::eventually_always, replicas_have_master, explain_replicas_have_master},
      {"no-lost-writes",
       "No acknowledged write is lost, no read returns an invalid value, and no deleted key "
       "reappears. Data stored only on permanently down nodes is exempt.",
       Modality::always, no_lost_writes, explain_no_lost_writes, describe_approximate_history,
       Scope::data},
      {"linearizable", "The client history of each key is linearizable.", Modality::always,
       linearizable, explain_linearizable, describe_approximate_history, Scope::data},
      {"bounded-redirects", "No client command exceeds the scenario's redirection limits.",
       Modality::always, bounded_redirects, explain_bounded_redirects, nullptr, Scope::history},
      {"clients-terminate", "Every client has finished its program.", Modality::eventually_always,
       clients_terminate, explain_clients_terminate},
      {"procedure-terminates",
       "Every operator's procedure has terminated: done, aborted or refused.",
       Modality::eventually_always, procedure_terminates, explain_procedure_terminates},
      {"procedure-done", "Every operator has finished every step.", Modality::sometimes,
       procedure_done, no_explanation},
      {"operator-aborted", "An operator has aborted with steps remaining.", Modality::sometimes,
       operator_aborted, no_explanation},
      {"command-refused", "An operator has ended with an error from a node.", Modality::sometimes,
       command_refused, no_explanation},
      {"client-error", "A client command has failed without a result.", Modality::sometimes,
       client_error, no_explanation},
      {"duplicate-key", "Two masters that are live or can restart store the same key.",
       Modality::sometimes, duplicate_key, no_explanation},
      {"crashed", "A node is down.", Modality::sometimes, crashed, no_explanation},
      {"paused", "A node is paused.", Modality::sometimes, paused, no_explanation},
      {"partitioned", "A network partition is active.", Modality::sometimes, partitioned,
       no_explanation},
      {"owner-changed", "A live node claims a slot that it did not own initially.",
       Modality::sometimes, owner_changed, no_explanation},
      {"unowned", "Some slot is not claimed by any node that is live or can restart.",
       Modality::sometimes, unowned, no_explanation},
      {"failover-impossible", "The negation of failover-possible.", Modality::sometimes,
       failover_impossible, no_explanation},
      {"conflicting-claims", "Two live masters claim the same slot, with any config epochs.",
       Modality::sometimes, conflicting_claims, no_explanation},
      {"epoch-collision", "Two live masters have the same config epoch.", Modality::sometimes,
       epoch_collision, no_explanation},
      {"marked-failed", "A live node has marked another node FAIL.", Modality::sometimes,
       marked_failed, no_explanation},
      {"promoted",
       "A node has replaced another master and serves its anchor slot (a slot that never "
       "migrates).",
       Modality::sometimes, promoted, no_explanation},
      {"promoted-and-unowned", "A node has replaced a master, and some slot has no owner.",
       Modality::sometimes, promoted_and_unowned, no_explanation},
      {"demoted", "A node that initially owned slots is now a replica.", Modality::sometimes,
       demoted, no_explanation},
      {"writes-paused", "A node has paused writes for an atomic slot migration.",
       Modality::sometimes, writes_paused, no_explanation},
  };
}

sim::Predicate bind_predicate(const PropertyInfo& entry, const ActorRolesPtr& roles) {
  return sim::ProjectedPredicate{
      [roles, holds = entry.holds](const sim::SystemView& view) { return holds(*roles, view); },
      choose_projection(entry.name)};
}

}  // namespace

const std::vector<PropertyInfo>& registry() {
  static const std::vector<PropertyInfo> kRegistry = make_registry();
  return kRegistry;
}

const PropertyInfo* find_property(std::string_view name) {
  const std::vector<PropertyInfo>& all = registry();
  const auto it =
      std::find_if(all.begin(), all.end(), [&](const PropertyInfo& e) { return e.name == name; });
  return it == all.end() ? nullptr : &*it;
}

sim::Property make_property(std::string_view name, sim::Modality modality, ActorRolesPtr roles) {
  const PropertyInfo* entry = find_property(name);
  SIM_ASSERT(entry != nullptr, std::string(name));
  SIM_ASSERT(modality != Modality::leads_to);
  sim::Property property;
  property.name = name;
  property.modality = modality;
  property.holds = bind_predicate(*entry, roles);
  property.explain = [roles, explain = entry->explain](const sim::SystemView& view) {
    return explain(*roles, view);
  };
  property.describe_approximation = entry->describe_approximation;
  return property;
}

sim::Property make_leads_to(std::string_view from, std::string_view to, ActorRolesPtr roles) {
  const PropertyInfo* then = find_property(to);
  SIM_ASSERT(then != nullptr, std::string(to));
  sim::Property property = make_property(from, Modality::always, roles);
  property.name = std::string(from) + " leads to " + std::string(to);
  property.modality = Modality::leads_to;
  if (then->describe_approximation != nullptr) {
    property.describe_approximation = then->describe_approximation;
  }
  property.then = bind_predicate(*then, roles);
  property.explain = [roles, explain = then->explain](const sim::SystemView& view) {
    return explain(*roles, view);
  };
  return property;
}

const node::NodeState& node_state(const sim::SystemView& view, sim::ActorId id) {
  const sim::Actor& actor = view.actor(id);
  SIM_ASSERT(typeid(actor) == typeid(node::Node));  // much faster than dynamic_cast
  return static_cast<const node::Node&>(actor).state();
}

const oper::Operator& get_operator(const sim::SystemView& view, sim::ActorId id) {
  const auto* op = dynamic_cast<const oper::Operator*>(&view.actor(id));
  SIM_ASSERT(op != nullptr);
  return *op;
}

bool is_in_other_cluster(const ActorRoles& roles, const sim::SystemView& view, sim::ActorId id) {
  const auto is_unjoined = [&](sim::ActorId node) {
    return std::ranges::count(roles.unjoined, node) > 0;
  };
  const auto knows = [&](sim::ActorId node, sim::ActorId peer) {
    const auto& table = node_state(view, node).config.nodes;
    const auto entry = table.find(node_state(view, peer).config.me);
    return entry != table.end() && !entry->second.handshake;
  };
  return is_unjoined(id) && std::ranges::none_of(roles.nodes, [&](sim::ActorId peer) {
           return !is_unjoined(peer) && (knows(id, peer) || knows(peer, id));
         });
}

const node::DurableState* effective_config(const sim::SystemView& view, sim::ActorId id) {
  switch (status(view, id)) {
    case sim::Status::up:
    case sim::Status::paused:
      return &node_state(view, id).config;
    case sim::Status::down:
      return &node_state(view, id).written;
    case sim::Status::permanently_down:
      break;
  }
  return nullptr;
}

std::string format_slot_class(const ActorRoles& roles, protocol::SlotClass slot) {
  // The number of an anchor slot is not the user's.
  if (slot < roles.anchor_owner.size() && roles.anchor_owner[slot] != sim::kNoActor) {
    const auto owner = std::ranges::find(roles.directory.identities, roles.anchor_owner[slot],
                                         &protocol::Identity::actor);
    return owner->name + "'s other slot";
  }
  const protocol::SlotRange range = roles.slots.range(slot);
  return (range.first == range.last ? "slot " : "slots ") + protocol::format_slot_range(range);
}

}  // namespace slotlab::properties
