// The mutable state of one simulated run: actors, environment and in-flight messages. The timed
// and replay drivers operate on a World and differ only in which enabled action they take
// next. World and SystemSpace share the rules in System, so every run is a path in the state graph
// that the exhaustive search explores.
#pragma once

#include <bitset>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "sim/base/fifo.h"
#include "sim/property/property.h"
#include "sim/system/system.h"

namespace slotlab::sim {

// The detail recorded for an event. Each level includes the previous ones. Formatting an event
// costs more than executing it.
enum class TraceLevel : std::uint8_t { none, notes, local_views };

class World : public SystemView {
 public:
  // `processes` replace the null entries of SystemSpec::actors, in order. Unless they are Actors,
  // the world cannot be copied or encoded; see actor().
  // ERRORS: throws std::invalid_argument unless there is one process per null entry.
  explicit World(std::shared_ptr<const System> system,
                 std::vector<std::unique_ptr<Process>> processes = {});
  // Starts the system's actors in `environment`, with the messages of `links` (one queue per
  // LinkId, oldest first) in flight.
  World(std::shared_ptr<const System> system, Environment environment,
        std::vector<std::vector<MessagePtr>> links);
  World(const World&);  // deep copy
  World& operator=(const World& other) { return *this = World(other); }
  World& operator=(World&&) = default;

  // Returns all enabled actions in canonical order (see system.h).
  std::vector<Action> enabled_actions() const;
  std::vector<Action> enabled_faults() const;  // only the faults and recoveries
  bool is_enabled(Action action) const;
  // Like System::permits_step(), but also knows whether the peer of Guard::silent is blocked
  // or busy. Only a driver knows the latter, which is not part of the state.
  bool permits_step(ActorId id, const EnabledStep& step) const;
  bool is_silent(ActorId id) const { return busy_[index(id)] || process(id).is_blocked(); }
  void set_busy(ActorId id, bool is_busy) { busy_[index(id)] = is_busy; }

  // The result of one action, used for output and by the timed driver.
  struct Event {
    struct Reply {
      ActorId caller;
      MessagePtr message;
      std::string caller_name, text;
    };
    Action action;
    EventLabel label;                // TraceLevel::notes
    std::vector<Note> notes;         // TraceLevel::notes; see Effects::note()
    std::vector<Fact> gained, lost;  // TraceLevel::local_views
    std::vector<LinkId> sent_on;     // links on which a message was enqueued, in order
    std::vector<LinkId> lost_on;     // TraceLevel::notes; links that have lost a message
    std::vector<std::pair<ActorId, StepCode>> rearmed;
    std::vector<Reply> replies;    // TraceLevel::notes
    std::vector<ActorId> touched;  // actors whose handlers ran
  };
  // Executes `action`. REQUIRES: is_enabled(action). ERRORS: as BudgetScope::poll().
  Event take(Action action, TraceLevel level = TraceLevel::notes);
  // For a loop, which can reuse the memory of `event`. REQUIRES: `event` is empty.
  void take(Action action, TraceLevel level, Event& event);

  // Delivers a call from `from` to `to` immediately; the reply may be deferred. Used by actors that
  // proxy external clients. No driver chooses this event, so it has no action or label.
  Event call(ActorId from, ActorId to, MessagePtr message, TraceLevel level = TraceLevel::notes);
  void call(ActorId from, ActorId to, MessagePtr message, TraceLevel level, Event& event);
  // Runs Process::wake(). This event has no action or label either.
  void wake(ActorId id, TraceLevel level, Event& event);
  // Drops all but the oldest `count` messages of a link, for a driver that knows that the others
  // have not left their sender. REQUIRES: the link has that many.
  void truncate_link(LinkId id, std::size_t count) { links_[id].keep_first(count); }

  EventId identify(Action action) const;     // REQUIRES: is_enabled(action)
  EventLabel describe(Action action) const;  // REQUIRES: is_enabled(action)

  const System& system() const override { return *system_; }
  const Environment& environment() const override { return environment_; }
  const Process& process(ActorId id) const final { return *processes_[index(id)]; }
  // ERRORS: throws std::invalid_argument if the process is not an Actor, as do encode_state() and
  // the copy operations.
  const Actor& actor(ActorId id) const override;
  std::span<const MessagePtr> link(LinkId id) const { return links_[id].items(); }
  // Returns Process::enabled_steps(), cached until a handler of the actor runs.
  const std::vector<EnabledStep>& enabled_steps(ActorId id) const;
  const EnabledStep* find_step(ActorId id, StepCode code) const;  // among those, or null
  // Returns a counter, starting at 1, that increases when a change in enabled_steps() is observed.
  std::uint64_t steps_version(ActorId id) const;
  // Returns the canonical encoding of the global state: equal worlds give equal bytes.
  std::string encode_state() const;
  // Returns true if a full link has dropped a message in this run.
  bool capacity_hit() const { return capacity_hit_; }

 private:
  // Cached result of Process::enabled_steps().
  struct EnabledSteps {
    bool valid = false;
    std::uint64_t version = 0;
    std::vector<std::uint64_t> cache_key;
    std::vector<EnabledStep> list;
    std::size_t last_found = 0;  // An event looks up its step several times.
  };
  // Returns the process for running a handler, and invalidates its cached steps.
  Process& mutable_process(ActorId id) {
    enabled_steps_[index(id)].valid = false;
    return *processes_[index(id)];
  }
  void add_copy(const Actor& original);
  bool is_step_enabled(ActorId id, StepCode code, bool drop_reply) const;
  void append_steps(ActorId id, std::vector<Action>& out) const;
  std::optional<std::size_t> find_drop_reply_rule(ActorId caller) const;
  bool can_deliver(LinkId id) const;
  bool has_capacity(ActorId id, const EnabledStep& enabled) const;
  class Host;  // executes one event
  void execute_fault(Action action, Event& event, Host& host);
  void charge_budgets(ActorId id, StepCode code, bool drop_reply);
  std::shared_ptr<const System> system_;
  Environment environment_;
  std::vector<std::unique_ptr<Process>> processes_;
  std::vector<const Actor*> actors_;                 // the same objects; null if not an Actor
  mutable std::vector<EnabledSteps> enabled_steps_;  // by actor
  std::vector<Fifo<MessagePtr>> links_;              // usually at most one message each
  bool capacity_hit_ = false;
  std::bitset<index(kNoActor)> busy_;
  // Scratch buffers, reused to avoid allocation.
  mutable std::vector<std::uint64_t> scratch_key_;
  mutable std::vector<EnabledStep> scratch_steps_;
  std::vector<std::unique_ptr<Effects>> effects_;  // for the handlers of an event
};

}  // namespace slotlab::sim
