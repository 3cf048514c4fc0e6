#include "sim/statespace/concretize.h"

#include <map>
#include <optional>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/search/run_path.h"

namespace slotlab::sim {

namespace {

using State = std::vector<std::uint32_t>;

class Concretizer {
 public:
  Concretizer(const Space& full, std::size_t initial)
      : full_(full), run_{.initial = initial, .actions = {}}, state_(full.initial()[initial]) {}

  // Takes event `i` of the reduced run, preceded by the no-op deliveries that enable it. A
  // self-loop that cannot be enabled, because its link is full, is skipped. Returns false if the
  // event is impossible in the full system.
  bool take(const Space& space, const Run& run, const std::vector<State>& states, std::size_t i) {
    const Action action = run.actions[i];
    const EventId id = space.describe(states[i], action).id;
    while (!is_enabled(action, id)) {
      const bool delivery = action.kind() == ActionKind::deliver;
      const auto no_op =
          find_no_op_delivery([&](Action other) { return !delivery || other == action; });
      if (!no_op && states[i] == states[i + 1]) return true;
      if (!no_op) return false;
      step(*no_op);
    }
    step(action);
    return true;
  }

  // Delivers the no-op messages that were dropped in state `reduced`, so that a cycle starts and
  // ends with equal channel states. A message that is at the head of a link in `reduced` stays
  // queued: it may be a no-op now, but the cycle may deliver it later.
  void drain(const Space& space, const State& reduced) {
    const Successors kept = list_successors(space, reduced);
    const auto is_kept = [&](Action action) {
      return contains(kept.entries, action, &Successors::Entry::action) &&
             space.describe(reduced, action).id == full_.describe(state_, action).id;
    };
    while (const auto no_op =
               find_no_op_delivery([&](Action action) { return !is_kept(action); })) {
      step(*no_op);
    }
  }

  // Starts an iteration of the cycle. Returns false if an earlier iteration started in the same
  // state, which closes the lasso.
  bool begin_cycle() {
    const auto [it, inserted] = cycle_starts_.try_emplace(state_, run_.actions.size());
    run_.cycle_start = it->second;
    return inserted;
  }
  Run finish() {
    if (run_.cycle_start == run_.actions.size()) run_.cycle_start = SIZE_MAX;  // all links are full
    return std::move(run_);
  }

 private:
  bool is_enabled(Action action, const EventId& id) {
    return contains(list_successors(full_, state_).entries, action, &Successors::Entry::action) &&
           full_.describe(state_, action).id == id;
  }

  // Returns a delivery that satisfies `accept` and changes only its own link, if there is one.
  std::optional<Action> find_no_op_delivery(auto accept) {
    for (const auto& entry : list_successors(full_, state_).entries) {
      if (entry.action.kind() != ActionKind::deliver || entry.change_count != 1) continue;
      if (accept(entry.action)) return entry.action;
    }
    return std::nullopt;
  }

  void step(Action action) {
    state_ = successor(full_, state_, action);
    run_.actions.push_back(action);
  }

  const Space& full_;
  Run run_;
  State state_;
  std::map<State, std::size_t> cycle_starts_;
};

std::optional<Run> try_concretize(const Space& reduced, const Space& full, const Run& run) {
  const std::vector<State> states = states_along(reduced, run);
  Concretizer concretizer(full, run.initial);
  const std::size_t cycle = std::min(run.cycle_start, run.actions.size());
  for (std::size_t i = 0; i < cycle; ++i) {
    if (!concretizer.take(reduced, run, states, i)) return std::nullopt;
  }
  if (run.cycle_start == SIZE_MAX) return concretizer.finish();
  concretizer.drain(reduced, states[cycle]);
  // Messages to a permanently blocked actor accumulate until the link is full, so unroll the cycle
  // until the concrete state repeats.
  while (concretizer.begin_cycle()) {
    for (std::size_t i = cycle; i < run.actions.size(); ++i) {
      if (!concretizer.take(reduced, run, states, i)) return std::nullopt;
      concretizer.drain(reduced, states[i + 1]);  // now, while the messages are still no-ops
    }
  }
  return concretizer.finish();
}

}  // namespace

Run concretize(const Space& reduced, const Space& full, const Run& run) {
  std::optional<Run> concrete = try_concretize(reduced, full, run);
  SIM_ASSERT(concrete.has_value(), "a reduced run has no counterpart in the system");
  return std::move(*concrete);
}

void concretize(const Space& reduced, const Space& full, ExploreResult& result) {
  for (PropertyResult& property : result.properties) {
    if (!property.run) continue;
    property.run = result.complete ? concretize(reduced, full, *property.run)
                                   : try_concretize(reduced, full, *property.run);
    if (property.run) continue;
    property.verdict = Verdict::inconclusive;
    property.depth.reset();
    property.explanation = "the truncated search found only a spurious run";
  }
}

}  // namespace slotlab::sim
