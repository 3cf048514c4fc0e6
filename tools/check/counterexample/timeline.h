// A run annotated for display: each event has a label and the changes it made to the actors' local
// views. A timeline is built from a searched state space, or by executing the run again.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/explorer.h"
#include "sim/system/world.h"

namespace slotlab {

struct TimelineEvent : sim::World::Event {
  // Set for a routine event that a summary may fold: "gossip", "failure detection", "election".
  std::string routine_activity = {};
};

struct Timeline {
  std::vector<TimelineEvent> events;
  std::optional<std::size_t> cycle_start;  // The events from this index on repeat forever.
};

// Builds a timeline without notes and replies.
// REQUIRES: `run` is a path in `space`.
Timeline make_timeline(const sim::Space& space, const sim::Run& run);
// Builds a timeline with notes and replies by executing `run`.
// REQUIRES: each action of `run` is enabled when it is reached.
Timeline make_timeline(const std::shared_ptr<const sim::System>& system, const sim::Run& run);

// Formats numbered events. Changes appear to the right of a label, or below it if it is long.
// Consecutive events with a `routine_activity` share one line.
std::string format_timeline(const Timeline& timeline);
// Returns one line per fact that was added, or removed without replacement ("B: no longer ...").
// Omits routine operator progress and the view changes implied by a crash.
std::vector<std::string> format_event_changes(const sim::World::Event& event);
// Returns those lines, and one per reply, except +OK and multi-line replies as to CLUSTER NODES.
std::vector<std::string> format_event_effects(const sim::World::Event& event);
// For example "reply to operator: []".
std::string format_timeline_reply(const sim::World::Event::Reply& reply);
std::vector<std::string> format_event_labels(const Timeline& timeline);

struct CheckTarget;
// Sets TimelineEvent::routine_activity for gossip, failure detection and elections, unless the
// event changes a role, a key, a node's own epoch or the owner of a migrating slot. The event at
// `kept_event` (1-based) is never routine. Also removes all mention of anchor slots, which
// exist only so that each master has a slot.
void mark_routine_events(const CheckTarget& target, std::size_t kept_event, Timeline& timeline);

}  // namespace slotlab
