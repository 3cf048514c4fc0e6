// A minimal breadth-first search, used as the oracle for state-space reductions.
#pragma once

#include <rapidcheck.h>

#include <deque>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/statespace/system_space.h"

namespace slotlab::sim::testing {

using State = std::vector<std::uint32_t>;

struct ReachableSet {
  std::set<std::vector<std::string>> combinations;  // local views and statuses of all actors
  std::size_t states = 0;
  int rounds = 1;
  bool capacity_hit = false;
  bool too_large = false;
};

// Explores `system`. Stops and sets `too_large` if a round exceeds `max_states` states.
inline ReachableSet explore_all(const std::shared_ptr<const System>& system,
                                SystemSpaceOptions options, std::size_t max_states = SIZE_MAX) {
  SystemSpace space(system, {}, options);
  ReachableSet reached;
  for (;; ++reached.rounds) {
    reached.combinations.clear();
    std::set<State> seen, seen_without_links;
    std::deque<State> frontier;
    for (State& state : space.initial()) {
      if (seen.insert(state).second) frontier.push_back(state);
    }
    while (!frontier.empty()) {
      if (seen.size() > max_states) {
        reached.too_large = true;
        break;
      }
      const State state = frontier.front();
      frontier.pop_front();
      // Formatting is slow, and local views do not depend on the links.
      const State without_links(state.data(), state.data() + 1 + system->actor_count());
      if (seen_without_links.insert(without_links).second) {
        reached.combinations.insert(format_fact(space.local_view(state)));
      }
      Successors out;
      space.expand(state, space.fingerprint(state), out);
      for (const Successors::Entry& entry : out.entries) {
        State next = state;
        for (std::size_t i = 0; i < entry.change_count; ++i) {
          const ComponentChange& change = out.changes[entry.first_change + i];
          next[change.component] = change.value;
        }
        RC_ASSERT(space.fingerprint(next) == entry.fingerprint);
        if (seen.insert(next).second) frontier.push_back(next);
      }
    }
    reached.states = seen.size();
    if (reached.too_large) break;
    if (space.validate_reductions()) break;
  }
  const std::vector<Bound> bounds = space.bounds();
  reached.capacity_hit = !bounds.empty() && bounds.back().hit;
  return reached;
}

}  // namespace slotlab::sim::testing
