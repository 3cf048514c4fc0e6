// Executes a run and continues it without further faults, to see whether the cluster recovers. It
// uses the default scheduler of sim/bounded, which delays nothing.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "sim/bounded/delay_scheduler.h"
#include "tools/check/target/target.h"

namespace slotlab {

inline constexpr std::size_t kMaxContinuationEvents = 20'000;

class Continuation {
 public:
  // Allows a few more elections and timeouts than the scenario, so that an exhausted bound is not
  // mistaken for a cluster that cannot recover.
  // REQUIRES: `target` is a scenario.
  explicit Continuation(const CheckTarget& target);

  const std::shared_ptr<const sim::System>& system() const { return system_; }
  const sim::SystemSpace& space() const { return space_; }
  sim::DelayScheduler& scheduler() { return scheduler_; }
  const sim::ScheduledState& state() const { return state_; }

  void visit(const std::function<void(const sim::SystemView&)>& visitor) const {
    space_.visit_state(state_.components, visitor);
  }
  void restart();  // Returns to the initial state.
  // From now on, no other operator or client takes a step.
  void keep_only(sim::ActorId actor) {
    sole_actor_ = actor;
    visits_.clear();
  }
  void take(sim::Action action) {
    sim::BudgetScope::poll();
    scheduler_.stepper().take(state_, action);
  }
  // Returns the next action, or nullopt if the cluster is quiescent or only repeats its states.
  // Nodes go first, then recoveries, then operators and clients. `is_fair_only` omits the steps
  // that fairness does not require, such as those of an operator that may wait forever.
  std::optional<sim::Action> choose_action(bool is_fair_only);

  // Takes the actions of choose_action(), and calls `observe` after each. Returns false if the run
  // is still not quiescent after kMaxContinuationEvents.
  bool finish(bool is_fair_only, const std::function<void(sim::Action)>& observe);

 private:
  std::vector<sim::Action> list_timers();

  std::vector<sim::ActorId> nodes_;
  std::optional<sim::ActorId> sole_actor_;
  std::shared_ptr<const sim::System> system_;
  sim::SystemSpace space_;
  sim::WorkMeter meter_;  // required by the scheduler; never read
  sim::DelayScheduler scheduler_;
  sim::ScheduledState state_;
  std::vector<sim::Choice> choices_;
  std::map<sim::Fingerprint, std::size_t> visits_;  // A state that recurs gets its next choice.
};

}  // namespace slotlab
