// Model-checks a slot migration procedure in a GoogleTest.
#include <gtest/gtest.h>
#include <slotlab.h>

TEST(Migration, SlotAlwaysHasAnOwner) {
  const auto scenario = slotlab::Scenario::from_file("migration.yaml");
  const auto report = slotlab::check(scenario, {.max_states = 1'000'000});
  EXPECT_TRUE(report.passed()) << report;
  EXPECT_EQ(report.property("slot-has-owner").verdict, slotlab::Verdict::holds) << report;
}
