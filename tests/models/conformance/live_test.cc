// Runs transcripts on live servers. Cases that need redis-server are skipped if it is not
// installed.
#include <gtest/gtest.h>

#include "models/analysis/conformance/conform.h"
#include "models/analysis/conformance/view_json.h"
#include "models/backend/live/live_cluster.h"
#include "tests/models/conformance/small_transcript.h"

namespace slotlab::conformance {
namespace {

constexpr const char* kServer = "redis-server";

bool is_server_installed() {
  try {
    backend::query_version(kServer);
  } catch (const InputError&) {
    return false;
  }
  return true;
}

TEST(Live, RejectsNonServerBinary) {
  EXPECT_THROW(backend::query_version("no-such-server"), InputError);
  EXPECT_THROW(backend::query_version("true"), InputError);
}

TEST(Live, FormatsSlotRanges) {
  EXPECT_EQ(format_ranges({}), "");
  EXPECT_EQ(format_ranges({{0, 2}, {7, 7}, {16383, 16383}}), "0-2,7,16383");
}

TEST(Live, FreePortsAreDistinctAndHaveValidBusPorts) {
  const std::vector<std::uint16_t> ports = backend::find_free_ports(5);
  ASSERT_EQ(ports.size(), 5u);
  for (std::size_t i = 1; i < ports.size(); ++i) EXPECT_LT(ports[i - 1], ports[i]);
  EXPECT_LT(ports.back(), 65535 - 10000);
}

TEST(Live, ServersMatchTranscript) {
  if (!is_server_installed()) GTEST_SKIP() << "redis-server is not installed";
  const Transcript transcript = parse_transcript(small_transcript(), "small.json");
  backend::LiveCluster cluster(transcript.cluster, {.binary = kServer, .dialect = "redis-7.0"});
  const RunOutput output = run_steps(transcript, cluster);
  EXPECT_TRUE(find_differences(transcript, get_recorded_output(transcript), output).empty());
}

TEST(Live, ServersMatchSimulatedNodes) {
  if (!is_server_installed()) GTEST_SKIP() << "redis-server is not installed";
  ConformOptions options;
  options.live = kServer;
  // The recorded reply is deliberately wrong: a live run must use only the servers' replies.
  const Transcript transcript = parse_transcript(
      edit_small_transcript("\"value\": \"OK\"", "\"value\": \"KO\""), "small.json");
  const Outcome outcome = check_transcript(transcript, options);
  EXPECT_EQ(outcome.verdict, Verdict::passed);
}

}  // namespace
}  // namespace slotlab::conformance
