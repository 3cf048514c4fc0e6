// Tests the canonical encoding, from which states get their fingerprints.
#include "sim/base/encoder.h"

#include <gtest/gtest.h>

namespace slotlab::sim {
namespace {

TEST(Encoder, WritesLittleEndianNumbersAndSizes) {
  const std::tuple value(std::int16_t{-2}, std::uint64_t{0x0807060504030201}, std::string("ab"));
  EXPECT_EQ(canonical_bytes(value), std::string("\xfe\xff\1\2\3\4\5\6\7\10\2\0\0\0ab", 16));
}

TEST(Encoder, KeepsItsBytesWhileItGrows) {
  Encoder out;
  out.bytes("discarded");
  out.clear();
  std::string expected;
  for (std::size_t size = 0; size < 200; ++size) {
    const std::string part(size, static_cast<char>(size));
    out.bytes(part);
    expected += part;
    ASSERT_EQ(out.view(), expected);
  }
}

}  // namespace
}  // namespace slotlab::sim
