// The minimal interface for a checkable model: a State type, initial states, a successor function
// and properties. ModelSpace adapts a model to the Space interface.
//
//   class Light {                       // a traffic light
//    public:
//     struct State {
//       std::uint32_t colour = 0;       // 0 red, 1 green, 2 amber
//       bool operator==(const State&) const = default;
//     };
//     std::vector<State> initial_states() const { return {State{}}; }
//     template <class Emit>
//     void successors(const State& now, Emit&& emit) const {
//       emit(sim::Action{0}, State{(now.colour + 1) % 3});
//     }
//     std::string describe(const State&, sim::Action) const { return "the light changes"; }
//     std::vector<sim::StateProperty<State>> properties() const {
//       return {sim::always<State>("valid-colour", [](const State& s) { return s.colour < 3; })};
//     }
//   };
//
// Every member function must be a pure function of its arguments and the model's parameters.
// Successors must be emitted in a deterministic order. The number in an Action identifies the event
// in traces and explanations, so different events need different numbers.
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "sim/property/property.h"
#include "sim/system/action.h"

namespace slotlab::sim {

// A property of a model's states, created by one of the four functions below.
// sim/property/property.h defines the modalities. `explain` describes a violation in one sentence.
template <class State>
struct StateProperty {
  using Predicate = std::function<bool(const State&)>;
  using Text = std::function<std::string(const State&)>;
  std::string name;
  Modality modality;
  Predicate holds;  // P
  Predicate then;   // Q, leads_to only
  Text explain;     // optional
};

template <class State>
StateProperty<State> always(std::string name, typename StateProperty<State>::Predicate holds,
                            typename StateProperty<State>::Text explain = nullptr) {
  return {std::move(name), Modality::always, std::move(holds), nullptr, std::move(explain)};
}
template <class State>
StateProperty<State> sometimes(std::string name, typename StateProperty<State>::Predicate holds) {
  return {std::move(name), Modality::sometimes, std::move(holds), nullptr, nullptr};
}
template <class State>
StateProperty<State> eventually_always(std::string name,
                                       typename StateProperty<State>::Predicate holds,
                                       typename StateProperty<State>::Text explain = nullptr) {
  return {std::move(name), Modality::eventually_always, std::move(holds), nullptr,
          std::move(explain)};
}
template <class State>
StateProperty<State> leads_to(std::string name, typename StateProperty<State>::Predicate holds,
                              typename StateProperty<State>::Predicate then) {
  return {std::move(name), Modality::leads_to, std::move(holds), std::move(then), nullptr};
}

// A state is a plain value with a unique byte representation: no padding, no pointers and no
// redundant encodings. Its size is a multiple of four bytes, because the search treats it as a
// tuple of 32-bit components.
template <class State>
concept ModelState =
    std::regular<State> && std::is_trivially_copyable_v<State> &&
    std::has_unique_object_representations_v<State> && sizeof(State) % sizeof(std::uint32_t) == 0;

// Archetype of the callback passed to successors(). Used by the Model concept.
template <class State>
struct SuccessorSink {
  void operator()(Action, const State&) {}
};

// successors(state, emit) calls emit(action, next) exactly once per enabled action, in a fixed
// order, including self-loops. These members are optional:
//   std::uint16_t fairness(Action) const                the weak-fairness class, or kUnfair
//   std::vector<Fact> local_view(const State&) const    facts shown in printed traces
//   std::vector<Bound> bounds() const                   bounds that limit the exploration
template <class M>
concept Model = ModelState<typename M::State> &&
                requires(const M& model, const typename M::State& state, Action action,
                         SuccessorSink<typename M::State> sink) {
                  { model.initial_states() } -> std::same_as<std::vector<typename M::State>>;
                  model.successors(state, sink);
                  { model.describe(state, action) } -> std::same_as<std::string>;
                  {
                    model.properties()
                  } -> std::same_as<std::vector<StateProperty<typename M::State>>>;
                };

}  // namespace slotlab::sim
