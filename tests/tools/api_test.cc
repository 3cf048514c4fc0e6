// Tests the public API through its header only.
#include <gtest/gtest.h>
#include <slotlab.h>

#include <cmath>

namespace slotlab {
namespace api_test {

std::string to_text(const Report& report) { return ::testing::PrintToString(report); }

bool contains(const std::string& text, const char* part) { return text.find(part) != text.npos; }

Scenario load_right_order() { return Scenario::from_builtin("manual/right-order"); }
Scenario load_wrong_order() { return Scenario::from_builtin("manual/wrong-order"); }

TEST(Api, ReportsVerdictsAndAssumptions) {
  const Report report = check(Scenario::from_file("scenarios/manual/right-order.yaml"));
  EXPECT_TRUE(report.passed() && report.complete) << report;
  EXPECT_EQ(report.states, 9427u);
  EXPECT_EQ(report.property("slot-has-owner").verdict, Verdict::holds);
  EXPECT_FALSE(report.property("slot-has-owner").counterexample);
  EXPECT_PRED2(contains, to_text(report), "no automatic failover");
  EXPECT_THROW(report.property("no-such-property"), Error);
  EXPECT_EQ(to_text(check(load_right_order(), {.threads = 2})), to_text(report));
}

TEST(Api, ExpectedViolationPassesAndHasACounterexample) {
  const Report report = check(load_wrong_order());
  EXPECT_TRUE(report.passed()) << report;
  const PropertyReport& invariant = report.property("slot-has-owner");
  EXPECT_EQ(invariant.verdict, Verdict::violated);
  EXPECT_EQ(invariant.expected, Verdict::violated);
  EXPECT_EQ(invariant.severity, Severity::permanent);
  // Four commands, and the fault that makes the violation permanent.
  EXPECT_EQ(invariant.counterexample.value().events.size(), 5u);
  EXPECT_TRUE(report.property("views-agree").counterexample.value().cycle_start);
  EXPECT_TRUE(report.property("crashed").witness);
  EXPECT_FALSE(report.property("crashed").counterexample);
  EXPECT_PRED2(contains, to_text(report), "4  operator -> A: CLUSTER SETSLOT 7 NODE B");
}

TEST(Api, ViolationFailsInADialectWithoutExpectations) {
  EXPECT_EQ(load_wrong_order().dialects(), std::vector<std::string>{"redis-7.0"});
  const Report report = check(load_wrong_order(), {.dialect = "redis-6.2-bump-on-import"});
  EXPECT_EQ(report.dialect, "redis-6.2-bump-on-import");
  EXPECT_EQ(report.status, Report::Status::failed);
  EXPECT_FALSE(report.property("slot-has-owner").expected);
}

TEST(Api, LimitsAreInconclusive) {
  const std::vector<CheckOptions> limits = {
      {.max_states = 10}, {.max_depth = 2}, {.max_seconds = 1e-9}, {.max_memory_bytes = 1}};
  for (const CheckOptions& options : limits) {
    const Report report = check(load_right_order(), options);
    EXPECT_EQ(report.status, Report::Status::inconclusive);
    EXPECT_FALSE(report.passed());
    EXPECT_EQ(report.property("views-agree").verdict, Verdict::inconclusive);
  }
}

TEST(Api, ProgressCallbackCanCancel) {
  // The state space is far too large to finish before the first progress report.
  const Scenario large = Scenario::from_text(R"(title: t
cluster:
  A: {slots: [anchor]}
  B: {slots: [anchor]}
  C: {slots: [anchor]}
  A1: {replica-of: A}
  B1: {replica-of: B}
  C1: {replica-of: C}
servers: {failure-detection: true}
faults: [{crash: any, max: 3}, {partition: any, max: 3}]
check: {eventually-always: [views-agree]}
expect: {views-agree: holds}
)");
  std::atomic<bool> cancel = false;
  const auto on_progress = [&](const SearchProgress& progress) {
    EXPECT_LT(progress.seconds, 600) << "the search ignores cancellation";
    cancel = true;
  };
  const Report report =
      check(large, {.max_seconds = 605, .on_progress = on_progress, .cancel = &cancel});
  EXPECT_TRUE(cancel);
  EXPECT_FALSE(report.complete);
  EXPECT_EQ(report.status, Report::Status::inconclusive);
}

TEST(Api, ReportsARequestedDelayBound) {
  const Report report =
      check(Scenario::from_file("tests/data/ladder/3-wrong-order-3+3.yaml"), {.max_delays = 0});
  ASSERT_TRUE(report.passed()) << report;
  EXPECT_FALSE(report.complete);
  EXPECT_EQ(report.completed_delays, 0u);
  EXPECT_EQ(report.property("one-owner").verdict, Verdict::bounded);
  EXPECT_FALSE(report.property("slot-has-owner").counterexample->is_shortest);
}

TEST(Api, RejectsInvalidInput) {
  EXPECT_THROW(Scenario::from_builtin("manual/none"), Error);
  EXPECT_THROW(Scenario::from_file("manual/wrong-order"), Error);
  EXPECT_THROW(Scenario::from_file("."), Error);
  const std::vector<CheckOptions> invalid = {
      {.dialect = "memcached"}, {.max_states = 0}, {.max_seconds = std::nan("")},
      {.max_memory_bytes = 0},  {.threads = 0},    {.threads = 65},
      {.max_delays = 101}};
  for (const CheckOptions& options : invalid) {
    EXPECT_THROW(check(load_right_order(), options), Error);
  }
  try {
    Scenario::from_text("title: t\nclutser: {}\n", "typo.yaml");
    FAIL() << "an unknown key was accepted";
  } catch (const Error& error) {
    EXPECT_PRED2(contains, error.what(), "typo.yaml:2:1: ");
  }
}

}  // namespace api_test
}  // namespace slotlab
