// Each pass removes faults, then chunks of halving length down to single events. Events that become
// disabled are removed as well. The pass then moves events of the same actor next to each other.
#include "sim/shrink.h"

#include <algorithm>
#include <map>
#include <set>

#include "sim/base/shrink_list.h"
#include "sim/search/run_path.h"

namespace slotlab::sim {

namespace {

using State = std::vector<std::uint32_t>;

// Returns the actor that executes the action. The environment counts as actor UINT32_MAX.
std::uint32_t executing_actor(Action action, const System& system) {
  switch (action.kind()) {
    case ActionKind::deliver:
      return static_cast<std::uint32_t>(index(system.spec().links[action.a()].to));
    case ActionKind::step:
    case ActionKind::drop_reply:
      return action.a();
    default:
      return UINT32_MAX;
  }
}

bool holds(const Space& space, const State& state, std::size_t property) {
  return (space.check(state) >> property & 1) != 0;
}
bool consequent_holds(const Space& space, const State& state, std::size_t property) {
  return (space.check(state) >> (kMaxProperties + property) & 1) != 0;
}

// True if each weak-fairness class is taken on the cycle or disabled in one of its states.
bool is_fair_cycle(const Space& space, const std::vector<State>& states, const Run& run) {
  std::map<std::uint16_t, std::size_t> enabled_count;  // Number of cycle states, per class.
  std::set<std::uint16_t> taken;
  for (std::size_t i = run.cycle_start; i < run.actions.size(); ++i) {
    std::set<std::uint16_t> enabled;
    for (const auto& entry : list_successors(space, states[i]).entries) {
      if (entry.fairness == kUnfair) continue;
      enabled.insert(entry.fairness);
      if (entry.action == run.actions[i]) taken.insert(entry.fairness);
    }
    for (const std::uint16_t fairness_class : enabled) ++enabled_count[fairness_class];
  }
  const std::size_t length = run.actions.size() - run.cycle_start;
  return std::ranges::all_of(enabled_count, [&](const auto& each) {
    return each.second < length || taken.contains(each.first);
  });
}

bool is_complete_fair_run(const Space& space, const std::vector<State>& states, const Run& run) {
  if (run.cycle_start != SIZE_MAX) {
    return run.cycle_start < run.actions.size() && states.back() == states[run.cycle_start] &&
           is_fair_cycle(space, states, run);
  }
  return list_successors(space, states.back()).entries.empty();
}

// True if P holds in some state and Q never holds from that state on. Every state of a cycle
// recurs, so Q must be false in all of them.
bool has_unmet_obligation(const Space& space, const std::vector<State>& states,
                          std::size_t cycle_start, std::size_t property) {
  for (std::size_t i = cycle_start; i < states.size(); ++i) {
    if (consequent_holds(space, states[i], property)) return false;
  }
  for (std::size_t i = states.size(); i-- > 0;) {
    if (consequent_holds(space, states[i], property)) return false;
    if (holds(space, states[i], property)) return true;
  }
  return false;
}

class Shrinker {
 public:
  Shrinker(const Space& space, const Run& run, const ShrinkOptions& options)
      : space_(space), options_(options), best_(run), cost_(cost(run)) {}

  Run shrink() {
    run_within(options_.budget, [&] {
      for (bool changed = true; changed;) {
        changed = remove_faults();
        changed |= remove_chunks([&] { return best_.actions.size(); },
                                 std::bind_front(&Shrinker::try_remove, this));
        changed = move_events() || changed;
      }
    });
    return best_;
  }

 private:
  RunCost cost(const Run& run) const { return compute_cost(run, options_.system); }

  // Replays the actions, skipping disabled ones. Keeps the result if it is a cheaper
  // counterexample.
  bool try_run(const std::vector<Action>& actions, std::size_t cycle_start) {
    // The work grows with the square of a run's length. This much takes a few seconds.
    constexpr std::uint64_t kMaxReplayedEvents = 1'500'000;
    if ((replayed_events_ += actions.size()) > kMaxReplayedEvents) return false;
    Run run{.initial = best_.initial, .actions = {}};
    State state = space_.initial()[best_.initial];
    Successors successors;
    const bool truncates =
        !options_.accept && space_.property_modality(options_.property) == Modality::always;
    for (std::size_t i = 0; i < actions.size(); ++i) {
      if (i == cycle_start) run.cycle_start = run.actions.size();
      if (try_take(space_, state, actions[i], successors)) run.actions.push_back(actions[i]);
      if (truncates && !holds(space_, state, options_.property)) break;
    }
    if (!(cost(run) < cost_) || !tried_.emplace(run.actions, run.cycle_start).second) return false;
    auto part = extract_counterexample(space_, run, options_.property);
    if (!part || (options_.accept && !options_.accept(run))) return false;
    best_ = options_.accept ? std::move(run) : std::move(*part);
    cost_ = cost(best_);
    return true;
  }

  bool try_remove(std::size_t first, std::size_t count) {
    std::size_t cycle = best_.cycle_start;
    if (cycle != SIZE_MAX && cycle > first) cycle -= std::min(cycle - first, count);
    return try_run(omit_items(best_.actions, first, count), cycle);
  }

  bool remove_faults() {
    if (options_.system == nullptr) return false;
    bool improved = false;
    for (std::size_t i = best_.actions.size(); i-- > 0;) {
      if (i >= best_.actions.size() || !is_fault(best_.actions[i].kind())) continue;
      improved = try_remove(i, 1) || improved;
    }
    return improved;
  }

  // Tries to make each event adjacent to the previous event of the same actor by moving either one.
  bool move_events() {
    // Grouping events by actor would add delays that the outcome does not need.
    if (options_.system == nullptr || options_.accept) return false;
    bool improved = false;
    for (std::size_t i = 1; i < best_.actions.size(); ++i) {
      const std::uint32_t actor = executing_actor(best_.actions[i], *options_.system);
      for (std::size_t j = i; j-- > 0;) {
        if (executing_actor(best_.actions[j], *options_.system) != actor) continue;
        if (j + 1 < i && (try_move(i, j + 1) || try_move(j, i - 1))) improved = true;
        break;
      }
    }
    return improved;
  }

  bool try_move(std::size_t from, std::size_t to) {
    std::vector<Action> actions = best_.actions;
    const Action moved = actions[from];
    actions.erase(actions.begin() + static_cast<std::ptrdiff_t>(from));
    actions.insert(actions.begin() + static_cast<std::ptrdiff_t>(to), moved);
    const std::size_t cycle = best_.cycle_start;
    if (cycle != SIZE_MAX && (from < cycle) != (to < cycle)) return false;
    return try_run(actions, cycle);
  }

  const Space& space_;
  const ShrinkOptions& options_;
  Run best_;
  RunCost cost_;
  std::uint64_t replayed_events_ = 0;
  // Many removals give the same run. One that was kept is no longer cheaper than `best_`.
  std::set<std::pair<std::vector<Action>, std::size_t>> tried_;
};

}  // namespace

RunCost compute_cost(const Run& run, const System* system) {
  RunCost cost{.events = run.actions.size()};
  if (system == nullptr) return cost;
  std::optional<std::uint32_t> last;
  for (const Action action : run.actions) {
    if (is_fault(action.kind())) ++cost.faults;
    const std::uint32_t actor = executing_actor(action, *system);
    if (last && *last != actor) ++cost.switches;
    last = actor;
  }
  return cost;
}

std::optional<Run> extract_counterexample(const Space& space, const Run& run,
                                          std::size_t property) {
  const std::vector<State> states = states_along(space, run);
  const Modality modality = space.property_modality(property);
  const auto fails = [&](const State& state) { return !holds(space, state, property); };
  if (modality == Modality::always) {
    const auto at = std::ranges::find_if(states, fails);
    if (at == states.end()) return std::nullopt;
    Run part{.initial = run.initial, .actions = run.actions};
    part.actions.resize(static_cast<std::size_t>(at - states.begin()));
    return part;
  }
  if (modality == Modality::sometimes || !is_complete_fair_run(space, states, run))
    return std::nullopt;
  const auto recurring = std::span(states).subspan(std::min(run.cycle_start, run.actions.size()));
  const bool violates = modality == Modality::leads_to
                            ? has_unmet_obligation(space, states, run.cycle_start, property)
                            : std::ranges::any_of(recurring, fails);
  if (!violates || !space.find_blocking_bound(states.back(), property).empty()) return std::nullopt;
  return run;
}

Run shrink(const Space& space, const Run& run, const ShrinkOptions& options) {
  return Shrinker(space, run, options).shrink();
}

}  // namespace slotlab::sim
