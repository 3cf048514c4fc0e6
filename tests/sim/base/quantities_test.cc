// Tests for number formatting.
#include "sim/base/quantities.h"

#include <gtest/gtest.h>

namespace slotlab {
namespace quantities_test {

TEST(Quantities, InsertsThousandsSeparators) {
  EXPECT_EQ(format_number(0), "0");
  EXPECT_EQ(format_number(999), "999");
  EXPECT_EQ(format_number(1000), "1,000");
  EXPECT_EQ(format_number(1127527055), "1,127,527,055");
}

TEST(Quantities, FormatsCountsSizesAndDurations) {
  EXPECT_EQ(format_count(1, "state"), "1 state");
  EXPECT_EQ(format_count(2500, "state"), "2,500 states");
  EXPECT_EQ(format_bytes(1023), "1023 B");
  EXPECT_EQ(format_bytes(3 << 20), "3.0 MB");
  EXPECT_EQ(format_seconds(0.0042), "0.004 s");
  EXPECT_EQ(format_seconds(12.34), "12.3 s");
  EXPECT_EQ(format_seconds(200), "3 min 20 s");
}

}  // namespace quantities_test
}  // namespace slotlab
