// Tests that printed percentages and intervals are true.
#include "tools/check/experiment/estimate.h"
#include "tools/check/question/verdict_text.h"

#include <gtest/gtest.h>

namespace slotlab::timed {
namespace interval_test {

// For a count of 1, the Poisson limits are 0.0253 and 5.572 (Garwood, 1936).
TEST(Percentage, ShowsOneIn5000) {
  const auto [low, high] = compute_interval(1, 5000);
  EXPECT_EQ(format_percentage(1.0 / 5000), "0.02 %");
  EXPECT_EQ(format_percentage(low, Rounding::down), "0.0005 %");
  EXPECT_EQ(format_percentage(high, Rounding::up), "0.12 %");
  EXPECT_EQ(format_percentage(4999.0 / 5000), "99.98 %");
}

void expect_true_interval(std::uint64_t count, std::uint64_t runs) {
  SCOPED_TRACE(std::to_string(count) + " of " + std::to_string(runs));
  const Interval exact = compute_interval(count, runs);
  const double share = static_cast<double>(count) / static_cast<double>(runs);
  const double low = std::stod(format_percentage(exact.low, Rounding::down));
  const double middle = std::stod(format_percentage(share));
  const double high = std::stod(format_percentage(exact.high, Rounding::up));
  EXPECT_LE(low, 100 * exact.low);
  EXPECT_GE(high, 100 * exact.high);
  EXPECT_TRUE(low <= middle && middle <= high);
  EXPECT_NEAR(middle, 100 * share, 0.5001);
  EXPECT_EQ(low == 0, count == 0);
  EXPECT_EQ(high == 100, count == runs);
}

TEST(Percentage, RoundsIntervalsOutwards) {
  for (const std::uint64_t runs : {1u, 7u, 200u, 5000u, 1'000'000u}) {
    for (std::uint64_t count = 0; count <= runs; count += 1 + count / 20) {
      expect_true_interval(count, runs);
      expect_true_interval(runs - count, runs);
    }
  }
}

}  // namespace interval_test
}  // namespace slotlab::timed
