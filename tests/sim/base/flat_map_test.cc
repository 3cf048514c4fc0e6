// Compares FlatMap with std::map.
#include "sim/base/flat_map.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <map>

#include "sim/base/text.h"

namespace slotlab::sim {
namespace flat_map_test {

RC_GTEST_PROP(FlatMap, FindsWhatAStandardMapFinds, (const std::vector<std::uint8_t>& keys)) {
  constexpr unsigned kKeys = 40;  // so few that there are ranges of consecutive ones
  FlatMap<unsigned, int> map;
  std::map<unsigned, int> expected;
  for (const unsigned key : keys) {
    RC_ASSERT(++map[key % kKeys] == ++expected[key % kKeys]);
    for (unsigned each = 0; each <= kKeys; ++each)
      RC_ASSERT(map.contains(each) == expected.contains(each));
  }
}

RC_GTEST_PROP(ShortTextLess, IsTheStandardOrder,
              (const std::string& prefix, const std::string& a, const std::string& b)) {
  RC_ASSERT(ShortTextLess()(prefix + a, prefix + b) == (a < b));
}

}  // namespace flat_map_test
}  // namespace slotlab::sim
