// Tests the conversion between placeholders and node IDs or addresses.
#include "tools/servers/compare/name_map.h"

#include <gtest/gtest.h>

namespace slotlab::compare {
namespace name_map_test {

const std::string kA(40, 'a'), kB(40, 'b'), kNew(40, 'c');

NameMap make_two_nodes() {
  NameMap names;
  names.add("A", kA, 7600);
  names.add("B1", kB, 7601);
  return names;
}

TEST(NameMap, NormalizesReplies) {
  const NameMap names = make_two_nodes();
  EXPECT_EQ(names.normalize("ERR Unknown node " + kB), "ERR Unknown node @B1");
  EXPECT_EQ(names.normalize(std::string("MOVED 7 127.0.0.1:7600")), "MOVED 7 %A");
  EXPECT_EQ(names.normalize(kA + " 127.0.0.1:7600@17600 master"), "@A %A master");
  const Json reply = {{"type", "array"}, {"value", {{{"type", "bulk"}, {"value", kA}}}}};
  EXPECT_EQ(names.normalize(reply).dump(),
            R"({"type":"array","value":[{"type":"bulk","value":"@A"}]})");
}

TEST(NameMap, TracksIdChangeAfterHardReset) {
  NameMap names = make_two_nodes();
  names.change_id("A", kNew);
  EXPECT_EQ(names.find_id("A"), kNew);
  EXPECT_EQ(names.normalize(kA + " " + kNew), "@A.old @A");
  EXPECT_EQ(names.find_name(kA), "A.old");
  EXPECT_EQ(names.find_name(kNew), "A");
  EXPECT_EQ(names.find_name(std::string(40, 'd')), "?dddddd");
}

}  // namespace name_map_test
}  // namespace slotlab::compare
