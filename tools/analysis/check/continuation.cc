#include "tools/analysis/check/continuation.h"

#include <algorithm>

namespace slotlab {
namespace {

constexpr int kExtraRetries = 4;

std::shared_ptr<const sim::System> allow_retries(const sim::System& system) {
  sim::SystemSpec spec = system.spec();
  for (sim::StepBudget& budget : spec.step_budgets) {
    if (budget.max_count == 0) continue;
    budget.max_count = static_cast<std::uint8_t>(std::min(budget.max_count + kExtraRetries, 254));
  }
  return std::make_shared<const sim::System>(std::move(spec));
}

int rank_choice(const sim::Choice& choice) {
  if (choice.kind != sim::Choice::Kind::external) return 0;
  if (choice.action->kind() == sim::ActionKind::recovery) return 1;
  return choice.is_fair ? 2 : 3;
}

}  // namespace

Continuation::Continuation(const CheckTarget& target)
    : nodes_(target.roles->nodes),
      system_(allow_retries(*target.system)),
      space_(system_, target.properties),
      scheduler_(space_, nodes_, meter_),
      state_(scheduler_.initial()) {
  scheduler_.set_free_interruptions(true);
}

void Continuation::restart() {
  state_ = scheduler_.initial();
  visits_.clear();
}

std::optional<sim::Action> Continuation::choose_action(bool is_fair_only) {
  scheduler_.list_choices(state_, 0, choices_);
  // A state that recurs gets its next choice, so that a busy actor cannot starve the others.
  const std::size_t visit = visits_[state_.fingerprint]++;
  if (visit == 0 && !choices_.empty() && rank_choice(choices_[0]) == 0) return choices_[0].action;
  std::erase_if(choices_, [&](const sim::Choice& choice) {
    if (choice.is_fair) return false;
    return is_fair_only || sim::is_fault(choice.action->kind()) ||
           std::ranges::count(nodes_, static_cast<sim::ActorId>(choice.action->a())) > 0;
  });
  std::ranges::stable_sort(choices_, {}, rank_choice);
  return visit < choices_.size() ? choices_[visit].action : std::nullopt;
}

}  // namespace slotlab
