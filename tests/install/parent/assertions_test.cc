// A parent project keeps its own assertions.
#include <gtest/gtest.h>

#include <cassert>

TEST(ParentDeathTest, KeepsItsAssertions) { EXPECT_DEATH(assert(false), "Assertion"); }
