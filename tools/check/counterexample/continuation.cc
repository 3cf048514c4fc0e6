#include "tools/check/counterexample/continuation.h"

#include <algorithm>
#include <functional>

namespace slotlab {
namespace {

constexpr int kExtraRetries = 4;
constexpr int kMaxBudget = 254;  // limit of the simulator's counters

// Raises the budgets of elections and timeouts. A budget of 0 disables its step, and stays 0.
std::shared_ptr<const sim::System> allow_retries(const sim::System& system) {
  sim::SystemSpec spec = system.spec();
  for (sim::StepBudget& budget : spec.step_budgets) {
    if (budget.max_count == 0) continue;
    budget.max_count =
        static_cast<std::uint8_t>(std::min(budget.max_count + kExtraRetries, kMaxBudget));
  }
  return std::make_shared<const sim::System>(std::move(spec));
}

// The priority of a choice, highest first. By default, the scheduler lets the nodes do their work.
// An `external` event interrupts them: a restart, for example, or a command of an operator.
enum class Turn : std::uint8_t { scheduler_default, recovery, fair_step, optional_step };

Turn find_turn(const sim::Choice& choice) {
  if (choice.kind != sim::Choice::Kind::external) return Turn::scheduler_default;
  if (choice.action->kind() == sim::ActionKind::recovery) return Turn::recovery;
  return choice.is_fair ? Turn::fair_step : Turn::optional_step;
}

}  // namespace

Continuation::Continuation(const CheckTarget& target)
    : nodes_(target.roles->nodes),
      system_(allow_retries(*target.system)),
      space_(system_, target.properties),
      scheduler_(space_, nodes_, meter_),
      state_(scheduler_.initial()) {
  // Offer external events even while the nodes are busy, since they may be busy forever.
  scheduler_.set_free_interruptions(true);
}

void Continuation::restart() {
  state_ = scheduler_.initial();
  visits_.clear();
}

std::optional<sim::Action> Continuation::choose_action(bool is_fair_only) {
  scheduler_.list_choices(state_, /*max_delays=*/0, choices_);
  const std::size_t earlier_visits = visits_[state_.fingerprint]++;
  const auto is_allowed = [&](const sim::Choice& choice) {
    if (sole_actor_ && choice.action->kind() == sim::ActionKind::step &&
        !contains(nodes_, choice.action->actor()))
      return choice.action->actor() == *sole_actor_;
    if (choice.is_fair) return true;  // This includes the scheduler's default action.
    // Of the optional steps, only those of operators and clients may be taken.
    if (is_fair_only || sim::is_fault(choice.action->kind())) return false;
    return !contains(nodes_, choice.action->actor());
  };
  // The Nth visit of a state takes its Nth choice, so that a busy actor cannot starve the others.
  using enum Turn;
  std::size_t position = 0;
  for (const Turn turn : {scheduler_default, recovery, fair_step, optional_step}) {
    for (const sim::Choice& choice : choices_) {
      if (find_turn(choice) != turn || !is_allowed(choice)) continue;
      if (position++ == earlier_visits) return choice.action;
    }
  }
  if (choices_.empty() || find_turn(choices_.front()) != scheduler_default) return std::nullopt;
  // The nodes repeat a cycle of messages and short timers, which a longer timer may end. That may
  // be enabled only in another state of the cycle, so the last choice is to go round once more.
  const sim::Action next = *choices_.front().action;
  for (const sim::Action timer : list_timers()) {
    if (timer != next && position++ == earlier_visits) return timer;
  }
  return position == earlier_visits ? std::optional(next) : std::nullopt;
}

// Returns the timers of the nodes that would change the state, apart from those that send a packet.
std::vector<sim::Action> Continuation::list_timers() {
  sim::Stepper& stepper = scheduler_.stepper();
  std::vector<sim::Action> timers;
  for (const sim::ActorId id : nodes_) {
    for (const sim::ScheduledTimer& timer : stepper.find_step_list(state_, id).timers) {
      if (timer.link == sim::kNoLink) timers.push_back(sim::make_step_action(id, timer.code));
    }
  }
  std::erase_if(timers, [&](sim::Action timer) {
    sim::GlobalState next = state_;
    stepper.take(next, timer);
    return next.fingerprint == state_.fingerprint;
  });
  return timers;
}

bool Continuation::finish(bool is_fair_only, const std::function<void(sim::Action)>& observe) {
  for (std::size_t events = 0; events < kMaxContinuationEvents; ++events) {
    const std::optional<sim::Action> action = choose_action(is_fair_only);
    if (!action) return true;
    take(*action);
    observe(*action);
  }
  return false;
}

}  // namespace slotlab
