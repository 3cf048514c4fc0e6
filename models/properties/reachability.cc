// The termination of operators, and reachability goals. With `sometimes`, a goal shows that a
// search reached the states that a scenario is meant to exercise. It can also be the premise of
// leads-to.
#include <algorithm>
#include <set>

#include "models/properties/predicates.h"
#include "models/properties/view.h"
#include "models/properties/violation_kinds.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::properties {

namespace {

template <class Matches>
bool any_operator(const ActorRoles& roles, const sim::SystemView& view, Matches matches) {
  return std::ranges::any_of(roles.operators,
                             [&](sim::ActorId id) { return matches(get_operator(view, id)); });
}

bool procedure_terminates(const ActorRoles& roles, const sim::SystemView& view) {
  return !any_operator(roles, view, [](const oper::Operator& op) { return op.is_running(); });
}

std::optional<Violation> find_running_operator(const ActorRoles& roles,
                                               const sim::SystemView& view) {
  for (sim::ActorId id : roles.operators) {
    const oper::Operator& op = get_operator(view, id);
    if (!op.is_running()) continue;
    return Violation{
        .kind = op.config().fair ? Violation::Kind::general : Violation::Kind::idle_operator,
        .values = {view.system().name(id), op.plan()[op.phase()].label.value}};
  }
  return std::nullopt;
}

bool command_refused(const ActorRoles& roles, const sim::SystemView& view) {
  return any_operator(roles, view, [](const oper::Operator& op) { return op.is_refused(); });
}

bool crashed(const ActorRoles& roles, const sim::SystemView& view) {
  return std::ranges::any_of(roles.nodes, [&](sim::ActorId id) { return !is_live(view, id); });
}

bool paused(const ActorRoles& roles, const sim::SystemView& view) {
  return std::ranges::any_of(
      roles.nodes, [&](sim::ActorId id) { return status(view, id) == sim::Status::paused; });
}

bool partitioned(const ActorRoles&, const sim::SystemView& view) {
  const auto& links = view.environment().link_status;
  return std::ranges::any_of(links,
                             [](sim::LinkStatus link) { return link != sim::LinkStatus::open; });
}

// A live node claims a slot that it did not own initially.
bool owner_changed(const ActorRoles& roles, const sim::SystemView& view) {
  return any_live_node(roles, view, [&](sim::ActorId, const node::NodeState& state) {
    const auto is_gained = [&](protocol::SlotClass slot) {
      return claims(state.config, slot) && roles.initial_owner[slot] != state.config.me;
    };
    return find_slot(roles, is_gained).has_value();
  });
}

// Finds a slot of a requested move that only one of its sources claims.
std::optional<Violation> find_unmoved_slot(const ActorRoles& roles, const sim::SystemView& view) {
  for (const RequestedMove& move : roles.moves) {
    const auto slot = roles.slots.find_class(move.slots.first);
    if (!slot) continue;
    std::vector<std::string> owners;
    for (const sim::ActorId id : roles.nodes) {
      if (is_live(view, id) && claims(node_state(view, id).config, *slot))
        owners.push_back(view.system().name(id));
    }
    const auto is_source = [&](const auto& name) { return contains(move.sources, name); };
    if (owners.empty() || !std::ranges::all_of(owners, is_source)) continue;
    // A source that gives up its last slot joins the destination's shard, and can be promoted
    // there.
    const bool has_replaced_destination = std::ranges::any_of(roles.nodes, [&](sim::ActorId id) {
      const node::NodeState& state = node_state(view, id);
      const auto me = state.config.nodes.find(state.config.me);
      return me != state.config.nodes.end() && !is_source(view.system().name(id)) &&
             me->second.master == roles.directory.by_name(owners.front());
    });
    if (!has_replaced_destination) return at_slot(roles, *slot, {.nodes = owners});
  }
  return std::nullopt;
}

bool unowned(const ActorRoles& roles, const sim::SystemView& view) {
  return !slot_has_owner(roles, view);
}

bool conflicting_claims(const ActorRoles& roles, const sim::SystemView& view) {
  const auto claim_same_slot = [](const node::DurableState& a, const node::DurableState& b) {
    return a.owner.slots_of(a.me).overlaps(b.owner.slots_of(b.me));
  };
  return find_conflicting_masters(roles, view, claim_same_slot).first != nullptr;
}

bool epoch_collision(const ActorRoles& roles, const sim::SystemView& view) {
  return !unique_epochs(roles, view);
}

bool marked_failed(const ActorRoles& roles, const sim::SystemView& view) {
  return any_live_node(roles, view, [&](sim::ActorId, const node::NodeState& state) {
    const auto& nodes = state.config.nodes;
    return std::ranges::any_of(nodes, [](const auto& known) { return known.second.fail; });
  });
}

// A live master claims the anchor slot of another node.
bool promoted(const ActorRoles& roles, const sim::SystemView& view) {
  return any_live_node(roles, view, [&](sim::ActorId id, const node::NodeState& state) {
    const auto is_taken_over = [&](protocol::SlotClass slot) {
      const sim::ActorId owner = roles.anchor_owner[slot];
      return owner != sim::kNoActor && owner != id && claims(state.config, slot);
    };
    return find_slot(roles, is_taken_over) && is_master(state.config);
  });
}

bool promoted_and_unowned(const ActorRoles& roles, const sim::SystemView& view) {
  return promoted(roles, view) && unowned(roles, view);
}

// A live node that initially owned slots is now a replica.
bool demoted(const ActorRoles& roles, const sim::SystemView& view) {
  return any_live_node(roles, view, [&](sim::ActorId, const node::NodeState& state) {
    return !is_master(state.config) && roles.initial_owner.has(state.config.me);
  });
}

bool writes_paused(const ActorRoles& roles, const sim::SystemView& view) {
  return any_live_node(roles, view, [&](sim::ActorId, const node::NodeState& state) {
    return node::pauses_writes(state.jobs);
  });
}

// A goal that reads only what encode_slots_and_keys() keeps, and that binaries can reach too.
PropertyInfo make_goal(const char* name, PredicateFn holds, Input input, const char* description) {
  return {.name = name,
          .description = description,
          .modality = sim::Modality::sometimes,
          .backends = kModel | kServerFuzz,
          .input = input,
          .projection = encode_slots_and_keys,
          .holds = holds};
}

// Omits the slots that the operator only inspects.
std::set<protocol::Slot> list_named_slots(const oper::Operator& op) {
  std::set<protocol::Slot> slots;
  for (const oper::PlanStep& step : op.plan()) {
    if (step.move) slots.insert(step.move->slot.value);
    if (!step.send || step.send->slots.empty()) continue;
    const std::string command = to_upper(step.send->args[0].text + " " + step.send->args[1].text);
    if (!command.starts_with("CLUSTER ") || command.ends_with("KEYSINSLOT")) continue;
    for (const protocol::SlotRange range : step.send->slots) slots.insert(range.first);
  }
  return slots;
}

// Whether `op` has waited for the end of the operator `id`, directly or through up to `hops`
// others.
bool awaits_end(const sim::SystemView& view, const oper::Operator& op, sim::ActorId id,
                std::size_t hops) {
  return std::ranges::any_of(op.config().binding.dependencies, [&](const auto& entry) {
    if (entry.second.actor == id) return entry.second.finished == 0;
    return hops > 0 && awaits_end(view, get_operator(view, entry.second.actor), id, hops - 1);
  });
}

// Whether another operator has waited for the end of this one, and finished on one of its slots.
// The same tool can run again. One that only repairs must have got to the last slot.
bool has_finished_recovery(const ActorRoles& roles, const sim::SystemView& view, sim::ActorId id) {
  if (get_operator(view, id).is_running()) return false;
  return any_operator(roles, view, [&](const oper::Operator& other) {
    if (!other.is_done() || !awaits_end(view, other, id, roles.operators.size())) return false;
    const std::optional<oper::Tool>&first = get_operator(view, id).config().tool,
          &second = other.config().tool;
    const auto tie_arguments = [](const oper::Tool& tool) {
      return std::tie(static_cast<const oper::ToolOptions&>(tool), tool.slot, tool.to, tool.sources,
                      tool.weights);
    };
    if (first && second && tie_arguments(*first) == tie_arguments(*second))
      return !other.plan().empty() || second->kind == oper::ToolKind::rebalance;
    std::set<protocol::Slot> slots = list_named_slots(get_operator(view, id));
    if (second && second->is_recovery() && !slots.empty()) slots = {*slots.rbegin()};
    return std::ranges::any_of(list_named_slots(other),
                               [&](protocol::Slot slot) { return slots.contains(slot); });
  });
}

}  // namespace

bool procedure_done(const ActorRoles& roles, const sim::SystemView& view) {
  return !roles.operators.empty() && std::ranges::all_of(roles.operators, [&](sim::ActorId id) {
    return get_operator(view, id).is_done() || has_finished_recovery(roles, view, id);
  });
}

bool operator_aborted(const ActorRoles& roles, const sim::SystemView& view) {
  return any_operator(roles, view, [](const oper::Operator& op) { return op.is_aborted(); });
}

std::vector<PropertyInfo> list_progress_properties() {
  return {
      {.name = kProcedureTerminates,
       .description = "Every operator's procedure has terminated: done, aborted or refused.",
       .modality = sim::Modality::eventually_always,
       .backends = kModel | kServerFuzz,
       .input = Input::actors,
       .projection = encode_slots_and_keys,
       .holds = procedure_terminates,
       .find = find_running_operator,
       .message = "{0} is still at step {1}"},
      make_goal(kProcedureDone, procedure_done, Input::actors,
                "Every operator, or its recovery, has finished every step."),
      make_goal(kOperatorAborted, operator_aborted, Input::actors,
                "An operator has aborted with steps remaining."),
      make_goal(kCommandRefused, command_refused, Input::actors,
                "An operator has ended with an error from a node."),
      make_goal("crashed", crashed, Input::actors, "A node is down."),
      make_goal("paused", paused, Input::actors, "A node is paused."),
      make_goal("partitioned", partitioned, Input::actors, "A network partition is active."),
      make_goal("owner-changed", owner_changed, Input::views,
                "A live node claims a slot that it did not own initially."),
      {.name = kSlotsMoved,
       .description = "Every slot that an operator's steps migrate has left each of its sources.",
       .modality = sim::Modality::sometimes,
       .backends = kModel | kServerFuzz,
       .projection = encode_slots_and_keys,
       .find = find_unmoved_slot,
       .message = "the migration has not happened: {node} still owns {slots}"},
      make_goal("unowned", unowned, Input::views,
                "Some slot is not claimed by any node that is live or can restart."),
      make_goal("conflicting-claims", conflicting_claims, Input::views,
                "Two live masters claim the same slot, with any config epochs."),
      make_goal("epoch-collision", epoch_collision, Input::views,
                "Two live masters have the same config epoch."),
      {.name = "marked-failed",
       .description = "A live node has marked another node FAIL.",
       .modality = sim::Modality::sometimes,
       .backends = kModel | kServerFuzz,
       .holds = marked_failed},
      make_goal("promoted", promoted, Input::views,
                "A node has replaced another master and serves its anchor slot (a slot that never "
                "migrates)."),
      make_goal("promoted-and-unowned", promoted_and_unowned, Input::views,
                "A node has replaced a master, and some slot has no owner."),
      make_goal("demoted", demoted, Input::views,
                "A node that initially owned slots is now a replica."),
      {.name = "writes-paused",
       .description = "A node has paused writes for an atomic slot migration.",
       .modality = sim::Modality::sometimes,
       .holds = writes_paused},
  };
}

}  // namespace slotlab::properties
