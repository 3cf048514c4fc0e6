#include "sim/search/run_path.h"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>

#include "sim/base/assert.h"

namespace slotlab::sim {

Successors list_successors(const Space& space, std::span<const std::uint32_t> state) {
  Successors successors;
  space.expand(state, space.fingerprint(state), successors);
  return successors;
}

std::vector<std::uint32_t> successor_state(const std::vector<std::uint32_t>& from,
                                           const Successors& successors,
                                           const Successors::Entry& entry) {
  std::vector<std::uint32_t> state = from;
  for (std::size_t i = 0; i < entry.change_count; ++i) {
    const Change& change = successors.changes[entry.first_change + i];
    state[change.component] = change.value;
  }
  return state;
}

std::vector<std::uint32_t> successor(const Space& space, const std::vector<std::uint32_t>& state,
                                     Action action) {
  const Successors all = list_successors(space, state);
  const auto taken = std::ranges::find(all.entries, action, &Successors::Entry::action);
  SIM_ASSERT(taken != all.entries.end(), "the action is not enabled in this state");
  return successor_state(state, all, *taken);
}

std::vector<std::vector<std::uint32_t>> states_along(const Space& space, const Run& run) {
  const auto initial = space.initial();
  if (run.initial >= initial.size()) {
    throw std::invalid_argument(fmt::format(
        "the run starts from initial state {}, but there are {}", run.initial, initial.size()));
  }
  std::vector<std::vector<std::uint32_t>> states = {initial[run.initial]};
  for (const Action action : run.actions) {
    const auto& from = states.back();
    const Successors successors = list_successors(space, from);
    const auto taken = std::ranges::find(successors.entries, action, &Successors::Entry::action);
    if (taken == successors.entries.end()) {
      throw std::invalid_argument(
          fmt::format("step {} of the run takes an action that is not enabled", states.size()));
    }
    states.push_back(successor_state(from, successors, *taken));
  }
  return states;
}

}  // namespace slotlab::sim
