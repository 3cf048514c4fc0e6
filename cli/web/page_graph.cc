#include "cli/web/page_graph.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/analysis/explain/event_clause.h"
#include "models/analysis/check/timeline.h"
#include "models/node/node.h"
#include "sim/base/assert.h"

namespace slotlab::cli {
namespace {

bool is_node(const sim::Actor& actor) { return dynamic_cast<const node::Node*>(&actor) != nullptr; }

// Examples: "CLUSTER SETSLOT 7 NODE B", "client 1: GET k", "B's heartbeat reaches A".
std::string label_of(const sim::Sentence& sentence, sim::ActionKind kind) {
  if (kind == sim::ActionKind::deliver) {
    std::string word = sentence.what.substr(0, sentence.what.find(' '));
    if (word == "HEARTBEAT") word = "heartbeat";
    return fmt::format("{}'s {} reaches {}", sentence.from, word, sentence.to);
  }
  if (sentence.to.empty()) return clause(sentence, kind);
  return sentence.part.empty() ? sentence.what : sentence.part + ": " + sentence.what;
}

// Returns "step 4" for a numbered step, or the name of a named one.
std::string step_of(const sim::Sentence& sentence) {
  const bool counted = sentence.step.find_first_of("0123456789") == 0;
  return counted ? "step " + sentence.step : sentence.step;
}

const char* kind_word(const sim::System& system, sim::Action action) {
  switch (action.kind()) {
    case sim::ActionKind::deliver:
      return "message";
    case sim::ActionKind::step:
    case sim::ActionKind::lose_reply:
      return is_node(*system.spec().actors[action.a()]) ? "internal" : "step";
    case sim::ActionKind::fault:
      return "fault";
    case sim::ActionKind::mending:
      return "recovery";
  }
  return "";
}

}  // namespace

PageGraph::PageGraph(const Subject& subject) : subject_(subject) {
  strings_.number("");
  add(sim::World(subject.system));
}

std::size_t PageGraph::add(const sim::World& world) {
  const auto [at, fresh] = numbers_.try_emplace(world.canonical(), states_.size());
  if (fresh) states_.push_back(look_at(world));
  return at->second;
}

PageGraph::State PageGraph::look_at(const sim::World& world) {
  State state{.world = world,
              .beliefs = facts_.numbers(sim::beliefs_of(world)),
              .events = {},
              .truths = 0,
              .wrongs = {}};
  for (std::size_t i = 0; i < subject_.properties.size(); ++i) {
    const sim::Property& property = subject_.properties[i];
    const bool holds = property.holds(world);
    if (holds) state.truths |= std::uint64_t{1} << i;
    state.wrongs.push_back(
        strings_.number(!holds && property.explain ? property.explain(world) : ""));
  }
  for (const sim::Action action : world.possible()) {
    const sim::Sentence sentence = world.describe(action);
    Event event;
    event.action = action;
    event.sentence = strings_.number(sentence.text());
    event.label = label_of(sentence, action.kind());
    event.step = strings_.number(step_of(sentence));
    event.to = strings_.number(sentence.to);
    state.events.push_back(std::move(event));
  }
  return state;
}

std::size_t PageGraph::event_of(std::size_t state, sim::Action action) const {
  const std::vector<Event>& events = states_[state].events;
  const auto found = std::ranges::find(events, action, &Event::action);
  SIM_ASSERT(found != events.end(), std::string("a trace event is not enabled"));
  return static_cast<std::size_t>(found - events.begin());
}

std::optional<std::size_t> PageGraph::event_saying(std::size_t state,
                                                   const std::string& said) const {
  for (std::size_t event = 0; event < event_count(state); ++event) {
    if (sentence(state, event) == said) return event;
  }
  return std::nullopt;
}

std::optional<std::size_t> PageGraph::message_like(std::size_t state,
                                                   const std::string& said) const {
  const std::size_t what = said.find(": ");
  if (what == std::string::npos) return std::nullopt;
  const std::string begin = said.substr(0, said.find(' ', what + 2));
  for (std::size_t event = 0; event < event_count(state); ++event) {
    const bool arrives = states_[state].events[event].action.kind() == sim::ActionKind::deliver;
    if (arrives && sentence(state, event).starts_with(begin)) return event;
  }
  return std::nullopt;
}

const std::string& PageGraph::sentence(std::size_t state, std::size_t event) const {
  return strings_.values()[states_[state].events[event].sentence];
}

std::size_t PageGraph::follow(std::size_t state, std::size_t number) {
  // A trace may traverse the same edge more than once.
  const std::int64_t known = states_[state].events[number].target;
  if (known != kBeyond) return static_cast<std::size_t>(known);
  const sim::World before = states_[state].world;
  sim::World after = before;
  const sim::Action action = states_[state].events[number].action;
  const sim::World::Event happened = after.take(action, sim::Telling::beliefs);
  const std::size_t target = add(after);
  states_[state].told = false;
  Event& event = states_[state].events[number];
  event.target = static_cast<std::int64_t>(target);
  tell_links(event, before, after);
  event.actors = actors_of(action, happened);
  const TimelineEvent told = make_timeline_event(*subject_.system, happened);
  event.changes = strings_.numbers(change_lines(told));
  const std::vector<TimelineEvent::Reply> replies = replies_worth_telling(told);
  for (std::size_t i = 0; i < replies.size(); ++i) {
    event.notes.push_back(strings_.number(reply_text(replies[i])));
    event.label += (i == 0 ? " \u2192 " : ", ") + replies[i].what;
  }
  for (const std::string& note : happened.notes) event.notes.push_back(strings_.number(note));
  return target;
}

void PageGraph::look_around(std::size_t state) {
  for (std::size_t event = 0; event < event_count(state); ++event) follow(state, event);
}

void PageGraph::grow(std::size_t more) {
  const std::size_t states_max = states_.size() + more;
  for (std::size_t state = 0; state < states_.size(); ++state) {
    for (std::size_t event = 0; event < event_count(state); ++event) {
      if (states_.size() >= states_max) return;
      follow(state, event);
    }
  }
}

// Records the link of each sent message, and the links that lost their queued messages.
void PageGraph::tell_links(Event& event, const sim::World& before, const sim::World& after) const {
  for (sim::LinkId link = 0; link < subject_.system->link_count(); ++link) {
    std::size_t was = before.link(link).size();
    if (event.action == sim::Action::make(sim::ActionKind::deliver, link)) --was;
    const std::size_t now = after.link(link).size();
    if (now < was) event.lost.push_back(link);
    for (std::size_t i = was; i < now; ++i) event.sent.push_back(link);
  }
}

std::vector<std::size_t> PageGraph::actors_of(sim::Action action,
                                              const sim::World::Event& event) const {
  const sim::SystemSpec& spec = subject_.system->spec();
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
    case sim::ActionKind::mending:
      for (const sim::ActorId id : subject_.system->struck(action)) add_actor(id);
      for (const sim::ActorId id : event.touched) add_actor(id);
      break;
    case sim::ActionKind::step:
    case sim::ActionKind::lose_reply:
      add_actor(sim::ActorId{static_cast<std::uint8_t>(action.a())});
      for (const sim::ActorId id : event.touched) add_actor(id);
      break;
  }
  return actors;
}

Json PageGraph::json_of(const State& state) const {
  Json events = Json::array();
  for (const Event& event : state.events) {
    Json one = {event.sentence, event.label,
                event.target,   kind_word(*subject_.system, event.action),
                event.step,     event.to};
    if (event.target != kBeyond) {
      const bool delivery = event.action.kind() == sim::ActionKind::deliver;
      one.push_back(event.actors);
      one.push_back(delivery ? static_cast<std::int64_t>(event.action.a()) : kBeyond);
      one.push_back(event.sent);
      one.push_back(event.lost);
      one.push_back(event.changes);
      one.push_back(event.notes);
    }
    events.push_back(std::move(one));
  }
  return {{"facts", state.beliefs},
          {"truth_mask", state.truths},
          {"violations", state.wrongs},
          {"edges", std::move(events)}};
}

Json PageGraph::news() {
  Json states = Json::array();
  for (std::size_t number = 0; number < states_.size(); ++number) {
    if (std::exchange(states_[number].told, true)) continue;
    states.push_back({number, json_of(states_[number])});
  }
  Json facts = Json::array();
  for (; facts_told_ < facts_.values().size(); ++facts_told_) {
    const sim::Fact& fact = facts_.values()[facts_told_];
    facts.push_back(
        {{"actor", fact.who}, {"subject", fact.subject}, {"value", fact.value}, {"text", fact.text}});
  }
  Json strings = Json::array();
  for (; strings_told_ < strings_.values().size(); ++strings_told_) {
    strings.push_back(strings_.values()[strings_told_]);
  }
  return {
      {"states", std::move(states)}, {"facts", std::move(facts)}, {"strings", std::move(strings)}};
}

}  // namespace slotlab::cli
