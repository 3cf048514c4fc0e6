#include "sim/drive/replay.h"

#include <fmt/format.h>

#include "sim/system/fault_kinds.h"
#include "sim/trace/event_text.h"

namespace slotlab::sim {
namespace {

constexpr std::size_t kMaxListedEvents = 10;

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

ReplayError make_replay_error(const World& world, std::size_t step, const EventId& id) {
  ReplayError error;
  error.step = step;
  error.event = id;
  const std::vector<Action> enabled = world.enabled_actions();
  error.enabled_count = enabled.size();
  for (std::size_t i = 0; i < enabled.size() && i < kMaxListedEvents; ++i) {
    error.enabled.push_back(world.identify(enabled[i]));
  }
  return error;
}

}  // namespace

std::string ReplayError::text() const {
  std::string text = fmt::format("event {} is not enabled: {}\n", step + 1, format_event_id(event));
  if (enabled.empty()) return text + "no event is enabled in this state\n";
  text += fmt::format("enabled {}:\n", enabled_count == 1 ? "event" : "events");
  for (const EventId& id : enabled) text += fmt::format("  {}\n", format_event_id(id));
  if (enabled_count > enabled.size()) {
    text += fmt::format("  and {} more\n", enabled_count - enabled.size());
  }
  return text;
}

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
    const EventId id = world.identify(action);
    if (id.actor == fault.actor && (!handler.targets_links || id.peer == fault.peer)) return action;
    const bool symmetric =
        handler.targets_links && world.system().spec().faults[action.rule()].symmetric;
    if (symmetric && id.actor == fault.peer && id.peer == fault.actor) return action;
  }
  return std::nullopt;
}

ReplayResult replay(World& world, const std::vector<TraceEvent>& events,
                    const RecordOptions& record) {
  Recorder recorder(world, record, Clock::none);
  ReplayResult result;
  for (std::size_t step = 0; step < events.size(); ++step) {
    if (recorder.should_stop()) {
      result.run = recorder.finish(StopReason::condition_met);
      return result;
    }
    const std::optional<Action> action = find_action(world, events[step].id);
    if (!action) {
      result.error = make_replay_error(world, step, events[step].id);
      result.run = recorder.finish(StopReason::not_enabled);
      return result;
    }
    recorder.take(*action);
  }
  result.run = recorder.finish(recorder.should_stop() ? StopReason::condition_met
                                                      : StopReason::end_of_trace);
  return result;
}

}  // namespace slotlab::sim
