// Tests that a counterexample of a reduced search maps to one of the unreduced system.
#include "sim/statespace/concretize.h"

#include <gtest/gtest.h>

#include <string>

#include "models/textbook/textbook.h"
#include "sim/shrink.h"
#include "tools/check/counterexample/run_verdicts.h"
#include "tools/check/target/target.h"

namespace slotlab {
namespace concretize_test {

class ConcretizeTextbook : public testing::TestWithParam<std::string> {};

TEST_P(ConcretizeTextbook, PreservesViolation) {
  const auto reduced = textbook::make_textbook_space(GetParam(), true);
  const auto full = textbook::make_textbook_space(GetParam());
  const sim::ExploreResult result = sim::explore(*reduced, {});
  std::size_t violations = 0;
  for (std::size_t i = 0; i < result.properties.size(); ++i) {
    const sim::PropertyResult& property = result.properties[i];
    if (property.verdict != sim::Verdict::violated || !property.run) continue;
    ++violations;
    const sim::Run run = concretize(*reduced, *full, *property.run);
    EXPECT_GE(run.actions.size(), property.run->actions.size());
    EXPECT_TRUE(evaluate_run(*full, run)[i].violated) << property.name;
  }
  EXPECT_GE(violations, 1u);
}

INSTANTIATE_TEST_SUITE_P(MigrateCore, ConcretizeTextbook,
                         testing::Values("migrate-core/3-wrong-0-0", "migrate-core/3-wrong-1-1",
                                         "migrate-core/3-right-1-1-ab-equal"));

// Two MIGRATE commands deadlock, so C's heartbeats to A and B are never delivered.
constexpr const char* kMigrateDeadlock = R"(
title: t
description: t
cluster:
  A: {slots: [7, anchor], keys: {7: 1}}
  B: {slots: [12182, anchor], keys: {12182: [foo]}}
  C: {slots: [anchor]}
views: {A: {migrating: {7: B}}, B: {migrating: {12182: A}}}
operators:
  there: {fair: true, steps: [{step: there, migrate-keys: 7, from: A, to: B}]}
  back: {fair: true, steps: [{step: back, migrate-keys: 12182, from: B, to: A}]}
check: {eventually-always: [procedure-terminates]}
expect: {procedure-terminates: violated}
)";

TEST(Concretize, ClosesCycleWhileMessagesQueueAtBlockedNode) {
  const CheckTarget target = parse_target("busy.yaml", kMigrateDeadlock, {}, SearchKind::exact);
  const sim::ExploreResult result = sim::explore(*target.space, {});
  ASSERT_TRUE(result.properties[0].run);
  const auto full = target.full_space();
  const sim::Run run = concretize(*target.space, *full, *result.properties[0].run);
  EXPECT_TRUE(sim::extract_counterexample(*full, run, 0));
}

}  // namespace concretize_test
}  // namespace slotlab
