#include "sim/drive/replay.h"

#include "sim/system/fault_kinds.h"

namespace slotlab::sim {
namespace {

EventKind find_event_kind(Action action) {
  if (action.kind() == ActionKind::deliver) return EventKind::deliver;
  if (action.kind() == ActionKind::step) return EventKind::step;
  if (action.kind() == ActionKind::drop_reply) return EventKind::drop_reply;
  return to_event_kind(action.fault_kind(), action.kind() == ActionKind::recovery);
}

// Compares the kind and the actors only. This avoids computing most identities, which would
// dominate the replay time on large systems.
bool may_match(const System& system, Action action, const EventId& id) {
  if (find_event_kind(action) != id.kind) return false;
  if (id.kind == EventKind::deliver) {
    const LinkSpec& link = system.spec().links[action.a()];
    return system.name(link.from) == id.actor && system.name(link.to) == id.peer;
  }
  return id.kind != EventKind::step || system.spec().names[action.a()] == id.actor;
}

bool has_details(const FaultRule& rule, const Fault& fault) {
  if (fault.one_way && rule.symmetric) return false;
  if (fault.recovery) return true;
  return !(fault.is_permanent && rule.recovers) &&
         (!fault.power_loss || rule.crash == CrashKind::power_loss);
}

}  // namespace

std::optional<Action> find_action(const World& world, const EventId& id) {
  for (const Action action : world.enabled_actions()) {
    if (may_match(world.system(), action, id) && world.identify(action) == id) {
      return action;
    }
  }
  return std::nullopt;
}

std::optional<Action> find_action(const World& world, const Fault& fault) {
  if (!is_modelled(fault.kind)) return std::nullopt;
  const FaultHandler& handler = find_fault_handler(fault.kind);
  for (const Action action : world.enabled_actions()) {
    if (find_event_kind(action) != to_event_kind(fault.kind, fault.recovery)) continue;
    if (action.kind() != ActionKind::drop_reply &&
        !has_details(world.system().spec().faults[action.rule()], fault))
      continue;
    const EventId id = world.identify(action);
    if (id.actor == fault.actor && (!handler.targets_links || id.peer == fault.peer)) return action;
    const bool symmetric =
        handler.targets_links && world.system().spec().faults[action.rule()].symmetric;
    if (symmetric && id.actor == fault.peer && id.peer == fault.actor) return action;
  }
  return std::nullopt;
}

std::optional<EventId> replay(World& world, const std::vector<TraceEvent>& events) {
  for (const TraceEvent& event : events) {
    const std::optional<Action> action = find_action(world, event.id);
    if (!action) return event.id;
    world.take(*action, TraceLevel::none);
  }
  return std::nullopt;
}

}  // namespace slotlab::sim
