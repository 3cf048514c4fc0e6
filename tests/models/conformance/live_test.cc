// Tests LiveTarget. Cases that need redis-server are skipped if it is not installed.
#include <gtest/gtest.h>

#include "models/analysis/conformance/conform.h"
#include "models/analysis/conformance/live_target.h"
#include "tests/models/conformance/small_transcript.h"

namespace slotlab::conform {
namespace {

constexpr const char* kServer = "redis-server";

bool installed() {
  try {
    live::version_of(kServer);
  } catch (const InputError&) {
    return false;
  }
  return true;
}

TEST(Live, RejectsNonServerBinary) {
  EXPECT_THROW(live::version_of("no-such-server"), InputError);
  EXPECT_THROW(live::version_of("true"), InputError);
}

TEST(Live, FormatsSlotRanges) {
  EXPECT_EQ(ranges_text({}), "");
  EXPECT_EQ(ranges_text({{0, 2}, {7, 7}, {16383, 16383}}), "0-2,7,16383");
}

TEST(Live, FreePortsAreDistinctAndHaveValidBusPorts) {
  const std::vector<std::uint16_t> ports = live::free_ports(5);
  ASSERT_EQ(ports.size(), 5u);
  for (std::size_t i = 1; i < ports.size(); ++i) EXPECT_LT(ports[i - 1], ports[i]);
  EXPECT_LT(ports.back(), 65535 - 10000);
}

TEST(Live, ServersMatchTranscript) {
  if (!installed()) GTEST_SKIP() << "redis-server is not installed";
  const Transcript transcript = parse_transcript(small_transcript(), "small.json");
  Recording recording;
  {
    RealTarget cluster(transcript, kServer, "redis-7.0");
    recording = run_steps(transcript, cluster);
    cluster.fault({.kind = FaultStep::Kind::pause, .node = "A"});
    EXPECT_EQ(cluster.view("A").dump(), R"({"paused":true})");
    cluster.fault({.kind = FaultStep::Kind::kill, .node = "A"});
    EXPECT_EQ(cluster.view("A").dump(), R"({"down":true})");
    CommandStep ping;
    ping.at = "A";
    ping.words = {"PING"};
    EXPECT_EQ(cluster.command(ping)["type"], "none");
  }
  EXPECT_TRUE(differences(transcript, expected_of(transcript), recording).empty());
}

TEST(Live, ServersMatchSimulatedNodes) {
  if (!installed()) GTEST_SKIP() << "redis-server is not installed";
  ConformOptions options;
  options.live = kServer;
  // The recorded reply is deliberately wrong: a live run must use only the servers' replies.
  const Transcript transcript =
      parse_transcript(small_with("\"value\": \"OK\"", "\"value\": \"KO\""), "small.json");
  const Outcome outcome = conform_one(transcript, options);
  EXPECT_EQ(outcome.verdict, Verdict::passed) << outcome_text(outcome);
}

}  // namespace
}  // namespace slotlab::conform
