// A minimal breadth-first search, used as the oracle for state-space reductions.
#pragma once

#include <rapidcheck.h>

#include <deque>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/behaviour/system_space.h"

namespace slotlab::sim::testing {

using State = std::vector<std::uint32_t>;

struct Reached {
  std::set<std::vector<std::string>> combinations;  // local views and statuses of all actors
  std::size_t states = 0;
  int rounds = 1;
  bool capacity_hit = false;
  bool too_large = false;
};

// Explores `space`. Stops and sets `too_large` after more than `max_states` states.
inline Reached explore_all(Space& space, std::size_t states_max = SIZE_MAX) {
  Reached reached;
  for (;; ++reached.rounds) {
    reached.combinations.clear();
    std::set<State> seen;
    std::deque<State> waiting;
    for (State& state : space.initial()) {
      if (seen.insert(state).second) waiting.push_back(state);
    }
    while (!waiting.empty()) {
      if (seen.size() > states_max) {
        reached.too_large = true;
        break;
      }
      const State state = waiting.front();
      waiting.pop_front();
      reached.combinations.insert(told(space.beliefs(state)));
      Successors out;
      space.expand(state, space.fingerprint(state), out);
      for (const Successors::Entry& entry : out.entries) {
        State next = state;
        for (std::size_t i = 0; i < entry.change_count; ++i) {
          const Change& change = out.changes[entry.first_change + i];
          next[change.component] = change.value;
        }
        RC_ASSERT(space.fingerprint(next) == entry.fingerprint);
        if (seen.insert(next).second) waiting.push_back(next);
      }
    }
    reached.states = seen.size();
    if (reached.too_large) break;
    if (space.confirm(reached.states, true)) break;
  }
  const std::vector<Bound> bounds = space.bounds();
  reached.capacity_hit = !bounds.empty() && bounds.back().hit;
  return reached;
}

inline Reached explore_all(const std::shared_ptr<const System>& system, SystemSpaceOptions options,
                           std::size_t states_max = SIZE_MAX) {
  SystemSpace space(system, {}, options);
  return explore_all(space, states_max);
}

}  // namespace slotlab::sim::testing
