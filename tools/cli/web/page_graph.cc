#include "tools/cli/web/page_graph.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/node/node.h"
#include "sim/base/input_error.h"
#include "sim/trace/event_text.h"
#include "tools/analysis/check/event_clause.h"
#include "tools/analysis/show/extra_faults.h"

namespace slotlab::cli {
namespace {

bool is_node(const sim::Actor& actor) { return dynamic_cast<const node::Node*>(&actor) != nullptr; }

// Examples: "CLUSTER SETSLOT 7 NODE B", "client 1: GET k", "B's heartbeat reaches A".
std::string format_caption(const sim::EventLabel& label, sim::ActionKind kind) {
  if (kind == sim::ActionKind::deliver) {
    std::string message_type = label.id.args.front();
    if (message_type == "HEARTBEAT") message_type = "heartbeat";
    return fmt::format("{}'s {} reaches {}", label.from, message_type, label.to);
  }
  if (label.to.empty()) return format_event_clause(label, kind);
  return label.instance.empty() ? label.description : label.instance + ": " + label.description;
}

// Returns "step 4" for a numbered step, or the name of a named one.
std::string format_step_caption(const sim::EventLabel& label) {
  const bool is_numbered = label.step.find_first_of("0123456789") == 0;
  return is_numbered ? "step " + label.step : label.step;
}

// Describes a migration command in plain words. Returns an empty string for other commands.
std::string format_command_hint(const std::vector<std::string>& args) {
  if (args.size() < 4 || args[0] != "CLUSTER") return "";
  if (args[1] == "GETKEYSINSLOT") return "list the remaining keys in slot " + args[2];
  if (args.size() < 5 || args[1] != "SETSLOT") return "";
  if (args[3] == "IMPORTING") return fmt::format("import slot {} from {}", args[2], args[4]);
  if (args[3] == "MIGRATING") return fmt::format("migrate slot {} to {}", args[2], args[4]);
  if (args[3] == "NODE") return fmt::format("assign slot {} to {}", args[2], args[4]);
  return "";
}

bool is_similar_delivery(const sim::EventId& a, const sim::EventId& b) {
  return a.kind == sim::EventKind::deliver && b.kind == a.kind && a.actor == b.actor &&
         a.peer == b.peer && !a.args.empty() && !b.args.empty() && a.args.front() == b.args.front();
}

// Lists the pairs of actors that are partitioned in at least one direction.
Json list_partitions(const sim::World& world) {
  const std::size_t count = world.system().actor_count();
  const auto is_open = [&](std::size_t from, std::size_t to) {
    return world.environment().link_status[from * count + to] == sim::LinkStatus::open;
  };
  Json pairs = Json::array();
  for (std::size_t a = 0; a < count; ++a) {
    for (std::size_t b = a + 1; b < count; ++b) {
      if (!is_open(a, b) || !is_open(b, a)) pairs.push_back({a, b});
    }
  }
  return pairs;
}

const char* page_event_kind(const sim::System& system, sim::Action action) {
  switch (action.kind()) {
    case sim::ActionKind::deliver:
      return "message";
    case sim::ActionKind::step:
    case sim::ActionKind::drop_reply:
      return is_node(*system.spec().actors[action.a()]) ? "internal" : "step";
    case sim::ActionKind::fault:
      return "fault";
    case sim::ActionKind::recovery:
      return "recovery";
  }
  return "";
}

}  // namespace

PageGraph::PageGraph(const CheckTarget& target) : target_(target) {
  const properties::ActorRoles& roles = *target.roles;
  const bool only_anchors = std::ranges::count(roles.anchor_owner, sim::kNoActor) == 0;
  for (std::size_t i = 0; i < roles.slots.count(); ++i) {
    protocol::SlotSet slot_set;
    slot_set.add(static_cast<protocol::SlotClass>(i));
    const std::string slot = protocol::format_slots(roles.slots, slot_set);
    // The subjects are the keys that node::local_view() uses.
    if (!only_anchors && roles.anchor_owner[i] != sim::kNoActor) {
      anchor_subjects_.insert("owner of " + slot);
      continue;
    }
    slots_.push_back(slot);
    for (const char* const prefix : {"owner of ", "migrating ", "importing ", "keys of "}) {
      slot_by_subject_[prefix + slot] = slot;
    }
  }
  strings_.intern("");
  add(sim::World(target.system));
}

std::size_t PageGraph::add(const sim::World& world) {
  const auto [it, inserted] = ids_.try_emplace(world.encode_state(), states_.size());
  if (inserted) states_.push_back(make_state(world));
  return it->second;
}

PageGraph::State PageGraph::make_state(const sim::World& world) {
  State state{.world = world,
              .facts = facts_.intern_all(sim::collect_local_views(world)),
              .events = {},
              .truth_values = {},
              .violations = {}};
  for (const sim::Property& property : target_.properties) {
    const bool holds = property.holds(world);
    state.truth_values.push_back(holds);
    state.violations.push_back(
        strings_.intern(!holds && property.explain ? property.explain(world) : ""));
  }
  for (const sim::Action action : world.enabled_actions()) {
    const sim::EventLabel event_label = world.describe(action);
    Event event;
    event.action = action;
    event.id = strings_.intern(sim::format_event_id(event_label.id));
    event.hint = strings_.intern(format_command_hint(event_label.id.args));
    event.label = strings_.intern(event_label.text());
    event.caption = format_caption(event_label, action.kind());
    event.step = strings_.intern(format_step_caption(event_label));
    event.to = strings_.intern(event_label.to);
    state.events.push_back(std::move(event));
  }
  return state;
}

sim::EventLabel PageGraph::describe(std::size_t state, std::size_t event) const {
  return states_[state].world.describe(states_[state].events[event].action);
}

// Prefers an exact match to an equivalent event.
std::optional<std::size_t> PageGraph::find_event(std::size_t state, const sim::EventId& id,
                                                 bool ignore_payload) const {
  std::optional<std::size_t> found;
  for (std::size_t event = 0; event < event_count(state); ++event) {
    const sim::EventId enabled = describe(state, event).id;
    if (enabled == id) return event;
    const bool matches = show::is_equivalent_event(enabled, id) ||
                         (ignore_payload && is_similar_delivery(enabled, id));
    if (matches && !found) found = event;
  }
  return found;
}

std::vector<std::size_t> PageGraph::add_enabled_prefix(const std::vector<sim::TraceEvent>& events,
                                                       bool ignore_payload) {
  std::vector<std::size_t> path;
  std::size_t state = initial_state();
  for (const sim::TraceEvent& event : events) {
    const std::optional<std::size_t> index = find_event(state, event.id, ignore_payload);
    if (!index) break;
    path.push_back(*index);
    state = follow(state, *index);
  }
  return path;
}

std::vector<std::size_t> PageGraph::add_trace(const std::vector<sim::TraceEvent>& events) {
  std::vector<std::size_t> path = add_enabled_prefix(events, false);
  if (path.size() == events.size()) return path;
  throw InputError(
      fmt::format("event {} is not enabled: {}", path.size() + 1, events[path.size()].text()));
}

// Omits the changes to anchor slots, unless the event changed nothing else.
std::vector<std::string> PageGraph::format_changes(const TimelineEvent& event) const {
  const auto is_anchor = [&](const sim::Fact& fact) {
    return anchor_subjects_.contains(fact.subject);
  };
  TimelineEvent filtered = event;
  std::erase_if(filtered.gained, is_anchor);
  std::erase_if(filtered.lost, is_anchor);
  const std::vector<std::string> lines = format_event_changes(filtered);
  return lines.empty() ? format_event_changes(event) : lines;
}

std::size_t PageGraph::follow(std::size_t state, std::size_t index) {
  // A trace may traverse the same edge more than once.
  const std::int64_t cached = states_[state].events[index].target;
  if (cached != kUnexplored) return static_cast<std::size_t>(cached);
  const sim::World before = states_[state].world;
  sim::World after = before;
  const sim::Action action = states_[state].events[index].action;
  const sim::World::Event executed = after.take(action, sim::TraceLevel::local_views);
  const std::size_t target = add(after);
  states_[state].serialized = false;
  Event& event = states_[state].events[index];
  event.target = static_cast<std::int64_t>(target);
  record_link_changes(event, before, after);
  event.actors = find_participants(action, executed);
  const TimelineEvent timeline_event = make_timeline_event(*target_.system, executed);
  event.changes = strings_.intern_all(format_changes(timeline_event));
  const std::vector<TimelineEvent::Reply> replies = select_notable_replies(timeline_event);
  for (std::size_t i = 0; i < replies.size(); ++i) {
    event.notes.push_back(strings_.intern(format_timeline_reply(replies[i])));
    event.caption += (i == 0 ? " \u2192 " : ", ") + replies[i].text;
  }
  for (const sim::Note& note : executed.notes)
    event.notes.push_back(strings_.intern(sim::format_note(note)));
  return target;
}

void PageGraph::expand(std::size_t state) {
  for (std::size_t event = 0; event < event_count(state); ++event) follow(state, event);
}

void PageGraph::grow(std::size_t max_new_states) {
  const std::size_t max_states = states_.size() + max_new_states;
  for (std::size_t state = 0; state < states_.size(); ++state) {
    for (std::size_t event = 0; event < event_count(state); ++event) {
      if (states_.size() >= max_states) return;
      follow(state, event);
    }
  }
}

// Records the link of each sent message, and the links that lost their queued messages.
void PageGraph::record_link_changes(Event& event, const sim::World& before,
                                    const sim::World& after) const {
  for (sim::LinkId link = 0; link < target_.system->link_count(); ++link) {
    std::size_t old_size = before.link(link).size();
    if (event.action == sim::Action::make(sim::ActionKind::deliver, link)) --old_size;
    const std::size_t new_size = after.link(link).size();
    if (new_size < old_size) event.lost.push_back(link);
    for (std::size_t i = old_size; i < new_size; ++i) event.sent.push_back(link);
  }
}

std::vector<std::size_t> PageGraph::find_participants(sim::Action action,
                                                      const sim::World::Event& event) const {
  const sim::SystemSpec& spec = target_.system->spec();
  std::vector<std::size_t> actors;
  const auto add_actor = [&](sim::ActorId id) {
    if (std::ranges::find(actors, sim::index(id)) == actors.end()) actors.push_back(sim::index(id));
  };
  switch (action.kind()) {
    case sim::ActionKind::deliver:
      add_actor(spec.links[action.a()].from);
      add_actor(spec.links[action.a()].to);
      break;
    case sim::ActionKind::fault:
    case sim::ActionKind::recovery:
      for (const sim::ActorId id : target_.system->find_affected_actors(action)) add_actor(id);
      for (const sim::ActorId id : event.touched) add_actor(id);
      break;
    case sim::ActionKind::step:
    case sim::ActionKind::drop_reply:
      add_actor(sim::ActorId{static_cast<std::uint8_t>(action.a())});
      for (const sim::ActorId id : event.touched) add_actor(id);
      break;
  }
  return actors;
}

Json PageGraph::state_to_json(const State& state) const {
  Json events = Json::array();
  for (const Event& event : state.events) {
    Json fields = {
        event.label, event.caption, event.target, page_event_kind(*target_.system, event.action),
        event.step,  event.to,      event.id,     event.hint};
    if (event.target != kUnexplored) {
      const bool delivery = event.action.kind() == sim::ActionKind::deliver;
      fields.push_back(event.actors);
      fields.push_back(delivery ? static_cast<std::int64_t>(event.action.a()) : kUnexplored);
      fields.push_back(event.sent);
      fields.push_back(event.lost);
      fields.push_back(event.changes);
      fields.push_back(event.notes);
    }
    events.push_back(std::move(fields));
  }
  return {{"facts", state.facts},
          {"truth_values", state.truth_values},
          {"partitions", list_partitions(state.world)},
          {"violations", state.violations},
          {"edges", std::move(events)}};
}

Json PageGraph::take_delta() {
  Json states = Json::array();
  for (std::size_t index = 0; index < states_.size(); ++index) {
    if (std::exchange(states_[index].serialized, true)) continue;
    states.push_back({index, state_to_json(states_[index])});
  }
  Json facts = Json::array();
  for (; facts_serialized_ < facts_.values().size(); ++facts_serialized_) {
    const sim::Fact& fact = facts_.values()[facts_serialized_];
    const auto slot = slot_by_subject_.find(fact.subject);
    facts.push_back({{"actor", fact.actor},
                     {"subject", fact.subject},
                     {"value", fact.value},
                     {"text", fact.text},
                     {"routine", fact.routine},
                     {"slot", slot == slot_by_subject_.end() ? Json() : Json(slot->second)},
                     {"anchor", anchor_subjects_.contains(fact.subject)}});
  }
  Json strings = Json::array();
  for (; strings_serialized_ < strings_.values().size(); ++strings_serialized_) {
    strings.push_back(strings_.values()[strings_serialized_]);
  }
  return {
      {"states", std::move(states)}, {"facts", std::move(facts)}, {"strings", std::move(strings)}};
}

}  // namespace slotlab::cli
