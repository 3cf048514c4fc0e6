// Computes the local transitions of a system's actors. A handler is a function of the local state
// and the input, so SystemTables (system_tables.h) asks for each pair once and keeps the result.
//
//   LocalState       a state of one actor, with its enabled steps
//   ActorInput            a delivery, call, reply, failed call, internal step, fault or recovery
//   LocalTransition  the next state and the outputs for one (local state, input)
//
// States, inputs and messages are interned and referred to by Id. Const member functions may run
// concurrently; all others require exclusive access.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/parallel/input_watch.h"
#include "sim/statespace/ids.h"
#include "sim/system/system.h"

namespace slotlab::sim {

struct ActorInput {
  enum class Kind : std::uint8_t {
    delivery,
    call,
    reply,
    call_failed,
    step,
    crash,
    restart,
    resume,
    abort
  };
  Kind kind = Kind::delivery;
  std::uint32_t source = 0;  // link, actor, step code or CrashKind
  Id message = kUnknown;
  auto operator<=>(const ActorInput&) const = default;
};

struct LocalState {
  std::unique_ptr<const Actor> actor;
  std::string bytes;  // canonical encoding
  std::vector<EnabledStep> steps;
  std::vector<Id> step_inputs;  // parallel to steps
  OpenInputs open_inputs = 0;   // on which the steps depend
  std::uint32_t phase = 0;
  bool can_abort = false;
  bool blocked = false;
  std::vector<LinkId> accepted_links;  // links that still deliver while `blocked`
};

// An Output in terms of Ids. Sends for which no link exists are omitted.
struct InternedOutput {
  Output::Kind kind = Output::Kind::send;
  ActorId to = kNoActor;
  LinkId link = kNoLink;        // for a send
  Id input = kUnknown;          // the message as an input of `to`
  Id failure_input = kUnknown;  // for a call: the caller's input if the call fails
};

struct LocalTransition {
  Id state = 0;  // the next local state
  std::vector<InternedOutput> outputs;
};

class TransitionCache {
 public:
  explicit TransitionCache(std::shared_ptr<const System> system);

  // Returns the Id of a local state, input or message, allocating one if the value is new.
  Id intern(ActorId actor, const Actor& value);
  Id intern(ActorId actor, const ActorInput& input);
  Id intern(const MessagePtr& message);

  // Runs the handler. This may intern new values; references to states and inputs stay valid.
  // ERRORS: propagates the handler's exception if the input is invalid in this state.
  LocalTransition compute_transition(ActorId actor, Id state, Id input);
  // Returns true if the input causes no state change and no output. Does not intern the result,
  // because the pair may be unreachable.
  bool is_no_op(ActorId actor, Id state, Id input) const;

  const std::shared_ptr<const System>& system_ptr() const { return system_; }
  std::size_t state_count(ActorId actor) const { return actors_[index(actor)].states.size(); }
  std::size_t message_count() const { return messages_.size(); }
  std::uint64_t memory_bytes() const;
  const LocalState& state(ActorId actor, Id id) const { return actors_[index(actor)].states[id]; }
  const Actor& value(ActorId actor, Id id) const { return *actors_[index(actor)].values[id]; }
  const ActorInput& input(ActorId actor, Id id) const { return actors_[index(actor)].inputs[id]; }
  const MessagePtr& message(Id id) const { return messages_[id]; }
  // Returns the message of an input. REQUIRES: the input has a message.
  const Message& input_message(ActorId actor, Id input) const {
    return *messages_[actors_[index(actor)].inputs[input].message];
  }

 private:
  struct PerActor {
    std::deque<LocalState> states;
    std::vector<const Actor*> values;  // of `states`, in fewer cache lines
    boost::unordered_flat_map<std::string_view, Id, BytesHash> state_ids;  // by LocalState::bytes
    // A copy of one state. Most inputs change nothing, so the next handler can run on it again.
    std::unique_ptr<Actor> copy;
    Id copied_state = kUnknown;
    std::deque<ActorInput> inputs;
    std::array<IdMap, static_cast<std::size_t>(ActorInput::Kind::abort) + 1> input_ids;  // by kind
  };
  void run_handler(ActorId actor, Actor& state, Id input, Effects& effects) const;
  Id compute_next_state(ActorId actor, Id state, Id input, Effects& effects);
  Id add_state(ActorId actor, std::unique_ptr<const Actor> value, std::string bytes);

  std::shared_ptr<const System> system_;
  std::vector<PerActor> actors_;
  std::vector<MessagePtr> messages_;
  BytesMap message_ids_;
  // Scratch.
  Encoder encoder_;
  Effects effects_{/*record_notes=*/false};
  std::vector<EnabledStep> steps_;
};

}  // namespace slotlab::sim
