// The property table, and the state accessors declared in view.h.
#include "models/properties/registry.h"

#include <algorithm>
#include <string>
#include <utility>

#include "models/properties/clients.h"
#include "models/properties/keys.h"
#include "models/properties/ownership.h"
#include "models/properties/reachability.h"
#include "models/properties/failover.h"
#include "models/properties/view.h"
#include "sim/base/assert.h"

namespace slotlab::properties {

namespace {

using sim::Modality;

std::vector<Entry> make_registry() {
  return {
      {"slot-has-owner",
       "Every slot is claimed by a node that is live or can restart.",
       Modality::always, owned, explain_owned, Sees::claims},
      {"one-owner",
       "No two live masters claim the same slot with the same config epoch.",
       Modality::always, one_owner, explain_one_owner, Sees::claims},
      {"unique-epochs", "No two live masters have the same config epoch.", Modality::eventually_always,
       unique_epochs, explain_unique_epochs, Sees::claims},
      {"views-agree", "All live nodes agree on the owner of each slot, and that owner claims it.",
       Modality::eventually_always, agreed, explain_agreed},
      {"no-open-slots", "No slot is in migrating or importing state.", Modality::eventually_always, closed,
       explain_closed},
      {"no-orphaned-keys", "No live master stores a key in a slot that it does not own.",
       Modality::eventually_always, no_stray_key, explain_no_stray_key},
      {"no-key-loss", "Every initial key is stored on a node that is live or can restart.",
       Modality::always, keys_kept, explain_keys_kept},
      {"state-ok", "Every live node's cluster state is ok.", Modality::eventually_always, state_ok,
       explain_state_ok},
      {"migration-peers-are-masters",
       "Each node's open slots refer only to peers that are masters in its view.",
       Modality::eventually_always, marks_name_masters, explain_marks_name_masters},
      {"failover-possible",
       "Every permanently down master has been replaced, has no live replica, or has a "
       "replica that can win an election.",
       Modality::eventually_always, replaceable, explain_replaceable},
      {"replicas-have-master",
       "Every live replica replicates a master that is live or can restart.",
       Modality::eventually_always, replicas_follow, explain_replicas_follow},
      {"no-lost-writes",
       "No acknowledged write is lost, no read returns an invalid value, and no deleted key "
       "reappears. Data stored only on permanently down nodes is exempt.",
       Modality::always, keys_safe, explain_keys_safe},
      {"linearizable", "The client history of each key is linearizable.",
       Modality::always, linearizable, explain_linearizable},
      {"bounded-redirects",
       "No client command exceeds the scenario's redirection limits.",
       Modality::always, bounded_redirects, explain_bounded_redirects},
      {"clients-terminate", "Every client has finished its program.",
       Modality::eventually_always, clients_end, explain_clients_end},
      {"procedure-terminates", "Every operator's procedure has terminated: done, aborted or refused.",
       Modality::eventually_always, procedure_ends, explain_procedure_ends, Sees::operators},
      {"procedure-done", "Every operator has finished every step.", Modality::sometimes,
       procedure_done, explain_nothing, Sees::done},
      {"operator-aborted", "An operator has aborted with steps remaining.", Modality::sometimes,
       operator_stopped, explain_nothing, Sees::stopped},
      {"command-refused", "An operator has ended with an error from a node.", Modality::sometimes,
       command_refused, explain_nothing, Sees::refused},
      {"client-error", "A client command has failed without a result.", Modality::sometimes,
       client_error, explain_nothing},
      {"duplicate-key", "Two masters that are live or can restart store the same key.",
       Modality::sometimes, two_copies, explain_nothing},
      {"crashed", "A node is down.", Modality::sometimes, crashed, explain_nothing, Sees::statuses},
      {"paused", "A node is paused.", Modality::sometimes, paused, explain_nothing, Sees::statuses},
      {"partitioned", "A network partition is active.", Modality::sometimes, link_cut, explain_nothing, Sees::cuts},
      {"owner-changed", "A live node claims a slot that it did not own initially.",
       Modality::sometimes, owner_changed, explain_nothing, Sees::claims},
      {"unowned", "Some slot is not claimed by any node that is live or can restart.", Modality::sometimes,
       unowned, explain_nothing, Sees::claims},
      {"failover-impossible", "The negation of failover-possible.", Modality::sometimes, irreplaceable,
       explain_nothing},
      {"conflicting-claims", "Two live masters claim the same slot, with any config epochs.", Modality::sometimes,
       two_claim, explain_nothing, Sees::claims},
      {"epoch-collision", "Two live masters have the same config epoch.", Modality::sometimes, collision,
       explain_nothing, Sees::claims},
      {"marked-failed", "A live node has marked another node FAIL.", Modality::sometimes, marked_failed,
       explain_nothing},
      {"promoted", "A node has replaced another master and serves its anchor slot.",
       Modality::sometimes, promoted, explain_nothing, Sees::claims},
      {"promoted-and-unowned", "A node has replaced a master, and some slot has no owner.",
       Modality::sometimes, promoted_and_unowned, explain_nothing, Sees::claims},
      {"demoted", "A node that initially owned slots is now a replica.", Modality::sometimes,
       demoted, explain_nothing, Sees::claims},
      {"writes-paused", "A node has paused writes for an atomic slot migration.",
       Modality::sometimes, writers_wait, explain_nothing},
  };
}

// Encodes the part of the actor's state that `observed` selects.
void look(Sees sees, const sim::Actor& actor, sim::Encoder& out) {
  const auto* node = dynamic_cast<const node::Node*>(&actor);
  const auto* op = dynamic_cast<const oper::Operator*>(&actor);
  switch (sees) {
    case Sees::anything:
      actor.encode(out);
      break;
    case Sees::claims:
      if (node == nullptr) break;
      for (const node::Durable* config : {&node->state().config, &node->state().written}) {
        if (!config->nodes.contains(config->me)) continue;  // no configuration is persisted
        for (std::size_t slot = 0; slot < config->owner.size(); ++slot) {
          sim::encode(out, claims(*config, static_cast<protocol::SlotClass>(slot)));
        }
        sim::encode(out, std::pair(is_master(*config), own_epoch(*config)));
      }
      break;
    case Sees::operators:
      if (op != nullptr) actor.encode(out);
      break;
    case Sees::done:
      if (op != nullptr) sim::encode(out, op->done());
      break;
    case Sees::stopped:
      if (op != nullptr) sim::encode(out, op->stopped());
      break;
    case Sees::refused:
      if (op != nullptr) sim::encode(out, op->refused());
      break;
    case Sees::statuses:
    case Sees::cuts:
      break;
  }
}

}  // namespace

const std::vector<Entry>& registry() {
  static const std::vector<Entry> kRegistry = make_registry();
  return kRegistry;
}

const Entry* find(std::string_view name) {
  const std::vector<Entry>& all = registry();
  const auto at =
      std::find_if(all.begin(), all.end(), [&](const Entry& e) { return e.name == name; });
  return at == all.end() ? nullptr : &*at;
}

sim::Property make(std::string_view name, sim::Modality modality, CastPtr cast) {
  const Entry* entry = find(name);
  SIM_ASSERT(entry != nullptr, std::string(name));
  SIM_ASSERT(modality != Modality::leads_to);
  sim::Property property;
  property.name = name;
  property.modality = modality;
  property.holds = [cast, holds = entry->holds](const sim::SystemView& view) {
    return holds(*cast, view);
  };
  property.explain = [cast, explain = entry->explain](const sim::SystemView& view) {
    return explain(*cast, view);
  };
  property.observes_cuts = entry->sees == Sees::cuts || entry->sees == Sees::anything;
  property.observe = [sees = entry->sees](sim::ActorId, const sim::Actor& actor,
                                          sim::Encoder& out) { look(sees, actor, out); };
  return property;
}

sim::Property make_leads_to(std::string_view from, std::string_view to, CastPtr cast) {
  const Entry* then = find(to);
  SIM_ASSERT(then != nullptr, std::string(to));
  sim::Property property = make(from, Modality::always, cast);
  property.name = std::string(from) + " leads to " + std::string(to);
  property.modality = Modality::leads_to;
  property.observe = nullptr;
  property.observes_cuts = true;
  property.then = [cast, holds = then->holds](const sim::SystemView& view) {
    return holds(*cast, view);
  };
  property.explain = [cast, explain = then->explain](const sim::SystemView& view) {
    return explain(*cast, view);
  };
  return property;
}

const node::NodeState& node_state(const sim::SystemView& view, sim::ActorId id) {
  const auto* node = dynamic_cast<const node::Node*>(&view.actor(id));
  SIM_ASSERT(node != nullptr);
  return node->state();
}

const oper::Operator& operator_of(const sim::SystemView& view, sim::ActorId id) {
  const auto* op = dynamic_cast<const oper::Operator*>(&view.actor(id));
  SIM_ASSERT(op != nullptr);
  return *op;
}

const node::Durable* lasting(const sim::SystemView& view, sim::ActorId id) {
  switch (status(view, id)) {
    case sim::Status::up:
    case sim::Status::paused:
      return &node_state(view, id).config;
    case sim::Status::down:
      return &node_state(view, id).written;
    case sim::Status::gone:
      break;
  }
  return nullptr;
}

std::string slot_text(const Cast& cast, protocol::SlotClass slot) {
  const protocol::SlotRange range = cast.slots.range(slot);
  return range.first == range.last
             ? "slot " + std::to_string(range.first)
             : "slots " + std::to_string(range.first) + "-" + std::to_string(range.last);
}

}  // namespace slotlab::properties
