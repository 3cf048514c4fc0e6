// The static definition of a system (initial actors, links and fault rules) and the transition
// rules shared by World (one run) and SystemSpace (all runs).
//
// A link is a FIFO channel per ordered pair of actors and stream, like a TCP connection. By default
// a partition or crash drops its in-flight messages. A message that cannot be enqueued is dropped.
//
// Enabled actions are always listed in this canonical order:
//   1. deliveries, by link
//   2. steps, by actor and in Process::enabled_steps() order, each followed by its drop_reply
//      variant
//   3. faults, by rule and target
//   4. recoveries
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sim/system/action.h"
#include "sim/system/actor.h"
#include "sim/system/environment.h"
#include "sim/system/fault.h"

namespace slotlab::sim {

struct LinkSpec {
  ActorId from = kNoActor;
  ActorId to = kNoActor;
  std::uint8_t stream = 0;
  // Steps with Guard::can_send or Guard::can_connect are enabled only while fewer messages than
  // this are queued, counting those with Message::uses_capacity(). 0 disables such steps.
  std::uint16_t max_in_flight = 1;
  std::uint32_t capacity = 4;  // hard limit: excess messages are dropped and the bound is hit
  bool coalesce = false;       // skip a message that equals the last one in the queue
  // TCP-like delivery across faults.
  bool survives_partition = false;     // messages are delivered after the partition heals
  bool survives_sender_crash = false;  // messages are delivered even if the sender crashes
  // It carries the same kind of messages as the link before it, between the same actors. What makes
  // one of the two slow can make both slow.
  bool is_parallel = false;
};

// Limits how often a class of steps, such as false suspicions, is taken in one run.
struct StepBudget {
  std::string name;
  std::uint8_t max_count = 0;
};

struct SystemSpec {
  std::vector<std::string> names;  // by actor; they identify the actors in events
  // Initial states. A null entry stands for a Process that is passed to the World; such a system
  // can be run, but not searched exhaustively.
  std::vector<std::shared_ptr<const Actor>> actors;
  std::vector<LinkSpec> links;  // sorted by (from, to, stream)
  std::vector<FaultRule> faults;
  std::vector<StepBudget> step_budgets;
};

// A bound on the explored state space.
struct Bound {
  std::string name;        // "1 crash of B", "1 message in flight per link"
  bool hit = false;        // the bound disabled an action or dropped a message
  StepBudget budget = {};  // the fault or step budget; its count is 0 for any other bound
};

using LinkId = std::uint32_t;
inline constexpr LinkId kNoLink = UINT32_MAX;

// Process::phase() and Process::can_abort() in the current state.
using PhaseOf = std::function<std::uint32_t(ActorId)>;
using CanAbort = std::function<bool(ActorId)>;

// A validated, immutable SystemSpec with lookup tables. Member functions keep no state.
class System {
 public:
  // ERRORS: throws std::invalid_argument if `spec` violates the constraints documented above.
  explicit System(SystemSpec spec);

  const SystemSpec& spec() const { return spec_; }
  std::size_t actor_count() const { return spec_.actors.size(); }
  std::size_t link_count() const { return spec_.links.size(); }
  const std::string& name(ActorId id) const { return spec_.names[index(id)]; }
  LinkId link(ActorId from, ActorId to, std::uint8_t stream) const;  // kNoLink if there is none

  // ERRORS: throws std::invalid_argument if the entry in SystemSpec::actors is null.
  const Actor& initial_actor(ActorId id) const;
  Environment initial_environment() const;
  bool is_up(const Environment& env, ActorId id) const {
    return env.status[index(id)] == Status::up;
  }
  bool is_alive(const Environment& env, ActorId id) const {  // up or paused: its sockets exist
    return env.status[index(id)] <= Status::paused;
  }
  bool is_open(const Environment& env, ActorId from, ActorId to) const {
    return env.link_status[index(from) * actor_count() + index(to)] == LinkStatus::open;
  }
  // Returns true if both actors are alive and the direction `from` -> `to` is not partitioned.
  bool is_connected(const Environment& env, ActorId from, ActorId to) const {
    return is_alive(env, from) && is_alive(env, to) && is_open(env, from, to);
  }
  bool can_enqueue(const Environment& env, const LinkSpec& link) const {
    if (!link.survives_partition) return is_connected(env, link.from, link.to);
    return is_alive(env, link.from) && is_alive(env, link.to) &&
           env.link_status[index(link.from) * actor_count() + index(link.to)] !=
               LinkStatus::permanently_partitioned;
  }
  bool can_deliver(const Environment& env, const LinkSpec& link) const {
    return is_up(env, link.to) && (!link.survives_partition || is_open(env, link.from, link.to));
  }
  bool is_reachable(const Environment& env, ActorId from, ActorId to) const {
    return is_up(env, from) && is_up(env, to) && is_open(env, from, to) && is_open(env, to, from);
  }
  // Returns true if the actor is up and the step's guard and budget allow it. The caller checks
  // link capacity.
  bool permits_step(const Environment& env, ActorId actor, const EnabledStep& enabled) const;

  // Appends the enabled faults and recoveries in canonical order.
  void append_enabled_faults(const Environment& env, const PhaseOf& phase,
                             const CanAbort& can_abort, std::vector<Action>& out) const;
  // Returns true if the rule drops replies to `actor`, ignoring its budget and window.
  bool drops_replies_to(ActorId actor, std::size_t rule) const;

  // Changes to actors and links that the caller must make after apply_fault(), which updates only
  // the environment.
  struct FaultEffect {
    std::vector<ActorId> crashed;
    CrashKind crash = CrashKind::process_kill;
    ActorId restarted = kNoActor;
    ActorId resumed = kNoActor;
    ActorId aborted = kNoActor;
    ActorId called = kNoActor;  // receives FaultRule::request
    std::vector<LinkId> cleared_links;
  };
  FaultEffect apply_fault(Environment& env, Action action) const;

  // Returns the target actors of a fault or recovery, or the endpoints of its links.
  std::vector<ActorId> find_affected_actors(Action action) const;
  // Returns the label of a fault or recovery, such as "A crashes".
  EventLabel describe_fault(Action action) const;
  EventId identify_delivery(LinkId link, const Process& receiver, const Message& message) const;
  EventLabel describe_delivery(LinkId link, const Process& receiver, const Message& message) const;
  // Completes the result of Process::describe_step() for a step or drop_reply action.
  EventLabel describe_step(Action action, EventLabel step) const;

  // Returns the spec's bounds with `hit` unset, in this order: fault rules, step budgets and, if
  // there are links, their max_in_flight and capacity.
  std::vector<Bound> bounds() const;

  // Returns true if the rule has budget left and the phase is within its window.
  bool is_rule_active(const Environment& env, std::size_t rule, const PhaseOf& phase) const;
  // Returns true if the fault is applicable to some target, ignoring the rule's budget and window.
  bool rule_has_target(const Environment& env, std::size_t rule, const CanAbort& can_abort) const;

 private:
  void append_faults(const Environment& env, std::size_t rule, const CanAbort& can_abort,
                     std::vector<Action>& out) const;
  SystemSpec spec_;
  std::vector<LinkId> link_index_;  // by (from * actors + to) * streams + stream
  std::size_t streams_ = 1;
};

}  // namespace slotlab::sim
