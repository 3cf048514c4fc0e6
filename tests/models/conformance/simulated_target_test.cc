// Tests startup, fault injection and convergence of SimulatedTarget.
#include "models/analysis/conformance/simulated_target.h"

#include <gtest/gtest.h>

#include "models/protocol/key_slot.h"
#include "tests/models/conformance/small_transcript.h"

namespace slotlab::conformance {
namespace {

constexpr const char* kDialect = "redis-7.0";

TEST(ReferencedSlots, IncludeWatchedSlotsArgumentsAndKeys) {
  const protocol::SlotRange watched{100, 100};
  const Transcript transcript =
      parse_transcript(edit_small_transcript("[\"CLUSTER\", \"MYID\"]", "[\"GET\", \"foo\"]"), "t");
  const protocol::Slot get = protocol::key_slot("GET"), foo = protocol::key_slot("foo");
  EXPECT_EQ(find_referenced_slots(transcript),
            (std::vector<protocol::SlotRange>{watched, watched, {get, get}, {foo, foo}}));
}

TEST(SimulatedTarget, ReportsDownAndPausedNodes) {
  const Transcript transcript = parse_transcript(small_transcript(), "t");
  SimulatedTarget cluster(transcript, kDialect);
  cluster.inject_fault({.kind = FaultStep::Kind::pause, .node = "A"});
  EXPECT_EQ(cluster.view("A").dump(), R"({"paused":true})");
  cluster.inject_fault({.kind = FaultStep::Kind::kill, .node = "A"});
  EXPECT_EQ(cluster.view("A").dump(), R"({"down":true})");
}

TEST(SimulatedTarget, SuspectsKilledNodeAndConvergesAfterRestart) {
  const Transcript transcript = parse_transcript(small_transcript(), "t");
  SimulatedTarget cluster(transcript, kDialect);
  const WaitStep converged{.condition = {}, .text = "converged"};
  cluster.inject_fault({.kind = FaultStep::Kind::kill, .node = "A"});
  ASSERT_EQ(cluster.wait(converged), std::nullopt);
  EXPECT_EQ(cluster.view("B")["failed"].dump(), R"({"A":"fail?"})");
  EXPECT_EQ(cluster.view("B")["state"], "fail");
  cluster.inject_fault({.kind = FaultStep::Kind::restart, .node = "A"});
  ASSERT_EQ(cluster.wait(converged), std::nullopt);
  EXPECT_EQ(cluster.view("B")["failed"].dump(), "{}");
  EXPECT_EQ(cluster.view("A")["state"], "ok");
}

TEST(SimulatedTarget, IsDeterministicForSameSeed) {
  const Transcript transcript = parse_transcript(small_transcript(), "t");
  const auto bytes = [&](std::uint64_t seed) {
    SimulatedTarget cluster(transcript, kDialect, seed);
    cluster.inject_fault({.kind = FaultStep::Kind::kill, .node = "A"});
    cluster.wait({.condition = {}, .text = "converged"});
    return cluster.world().encode_state();
  };
  EXPECT_EQ(bytes(7), bytes(7));
}

// A restarted node pings all peers immediately. They reconnect to it only on their next tick, so
// any message that they send it earlier is lost.
TEST(SimulatedTarget, RestartedNodePingsFirst) {
  const Transcript transcript = parse_transcript(small_transcript(), "t");
  std::vector<std::string> deliveries;
  const sim::StepObserver observer = [&](const sim::World& world, const sim::RunStep& step) {
    if (step.event.action.kind() != sim::ActionKind::deliver) return;
    const auto& link = world.system().spec().links[step.event.action.a()];
    deliveries.push_back(world.system().name(link.from) + ">" + world.system().name(link.to));
  };
  SimulatedTarget cluster(transcript, kDialect, 1, observer);
  cluster.inject_fault({.kind = FaultStep::Kind::kill, .node = "A"});
  cluster.wait({.condition = {}, .text = "converged"});
  deliveries.clear();
  cluster.inject_fault({.kind = FaultStep::Kind::restart, .node = "A"});
  cluster.wait({.condition = {}, .text = "converged"});
  ASSERT_GE(deliveries.size(), 4u);
  EXPECT_EQ(deliveries[0], "A>B");  // PING
  EXPECT_EQ(deliveries[1], "B>A");  // PONG
  EXPECT_EQ(deliveries[2], "B>A");  // B's PING after it has reconnected
  EXPECT_EQ(deliveries[3], "A>B");
}

}  // namespace
}  // namespace slotlab::conformance
