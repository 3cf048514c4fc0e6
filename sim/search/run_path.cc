#include "sim/search/run_path.h"

#include <fmt/format.h>

#include <stdexcept>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"

namespace slotlab::sim {

Successors list_successors(const Space& space, std::span<const std::uint32_t> state) {
  BudgetScope::poll();
  Successors successors;
  space.expand(state, space.fingerprint(state), successors);
  return successors;
}

bool try_take(const Space& space, std::vector<std::uint32_t>& state, Action action,
              Successors& scratch) {
  BudgetScope::poll();
  scratch.clear();
  scratch.wanted = action;
  space.expand(state, /*fingerprint=*/0, scratch);  // Only the changes are read.
  scratch.wanted.reset();
  const auto* taken = find_by(scratch.entries, &Successors::Entry::action, action);
  if (!taken) return false;
  scratch.apply(*taken, state);
  return true;
}

std::vector<std::uint32_t> successor(const Space& space, std::vector<std::uint32_t> state,
                                     Action action) {
  Successors scratch;
  const bool is_enabled = try_take(space, state, action, scratch);
  SIM_ASSERT(is_enabled, "the action is not enabled in this state");
  return state;
}

std::vector<std::vector<std::uint32_t>> states_along(const Space& space, const Run& run) {
  const auto initial = space.initial();
  if (run.initial >= initial.size()) {
    throw std::invalid_argument(fmt::format(
        "the run starts from initial state {}, but there are {}", run.initial, initial.size()));
  }
  std::vector<std::vector<std::uint32_t>> states = {initial[run.initial]};
  Successors scratch;
  for (const Action action : run.actions) {
    std::vector<std::uint32_t> state = states.back();
    if (!try_take(space, state, action, scratch)) {
      throw std::invalid_argument(
          fmt::format("step {} of the run takes an action that is not enabled", states.size()));
    }
    states.push_back(std::move(state));
  }
  return states;
}

std::uint32_t count_faults(const Run& run) {
  return static_cast<std::uint32_t>(std::ranges::count_if(run.actions, is_fault, &Action::kind));
}

}  // namespace slotlab::sim
