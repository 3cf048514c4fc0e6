// Tests each stage of a manual failover: A1 runs CLUSTER FAILOVER, A receives MFSTART, and A1
// receives a header with the PAUSED flag.
#include "models/node/failover/manual.h"

#include <gtest/gtest.h>

#include "models/node/failover/detection.h"
#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace failover_manual_test {

using protocol::PacketType;

protocol::Packet make_mfstart(Harness& harness, NodeId replica) {
  protocol::Packet packet = harness.heartbeat_from(replica);
  packet.header.type = PacketType::mfstart;
  return packet;
}

TEST(FailoverCommand, SendsMfstartToMaster) {
  Harness a1(A1);
  EXPECT_EQ(a1.run_text("CLUSTER FAILOVER"), "OK");
  ASSERT_EQ(a1.sent_to(A).size(), 1u);
  EXPECT_EQ(a1.sent_to(A).front().header.type, PacketType::mfstart);
  EXPECT_TRUE(a1.state.memory.manual.running);
  EXPECT_FALSE(a1.state.memory.manual.can_start);
}

TEST(FailoverCommand, RestartsTimeoutWhenRepeated) {
  Harness a1(A1);
  a1.run("CLUSTER FAILOVER");
  a1.run("CLUSTER FAILOVER");
  EXPECT_EQ(a1.effects.rearmed,
            std::vector<sim::StepCode>{make_step(StepKind::manual_failover_timeout)});
}

TEST(FailoverCommand, MatchesServerErrors) {
  Harness a(A);
  EXPECT_EQ(a.run_text("CLUSTER FAILOVER"), "ERR You should send CLUSTER FAILOVER to a replica");
  EXPECT_EQ(a.run_text("CLUSTER FAILOVER BOGUS"), "ERR syntax error");
  Harness redis30(A, failover_options("redis-3.0"));
  EXPECT_EQ(redis30.run_text("CLUSTER FAILOVER"),
            "ERR You should send CLUSTER FAILOVER to a slave");
  Harness a1(A1);
  a1.run_handler([](Context& context) { suspect(context, A); });
  EXPECT_EQ(a1.run_text("CLUSTER FAILOVER"),
            "ERR Master is down or failed, please use CLUSTER FAILOVER FORCE");
  a1.myself().master = kNoNode;
  EXPECT_EQ(a1.run_text("CLUSTER FAILOVER"), "ERR I'm a replica but my master is unknown to me");
}

TEST(Mfstart, PausesMasterAndRepliesWithOffset) {
  Harness a(A);
  a.state.memory.offset = 9;
  a.receive(make_mfstart(a, A1));
  EXPECT_TRUE(writes_are_paused(a.state));
  EXPECT_EQ(a.state.memory.manual.replica, A1);
  ASSERT_EQ(a.sent_to(A1).size(), 1u);
  EXPECT_EQ(a.sent_to(A1).front().header.type, PacketType::heartbeat);
  EXPECT_TRUE(a.sent_to(A1).front().header.paused);
  EXPECT_EQ(a.sent_to(A1).front().header.offset, 9u);
}

TEST(Mfstart, RecordsReasonWhenIgnored) {
  Harness a(A);
  a.receive(make_mfstart(a, B1));
  EXPECT_TRUE(a.has_reason("ignore/sender-role"));
  Harness b1(B1);
  b1.receive(make_mfstart(b1, A1));
  EXPECT_TRUE(b1.has_reason("ignore/own-role"));
}

TEST(ManualFailover, StartsElectionImmediatelyWhenCaughtUp) {
  Harness a1(A1);
  a1.state.memory.offset = 9;
  ASSERT_EQ(a1.run_text("CLUSTER FAILOVER"), "OK");
  protocol::Packet paused = a1.heartbeat_from(A);
  a1.receive(paused);  // not yet paused
  EXPECT_FALSE(a1.state.memory.manual.offset_known);
  paused.header.paused = true;
  paused.header.offset = 9;
  a1.receive(paused);
  EXPECT_EQ(a1.count_packets(PacketType::auth_request), 4u);
  EXPECT_TRUE(a1.sent_to(B).back().header.force_ack);
  EXPECT_EQ(a1.config().current_epoch, 4u);
}

TEST(ManualFailover, WaitsWhileReplicaLags) {
  Harness a1(A1);
  a1.state.memory.offset = 8;
  ASSERT_EQ(a1.run_text("CLUSTER FAILOVER"), "OK");
  protocol::Packet paused = a1.heartbeat_from(A);
  paused.header.paused = true;
  paused.header.offset = 9;
  a1.receive(paused);
  EXPECT_TRUE(a1.has_reason("wait/replication"));
  EXPECT_EQ(a1.find_step(make_step(StepKind::election_scheduled)), nullptr);
  a1.state.memory.offset = 9;
  a1.run_handler([](Context&) {});  // the event that applies the last command; no tick is needed
  EXPECT_EQ(a1.count_packets(PacketType::auth_request), 4u);
}

TEST(PausedHeader, RecordsReasonWhenIgnored) {
  Harness a1(A1);
  protocol::Packet paused = a1.heartbeat_from(A);
  paused.header.paused = true;
  a1.receive(paused);
  EXPECT_TRUE(a1.has_reason("ignore"));
  ASSERT_EQ(a1.run_text("CLUSTER FAILOVER"), "OK");
  protocol::Packet other = a1.heartbeat_from(B);
  other.header.paused = true;
  a1.receive(other);
  EXPECT_TRUE(a1.has_reason("ignore/sender-role"));
  paused.header.offset = 9;
  a1.receive(paused);
  a1.receive(paused);
  EXPECT_TRUE(a1.has_reason("keep-state"));
}

TEST(ManualFailover, RequiresCompletedFullSync) {
  Harness a1(A1);
  a1.state.memory.replicating_from = kNoNode;
  a1.state.memory.history = {};
  ASSERT_EQ(a1.run_text("CLUSTER FAILOVER"), "OK");
  protocol::Packet paused = a1.heartbeat_from(A);
  paused.header.paused = true;
  a1.receive(paused);
  EXPECT_TRUE(a1.has_reason("wait/replication"));
}

TEST(ManualFailover, ContinuesOnNextTimerInRedis30) {
  Harness a1(A1, failover_options("redis-3.0"));
  ASSERT_EQ(a1.run_text("CLUSTER FAILOVER"), "OK");
  protocol::Packet paused = a1.heartbeat_from(A);
  paused.header.paused = true;
  a1.receive(paused);
  EXPECT_EQ(a1.count_packets(PacketType::auth_request), 0u);
  const sim::StepCode timer = make_step(StepKind::election_scheduled);
  std::size_t steps = 0;
  while (a1.count_packets(PacketType::auth_request) == 0) {
    ASSERT_NE(a1.find_step(timer), nullptr);
    ASSERT_LT(++steps, 4u);
    a1.take(timer);
  }
}

TEST(ManualFailover, TimeoutUnpausesMaster) {
  Harness a(A);
  a.receive(make_mfstart(a, A1));
  ASSERT_NE(a.find_step(make_step(StepKind::manual_failover_timeout)), nullptr);
  EXPECT_EQ(a.find_step(make_step(StepKind::manual_failover_timeout))->delay_min, sim::seconds(5));
  a.take(make_step(StepKind::manual_failover_timeout));
  EXPECT_FALSE(writes_are_paused(a.state));
  EXPECT_EQ(a.state.memory.manual, ManualFailover{});
}

TEST(Pause, BlocksWritesButNotReads) {
  Harness a(A);
  a.receive(make_mfstart(a, A1));
  const auto run = [&](Context& context, const char* text) {
    protocol::Command command;
    std::istringstream in{std::string(text)};
    for (std::string arg; in >> arg;) command.args.push_back(arg);
    find_handler(command).receive(context, {.actor = sim::ActorId{100}}, command);
  };
  const auto replies = [&] {
    return std::ranges::count_if(a.effects.outputs, [](const sim::Output& output) {
      return dynamic_cast<const protocol::ReplyMessage*>(output.message.get()) != nullptr;
    });
  };
  a.run_handler([&](Context& context) { run(context, "DBSIZE"); });
  EXPECT_EQ(replies(), 1);
  a.run_handler([&](Context& context) { run(context, "SET 41432 new"); });
  EXPECT_EQ(replies(), 0);
  a.run_handler([&](Context& context) { run(context, "DBSIZE"); });  // queued behind the SET
  EXPECT_EQ(replies(), 0);
  ASSERT_EQ(a.state.memory.waiting.size(), 2u);
  a.run_handler([&](Context& context) {
    on_manual_failover_timeout(context);
    run_postponed_commands(context);
  });
  EXPECT_EQ(replies(), 2);
  EXPECT_TRUE(a.state.memory.waiting.empty());
}

// Without timed guards the master cannot infer that the replica has timed out, so the replica
// notifies it.
TEST(Pause, EndsWhenReplicaAborts) {
  Harness a1(A1);
  ASSERT_EQ(a1.run_text("CLUSTER FAILOVER"), "OK");
  EXPECT_TRUE(a1.sent_to(A).front().header.force_ack);
  const protocol::Packet mfstart = a1.sent_to(A).front();
  a1.take(make_step(StepKind::manual_failover_timeout));
  ASSERT_EQ(a1.sent_to(A).size(), 1u);
  Harness a(A);
  a.receive(mfstart);
  EXPECT_TRUE(writes_are_paused(a.state));
  EXPECT_EQ(a.find_step(make_step(StepKind::manual_failover_timeout))->guard,
            sim::Guard::unreachable);
  a.receive(a1.sent_to(A).front());
  EXPECT_FALSE(writes_are_paused(a.state));
}

TEST(Force, NeedsVotesButNoPause) {
  Harness a1(A1);
  a1.run_handler([](Context& context) { on_fail_packet(context, C, A); });
  ASSERT_EQ(a1.run_text("CLUSTER FAILOVER FORCE"), "OK");
  EXPECT_TRUE(a1.effects.outputs.empty());
  a1.take(make_step(StepKind::election_scheduled));
  EXPECT_EQ(a1.count_packets(PacketType::auth_request), 4u);
  EXPECT_TRUE(a1.myself().replica);
}

TEST(Takeover, RequiresNoVotes) {
  Harness a1(A1);
  ASSERT_EQ(a1.run_text("CLUSTER FAILOVER TAKEOVER"), "OK");
  EXPECT_FALSE(a1.myself().replica);
  EXPECT_EQ(a1.myself().config_epoch, 4u);
  EXPECT_EQ(a1.owner(kSlot7), A1);
  EXPECT_EQ(a1.state.memory.manual, ManualFailover{});
  EXPECT_EQ(a1.state.memory.replicating_from, kNoNode);
  EXPECT_EQ(a1.count_packets(PacketType::heartbeat), 4u);
}

}  // namespace failover_manual_test
}  // namespace slotlab::node
