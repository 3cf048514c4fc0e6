#include "sim/bounded/property_monitor.h"

#include <algorithm>
#include <bit>

#include "sim/base/assert.h"
#include "sim/explain/shrink.h"

namespace slotlab::sim {
namespace {

constexpr std::size_t kMaxRoundsPerLasso = 1000;

template <class Function>
void for_each_property(std::uint32_t set, const Function& function) {
  for (; set != 0; set &= set - 1) function(static_cast<std::size_t>(std::countr_zero(set)));
}

// A witness is a counterexample to the opposite invariant, which the shrinker can handle.
Property make_refutable(Property property) {
  if (property.modality != Modality::sometimes) return property;
  property.modality = Modality::always;
  property.holds = [reached = property.holds](const SystemView& view) { return !reached(view); };
  property.explain = nullptr;
  return property;
}

struct WorldReplay {
  bool overflows = false;  // a full link dropped a message in the stem
  std::string explanation;
};

// Confirms a counterexample with the real handlers, independently of the transition tables.
WorldReplay replay_on_world(const BoundedModel& model, const Property& property, const Run& run) {
  World world(model.system);
  const auto take = [&](Action action) {
    SIM_ASSERT(world.is_enabled(action), "a counterexample does not replay");
    world.take(action, TraceLevel::none);
  };
  std::size_t next = 0;
  while (next < std::min(run.cycle_start, run.actions.size())) take(run.actions[next++]);
  WorldReplay replay;
  replay.overflows = world.capacity_hit();
  const std::string cycle_entry = world.encode_state();
  const Predicate& goal = property.modality == Modality::leads_to ? property.then : property.holds;
  while (next < run.actions.size() && goal(world)) take(run.actions[next++]);
  SIM_ASSERT(!goal(world), "a replayed counterexample satisfies its property");
  if (property.modality == Modality::leads_to) {
    replay.explanation = "the goal is never reached";
  } else if (property.explain) {
    replay.explanation = property.explain(world);
  }
  while (next < run.actions.size()) take(run.actions[next++]);
  SIM_ASSERT(world.encode_state() == cycle_entry, "a replayed cycle does not close");
  return replay;
}

}  // namespace

struct PropertyMonitor::FairRound {
  std::size_t first_action = 0;
  std::uint32_t unmet_somewhere = 0;
  std::uint32_t unmet_throughout = 0;
};

PropertyMonitor::PropertyMonitor(const BoundedModel& model, const BoundedOptions& options,
                                 const SystemSpace& space, Stepper& stepper, WorkMeter& meter)
    : model_(model),
      options_(options),
      space_(space),
      stepper_(stepper),
      meter_(meter),
      results_(model.properties.size()),
      candidates_(model.properties.size()) {
  for (std::size_t p = 0; p < results_.size(); ++p) {
    const Modality modality = model.properties[p].modality;
    results_[p].name = model.properties[p].name;
    results_[p].modality = modality;
    const std::uint32_t bit = 1u << p;
    undecided_ |= bit;
    if (modality == Modality::always) always_ |= bit;
    if (modality == Modality::sometimes) sometimes_ |= bit;
    if (modality == Modality::eventually_always) eventually_ |= bit;
    if (modality == Modality::leads_to) leads_to_ |= bit;
  }
}

// Returns the properties whose predicate P is true.
std::uint32_t PropertyMonitor::update_unmet(ScheduledState& state) const {
  const PropertyBits bits = space_.check(state.components);
  const auto p = static_cast<std::uint32_t>(bits);
  const auto q = static_cast<std::uint32_t>(bits >> kMaxProperties);
  state.unmet = (eventually_ & ~p) | (leads_to_ & (state.unmet | p) & ~q);
  return p;
}

void PropertyMonitor::observe(ScheduledState& state, const std::vector<Action>& path) {
  const std::uint32_t satisfied = update_unmet(state);
  const std::uint32_t hits = (always_ & ~satisfied) | (sometimes_ & satisfied);
  for_each_property(hits & undecided_, [&](std::size_t p) { record(p, {.actions = path}); });
}

// Takes each fair action that is enabled at the start of the round, unless it is disabled when its
// turn comes. A cycle of whole rounds is therefore weakly fair.
void PropertyMonitor::run_fair_round(ScheduledState& state, Run& run, FairRound& round) {
  const auto take = [&](Action action) {
    stepper_.take(state, action);
    run.actions.push_back(action);
    update_unmet(state);
    round.unmet_somewhere |= state.unmet;
    round.unmet_throughout &= state.unmet;
  };
  round = {run.actions.size(), state.unmet, state.unmet};
  successors_.clear();
  space_.expand(state.components, state.fingerprint, successors_);
  for (const Successors::Entry& entry : successors_.entries) {
    if (entry.fairness != kUnfair && stepper_.is_enabled(state, entry.action)) take(entry.action);
  }
  // As in sim/liveness, a run ends only if no action at all is enabled.
  if (run.actions.size() == round.first_action && !successors_.entries.empty()) {
    take(successors_.entries[0].action);
  }
}

void PropertyMonitor::check_liveness(const ScheduledState& from, const std::vector<Action>& path) {
  ScheduledState state = from;
  state.suspended.clear();
  state.is_gossiping = false;
  Run run{.actions = path};
  std::vector<FairRound> rounds;
  const std::size_t first_id = round_ids_.size();
  while (rounds.size() < kMaxRoundsPerLasso) {
    const auto [known, is_new] =
        round_ids_.try_emplace(state.compute_key(), static_cast<Id>(round_ids_.size()));
    if (is_new) {
      run_fair_round(state, run, rounds.emplace_back());
      continue;
    }
    if (known->second < first_id) return;  // an earlier call has checked the rest of this run
    const auto cycle = std::span(rounds).subspan(known->second - first_id);
    if (cycle[0].first_action < run.actions.size()) run.cycle_start = cycle[0].first_action;
    check_lasso(state, run, cycle);
    return;
  }
  for_each_property(eventually_ | leads_to_, [&](std::size_t p) {
    if (results_[p].run) return;
    results_[p].verdict = Verdict::inconclusive;
    results_[p].explanation = "a fair run neither ends nor repeats a state";
  });
}

void PropertyMonitor::check_lasso(const ScheduledState& state, const Run& run,
                                  std::span<const FairRound> cycle) {
  std::uint32_t unstable = 0;
  std::uint32_t pending = leads_to_;
  for (const FairRound& round : cycle) {
    unstable |= round.unmet_somewhere & eventually_;
    pending &= round.unmet_throughout;
  }
  for_each_property((unstable | pending) & undecided_, [&](std::size_t p) {
    meter_.add(kContinuationWork);
    const std::string bound = space_.find_blocking_bound(state.components, p);
    if (bound.empty()) {
      record(p, run);
    } else if (!results_[p].run && results_[p].explanation.empty()) {
      // The verdict is provisional: search_bounded() keeps it only if a level is complete.
      results_[p].verdict = Verdict::bounded;
      results_[p].explanation = "excluding runs that need more than " + bound;
    }
  });
}

// A run that overflows a link is kept, but the search continues for a better one. There can be
// millions of such runs, so only the 1st, 2nd, 4th, 8th, ... candidate is examined.
void PropertyMonitor::record(std::size_t property, const Run& run) {
  if (!std::has_single_bit(++candidates_[property])) return;
  const Property refuted = make_refutable(model_.properties[property]);
  const SystemSpace space(model_.system, {refuted});
  const std::optional<Run> found = extract_counterexample(space, run, 0);
  SIM_ASSERT(found.has_value(), "the bounded search reported a run that is not a counterexample");
  if (options_.progress) options_.progress("shrinking the run for " + refuted.name);
  // Ranks would see a budget run out at different points, and then disagree about the run.
  const Budget budget = options_.communicator == nullptr ? options_.budget : Budget{};
  Run best = shrink(space, *found, {.system = model_.system.get(), .budget = budget});
  if (replay_on_world(model_, refuted, best).overflows) best = *found;
  WorldReplay replay = replay_on_world(model_, refuted, best);

  PropertyResult& result = results_[property];
  result.verdict = result.modality == Modality::sometimes ? Verdict::holds : Verdict::violated;
  result.depth = static_cast<std::uint32_t>(std::min(best.cycle_start, best.actions.size()));
  result.run = std::move(best);
  result.explanation = std::move(replay.explanation);
  result.found_by = stage_;
  if (!replay.overflows) undecided_ &= ~(1u << property);
}

}  // namespace slotlab::sim
