// Runs every recorded transcript on simulated nodes in the dialect of each of its servers, one test
// per file. A further test counts the transcripts of each server, so that none is skipped silently.
#include <cctype>
#include <map>

#include <gtest/gtest.h>

#include "tools/servers/compare/compare.h"

namespace slotlab::compare {
namespace transcripts_test {

const std::string kTranscriptDirectory = "scenarios/transcripts";

std::string test_name(const testing::TestParamInfo<std::string>& info) {
  std::string name = info.param.substr(kTranscriptDirectory.size() + 1);
  for (char& c : name) {
    if (!std::isalnum(static_cast<unsigned char>(c))) c = '_';
  }
  return name;
}

class Transcripts : public testing::TestWithParam<std::string> {};

TEST_P(Transcripts, SimulatedNodesMatchServers) {
  const Transcript transcript = load_transcript(GetParam());
  const Comparison result =
      compare_sides({.old_side = {.recordings = {transcript}}, .new_side = {}});
  EXPECT_EQ(result.status, AnalysisStatus::passed)
      << "for details, run: slotlab compare " << GetParam();
  EXPECT_EQ(result.count_runs(), transcript.servers.size());
}

INSTANTIATE_TEST_SUITE_P(Recorded, Transcripts,
                         testing::ValuesIn(find_transcript_files({kTranscriptDirectory})),
                         test_name);

TEST(TranscriptServers, HaveExpectedCounts) {
  std::map<std::string, int> counts;
  for (const std::string& file : find_transcript_files({kTranscriptDirectory})) {
    for (const std::string& server : load_transcript(file).servers) ++counts[server];
  }
  const std::map<std::string, int> expected = {
      {"redis 3.0.7", 113},  {"redis 6.2.6", 10}, {"redis 7.0.15", 136}, {"redis 7.2.6", 113},
      {"redis 7.2.11", 4},   {"redis 7.4.7", 5},  {"redis 8.6.2", 144},  {"redis 8.8.0", 1},
      {"valkey 8.0.1", 112}, {"valkey 9.0.3", 3}, {"valkey 9.1.0", 141}};
  EXPECT_EQ(counts, expected);
}

}  // namespace transcripts_test
}  // namespace slotlab::compare
