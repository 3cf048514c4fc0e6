// The interfaces of a system's participants, such as cluster nodes, operators and clients.
//
// A Process handles one input at a time (a message, an internal step, a crash) and appends its
// outputs to `Effects`. The timed and replay drivers need nothing more.
//
// An Actor is a Process whose state can also be copied and compared. The exhaustive search keeps
// one immutable instance per distinct local state and calls handlers on clones, once per (local
// state, input).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <typeinfo>
#include "sim/base/assert.h"
#include "sim/base/encoder.h"
#include "sim/system/event.h"
#include "sim/system/fact.h"
#include "sim/system/note.h"
#include "sim/time/instant.h"

namespace slotlab::sim {

// Index of an actor in its system, 0..252.
enum class ActorId : std::uint8_t {};
inline constexpr ActorId kNoActor{255};
constexpr std::size_t index(ActorId id) { return static_cast<std::size_t>(id); }

// An immutable, model-defined message. Equal messages of one type must have equal encodings.
class Message {
 public:
  virtual ~Message() = default;
  virtual void encode(Encoder& out) const = 0;
  // Returns true if the message counts towards LinkSpec::max_in_flight. Messages that a handler
  // sends unconditionally return false, so that they do not disable steps that send spontaneously.
  virtual bool uses_capacity() const { return true; }
  // Returns true if the message is a reply that timelines omit, such as an acknowledgement.
  virtual bool is_routine_reply() const { return false; }
};
// Returns the message's encoding prefixed with its type name, which distinguishes messages of
// different types with equal encodings.
std::string encode_message(const Message& message);
void encode_message(Encoder& out, const Message& message);  // appends the same bytes
// Returns null if `message` has another type. Much faster than dynamic_cast, which compares names.
// The libraries are static, so each type has one std::type_info.
template <class T>
const T* cast_message(const Message& message) {
  static_assert(std::is_final_v<T>);
  return &typeid(message) == &typeid(T) ? static_cast<const T*>(&message) : nullptr;
}

using MessagePtr = std::shared_ptr<const Message>;

// Actor-defined identifier of an internal step.
using StepCode = std::uint32_t;

// The condition on the environment under which a step can be taken.
enum class Guard : std::uint8_t {
  none,          // only requires that the actor is up and not paused
  can_send,      // the link to `peer` on `stream` takes messages, and is below its limit
  can_connect,   // like `can_send`, and both directions are open (new TCP connection)
  reachable,     // `peer` is up and not paused, and neither direction is partitioned
  unreachable,   // the negation of `reachable`: `dead` or `unresponsive`
  dead,          // `peer` has crashed, so connections to it are reset
  unresponsive,  // `peer` has not crashed but is not `reachable`
  partitioned,   // a partition has cut at least one direction
  // `peer` is `unresponsive`, blocked or busy. This is for timed runs: a search cannot tell a brief
  // block from a long one, and takes it for `unresponsive`.
  silent,
};

constexpr bool needs_capacity(Guard guard) {
  return guard == Guard::can_send || guard == Guard::can_connect;
}

inline constexpr std::uint8_t kNoBudget = 255;

// An internal step that the actor's local state enables, such as an armed timer or the next
// command.
struct EnabledStep {
  StepCode code = 0;
  Guard guard = Guard::none;
  ActorId peer = kNoActor;
  ActorId also_reachable = kNoActor;  // Guard::reachable also applies to this actor
  std::uint8_t stream = 0;
  bool fair = true;                 // weak fairness: eventually taken if it stays enabled
  std::uint8_t budget = kNoBudget;  // index into SystemSpec::step_budgets
  bool is_periodic = false;         // see TimedOptions::random_phases
  // The timed driver takes the step after a delay sampled uniformly from this range, measured from
  // the time at which the step became enabled.
  Duration delay_min{};
  Duration delay_max{};
  bool operator==(const EnabledStep&) const = default;
};

// A message emitted by a handler.
struct Output {
  enum class Kind : std::uint8_t {
    send,   // queued on the link to `to` on `stream`
    call,   // delivered within the same event; on_call_failed() runs if `to` is unreachable
    reply,  // reply to a call, delivered to the caller within the same event
  };
  Kind kind = Kind::send;
  ActorId to = kNoActor;
  std::uint8_t stream = 0;
  MessagePtr message;
};

class Effects {
 public:
  Effects() = default;
  explicit Effects(bool record_notes) : wants_notes(record_notes) {}

  void send(ActorId to, std::uint8_t stream, MessagePtr message) {
    outputs.push_back({Output::Kind::send, to, stream, std::move(message)});
  }
  void call(ActorId to, MessagePtr message) {
    outputs.push_back({Output::Kind::call, to, 0, std::move(message)});
  }
  void reply(ActorId to, MessagePtr message) {
    outputs.push_back({Output::Kind::reply, to, 0, std::move(message)});
  }
  // Restarts the timer of an internal step. Only the timed driver uses this.
  void rearm(StepCode code) { rearmed.push_back(code); }
  // Records a decision for the trace, such as the rule that fired or why a message was ignored.
  // `args` are the names and numbers for the "{}" placeholders of `pattern`.
  void note(std::string_view pattern, const auto&... args) {
    if (wants_notes) notes.push_back(make_note(pattern, {NoteArg(args)...}));
  }
  void clear() {  // keeps the memory
    outputs.clear();
    rearmed.clear();
    notes.clear();
  }

  std::vector<Output> outputs;
  std::vector<StepCode> rearmed;
  std::vector<Note> notes;
  bool wants_notes = true;  // if false, notes are discarded and handlers need not build them
};

enum class CrashKind : std::uint8_t {
  process_kill,  // all written data survives, synced or not
  power_loss,    // data written after the last sync is lost
};

// When a process goes on with work that its handlers have left for later.
struct Wakeup {
  Instant at = {};  // It may be in the past.
  // It does nothing else until then. Otherwise it first handles all input that has arrived.
  bool is_busy = false;
  bool operator==(const Wakeup&) const = default;
};

class Process {
 public:
  virtual ~Process() = default;

  // Appends the steps enabled in this state, in a deterministic order and with distinct codes.
  virtual void enabled_steps(std::vector<EnabledStep>& out) const = 0;
  // Appends an optional cache key for enabled_steps(). Equal non-empty keys must imply equal steps.
  // An empty key disables caching. The key saves the timed driver a recomputation per event.
  virtual void append_enabled_cache_key(std::vector<std::uint64_t>&) const {}
  // Takes an internal step. REQUIRES: `code` is among enabled_steps().
  virtual void take(StepCode code, Effects& effects) = 0;

  virtual void receive(ActorId from, std::uint8_t stream, const Message& message,
                       Effects& effects) = 0;
  // Returns true while the actor is in a blocking wait. Only links for which
  // accepts_while_blocked() is true then deliver messages; the others keep them queued. Calls are
  // still delivered.
  virtual bool is_blocked() const { return false; }
  virtual bool accepts_while_blocked(ActorId /*from*/, std::uint8_t /*stream*/) const {
    return false;
  }
  // Only the timed driver calls these two, so a process may ask for a wakeup only under that. The
  // result may change in any handler. wake() waits while the process is paused or blocked.
  virtual std::optional<Wakeup> next_wakeup() const { return std::nullopt; }
  virtual void wake(Effects&) { SIM_ASSERT(false, "this process has asked for no wakeup"); }
  // Handles a call that got no reply, because `to` was unreachable or the reply was dropped.
  virtual void on_call_failed(ActorId /*to*/, const Message& /*request*/, Effects&) {}

  // Crashes the process, keeping only the state that a restart would load. It may only add notes.
  virtual void crash(CrashKind, Effects&) {}
  // Restarts the process from the state that crash() kept.
  virtual void restart(Effects&) {}
  // Ends a pause of the process, during which any amount of time may have passed.
  virtual void resume() {}
  // Permanently abandons the actor's work, such as an operator's procedure. REQUIRES: can_abort().
  virtual void abort() { SIM_ASSERT(false, "this actor cannot abort"); }
  virtual bool can_abort() const { return false; }

  // Returns the actor's progress, which fault rules can refer to (see Window).
  virtual std::uint32_t phase() const { return 0; }

  // Returns the label of a step. The caller fills in `from` and all of `id` except `id.args`, which
  // defaults to the step code. Distinct steps of one state must differ in `id.args` or `to`.
  virtual EventLabel describe_step(StepCode code) const = 0;
  // Returns the EventId::args for the delivery of a message over a link: by convention its type,
  // then its fields. The default is the message's encoding in hexadecimal.
  virtual std::vector<std::string> identify_message(const Message& message) const;
  // Formats a message that this actor receives: "PING currentEpoch 4 configEpoch 3 slots {7}".
  virtual std::string describe_message(const Message&) const { return "a message"; }
  // Returns the actor's local view in a deterministic order; the caller fills in Fact::actor.
  virtual std::vector<Fact> local_view() const { return {}; }
};

// A deterministic state machine. Its handlers must not use a clock, random numbers or the state of
// other actors.
class Actor : public Process {
 public:
  virtual std::unique_ptr<Actor> clone() const = 0;
  // Makes `copy` a clone, and may reuse its memory. It is null or another state of the same actor.
  virtual void clone_into(std::unique_ptr<Actor>& copy) const { copy = clone(); }
  // Writes a canonical encoding: two local states are equal if and only if their encodings are.
  virtual void encode(Encoder& out) const = 0;
  // Whether it is still equal to the actor that it is a clone of. It may return false if in doubt,
  // and is worth defining only if that is much faster than encode().
  virtual bool is_unchanged_from(const Actor& /*original*/) const { return false; }
  // Describes a behaviour that the real system has in this local state and the actor lacks, or
  // returns "". The runs that a search finds remain valid, but their absence proves nothing.
  virtual std::string describe_omission() const { return {}; }
};

std::string encode_actor(const Actor& actor);  // the bytes of Actor::encode()

}  // namespace slotlab::sim
