// A bounded verdict meets `expect: holds` only if the bound was requested.
#include <gtest/gtest.h>

#include "tools/check/answer/search_result.h"

namespace slotlab {
namespace expectations_test {

TEST(Expectations, BoundedCountsAsHolds) {
  CheckTarget target;
  target.expected = {sim::Verdict::holds};
  target.expected_severity = {std::nullopt};
  SearchResult result;
  result.search.properties.emplace_back().verdict = sim::Verdict::bounded;
  for (const bool has_expectations : {false, true}) {
    target.has_expectations = has_expectations;
    EXPECT_TRUE(meets_expectation(target, result, 0));
  }
  target.expected = {sim::Verdict::violated};
  EXPECT_FALSE(meets_expectation(target, result, 0));
}

}  // namespace expectations_test
}  // namespace slotlab
