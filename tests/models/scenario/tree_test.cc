// Tests the limits and source positions of the YAML parser. Large inputs are generated at run time.
#include "models/scenario/tree.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "models/scenario/load.h"

namespace slotlab::scenario {
namespace tree_test {

// Provides a temporary directory for each test.
class TreeFiles : public ::testing::Test {
 protected:
  void SetUp() override { std::filesystem::create_directories(directory_); }
  void TearDown() override { std::filesystem::remove_all(directory_); }
  std::string path(const std::string& name) const { return (directory_ / name).string(); }
  std::string load_error(const std::string& file) {
    try {
      load_file(file);
    } catch (const InputError& error) {
      return error.what();
    }
    return "no error";
  }

 private:
  std::filesystem::path directory_ =
      std::filesystem::path(::testing::TempDir()) / "slotlab_tree_files_test";
};

TEST_F(TreeFiles, RejectsOversizedFile) {
  const std::string file = path("large.yaml");
  {
    std::ofstream out(file, std::ios::binary);
    const std::string line = "title: " + std::string(1023 - 7, 'x') + "\n";
    for (int i = 0; i < 50 * 1024; ++i) out << line;
  }
  ASSERT_EQ(std::filesystem::file_size(file), 50u * 1024u * 1024u);
  EXPECT_EQ(load_error(file), file + ": larger than 1048576 bytes (1 MiB)");
}

TEST_F(TreeFiles, RejectsAliasBombBeforeExpansion) {
  const std::string file = path("bomb.yaml");
  {
    std::ofstream out(file);
    out << "title: &a0 [lol, lol, lol, lol, lol, lol, lol, lol, lol, lol]\n";
    for (int i = 1; i <= 30; ++i) {
      out << "k" << i << ": &a" << i << " [";
      for (int j = 0; j < 9; ++j) out << (j > 0 ? ", " : "") << "*a" << i - 1;
      out << "]\n";
    }
  }
  EXPECT_EQ(load_error(file), file +
                                  ":1:8: anchor '&a0': anchors are not allowed; write "
                                  "the value out");
}

TEST_F(TreeFiles, ReportsCauseOfReadFailure) {
  EXPECT_EQ(load_error(path("nothing.yaml")),
            path("nothing.yaml") + ": cannot be read: No such file or directory");
  std::filesystem::create_directories(path("directory.yaml"));
  EXPECT_EQ(load_error(path("directory.yaml")).find(path("directory.yaml") + ": cannot be read"),
            0u);
}

TEST(Tree, RejectsTooManyValues) {
  std::string text = "[";
  for (std::size_t i = 0; i <= kMaxValues; ++i) text += "1,";
  try {
    parse_tree(text + "]", "many");
    FAIL();
  } catch (const InputError& error) {
    EXPECT_EQ(error.message(), "more than 100000 values");
  }
}

TEST(Tree, RejectsTooManyKeysInOneMap) {
  std::string text;
  for (std::size_t i = 0; i <= kMaxMapKeys; ++i) text += "k" + std::to_string(i) + ": 1\n";
  try {
    parse_tree(text, "many");
    FAIL();
  } catch (const InputError& error) {
    EXPECT_EQ(error.what(), std::string("many:1001:1: more than 1000 keys in a map"));
  }
}

TEST(Tree, RecordsSourcePositions) {
  const Tree tree = parse_tree("a: 1\n'é': [x,\n  y]\n", "t");
  ASSERT_EQ(tree.kind, Tree::Kind::map);
  ASSERT_EQ(tree.keys.size(), 2u);
  EXPECT_EQ(tree.keys[1].text, "é");
  EXPECT_EQ(tree.keys[1].at, (Position{2, 1}));
  EXPECT_EQ(tree.items[0].at, (Position{1, 4}));
  ASSERT_EQ(tree.items[1].items.size(), 2u);
  EXPECT_EQ(tree.items[1].items[0].at, (Position{2, 7}));  // in bytes it would be 8
  EXPECT_EQ(tree.items[1].items[1].at, (Position{3, 3}));
}

TEST(Tree, AcceptsByteOrderMarkAndWindowsLineEnds) {
  const Tree tree = parse_tree(
      "\xef\xbb\xbf"
      "a: 1\r\nb: 2\r\n",
      "t");
  ASSERT_EQ(tree.keys.size(), 2u);
  EXPECT_EQ(tree.keys[0].at, (Position{1, 1}));
  EXPECT_EQ(tree.items[1].text, "2");
}

}  // namespace tree_test
}  // namespace slotlab::scenario
