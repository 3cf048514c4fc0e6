// Tests that a BudgetScope reaches the work within it, and nothing else.
#include "sim/parallel/budget.h"

#include <gtest/gtest.h>

#include "sim/parallel/batch.h"

namespace slotlab::sim {
namespace budget_test {

// Returns unless a scope is exhausted.
int poll_often(std::size_t /*task*/ = 0) {
  for (int i = 0; i < 100; ++i) BudgetScope::poll();
  return 0;
}

TEST(BudgetScopes, ApplyOnlyWhileTheyExist) {
  std::atomic<bool> interrupt = false;
  const auto work = [&] {
    poll_often();
    interrupt = true;
    poll_often();
  };
  EXPECT_EQ(run_within({.interrupt = &interrupt}, work), StopCause::interrupt);
  EXPECT_TRUE(interrupt);
  EXPECT_EQ(run_within({}, work), std::nullopt);
}

TEST(BudgetScopes, ApplyToInnerScopesAndToTheTasksOfOtherThreads) {
  const std::atomic<bool> interrupt = true;
  const BudgetScope scope({.interrupt = &interrupt});
  EXPECT_EQ(finish_within({}, [] { poll_often(); }), StopCause::interrupt);
  EXPECT_THROW(run_local_batch({.threads = 2, .is_pinned = true}, 2, &poll_often), BudgetExceeded);
  EXPECT_THROW(run_pinned([] { poll_often(); }), BudgetExceeded);
}

TEST(BudgetScopes, LetWorkContinueUntilTheGracePeriodEnds) {
  const std::atomic<bool> interrupt = true;
  const BudgetScope scope({.interrupt = &interrupt}, /*grace_seconds=*/1e9);
  EXPECT_NO_THROW(poll_often());
  const auto poll_forever = [] {
    while (true) poll_often();
  };
  EXPECT_EQ(finish_within({.interrupt = &interrupt}, poll_forever), StopCause::interrupt);
}

}  // namespace budget_test
}  // namespace slotlab::sim
