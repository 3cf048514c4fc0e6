// The fault plan, the scheduler and the selection of targets use separate random streams.
#include "sim/drive/random_search.h"

#include <algorithm>
#include <bit>
#include <map>
#include <memory>
#include <string>

namespace slotlab::sim {

namespace {

constexpr std::size_t kMaxSettleRounds = 64;  // Round-robin rounds to wait for a repeated state.

std::vector<PlannedFault> random_fault_plan(const System& system,
                                            const RandomSearchOptions& options) {
  Random random = Random(options.seed).stream("plan");
  const auto magnitudes = static_cast<std::uint64_t>(std::bit_width(options.max_events));
  std::vector<PlannedFault> plan;
  for (std::size_t rule = 0; rule < system.spec().faults.size(); ++rule) {
    const std::uint64_t uses = random.between(0, system.spec().faults[rule].max_count);
    for (std::uint64_t use = 0; use < uses; ++use) {
      // Sample the order of magnitude uniformly, so early faults are as likely as late ones.
      const std::uint64_t span = std::uint64_t{1} << random.below(magnitudes + 1);
      plan.push_back({.rule = rule, .due = random.below(span)});
    }
  }
  return plan;
}

// Returns, for each actor, the event from which it takes only fair steps. This models, for example,
// an operator that silently stalls. An actor never stalls with probability 1/2.
std::vector<std::uint64_t> random_stall_points(const System& system,
                                               const RandomSearchOptions& options) {
  Random random = Random(options.seed).stream("idle");
  const auto magnitudes = static_cast<std::uint64_t>(std::bit_width(options.max_events));
  std::vector<std::uint64_t> from(system.actor_count(), UINT64_MAX);
  for (std::uint64_t& event : from) {
    const std::uint64_t span = std::uint64_t{1} << random.below(magnitudes + 1);
    if (random.below(2) == 0) event = random.below(span);
  }
  return from;
}

std::unique_ptr<Chooser> random_chooser(const RandomSearchOptions& options) {
  if (options.chooser_kind != ChooserKind::pct)
    return std::make_unique<UniformChooser>(options.seed);
  Random random = Random(options.seed).stream("scheduler");
  PctOptions pct;
  pct.depth = static_cast<std::uint32_t>(random.between(1, 5));
  pct.expected_steps = random.between(10, std::max<std::uint64_t>(options.max_events, 11));
  pct.quantum = random.between(5, 40);
  return std::make_unique<PctChooser>(options.seed, pct);
}

class RandomSearch {
 public:
  RandomSearch(World world, const RandomSearchOptions& options)
      : world_(std::move(world)),
        options_(options),
        targets_(Random(options.seed).stream("target")),
        chooser_(random_chooser(options)) {
    run_.plan = random_fault_plan(world_.system(), options);
    stall_points_ = random_stall_points(world_.system(), options);
  }

  RandomSearchResult run() {
    while (!should_stop() && run_.actions.size() < options_.max_events) {
      const std::vector<Action> enabled = world_.enabled_actions();
      const std::vector<Action> schedulable = filter_schedulable(enabled);
      // If no other action is enabled, planned faults become due immediately.
      const auto fault = select_due_fault(enabled, schedulable.empty());
      if (!fault && schedulable.empty()) break;
      take(fault ? *fault : schedulable[chooser_->choose(world_, schedulable)]);
    }
    if (options_.settle && !run_.violated && !run_.cancelled) settle();
    return std::move(run_);
  }

 private:
  bool should_stop() {
    run_.violated = run_.violated || (options_.violated && options_.violated(world_));
    if (run_.violated) return true;
    run_.cancelled = run_.cancelled || (options_.cancelled && options_.cancelled());
    return run_.cancelled;
  }

  void take(Action action) {
    world_.take(action, TraceLevel::none);
    run_.actions.push_back(action);
  }

  // Filters out faults and the steps that a stalled actor no longer takes.
  std::vector<Action> filter_schedulable(const std::vector<Action>& enabled) const {
    std::vector<Action> schedulable;
    std::copy_if(enabled.begin(), enabled.end(), std::back_inserter(schedulable),
                 [this](Action action) { return !is_fault(action.kind()) && !is_stalled(action); });
    return schedulable;
  }

  bool is_stalled(Action action) const {
    if (action.kind() != ActionKind::step) return false;
    if (run_.actions.size() < stall_points_[action.a()]) return false;
    const std::vector<EnabledStep>& enabled_steps =
        world_.enabled_steps(ActorId{static_cast<std::uint8_t>(action.a())});
    const auto enabled = std::ranges::find(enabled_steps, action.b(), &EnabledStep::code);
    return enabled != enabled_steps.end() && !enabled->fair;
  }

  // Returns the index of the action's fault rule, or SIZE_MAX if it is not a fault.
  std::size_t find_fault_rule(Action action) const {
    if (!is_fault(action.kind())) return SIZE_MAX;
    if (action.kind() == ActionKind::fault) return action.rule();
    return world_.system().find_drop_reply_rule(
        world_.environment(), ActorId{static_cast<std::uint8_t>(action.a())},
        [this](ActorId id) { return world_.process(id).phase(); });
  }

  std::optional<Action> select_due_fault(const std::vector<Action>& enabled, bool immediately) {
    for (PlannedFault& planned : run_.plan) {
      if (planned.fired || (planned.due > run_.actions.size() && !immediately)) continue;
      std::vector<Action> candidates;
      for (const Action action : enabled) {
        if (find_fault_rule(action) == planned.rule) candidates.push_back(action);
      }
      if (candidates.empty()) continue;
      planned.fired = true;
      return candidates[targets_.below(candidates.size())];
    }
    return std::nullopt;
  }

  // Runs round-robin until a state repeats. Each round takes the actions that were enabled at its
  // start and are still enabled on their turn.
  void settle() {
    std::map<std::string, std::size_t> seen;
    for (std::size_t round = 0; round < kMaxSettleRounds; ++round) {
      const auto [at, inserted] = seen.try_emplace(world_.encode_state(), run_.actions.size());
      if (!inserted) {
        run_.settled = true;
        if (at->second < run_.actions.size()) run_.cycle_start = at->second;
        return;
      }
      for (const Action action : filter_schedulable(world_.enabled_actions())) {
        if (!world_.is_enabled(action) || is_stalled(action)) continue;
        take(action);
        if (should_stop()) return;
      }
    }
  }

  World world_;
  const RandomSearchOptions& options_;
  Random targets_;
  std::unique_ptr<Chooser> chooser_;
  std::vector<std::uint64_t> stall_points_;  // Indexed by actor.
  RandomSearchResult run_;
};

}  // namespace

RandomSearchResult run_random_search(World world, const RandomSearchOptions& options) {
  return RandomSearch(std::move(world), options).run();
}

}  // namespace slotlab::sim
