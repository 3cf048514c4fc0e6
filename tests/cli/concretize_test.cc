// A run found by a reduced search is a run of the system itself, and shows the same violation.
#include "sim/behaviour/concretize.h"

#include <gtest/gtest.h>

#include <string>

#include "models/analysis/check/run_verdicts.h"
#include "models/analysis/check/target.h"
#include "models/textbook/textbook.h"
#include "sim/explain/shrink.h"

namespace slotlab::cli {
namespace {

class ConcretizeTextbook : public testing::TestWithParam<std::string> {};

TEST_P(ConcretizeTextbook, ShowsWhatTheReducedRunShows) {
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
    EXPECT_TRUE(run_verdicts(*full, run)[i].violated) << property.name;
  }
  EXPECT_GE(violations, 1u);
}

INSTANTIATE_TEST_SUITE_P(MigrateCore, ConcretizeTextbook,
                         testing::Values("migrate-core/3-wrong-0-0", "migrate-core/3-wrong-1-1",
                                         "migrate-core/3-right-1-1-ab-equal"));

// Two MIGRATEs wait for each other, and C's heartbeats for both: they are never heard.
constexpr const char* kBusyForEver = R"(
title: t
teaches: t
cluster:
  A: {slots: [7, home], keys: {7: 1}}
  B: {slots: [12182, home], keys: {12182: [foo]}}
  C: {slots: [home]}
views: {A: {migrating: {7: B}}, B: {migrating: {12182: A}}}
operators:
  there: {fair: on, steps: [{step: there, move keys: 7, from: A, to: B}]}
  back: {fair: on, steps: [{step: back, move keys: 12182, from: B, to: A}]}
check: {eventually always: [procedure-ends]}
expect: {procedure-ends: violated}
)";

TEST(Concretize, ACycleClosesAlthoughWhatIsSentToABusyNodePilesUp) {
  const Subject subject = scenario_subject("busy.yaml", kBusyForEver, {}, SearchKind::exact);
  const sim::ExploreResult result = sim::explore(*subject.space, {});
  ASSERT_TRUE(result.properties[0].run);
  const auto full = subject.full_space();
  const sim::Run run = concretize(*subject.space, *full, *result.properties[0].run);
  EXPECT_TRUE(sim::violating_part(*full, run, 0));
}

}  // namespace
}  // namespace slotlab::cli
