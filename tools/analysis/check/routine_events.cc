// Marks the events of a counterexample that a report may fold. Six heartbeats that change no role,
// key or owner then take one line: "(events 4 to 9: gossip)". A fact's `subject` is its stable
// key, not its text.
#include <algorithm>
#include <map>
#include <set>

#include "tools/analysis/check/target.h"
#include "tools/analysis/check/timeline.h"

namespace slotlab {
namespace {

// If a node changes its role, hides the implied changes of its election and replication state.
void hide_role_details(TimelineEvent& event) {
  if (!contains(event.gained, "role", &sim::Fact::subject)) return;
  for (std::vector<sim::Fact>* const facts : {&event.gained, &event.lost}) {
    for (sim::Fact& fact : *facts) {
      if (fact.subject == "election" || fact.subject == "replication") fact.routine = true;
    }
  }
}

// An anchor slot exists only so that its master has a slot, and is of no interest to the user.
void hide_anchor_slot(const std::string& slot, TimelineEvent& event) {
  const auto is_hidden = [&](const sim::Fact& fact) { return fact.subject == "owner of " + slot; };
  std::erase_if(event.gained, is_hidden);
  std::erase_if(event.lost, is_hidden);
}

// Returns the activity to which an internal step or a message of a node belongs. Returns "" for
// other events, including commands (steps with a peer). args[0] names the step or message.
std::string find_routine_activity(const sim::EventId& id) {
  static const std::map<std::string, std::set<std::string>> kActivities = {
      {"gossip", {"heartbeat", "heartbeat-reply", "ping", "HEARTBEAT", "PING", "PONG", "UPDATE"}},
      {"failure detection",
       {"suspect", "report-timeout", "fail-undo-timeout", "update-state", "rejoin", "FAIL"}},
      {"election",
       {"election-start", "election-continue", "election-due", "vote-cooldown", "AUTH_REQUEST",
        "AUTH_ACK"}},
      {"replication",
       {"ack", "full-sync", "sync-request", "sync-data", "load-snapshot", "detach",
        "replica-crashed"}}};
  const bool is_command = id.kind != sim::EventKind::deliver && !id.peer.empty();
  for (const auto& [activity, names] : kActivities) {
    if (!is_command && !id.args.empty() && names.contains(id.args.front())) return activity;
  }
  return {};
}

}  // namespace

void mark_routine_events(const CheckTarget& target, std::size_t kept_event, Timeline& timeline) {
  std::set<std::string> subjects = {"role"};  // A change of one of these is never routine.
  for (std::size_t i = 0; i < target.roles->slots.count(); ++i) {
    protocol::SlotSet slot;  // One slot, or a range that the model treats as one.
    slot.add(static_cast<protocol::SlotClass>(i));
    const std::string name = protocol::format_slots(target.roles->slots, slot);
    subjects.insert("keys of " + name);
    if (target.roles->anchor_owner[i] == sim::kNoActor) {
      subjects.insert("owner of " + name);
    } else {
      for (TimelineEvent& event : timeline.events) hide_anchor_slot(name, event);
    }
  }
  const auto is_significant = [&](const sim::Fact& fact) {  // authoritative: a node's own epoch
    return fact.authoritative || fact.significant || subjects.contains(fact.subject);
  };
  for (std::size_t i = 0; i < timeline.events.size(); ++i) {
    TimelineEvent& event = timeline.events[i];
    hide_role_details(event);
    if (i + 1 == kept_event || !event.replies.empty() ||
        std::ranges::any_of(event.gained, is_significant) ||
        std::ranges::any_of(event.lost, is_significant)) {
      continue;
    }
    event.routine_activity = find_routine_activity(event.label.id);
  }
}

}  // namespace slotlab
