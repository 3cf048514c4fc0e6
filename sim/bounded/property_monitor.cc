#include "sim/bounded/property_monitor.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "sim/base/ranges.h"

namespace slotlab::sim {
namespace {

constexpr std::size_t kMaxRoundRobinRounds = 1000, kMaxRandomRounds = 32;
constexpr std::uint64_t kMaxPassesPerRound = 4;
// Approximate costs, in transitions.
constexpr std::uint64_t kBlockingBoundWork = 2000, kClassificationWorkPerEvent = 2, kJudgeWork = 20;

template <class Function>
void for_each_property(std::uint32_t set, const Function& function) {
  for (; set != 0; set &= set - 1) function(static_cast<std::size_t>(std::countr_zero(set)));
}

}  // namespace

bool KnownRuns::lacks(const EndRun& candidate) const {
  return count_faults(candidate.run) < find_or_default(ends, candidate.end, UINT32_MAX);
}

struct PropertyMonitor::FairRound {
  std::size_t first_action = 0;
  std::uint32_t unmet_somewhere = 0;
  std::uint32_t unmet_throughout = 0;
};

PropertyMonitor::PropertyMonitor(const BoundedModel& model, const SystemSpace& space,
                                 Stepper& stepper, const HistoryCache& histories, WorkMeter& meter)
    : model_(model),
      space_(space),
      stepper_(stepper),
      histories_(histories),
      meter_(meter),
      predicates_(stepper.tables()),
      always_(space.select_properties(Modality::always)),
      sometimes_(space.select_properties(Modality::sometimes)),
      eventually_(space.select_properties(Modality::eventually_always)),
      leads_to_(space.select_properties(Modality::leads_to)) {
  for (std::uint8_t i = 0; i < model.system->actor_count(); ++i) {
    if (!contains(model.servers, ActorId{i})) other_actors_.push_back(ActorId{i});
  }
}

void PropertyMonitor::begin_task(const KnownRuns& known) {
  known_ = known;
  tracks_invariants_ = model_.make_classifier != nullptr;
  undecided_ = 0;
  for (std::size_t p = 0; p < known.worst.size(); ++p) {
    if (known.worst[p] != Severity::permanent) undecided_ |= 1u << p;
  }
  initial_work_ = meter_.total();
  round_ids_.clear();
  report_ = {};
  report_.blocking_bounds.resize(known.worst.size());
  report_.coverage.injected.resize(model_.system->spec().faults.size());
  report_.coverage.max_phase.resize(model_.system->actor_count());
}

TaskReport PropertyMonitor::end_task() {
  report_.work = meter_.total() - initial_work_;
  return std::move(report_);
}

// Returns the properties whose predicate P is true.
std::uint32_t PropertyMonitor::update_unmet(ScheduledState& state) {
  const PropertyBits bits = predicates_.check(state.components);
  const auto p = static_cast<std::uint32_t>(bits);
  const auto q = static_cast<std::uint32_t>(bits >> kMaxProperties);
  const std::uint32_t violated = tracks_invariants_ ? always_ & (state.unmet | ~p) : 0;
  state.unmet = violated | (eventually_ & ~p) | (leads_to_ & (state.unmet | p) & ~q);
  report_.satisfied |= p;
  return p;
}

[[gnu::flatten]] void PropertyMonitor::observe(ScheduledState& state,
                                               const std::vector<Action>& path) {
  const std::uint32_t satisfied = update_unmet(state);
  const std::uint32_t hits = (always_ & ~satisfied) | (sometimes_ & satisfied);
  for_each_property(hits & undecided_, [&](std::size_t p) {
    // Further violations are classified once per run, by check_outcome().
    if (known_.worst[p]) return;
    InputWatch watch;
    record(p, {.actions = path});
    watch.discard();  // The run does not depend on them, and its end is classified too.
  });
  for (const ActorId actor : other_actors_) {
    std::uint32_t& phase = report_.coverage.max_phase[index(actor)];
    phase = std::max(phase, stepper_.phase(state, actor));
  }
}

void PropertyMonitor::check_outcome(const ScheduledState& state, const std::vector<Action>& path) {
  const std::uint32_t unmet = state.unmet & undecided_;
  for_each_property(unmet & always_, [&](std::size_t p) { record(p, {.actions = path}); });
  if ((unmet & ~always_) != 0) check_liveness(state, path, 0);
}

// Whether a timer would fire but for a bound of the search, such as that on elections.
bool PropertyMonitor::is_held_by_budget(const SystemView& view) const {
  const std::vector<StepBudget>& budgets = model_.system->spec().step_budgets;
  const auto is_used_up = [&](std::size_t budget) {
    return budget < budgets.size() && budgets[budget].max_count > 0 &&
           view.environment().steps_used[budget] >= budgets[budget].max_count;
  };
  if (std::ranges::none_of(std::views::iota(std::size_t{0}, budgets.size()), is_used_up))
    return false;
  std::vector<EnabledStep> steps;
  for (const ActorId server : model_.servers) {
    if (model_.system->is_up(view.environment(), server)) view.actor(server).enabled_steps(steps);
  }
  return std::ranges::any_of(steps,
                             [&](auto& step) { return step.fair && is_used_up(step.budget); });
}

void PropertyMonitor::judge_end(const ScheduledState& state, const std::vector<Action>& path,
                                bool is_final) {
  if (!model_.make_judge) return;
  if (!judge_) judge_ = model_.make_judge();
  meter_.add(kJudgeWork);
  const StateView view(stepper_.tables(), state.components);
  if (is_final && !is_held_by_budget(view)) {
    const std::optional<EndClass> seen = judge_->judge_state(view, histories_.find(state.history));
    if (!seen || !known_.lacks({*seen, {.actions = path}})) return;
  }
  meter_.add(kClassificationWorkPerEvent * path.size());
  const std::optional<EndClass> end = judge_->judge_run({.actions = path});
  if (!end || !known_.lacks({*end, {.actions = path}})) return;
  const EndRun& found = report_.ends.emplace_back(EndRun{*end, {.actions = path}});
  known_.ends[*end] = sim::count_faults(found.run);
}

void PropertyMonitor::count_faults(const ScheduledState& state) {
  const Environment& environment = stepper_.environment(state).environment;
  for (std::size_t rule = 0; rule < report_.coverage.injected.size(); ++rule) {
    if (environment.faults_used[rule] > 0) ++report_.coverage.injected[rule];
  }
}

// Returns the actions of one pass of a round, in order. Pass 0 has all enabled fair actions. Any
// other pass has a random half of the enabled actions, without faults.
[[gnu::flatten]] std::vector<Action> PropertyMonitor::plan_pass(const ScheduledState& state,
                                                                std::uint64_t schedule,
                                                                std::uint64_t pass) {
  const std::uint64_t seed = mix_keys(schedule, pass);
  std::vector<std::pair<std::uint64_t, Action>> ranked;
  ranked.reserve(stepper_.tables().links.size());
  std::optional<Action> first;
  stepper_.visit_actions(state, [&](Action action, bool is_fair) {
    if (!first) first = action;
    const std::uint64_t rank = schedule == 0 ? 0 : mix_keys(seed, action.bits);
    if (pass == 0 ? is_fair : !is_fault(action.kind()) && rank % 2 == 0)
      ranked.emplace_back(rank, action);
  });
  // As in sim/liveness, a run ends only if no action at all is enabled.
  if (pass == 0 && ranked.empty() && first) return {*first};
  if (schedule != 0) std::ranges::sort(ranked, [](auto& a, auto& b) { return a.first < b.first; });
  return map_to_vector(ranked, [](const auto& each) { return each.second; });
}

// Pass 0 takes each fair action that is enabled at its start, unless it is disabled when its turn
// comes. A cycle of whole rounds is therefore weakly fair.
[[gnu::flatten]] PropertyMonitor::FairRound PropertyMonitor::run_fair_round(
    ScheduledState& state, Run& run, std::uint64_t schedule) {
  FairRound round{run.actions.size(), state.unmet, state.unmet};
  for (std::uint64_t pass = 0; pass <= schedule % kMaxPassesPerRound; ++pass) {
    const std::vector<Action> actions = plan_pass(state, schedule, pass);
    for (const Action action : actions) {
      if (action != actions.front() && !stepper_.is_enabled(state, action)) continue;
      stepper_.take(state, action);
      run.actions.push_back(action);
      update_unmet(state);
      round.unmet_somewhere |= state.unmet;
      round.unmet_throughout &= state.unmet;
    }
  }
  return round;
}

void PropertyMonitor::check_liveness(const ScheduledState& from, const std::vector<Action>& path,
                                     std::uint64_t schedule) {
  if ((undecided_ & (eventually_ | leads_to_)) == 0) return;
  ScheduledState state = from;
  state.suspended.clear();
  state.is_gossiping = false;
  Run run{.actions = path};
  std::vector<FairRound> rounds;
  const std::size_t first_id = round_ids_.size();
  const InputWatch watch;
  while (rounds.size() < (schedule == 0 ? kMaxRoundRobinRounds : kMaxRandomRounds)) {
    const auto [known, is_new] = round_ids_.try_emplace(mix_keys(schedule, state.compute_key()),
                                                        static_cast<Id>(round_ids_.size()));
    if (is_new) {
      rounds.push_back(run_fair_round(state, run, schedule));
      state.inputs |= static_cast<OpenInputs>(watch.inputs() & model_.tracked_inputs);
      continue;
    }
    if (known->second < first_id) return;  // an earlier call has checked the rest of this run
    const auto cycle = std::span(rounds).subspan(known->second - first_id);
    if (cycle[0].first_action < run.actions.size()) run.cycle_start = cycle[0].first_action;
    check_lasso(state, run, cycle);
    return;
  }
  if (schedule == 0) report_.is_unsettled = true;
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
    meter_.add(kBlockingBoundWork);
    const auto [entry, is_new] = blocking_bounds_.try_emplace({state.fingerprint, p});
    if (is_new)
      entry->second = watch_inputs([&] { return space_.find_blocking_bound(state.components, p); });
    if (const std::string& bound = entry->second.read(); bound.empty()) {
      record(p, run);
    } else {
      report_.blocking_bounds[p] = bound;
    }
  });
}

[[gnu::noinline]] void PropertyMonitor::record(std::size_t property, Run run) {
  Severity severity = Severity::permanent;
  if (model_.make_classifier && model_.properties[property].modality != Modality::sometimes) {
    if (!classify_) classify_ = model_.make_classifier();
    meter_.add(kClassificationWorkPerEvent * run.actions.size());
    severity = classify_(model_.properties[property], run);
  }
  if (severity <= known_.worst[property]) return;
  known_.worst[property] = severity;
  if (severity == Severity::permanent) undecided_ &= ~(1u << property);
  report_.candidates.push_back({property, severity, std::move(run)});
}

}  // namespace slotlab::sim
