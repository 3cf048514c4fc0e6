// One living run of a system: actors that change in place, messages that wait in their links. The
// timed, random and replay drivers work on a World; they differ only in which possible action they
// take next. Every run of a World is a path of the graph that SystemSpace gives to the exhaustive
// driver, since both follow the rules in System.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "sim/property/property.h"
#include "sim/system/system.h"

namespace slotlab::sim {

// How much an event says of itself, beyond what follows from it. Texts take longer than events.
enum class Telling : std::uint8_t { nothing, sentence, notes, beliefs };

class World : public SystemView {
 public:
  explicit World(std::shared_ptr<const System> system);
  // Starts the system's actors in `environment`, with the messages of `links` (one queue per
  // LinkId, oldest first) in flight.
  World(std::shared_ptr<const System> system, Environment environment,
        std::vector<std::vector<MessagePtr>> links);
  World(const World&);  // a copy goes its own way from here
  World& operator=(const World&);

  // All actions possible now, in the fixed order of System.
  std::vector<Action> possible() const;
  bool is_possible(Action action) const;

  // What one action did, for printing and for the timed driver.
  struct Event {
    Action action;
    Sentence sentence;               // Telling::sentence; built before the action
    std::vector<std::string> notes;  // Telling::notes: named reasons given by handlers
    std::vector<Fact> gained, lost;  // Telling::beliefs
    std::vector<LinkId> sent_on;     // links that took a message, in order
    std::vector<std::pair<ActorId, StepCode>> rearmed;
    std::vector<std::pair<ActorId, std::string>> replies;  // Telling::notes: what callers heard
    std::vector<ActorId> touched;                          // actors whose handlers ran
  };
  // Takes `action`. REQUIRES: is_possible(action).
  Event take(Action action, Telling telling = Telling::notes);

  // `from` asks `to`, which happens within this event, and is answered now or later. For actors
  // that speak for somebody outside of the system: nobody chooses such an event, so it is no
  // Action.
  Event call(ActorId from, ActorId to, MessagePtr message);

  Sentence describe(Action action) const;  // REQUIRES: is_possible(action)

  const System& system() const override { return *system_; }
  const Environment& environment() const override { return environment_; }
  const Actor& actor(ActorId id) const override { return *actors_[index(id)]; }
  const std::vector<MessagePtr>& link(LinkId id) const { return links_[id]; }
  // What the actor offers in its present state, asked for once per state.
  const std::vector<EnabledStep>& enabled_steps(ActorId id) const;
  // Another number, 1 or more, whenever enabled_steps() is found to have changed.
  std::uint64_t steps_version(ActorId id) const;
  // Canonical bytes of the whole state: equal worlds give equal bytes.
  std::string canonical() const;
  // A message was lost because a link was at its capacity at least once.
  bool capacity_hit() const { return capacity_hit_; }

 private:
  // What enabled_steps() found, until a handler of the actor runs.
  struct EnabledSteps {
    bool known = false;
    std::uint64_t version = 0;
    std::vector<std::uint64_t> basis;
    std::vector<EnabledStep> list;
  };
  // The actor, for a handler that is about to change it.
  Actor& changing(ActorId id) {
    enabled_steps_[index(id)].known = false;
    return *actors_[index(id)];
  }
  bool is_granted(ActorId id, StepCode code, bool lose_reply) const;
  void append_steps(ActorId id, std::vector<Action>& out) const;
  bool can_deliver(LinkId id) const;
  bool has_room(ActorId id, const EnabledStep& enabled) const;
  class Host;  // of one event
  void take_fault(Action action, Event& event, Host& host);
  void spend(ActorId id, StepCode code, bool lose_reply);
  std::shared_ptr<const System> system_;
  Environment environment_;
  std::vector<std::unique_ptr<Actor>> actors_;
  mutable std::vector<EnabledSteps> enabled_steps_;  // by actor
  std::vector<std::vector<MessagePtr>> links_;       // first in, first out; mostly one or none
  bool capacity_hit_ = false;
  mutable std::vector<std::uint64_t> basis_;  // being compared; kept for their room
  mutable std::vector<EnabledStep> steps_;
};

}  // namespace slotlab::sim
