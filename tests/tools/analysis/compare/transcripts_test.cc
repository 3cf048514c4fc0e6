// Runs every recorded transcript on simulated nodes in the dialect of its server, one test per
// file. A further test checks the number of files per directory, so that none is skipped silently.
#include <filesystem>
#include <map>

#include <gtest/gtest.h>

#include "tools/analysis/compare/conform.h"

namespace slotlab::compare {
namespace transcripts_test {

namespace fs = std::filesystem;

const std::string kTranscriptDirectory = "tests/data/transcripts";

std::vector<std::string> list_transcripts(const std::string& version) {
  std::vector<std::string> files;
  for (const std::string& file : find_transcript_files({kTranscriptDirectory})) {
    if (fs::path(file).parent_path().filename() == version) files.push_back(file);
  }
  return files;
}

std::string test_name(const testing::TestParamInfo<std::string>& info) {
  std::string name = fs::path(info.param).stem().string();
  for (char& c : name) {
    if (!std::isalnum(static_cast<unsigned char>(c))) c = '_';
  }
  return name;
}

class Transcripts : public testing::TestWithParam<std::string> {};

TEST_P(Transcripts, SimulatedNodesMatchServers) {
  const Outcome outcome = check_transcript(load_transcript(GetParam()), ConformOptions{});
  EXPECT_EQ(outcome.verdict, Verdict::passed) << "for details, run: slotlab compare " << GetParam();
}

INSTANTIATE_TEST_SUITE_P(Redis7_0_15, Transcripts,
                         testing::ValuesIn(list_transcripts("transcripts")), test_name);
INSTANTIATE_TEST_SUITE_P(Redis7_2_6, Transcripts,
                         testing::ValuesIn(list_transcripts("redis-7.2.6")), test_name);
INSTANTIATE_TEST_SUITE_P(Redis3_0_7, Transcripts,
                         testing::ValuesIn(list_transcripts("redis-3.0.7")), test_name);
INSTANTIATE_TEST_SUITE_P(Valkey8_0_1, Transcripts,
                         testing::ValuesIn(list_transcripts("valkey-8.0.1")), test_name);
INSTANTIATE_TEST_SUITE_P(Redis8_6_2, Transcripts,
                         testing::ValuesIn(list_transcripts("redis-8.6.2")), test_name);
INSTANTIATE_TEST_SUITE_P(Redis8_8_0, Transcripts,
                         testing::ValuesIn(list_transcripts("redis-8.8.0")), test_name);
INSTANTIATE_TEST_SUITE_P(Valkey9_1_0, Transcripts,
                         testing::ValuesIn(list_transcripts("valkey-9.1.0")), test_name);
INSTANTIATE_TEST_SUITE_P(Redis6_2_6, Transcripts,
                         testing::ValuesIn(list_transcripts("redis-6.2.6")), test_name);
INSTANTIATE_TEST_SUITE_P(Redis7_2_11, Transcripts,
                         testing::ValuesIn(list_transcripts("redis-7.2.11")), test_name);
INSTANTIATE_TEST_SUITE_P(Redis7_4_7, Transcripts,
                         testing::ValuesIn(list_transcripts("redis-7.4.7")), test_name);
INSTANTIATE_TEST_SUITE_P(Valkey9_0_3, Transcripts,
                         testing::ValuesIn(list_transcripts("valkey-9.0.3")), test_name);
// Regression tests for differences that randomly generated transcripts have found.
INSTANTIATE_TEST_SUITE_P(Random, Transcripts, testing::ValuesIn(list_transcripts("random")),
                         test_name);

TEST(TranscriptDirectories, HaveExpectedCountsAndServerVersions) {
  const std::map<std::string, std::pair<std::string, std::size_t>> directories = {
      {"transcripts", {"redis 7.0.15", 130}}, {"redis-7.2.6", {"redis 7.2.6", 113}},
      {"redis-3.0.7", {"redis 3.0.7", 113}},  {"valkey-8.0.1", {"valkey 8.0.1", 112}},
      {"redis-8.6.2", {"redis 8.6.2", 144}},  {"valkey-9.1.0", {"valkey 9.1.0", 141}},
      {"redis-6.2.6", {"redis 6.2.6", 10}},   {"redis-7.2.11", {"redis 7.2.11", 4}},
      {"redis-7.4.7", {"redis 7.4.7", 5}},    {"valkey-9.0.3", {"valkey 9.0.3", 3}}};
  for (const auto& [directory, expected] : directories) {
    const std::vector<std::string> files = list_transcripts(directory);
    EXPECT_EQ(files.size(), expected.second) << directory;
    for (const std::string& file : files) {
      EXPECT_EQ(load_transcript(file).server, expected.first) << file;
    }
  }
}

}  // namespace transcripts_test
}  // namespace slotlab::compare
