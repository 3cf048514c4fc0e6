// Tests for number formatting.
#include "sim/base/quantities.h"

#include <gtest/gtest.h>

namespace slotlab::cli {
namespace {

TEST(Quantities, InsertsThousandsSeparators) {
  EXPECT_EQ(grouped(0), "0");
  EXPECT_EQ(grouped(999), "999");
  EXPECT_EQ(grouped(1000), "1,000");
  EXPECT_EQ(grouped(1127527055), "1,127,527,055");
}

TEST(Quantities, FormatsCountsSizesAndDurations) {
  EXPECT_EQ(counted(1, "state"), "1 state");
  EXPECT_EQ(counted(2500, "state"), "2,500 states");
  EXPECT_EQ(bytes_text(1023), "1023 B");
  EXPECT_EQ(bytes_text(3 << 20), "3.0 MB");
  EXPECT_EQ(seconds_text(0.0042), "0.004 s");
  EXPECT_EQ(seconds_text(12.34), "12.3 s");
  EXPECT_EQ(seconds_text(200), "3 min 20 s");
}

}  // namespace
}  // namespace slotlab::cli
