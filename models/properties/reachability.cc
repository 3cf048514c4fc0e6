// Predicates for reachability goals and operator termination.
#include "models/properties/reachability.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/properties/ownership.h"
#include "models/properties/view.h"

namespace slotlab::properties {

namespace {

template <class Matches>
bool any_operator(const ActorRoles& roles, const sim::SystemView& view, Matches matches) {
  return std::any_of(roles.operators.begin(), roles.operators.end(),
                     [&](sim::ActorId id) { return matches(get_operator(view, id)); });
}

template <class Matches>
bool any_node(const ActorRoles& roles, const sim::SystemView& view, Matches matches) {
  return std::any_of(roles.nodes.begin(), roles.nodes.end(),
                     [&](sim::ActorId id) { return matches(id, node_state(view, id)); });
}

}  // namespace

bool procedure_terminates(const ActorRoles& roles, const sim::SystemView& view) {
  return !any_operator(roles, view, [](const oper::Operator& op) { return op.is_running(); });
}

std::string explain_procedure_terminates(const ActorRoles& roles, const sim::SystemView& view) {
  for (sim::ActorId id : roles.operators) {
    const oper::Operator& op = get_operator(view, id);
    if (!op.is_running()) continue;
    return fmt::format("{} is still at step {}{}", view.system().name(id),
                       op.plan()[op.phase()].label.value,
                       op.config().fair ? "" : ", where it may idle ('fair: true' forbids it)");
  }
  return "";
}

bool procedure_done(const ActorRoles& roles, const sim::SystemView& view) {
  return !roles.operators.empty() &&
         !any_operator(roles, view, [](const oper::Operator& op) { return !op.is_done(); });
}

bool operator_aborted(const ActorRoles& roles, const sim::SystemView& view) {
  return any_operator(roles, view, [](const oper::Operator& op) { return op.is_aborted(); });
}

bool command_refused(const ActorRoles& roles, const sim::SystemView& view) {
  return any_operator(roles, view, [](const oper::Operator& op) { return op.is_refused(); });
}

bool crashed(const ActorRoles& roles, const sim::SystemView& view) {
  return std::any_of(roles.nodes.begin(), roles.nodes.end(),
                     [&](sim::ActorId id) { return !is_live(view, id); });
}

bool paused(const ActorRoles& roles, const sim::SystemView& view) {
  return std::any_of(roles.nodes.begin(), roles.nodes.end(),
                     [&](sim::ActorId id) { return status(view, id) == sim::Status::paused; });
}

bool partitioned(const ActorRoles&, const sim::SystemView& view) {
  const auto& links = view.environment().link_status;
  return std::any_of(links.begin(), links.end(),
                     [](sim::LinkStatus link) { return link != sim::LinkStatus::open; });
}

// A live node claims a slot that it did not own initially.
bool owner_changed(const ActorRoles& roles, const sim::SystemView& view) {
  return any_node(roles, view, [&](sim::ActorId id, const node::NodeState& state) {
    if (!is_live(view, id)) return false;
    for (std::size_t slot = 0; slot < roles.slots.count(); ++slot) {
      if (claims(state.config, static_cast<protocol::SlotClass>(slot)) &&
          roles.initial_owner[slot] != state.config.me) {
        return true;
      }
    }
    return false;
  });
}

bool unowned(const ActorRoles& roles, const sim::SystemView& view) {
  return !slot_has_owner(roles, view);
}

bool conflicting_claims(const ActorRoles& roles, const sim::SystemView& view) {
  const auto claim_same_slot = [&](const node::DurableState& a, const node::DurableState& b) {
    for (std::size_t slot = 0; slot < roles.slots.count(); ++slot) {
      const auto each = static_cast<protocol::SlotClass>(slot);
      if (claims(a, each) && claims(b, each)) return true;
    }
    return false;
  };
  return find_conflicting_masters(roles, view, claim_same_slot).first != nullptr;
}

bool epoch_collision(const ActorRoles& roles, const sim::SystemView& view) {
  return !unique_epochs(roles, view);
}

bool marked_failed(const ActorRoles& roles, const sim::SystemView& view) {
  return any_node(roles, view, [&](sim::ActorId id, const node::NodeState& state) {
    const auto& nodes = state.config.nodes;
    return is_live(view, id) && std::any_of(nodes.begin(), nodes.end(),
                                            [](const auto& known) { return known.second.fail; });
  });
}

// A live master claims the anchor slot of another node.
bool promoted(const ActorRoles& roles, const sim::SystemView& view) {
  for (const sim::ActorId id : roles.nodes) {
    if (!is_live(view, id)) continue;
    const node::DurableState& config = node_state(view, id).config;
    for (std::size_t c = 0; c < roles.anchor_owner.size(); ++c) {
      const bool is_foreign_anchor =
          roles.anchor_owner[c] != sim::kNoActor && roles.anchor_owner[c] != id;
      if (is_foreign_anchor && is_master(config) &&
          claims(config, static_cast<protocol::SlotClass>(c))) {
        return true;
      }
    }
  }
  return false;
}

bool promoted_and_unowned(const ActorRoles& roles, const sim::SystemView& view) {
  return promoted(roles, view) && unowned(roles, view);
}

// A live node that initially owned slots is now a replica.
bool demoted(const ActorRoles& roles, const sim::SystemView& view) {
  return any_node(roles, view, [&](sim::ActorId id, const node::NodeState& state) {
    const auto& initial_owner = roles.initial_owner;
    return is_live(view, id) && !is_master(state.config) &&
           std::find(initial_owner.begin(), initial_owner.end(), state.config.me) !=
               initial_owner.end();
  });
}

bool writes_paused(const ActorRoles& roles, const sim::SystemView& view) {
  return any_node(roles, view, [&](sim::ActorId id, const node::NodeState& state) {
    return is_live(view, id) && node::pauses_writes(state.jobs);
  });
}

std::string no_explanation(const ActorRoles&, const sim::SystemView&) { return ""; }

}  // namespace slotlab::properties
