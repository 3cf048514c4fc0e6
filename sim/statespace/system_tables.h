// Lookup tables for state expansion, private to SystemSpace and sim/bounded.
//
//   TransitionRow      the results of the inputs in one local state
//   ChannelState       the messages queued on a link, oldest first
//   EnabledActions     the steps enabled in a local state, given the active faults and budgets
//
// Entries are addressed by Id. A missing entry is computed under the exclusive lock, using the
// TransitionCache.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "sim/parallel/read_mostly_lock.h"
#include "sim/statespace/inert.h"
#include "sim/statespace/system_space.h"
#include "sim/statespace/transition_cache.h"
#include "sim/statespace/transition_row.h"

namespace slotlab::sim {

// Environment Ids below this limit index arrays; larger Ids use hash maps.
inline constexpr Id kDenseEnvironments = 64;

struct ChannelState {
  Id head = kUnknown;           // items.front()
  Id popped = 0;                // the channel state after removing the head
  Fingerprint delta = 0;        // XORed into the fingerprint when the head is removed
  std::uint16_t in_flight = 0;  // messages that count towards LinkSpec::max_in_flight
  std::uint16_t size = 0;       // items.size()
  std::vector<Id> items;        // inputs of the receiver
};

// The result of pushing one message onto an empty link.
struct SingletonChannel {
  Id channel = kUnknown;
  Fingerprint delta = 0;
};

// A variant of a step in which one fault rule drops the reply to its call.
struct DroppedReply {
  Id env = 0;                      // the environment after the step
  const Window* window = nullptr;  // the steps between which the fault may occur, or null
};

struct EnabledAction {
  // The fast path applies if the step changes only the environment and the actor and sends at most
  // one message. The next four fields then describe its whole effect.
  enum class Path : std::uint8_t { unknown, fast, general };
  Path path = Path::unknown;
  OpenInputs open_inputs = 0;  // of its transition, unless the path is unknown
  Id state = 0;                // next local state
  LinkId send = kNoLink;       // the link on which `message` is enqueued
  Id message = kUnknown;
  Fingerprint delta = 0;  // combined fingerprint delta of the environment and the actor

  StepCode code = 0;
  Id input = 0;
  LinkId required_link = kNoLink;                  // must have free capacity
  Id env = 0;                                      // the environment after the step
  std::vector<DroppedReply> dropped_replies = {};  // the first applicable variant is used
  std::uint16_t fairness = kUnfair;
};

struct EnabledActions {
  Id env = 0;
  Id state = 0;
  std::vector<EnabledAction> items;
};

struct EnabledFault {
  Action action;
  Id env = 0;
  System::FaultEffect effect;
  std::vector<std::pair<ActorId, Id>> inputs = {};  // what the fault does to each actor
  std::uint16_t fairness = kUnfair;
};

struct ActorTable {
  std::size_t states = 0;           // number of registered local states
  std::vector<TransitionRow> rows;  // by local state
  std::vector<std::vector<InternedOutput>> outputs;
  std::vector<SingletonChannel> singletons;        // by input, of which each has only one link
  std::vector<std::vector<Id>> dense_action_sets;  // [state][environment] -> index or kUnknown
  IdMap action_set_ids;  // (environment, state) -> index, from kDenseEnvironments upwards
  std::vector<EnabledActions> action_sets;
  IdMap no_ops;  // (state, input) -> 1 for a no-op, otherwise 0
};

struct LinkTable {
  std::vector<ChannelState> channel_states{ChannelState{}};  // Id 0 is the empty channel
  std::map<std::vector<Id>, Id> channel_ids{{{}, 0}};
  IdMap pushed;    // (channel, input) -> channel
  IdMap filtered;  // (channel, receiver state) -> channel without inert messages
};

struct EnvironmentInfo {
  Environment environment;
  std::vector<std::uint8_t> can_deliver;  // by link
  std::vector<std::uint8_t> can_enqueue;  // by link
  std::vector<std::uint8_t> reachable;    // by from * actors + to
};

// Identifies a missing table entry. The caller computes it under the exclusive lock and retries.
// See SystemTables::compute() for the meaning of the operands.
struct CacheMiss {
  enum class Kind : std::uint8_t { transition, enabled_actions, fast_path, faults, push, filter };
  Kind kind = Kind::transition;
  ActorId actor = kNoActor;
  Id a = 0, b = 0;
  LinkId link = kNoLink;
};

struct SystemTables {
  SystemTables(std::shared_ptr<const System> model, std::vector<Property> properties,
               SystemSpaceOptions options);

  // Interning; requires the exclusive lock. A local state must be registered before it is used in a
  // state vector.
  Id register_state(ActorId actor, Id state);
  Id intern(const Environment& environment);
  Id intern(ActorId actor, const Actor& value);  // registers a copy
  Id intern(LinkId link, const std::vector<Id>& items);
  Id intern_messages(LinkId link, std::span<const MessagePtr> messages);
  std::uint16_t intern_fairness_class(Action action);  // for a step or a recovery

  // Cache miss handlers; require the exclusive lock.
  void compute(const CacheMiss& miss, std::span<const std::uint32_t> state);
  void compute_transition(ActorId actor, Id state, Id input);
  void compute_enabled_actions(Id env, ActorId actor, Id state);
  std::vector<DroppedReply> list_dropped_replies(ActorId caller, std::uint32_t phase, Id next_env);
  void compute_fast_path(ActorId actor, Id action_set, Id item);
  void compute_faults(std::span<const std::uint32_t> state);
  // Returns the channel state after appending `input`, subject to coalescing and capacity.
  Id enqueue(LinkId link, Id channel, Id input);
  void compute_push(LinkId link, Id channel, Id input);
  void compute_filter(LinkId link, Id channel, Id state);
  PropertyBits evaluate_properties(std::span<const std::uint32_t> state) const;
  bool is_no_op(ActorId actor, Id state, Id input);

  void begin_round();

  std::uint64_t fault_key(std::span<const std::uint32_t> state) const;
  std::uint64_t check_key(std::span<const std::uint32_t> state) const;
  // Returns the transition for (state, input), or null if it is not computed yet.
  const CompactTransition* find_transition(ActorId actor, Id state, Id input) const {
    const CompactTransition* const found = actors[index(actor)].rows[state].find(input);
    if (found != nullptr) InputWatch::note_read(found->open_inputs);
    return found;
  }
  // Returns the result of pushing `input` onto the empty link, or null if it is not computed yet.
  const SingletonChannel* find_singleton(LinkId link, Id input) const {
    const std::vector<SingletonChannel>& known = actors[index(receivers[link])].singletons;
    return input < known.size() && known[input].channel != kUnknown ? &known[input] : nullptr;
  }
  // Returns what is XORed into the fingerprint if a component changes its value.
  Fingerprint compute_delta(std::size_t component, Id from, Id to) const {
    return component_hashes[component][from] ^ component_hashes[component][to];
  }
  // Returns true if the step's link, if any, can take a message. Otherwise flags the bound as hit.
  bool has_capacity(const EnabledAction& step, const Id* state) const {
    const LinkId link = step.required_link;
    if (link == kNoLink) return true;
    const ChannelState& queued = links[link].channel_states[state[link_component(link)]];
    const LinkSpec& spec = system.spec().links[link];
    if (queued.in_flight < spec.max_in_flight && queued.size < spec.capacity) return true;
    std::atomic<bool>& hit = bound_hit[bound_hit.size() - 2];
    if (!hit.load(std::memory_order_relaxed)) hit.store(true, std::memory_order_relaxed);
    return false;
  }
  // Serializes a miss so that another MPI rank can compute the same entry (Successors::missing).
  std::string encode_miss(const CacheMiss& miss, std::span<const std::uint32_t> state) const;
  void compute_encoded_miss(std::string_view encoded);
  // Returns an index into ActorTable::action_sets, or kUnknown if it is not computed yet.
  Id find_enabled_actions(Id env, ActorId actor, Id state) const;
  // Returns the environment after the step's reply is dropped, or kUnknown if no rule applies.
  Id find_dropped_reply_env(const EnabledAction& step, std::span<const std::uint32_t> state) const;
  std::size_t state_component(ActorId actor) const { return 1 + index(actor); }
  std::size_t link_component(LinkId link) const { return first_link + link; }
  // Returns true if the actor is blocked in `state` and accepts no messages from `link`.
  bool is_blocked_on_link(ActorId actor, Id state, LinkId link) const;

  TransitionCache cache;
  const System& system;
  std::vector<Property> properties;
  SystemSpaceOptions options;
  std::size_t first_link = 0;
  std::size_t width = 0;
  bool any_blocked = false;  // some local state is blocked; if false, expansion skips that check

  mutable ReadMostlyLock mutex;
  // Indexed by [component][Id]. A state's fingerprint is the XOR of its component hashes.
  std::vector<std::vector<Fingerprint>> component_hashes;
  std::vector<ActorTable> actors;
  std::vector<LinkTable> links;
  std::vector<EnvironmentInfo> environments;
  BytesMap environment_ids;
  IdMap fault_ids;
  std::vector<std::vector<EnabledFault>> fault_sets;
  std::vector<ActorId> fault_dependencies;  // actors whose local state affects the enabled faults
  boost::unordered_flat_map<std::uint64_t, PropertyBits, IntegerHash> checks;
  boost::unordered_flat_map<std::uint64_t, std::uint16_t, IntegerHash> fairness_ids;  // by action
  std::vector<std::vector<LinkId>> links_into, links_from;                            // by actor
  std::vector<ActorId> receivers;                                                     // by link
  mutable std::vector<std::atomic<bool>> bound_hit;
  InertMessages inert;
  std::uint64_t computed = 0;
};

// A SystemView that resolves the Ids of a global state to their values.
class StateView final : public SystemView {
 public:
  StateView(const SystemTables& tables, std::span<const std::uint32_t> state)
      : tables_(tables), state_(state) {}
  const Actor& actor(ActorId id) const override {
    return tables_.cache.value(id, state_[tables_.state_component(id)]);
  }
  const Environment& environment() const override {
    return tables_.environments[state_[0]].environment;
  }
  const System& system() const override { return tables_.system; }

 private:
  const SystemTables& tables_;
  std::span<const std::uint32_t> state_;
};

}  // namespace slotlab::sim
