#include "tools/check/counterexample/timeline.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <span>

#include "sim/base/ranges.h"
#include "sim/search/run_path.h"
#include "tools/check/target/target.h"

namespace slotlab {
namespace {

constexpr std::size_t kMaxLabelColumns = 60;  // Changes are printed below longer labels.

// Whether the event gives the actor of `fact` a new fact about `subject`.
bool gains_subject(const sim::World::Event& event, const sim::Fact& fact,
                   std::string_view subject) {
  return std::ranges::any_of(event.gained, [&](const sim::Fact& gained) {
    return gained.actor == fact.actor && gained.subject == subject;
  });
}

// Whether the fact is routine, or follows from a change of its actor's status, such as a crash.
bool is_implied_change(const sim::World::Event& event, const sim::Fact& fact) {
  return fact.routine || (fact.subject != sim::kStatus && gains_subject(event, fact, sim::kStatus));
}

// Returns "sender -> receiver", or "" without a receiver. `instance` tells several clients apart.
std::string format_endpoints(const sim::EventLabel& label) {
  if (label.to.empty()) return {};
  const std::string instance = label.instance.empty() ? "" : " " + label.instance;
  return label.from + instance + " -> " + label.to;
}

// Returns the end of the routine events that start at `first`, if there are enough to fold them
// into one line, and otherwise `first`. The events of a cycle are never folded.
std::size_t find_fold_end(const Timeline& timeline, std::size_t first) {
  constexpr std::size_t kMinFoldedEvents = 3;
  const std::size_t stem = timeline.cycle_start.value_or(timeline.events.size());
  std::size_t end = first;
  while (end < stem && !timeline.events[end].routine_activity.empty()) ++end;
  return end - first >= kMinFoldedEvents ? end : first;
}

std::string format_fold(const Timeline& timeline, std::size_t first, std::size_t end) {
  std::vector<std::string> activities;
  for (std::size_t i = first; i < end; ++i)
    append_if_absent(activities, timeline.events[i].routine_activity);
  return fmt::format("     (events {} to {}: {})\n", first + 1, end, fmt::join(activities, ", "));
}

// Returns one label per event, such as "  3  A -> B  PING", with the descriptions aligned.
std::vector<std::string> format_label_cells(const Timeline& timeline) {
  std::size_t endpoint_columns = 0;
  for (const TimelineEvent& event : timeline.events) {
    endpoint_columns = std::max(endpoint_columns, format_endpoints(event.label).size());
  }
  std::vector<std::string> cells;
  for (const TimelineEvent& event : timeline.events) {
    const sim::EventLabel& label = event.label;
    const std::string ends = format_endpoints(label);
    std::string text = label.text();
    if (!ends.empty()) text = fmt::format("{:<{}}  {}", ends, endpoint_columns, label.description);
    if (!label.step.empty()) text += fmt::format(" (step {})", label.step);
    cells.push_back(fmt::format("{:>3}  {}", cells.size() + 1, text));
  }
  return cells;
}

// Puts the event's changes and replies, or else its notes, to the right of a column of `width`.
std::string format_event_row(std::string label, std::size_t width, const TimelineEvent& event) {
  std::vector<std::string> lines = format_event_effects(event);
  if (lines.empty()) {
    for (const sim::Note& note : event.notes) lines.push_back("(" + sim::format_note(note) + ")");
  }
  if (lines.empty()) return label + "\n";
  const std::string new_line = "\n" + std::string(width, ' ');
  label += label.size() > width ? new_line : std::string(width - label.size(), ' ');
  return fmt::format("{}   {}\n", label, fmt::join(lines, new_line + "   "));
}

// Marks the events of a counterexample that a report may fold. Six heartbeats that change no role,
// key or owner then take one line: "(events 4 to 9: gossip)". A fact's `subject` is its stable
// key, not its text.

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

Timeline make_timeline(const sim::Space& space, const sim::Run& run) {
  Timeline timeline;
  std::vector<std::uint32_t> state = space.initial()[run.initial];
  std::vector<sim::Fact> before = space.local_view(state);
  for (const sim::Action action : run.actions) {
    TimelineEvent event;
    event.label = space.describe(state, action);
    state = successor(space, state, action);
    std::vector<sim::Fact> after = space.local_view(state);
    event.gained = sim::find_new_facts(before, after);
    event.lost = sim::find_new_facts(after, before);
    before = std::move(after);
    timeline.events.push_back(std::move(event));
  }
  if (run.cycle_start != SIZE_MAX) timeline.cycle_start = run.cycle_start;
  return timeline;
}

Timeline make_timeline(const std::shared_ptr<const sim::System>& system, const sim::Run& run) {
  Timeline timeline;
  sim::World world(system);
  for (const sim::Action action : run.actions)
    timeline.events.push_back({world.take(action, sim::TraceLevel::local_views)});
  if (run.cycle_start != SIZE_MAX) timeline.cycle_start = run.cycle_start;
  return timeline;
}

std::vector<std::string> format_event_changes(const sim::World::Event& event) {
  std::vector<std::string> lines;
  for (const sim::Fact& fact : event.gained) {
    if (!is_implied_change(event, fact)) lines.push_back(sim::format_fact(fact));
  }
  for (sim::Fact fact : event.lost) {
    const bool replaced = gains_subject(event, fact, fact.subject);
    if (replaced || is_implied_change(event, fact)) continue;
    fact.text = "no longer true: " + fact.text;
    lines.push_back(sim::format_fact(fact));
  }
  return lines;
}

std::string format_timeline_reply(const sim::World::Event::Reply& reply) {
  return fmt::format("reply to {}: {}", reply.caller_name, reply.text);
}

std::vector<std::string> format_event_effects(const sim::World::Event& event) {
  std::vector<std::string> lines = format_event_changes(event);
  for (const sim::World::Event::Reply& reply : event.replies) {
    if (!reply.message->is_routine_reply()) lines.push_back(format_timeline_reply(reply));
  }
  return lines;
}

std::vector<std::string> format_event_labels(const Timeline& timeline) {
  return map_to_vector(timeline.events, [](const auto& event) { return event.label.text(); });
}

std::string format_timeline(const Timeline& timeline) {
  const std::vector<std::string> labels = format_label_cells(timeline);
  std::size_t label_columns = 0;
  for (const std::string& label : labels) {
    if (label.size() <= kMaxLabelColumns) label_columns = std::max(label_columns, label.size());
  }
  std::string text;
  for (std::size_t i = 0; i < timeline.events.size(); ++i) {
    if (timeline.cycle_start == i) {
      const auto changes_nothing = [](const auto& each) {
        return format_event_changes(each).empty();
      };
      if (std::ranges::all_of(std::span(timeline.events).subspan(i), changes_nothing))
        return text + "     this state then persists forever\n";
      text += "     cycle (repeats forever):\n";
    }
    if (const std::size_t end = find_fold_end(timeline, i); end > i) {
      text += format_fold(timeline, i, end);
      i = end - 1;
      continue;
    }
    text += format_event_row(labels[i], label_columns, timeline.events[i]);
  }
  return text;
}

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
