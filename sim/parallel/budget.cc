#include "sim/parallel/budget.h"

#include <array>
#include <utility>

#include "sim/os/memory.h"

namespace slotlab::sim {
namespace {

thread_local const BudgetScope* innermost_scope = nullptr;
thread_local unsigned poll_count = 0;

std::optional<StopCause> run_in_scope(const Budget& budget, double grace_seconds,
                                      const std::function<void()>& work) try {
  const BudgetScope scope(budget, grace_seconds);
  BudgetScope::check();
  work();
  return std::nullopt;
} catch (const BudgetExceeded& exceeded) {
  return exceeded.reason;
}

}  // namespace

const char* to_text(StopCause cause) {
  constexpr std::array kNames = {"interrupt", "time",    "memory", "depth",
                                 "states",    "decided", "delays"};
  return kNames.at(static_cast<std::size_t>(cause));
}

std::string format_stop_cause(StopCause cause) {
  if (cause == StopCause::interrupt) return "interrupted";
  if (cause == StopCause::decided) return "all properties decided";
  if (cause == StopCause::states) return "state limit reached";
  return std::string(to_text(cause)) + " limit reached";
}

std::optional<StopCause> Budget::exhausted() const {
  if (interrupt != nullptr && interrupt->load(std::memory_order_relaxed))
    return StopCause::interrupt;
  if (max_seconds > 0 && stopwatch.seconds() > max_seconds) return StopCause::time;
  if (max_memory_bytes != 0 && os::resident_bytes() > max_memory_bytes) return StopCause::memory;
  return std::nullopt;
}

void Budget::check() const {
  if (const auto reason = exhausted()) throw BudgetExceeded{*reason};
}

BudgetScope::BudgetScope(const Budget& budget, double grace_seconds, const BudgetScope* outer)
    : budget_(budget),
      grace_seconds_(grace_seconds),
      outer_(outer),
      previous_(std::exchange(innermost_scope, this)) {}

BudgetScope::~BudgetScope() { innermost_scope = previous_; }

const BudgetScope* BudgetScope::current() { return innermost_scope; }

void BudgetScope::check() {
  for (const BudgetScope* scope = innermost_scope; scope != nullptr; scope = scope->outer_) {
    const std::optional<StopCause> cause = scope->budget_.exhausted();
    if (!cause) continue;
    const double now = scope->budget_.stopwatch.seconds();
    if (scope->exhausted_at_ < 0) scope->exhausted_at_ = now;
    if (now - scope->exhausted_at_ >= scope->grace_seconds_) throw BudgetExceeded{*cause};
  }
}

void BudgetScope::poll() {
  constexpr unsigned kPollsPerCheck = 16;
  if (++poll_count % kPollsPerCheck == 0) check();
}

std::optional<StopCause> run_within(const Budget& budget, const std::function<void()>& work) {
  return run_in_scope(budget, /*grace_seconds=*/0, work);
}

std::optional<StopCause> finish_within(const Budget& budget, const std::function<void()>& work) {
  return run_in_scope(budget, kGraceSeconds, work);
}

}  // namespace slotlab::sim
