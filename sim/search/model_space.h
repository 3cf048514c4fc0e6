// Adapts a Model to the Space interface. A state's components are the 32-bit words of the model's
// State. Each model instantiates the template in its .cc file, in a factory that returns a Space.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstring>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sim/base/assert.h"
#include "sim/model.h"
#include "sim/search/fingerprint.h"
#include "sim/search/space.h"

namespace slotlab::sim {

template <Model M>
class ModelSpace final : public Space {
 public:
  using State = typename M::State;
  static constexpr std::size_t kWidth = sizeof(State) / sizeof(std::uint32_t);
  using Words = std::array<std::uint32_t, kWidth>;

  explicit ModelSpace(M model) : model_(std::move(model)), properties_(model_.properties()) {
    SIM_ASSERT(properties_.size() <= kMaxProperties);
  }

  std::size_t width() const override { return kWidth; }
  std::vector<std::vector<std::uint32_t>> initial() const override {
    std::vector<std::vector<std::uint32_t>> states;
    for (const State& state : model_.initial_states()) {
      const auto words = std::bit_cast<Words>(state);
      states.emplace_back(words.begin(), words.end());
    }
    return states;
  }
  Fingerprint fingerprint(std::span<const std::uint32_t> state) const override {
    return tuple_fingerprint(state);
  }
  void expand(std::span<const std::uint32_t> state, const Fingerprint& fingerprint,
              Successors& out) const override;
  PropertyBits check(std::span<const std::uint32_t> state) const override;

  std::size_t property_count() const override { return properties_.size(); }
  const std::string& property_name(std::size_t p) const override { return properties_[p].name; }
  Modality property_modality(std::size_t p) const override { return properties_[p].modality; }
  std::string explain(std::size_t p, std::span<const std::uint32_t> state) const override {
    return properties_[p].explain ? properties_[p].explain(to_state(state)) : std::string{};
  }
  EventLabel describe(std::span<const std::uint32_t> state, Action action) const override {
    return {.description = model_.describe(to_state(state), action),
            .id = {.args = {std::to_string(action.bits)}}};
  }
  std::vector<Fact> local_view(std::span<const std::uint32_t> state) const override {
    if constexpr (requires { model_.local_view(to_state(state)); }) {
      return model_.local_view(to_state(state));
    }
    return {};
  }
  std::vector<Bound> bounds() const override {
    if constexpr (requires { model_.bounds(); }) return model_.bounds();
    return {};
  }

 private:
  // Calls visit(i) for each component index. The loop is unrolled for small states.
  template <class Visit>
  __attribute__((always_inline)) static void for_each_component(const Visit& visit) {
    constexpr std::size_t kMaxUnrolledWidth = 16;
    if constexpr (kWidth <= kMaxUnrolledWidth) {
      [&]<std::uint32_t... I>(std::integer_sequence<std::uint32_t, I...>)
          __attribute__((always_inline)) {
            (visit(I), ...);
          }(std::make_integer_sequence<std::uint32_t, kWidth>{});
    } else {
      for (std::uint32_t i = 0; i < kWidth; ++i) visit(i);
    }
  }

  static State to_state(std::span<const std::uint32_t> components) {
    Words words;
    for (std::size_t i = 0; i < kWidth; ++i) words[i] = components[i];
    return std::bit_cast<State>(words);
  }

  // Loads a single component. Copying the whole state would stall on the model's recent stores to
  // individual members.
  static std::uint32_t word(const State& state, std::size_t i) {
    std::uint32_t value = 0;
    std::memcpy(&value, reinterpret_cast<const std::byte*>(&state) + i * sizeof(value),
                sizeof(value));
    return value;
  }

  M model_;
  std::vector<StateProperty<State>> properties_;
};

// Flattening inlines the model's successors() and its callees. The state then stays in registers,
// and components that an action does not modify cost nothing.
template <Model M>
__attribute__((flatten)) void ModelSpace<M>::expand(std::span<const std::uint32_t> components,
                                                    const Fingerprint& before,
                                                    Successors& out) const {
  const State state = to_state(components);
  // Precompute the term that removes each component from the fingerprint.
  std::array<Fingerprint, kWidth> removal_terms;
  for (std::uint32_t i = 0; i < kWidth; ++i) {
    removal_terms[i] = -component_fingerprint(i, components[i]);
  }
  // At each inlined call, the compiler knows which members were assigned and eliminates the
  // comparisons of the others.
  auto emit = [&](Action action, const State& next) __attribute__((always_inline)) {
    // Compare all components before writing any output, because the compiler must assume that the
    // output may alias the state.
    std::array<std::uint32_t, kWidth> after;
    std::array<bool, kWidth> differs;
    for_each_component([&](std::uint32_t i) __attribute__((always_inline)) {
      after[i] = word(next, i);
      differs[i] = after[i] != word(state, i);
    });
    Fingerprint sum = before;
    ComponentChange* const first = out.changes.prepare(kWidth);
    ComponentChange* last = first;
    for_each_component([&](std::uint32_t i) __attribute__((always_inline)) {
      if (!differs[i]) return;
      sum += removal_terms[i] + component_fingerprint(i, after[i]);
      *last++ = {i, after[i]};
    });
    if (last == first && !out.list_self_loops) {
      ++out.self_loops;
      return;
    }
    Successors::Entry& entry = *out.entries.prepare(1);
    entry.fingerprint = sum;
    entry.action = action;
    entry.first_change = static_cast<std::uint32_t>(out.changes.size());
    entry.change_count = static_cast<std::uint16_t>(last - first);
    entry.fairness = kUnfair;
    if constexpr (requires { model_.fairness(action); }) entry.fairness = model_.fairness(action);
    out.changes.commit(entry.change_count);
    out.entries.commit(1);
  };
  model_.successors(state, emit);
}

template <Model M>
PropertyBits ModelSpace<M>::check(std::span<const std::uint32_t> components) const {
  const State state = to_state(components);
  PropertyBits bits = 0;
  for (std::size_t p = 0; p < properties_.size(); ++p) {
    const auto& property = properties_[p];
    if (property.holds(state)) bits |= PropertyBits{1} << p;
    if (property.then && property.then(state)) bits |= PropertyBits{1} << (kMaxProperties + p);
  }
  return bits;
}

}  // namespace slotlab::sim
