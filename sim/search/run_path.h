// Runs, and functions that replay them to recover their states for printing and analysis.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <tuple>
#include <vector>

#include "sim/search/space.h"

namespace slotlab::sim {

// The index of an initial state and the sequence of actions taken from it.
struct Run {
  std::size_t initial = 0;
  std::vector<Action> actions;
  // For a lasso, the index of the first action of the cycle. SIZE_MAX for a finite run.
  std::size_t cycle_start = SIZE_MAX;
  // Returns the actions before the cycle, or all actions of a finite run.
  std::span<const Action> stem() const {
    return std::span(actions).first(std::min(cycle_start, actions.size()));
  }
  auto members() { return std::tie(initial, actions, cycle_start); }
  bool operator==(const Run&) const = default;
};

std::uint32_t count_faults(const Run& run);

// Replays `run` and returns its actions.size() + 1 states, starting with the initial state.
// ERRORS: throws std::invalid_argument if the initial index is out of range or an action is not
// enabled. The message gives the 1-based step number.
std::vector<std::vector<std::uint32_t>> states_along(const Space& space, const Run& run);

// Returns all successors of one state. A search reuses its buffers with Space::expand() instead.
Successors list_successors(const Space& space, std::span<const std::uint32_t> state);

// Applies `action` to `state`, or returns false if it is not enabled. Overwrites `scratch`.
bool try_take(const Space& space, std::vector<std::uint32_t>& state, Action action,
              Successors& scratch);
// Returns the state after `action`. REQUIRES: `action` is enabled in `state`.
std::vector<std::uint32_t> successor(const Space& space, std::vector<std::uint32_t> state,
                                     Action action);

}  // namespace slotlab::sim
