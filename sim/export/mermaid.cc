#include "sim/export/mermaid.h"

#include <fmt/format.h>

#include <optional>
#include <set>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/drive/replay.h"
#include "sim/system/world.h"

namespace slotlab::sim {

namespace {

// In Mermaid, a semicolon ends a statement and # starts an entity code.
std::string escape_mermaid(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (std::string_view(";#<>{}%").find(c) != std::string_view::npos) {
      out += fmt::format("#{};", static_cast<int>(c));
    } else {
      out += is_control(c) ? ' ' : c;
    }
  }
  return out;
}

// Participants are numbered like actors. One more, the environment, has the faults that do not
// have a single target.
struct EventParticipants {
  std::size_t actor = 0;
  std::optional<std::size_t> sender = {};  // of a message or call
};

std::size_t find_participant(const System& system, const std::string& name) {
  return find_index(system.spec().names, name).value_or(system.actor_count());
}

EventParticipants find_participants(const System& system, Action action, const EventLabel& label) {
  if (action.kind() == ActionKind::deliver) {
    const LinkSpec& link = system.spec().links[action.a()];
    return {.actor = index(link.to), .sender = index(link.from)};
  }
  if (action.kind() == ActionKind::fault || action.kind() == ActionKind::recovery) {
    const std::vector<ActorId> targets = system.find_affected_actors(action);
    return {.actor = targets.size() == 1 ? index(targets.front()) : system.actor_count()};
  }
  if (label.to.empty()) return {.actor = action.a()};
  return {.actor = find_participant(system, label.to), .sender = action.a()};
}

}  // namespace

std::string to_mermaid(const std::shared_ptr<const System>& system, const Trace& trace,
                       const std::string& title) {
  World world(system);
  std::set<std::size_t> used;
  std::string events;
  for (std::size_t i = 0; i < trace.events.size(); ++i) {
    const std::optional<Action> action = find_action(world, trace.events[i].id);
    SIM_ASSERT(action.has_value(), "trace event is not enabled: " + trace.events[i].text());
    const EventLabel label = world.describe(*action);
    const std::string description = escape_mermaid(
        fmt::format("{}. {}", i + 1, label.to.empty() ? label.text() : label.description));
    const auto [actor, sender] = find_participants(*system, *action, label);
    used.insert({actor, sender.value_or(actor)});
    if (sender) {
      const char* const arrow = action->kind() == ActionKind::deliver ? "-)" : "->>";
      events += fmt::format("  p{}{}p{}: {}\n", *sender, arrow, actor, description);
    } else {
      events += fmt::format("  Note over p{}: {}\n", actor, description);
    }
    const World::Event event = world.take(*action, TraceLevel::local_views);
    for (const Fact& fact : event.gained) {
      events += fmt::format("  Note right of p{}: {}\n", find_participant(*system, fact.actor),
                            escape_mermaid(fact.text));
    }
  }
  std::string text =
      fmt::format("---\ntitle: {:?}\n---\n%% slotlab show\nsequenceDiagram\n", title);
  for (const std::size_t i : used) {
    const std::string name = i < system->actor_count() ? system->spec().names[i] : "environment";
    text += fmt::format("  participant p{} as {}\n", i, escape_mermaid(name));
  }
  return text + events;
}

}  // namespace slotlab::sim
