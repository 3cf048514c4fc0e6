// Lookup tables for state expansion, private to SystemSpace and its subclasses.
//
//   CompactTransition  the result of one input in one local state
//   ChannelState       the messages queued on a link, oldest first
//   EnabledActions     the steps of one local state that one environment permits
//
// Entries are addressed by Id. A missing entry is computed under the exclusive lock, using the
// TransitionCache.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "sim/behaviour/transition_cache.h"
#include "sim/behaviour/inert.h"
#include "sim/behaviour/system_space.h"
#include "sim/search/read_mostly_lock.h"

namespace slotlab::sim {

// Environment and input Ids below these limits index arrays; larger Ids use hash maps.
inline constexpr Id kNearEnvironments = 64;
inline constexpr Id kNearInputs = 128;

// A delivery packs the link (low 16 bits) and the message's position in the queue (always 0).
inline constexpr std::size_t kLinksMax = 1 << 16;
constexpr Action deliver_item(LinkId link, std::uint32_t item) {
  return Action::make(ActionKind::deliver, link | item << 16);
}
constexpr LinkId delivered_link(Action action) { return action.a() & 0xffff; }
constexpr std::uint32_t delivered_item(Action action) { return action.a() >> 16; }

// A LocalTransition in the fixed-size form used during expansion.
struct Effect {
  Id state = kUnknown;  // next local state; kUnknown if not computed yet
  Id outputs = kUnknown;  // index into ActorTable::outputs; kUnknown if there are none
  Fingerprint shift = 0;  // XORed into the fingerprint
};

struct Content {
  Id head = kUnknown;  // items.front()
  Id popped = 0;  // the channel state after removing the head
  Fingerprint shift = 0;  // XORed into the fingerprint when the head is removed
  std::uint16_t room_taken = 0;  // messages that count towards LinkSpec::max_in_flight
  std::uint16_t size = 0;  // items.size()
  std::vector<Id> items;         // inputs of the receiver
};

// The result of pushing one message onto an empty link.
struct Alone {
  Id content = kUnknown;
  Fingerprint shift = 0;
};

// A variant of a step in which one fault rule drops the reply to its call.
struct LostReply {
  Id env = 0;                      // the environment after the step
  const Window* window = nullptr;  // condition on another actor's phase; null if there is none
};

struct MenuItem {
  // The fast path applies if the step changes only the environment and the actor and sends at most
  // one message. The next four fields then describe its whole effect.
  enum class Plan : std::uint8_t { unknown, simple, general };
  Plan plan = Plan::unknown;
  Id state = 0;  // next local state
  LinkId send = kNoLink;  // the link on which `message` is enqueued
  Id message = kUnknown;
  Fingerprint shift = 0;  // combined fingerprint delta of the environment and the actor
  bool only_sends = false;  // the step changes only `required_link`

  StepCode code = 0;
  Id input = 0;
  LinkId room = kNoLink;  // must have free capacity
  Id env = 0;                        // the environment after the step
  std::vector<LostReply> lost = {};  // the first applicable variant is used
  std::uint16_t fairness = kUnfair;
};

struct Menu {
  Id env = 0;
  Id state = 0;
  std::vector<MenuItem> items;
};

struct FaultItem {
  Action action;
  Id env = 0;
  System::FaultEffect effect;
  Id input = kUnknown;  // the crash, restart or abort input of `actor`
  ActorId actor = kNoActor;
  std::uint16_t fairness = kUnfair;
};

struct ActorTable {
  std::size_t states = 0;  // number of registered local states
  // dense[state][input] holds the transitions for inputs below kDenseInputs. A dense table of all
  // (state, input) pairs would be too large.
  std::vector<std::vector<Effect>> near;
  NumberMap far_ids;  // (state, input) -> index into sparse
  std::vector<Effect> far;
  std::vector<std::vector<NumberedOutput>> outputs;
  std::vector<std::vector<Id>> near_menus;  // [state][environment] -> index or kUnknown
  NumberMap menu_ids;  // (environment, state) -> index, from kDenseEnvironments upwards
  std::vector<Menu> menus;
  NumberMap idle;  // (state, input) -> 1 for a no-op, otherwise 0
};

struct LinkTable {
  std::vector<Content> contents{Content{}};  // Id 0 is the empty channel
  std::map<std::vector<Id>, Id> content_ids{{{}, 0}};
  NumberMap pushed;  // (channel, input) -> channel
  std::vector<Alone> alone;  // by input
  NumberMap filtered;  // (channel, receiver state) -> channel without inert messages
};

struct EnvironmentInfo {
  Environment environment;
  std::vector<std::uint8_t> receives;  // by link
  std::vector<std::uint8_t> connected;  // by link
  std::vector<std::uint8_t> reachable;  // by from * actors + to
};

// Identifies a missing table entry. The caller computes it under the exclusive lock and retries.
// See SystemTables::compute() for the meaning of the operands.
struct Miss {
  enum class Kind : std::uint8_t {
    none,
    effect,
    menu,
    plan,
    faults,
    push,
    filter,
    check,
    begin_round,
    // Unused.
    said_by_step,
    closed,
    told,
  };
  Kind kind = Kind::none;
  ActorId actor = kNoActor;
  Id a = 0, b = 0;
  LinkId link = kNoLink;
  Id c = 0;
};

// A SystemView that resolves the Ids of a global state to their values.
class StateView final : public SystemView {
 public:
  StateView(const SystemTables& tables, std::span<const std::uint32_t> state)
      : tables_(tables), state_(state) {}
  const Actor& actor(ActorId id) const override;
  const Environment& environment() const override;
  const System& system() const override;

 private:
  const SystemTables& tables_;
  std::span<const std::uint32_t> state_;
};

struct SystemTables {
  SystemTables(std::shared_ptr<Behaviour> known, std::vector<Property> properties,
               SystemSpaceOptions options);
  virtual ~SystemTables() = default;

  // Interning; requires the exclusive lock. A local state must be registered before it is used as a
  // component.
  Id enter(ActorId actor, Id state);
  Id number(const Environment& environment);
  Id number(LinkId link, const std::vector<Id>& items);
  std::uint16_t fairness_of(Action action);  // for a step or a recovery

  // Cache miss handlers; require the exclusive lock.
  virtual void compute(const Miss& miss, std::span<const std::uint32_t> state);
  void compute_effect(ActorId actor, Id state, Id input);
  void compute_menu(Id env, ActorId actor, Id state);
  std::vector<LostReply> ways_to_lose_reply(ActorId caller, std::uint32_t phase,
                                            const Environment& after);
  void compute_plan(ActorId actor, Id menu, Id item);
  void compute_faults(std::span<const std::uint32_t> state);
  void compute_push(LinkId link, Id content, Id input);
  void compute_filter(LinkId link, Id content, Id state);
  PropertyBits bits_of(std::span<const std::uint32_t> state) const;
  bool changes_nothing(ActorId actor, Id state, Id input);

  // Returns true if all messages dropped in this round are still known to be inert.
  virtual bool right() const { return inert.right(); }
  virtual void begin_round();

  std::uint64_t fault_key(std::span<const std::uint32_t> state) const;
  std::uint64_t check_key(std::span<const std::uint32_t> state) const;
  // Returns the transition for (state, input), or null if it is not computed yet.
  static const Effect* effect_of(const ActorTable& table, Id state, Id input) {
    if (input < kNearInputs) {
      const std::vector<Effect>& effects = table.near[state];
      return input < effects.size() && effects[input].state != kUnknown ? &effects[input] : nullptr;
    }
    const auto found = table.far_ids.find(pair_key(state, input));
    return found == table.far_ids.end() ? nullptr : &table.far[found->second];
  }
  // Returns the components that determine the enabled faults.
  std::vector<std::size_t> fault_components() const;
  // Appends a miss to the journal before it is computed.
  void note(const Miss& miss, std::span<const std::uint32_t> state);
  // Returns true if `id` is a valid value of the component.
  bool has(std::size_t component, Id number) const {
    return number < shares[component].size() && shares[component][number] != 0;
  }
  bool can_compute(const Miss& miss, std::span<const std::uint32_t> state) const;
  // Serializes a miss so that another rank can compute the same entry (Successors::missing).
  std::string told(const Miss& miss, std::span<const std::uint32_t> state) const;
  void learn(std::string_view told);
  std::uint64_t digest() const;  // hash of all component values, in Id order
  // Returns an index into ActorTable::action_sets, or kUnknown if it is not computed yet.
  Id menu_of(Id env, ActorId actor, Id state) const;
  // Returns the environment after the step's reply is dropped, or kUnknown if no rule applies.
  Id env_lost(const MenuItem& step, std::span<const std::uint32_t> state) const;
  StateView view(std::span<const std::uint32_t> state) const { return {*this, state}; }
  std::size_t state_component(ActorId actor) const { return 1 + index(actor); }
  std::size_t link_component(LinkId link) const { return first_link + link; }
  // Returns true if the actor is blocked in `state` and accepts no messages from `link`.
  bool ignores(ActorId actor, Id state, LinkId link) const;

  std::shared_ptr<Behaviour> behaviour;
  const System& system;
  std::vector<Property> properties;
  SystemSpaceOptions options;
  std::size_t first_link = 0;
  std::size_t width = 0;
  bool some_busy = false;  // some local state is blocked; if false, expansion skips that check

  mutable ReadMostlyLock mutex;
  // Indexed by [component][Id]. A state's fingerprint is the XOR of its component hashes.
  std::vector<std::vector<Fingerprint>> shares;
  std::vector<ActorTable> actors;
  std::vector<LinkTable> links;
  std::vector<EnvironmentInfo> environments;
  BytesMap environment_ids;
  NumberMap fault_ids;
  std::vector<std::vector<FaultItem>> fault_menus;
  std::vector<ActorId> watched;  // actors whose local state affects the enabled faults
  boost::unordered_flat_map<std::uint64_t, PropertyBits, NumberHash> checks;
  std::map<Action, std::uint16_t> fairness_ids;
  std::vector<std::string> class_names;
  std::vector<std::vector<LinkId>> links_into;  // by actor
  std::vector<ActorId> receivers;               // by link
  mutable std::vector<std::atomic<bool>> bound_hit;
  InertMessages inert;
  std::uint64_t computed = 0;
  // All computed misses that may have allocated Ids, in order. Replaying them reproduces the Ids
  // that the states in a checkpoint refer to.
  std::vector<Miss> journal;
  std::vector<std::uint32_t> journal_states;  // values of fault_components() per `faults` miss

 protected:
  // Hooks for over-approximating subclasses. The defaults are exact.
  virtual void entered(ActorId, Id /*state*/) {}
  // Returns the transition that the search uses instead of the concrete one.
  virtual Reaction taken_for(ActorId, Id /*state*/, Id /*input*/, const Reaction& reaction) {
    return reaction;
  }
  virtual bool leaves_out(Action /*fault*/, std::span<const std::uint32_t> /*state*/) {
    return false;
  }
  // Returns true if an input whose transition is not in the tables yet is a no-op.
  virtual bool is_idle(ActorId actor, Id state, Id input) {
    return behaviour->changes_nothing(actor, state, input);
  }
  // Returns the channel state after appending `input`, subject to coalescing and capacity.
  virtual Id content_with(LinkId link, Id content, Id input);
};

}  // namespace slotlab::sim
