// Tests for the lookups and conversions on containers.
#include "sim/base/ranges.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace slotlab {
namespace ranges_test {

struct Node {
  std::string name;
  bool is_master = false;
};
using Names = std::vector<std::string>;

const std::vector<Node> kNodes = {{"A1", false}, {"A", true}, {"B", true}, {"A", false}};

template <class Range>
constexpr bool kCanSearch = requires { find_first_if(std::declval<Range>(), &Node::is_master); };
static_assert(kCanSearch<std::vector<Node>&>);
static_assert(!kCanSearch<std::vector<Node>>, "a pointer into a temporary would dangle");

TEST(Ranges, FindTheFirstOrLastMatch) {
  EXPECT_EQ(find_first_if(kNodes, &Node::is_master), &kNodes[1]);
  EXPECT_EQ(find_last_if(kNodes, &Node::is_master), &kNodes[2]);
  EXPECT_EQ(find_by(kNodes, &Node::name, "A"), &kNodes[1]);
  EXPECT_EQ(find_by(kNodes, &Node::name, "C"), nullptr);
  EXPECT_EQ(find_index(kNodes, "A1", &Node::name), 0U);
  EXPECT_EQ(find_index(kNodes, "C", &Node::name), std::nullopt);
  EXPECT_TRUE(contains(kNodes, "A1", &Node::name));
  EXPECT_FALSE(contains(Names{"A"}, "B"));
}

TEST(Ranges, LookUpAKeyWithoutInsertingIt) {
  std::map<std::string, int> epochs = {{"A", 3}};
  EXPECT_EQ(find_or_null(epochs, "A"), &epochs.at("A"));
  EXPECT_EQ(find_or_null(epochs, "B"), nullptr);
  EXPECT_EQ(find_or_default(epochs, "A", 7), 3);
  EXPECT_EQ(find_or_default(epochs, "B", 7), 7);
  EXPECT_EQ(epochs.size(), 1U);
}

TEST(Ranges, KeepTheOrderOfElements) {
  Names names = map_to_vector(filter_to_vector(kNodes, &Node::is_master), &Node::name);
  append_if_absent(names, "A");
  append_if_absent(names, "C");
  append_range(names, Names{"B", "A"});
  EXPECT_EQ(names, (Names{"A", "B", "C", "B", "A"}));
}

}  // namespace ranges_test
}  // namespace slotlab
