// A suggested reordering is verified as strictly as a check of the reordered scenario.
#include "tools/analysis/explain/reordering.h"

#include <gtest/gtest.h>

#include "tools/analysis/check/check.h"

namespace slotlab::explain {
namespace reordering_test {

// Returns the suggestion to move step 4 before step 5, given the scenario's faults.
std::string suggest_with_faults(const std::string& faults) {
  const std::string text = R"(title: t
cluster: {A: {slots: [7, anchor]}, B: {slots: [anchor]}}
operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: x, to: A, send: PING}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: violated}
servers: {failure-detection: false}
faults: )";
  CheckTarget target = parse_target("test.yaml", text + faults, {}, {});
  const Cause cause{.text = {}, .early_step = "5", .late_step = "4", .operator_name = "operator"};
  return suggest_reordering(target, check_target(target, {}).search, 0, cause, 100'000, {});
}

TEST(Reordering, IsSuggestedIfThePropertyThenHolds) {
  const std::string suggestion = suggest_with_faults("[{pause: A, between-steps: [5, 4]}]");
  EXPECT_TRUE(suggestion.starts_with("run step 4 before step 5.")) << suggestion;
}

TEST(Reordering, IsNotSuggestedIfItMakesAFaultUnreachable) {
  // Step x becomes the last step, so the window of the crash is empty.
  EXPECT_EQ(suggest_with_faults("[{crash: B, restart: never, between-steps: [x, 4]}]"), "");
}

}  // namespace reordering_test
}  // namespace slotlab::explain
