// Tests each stage of a manual failover: A1 runs CLUSTER FAILOVER, A receives MFSTART, and A1
// receives a header with the PAUSED flag.
#include "models/node/failover/manual.h"

#include <gtest/gtest.h>

#include "models/node/failover/detection.h"
#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace {

using protocol::PacketType;

protocol::Packet mfstart_of(Bench& bench, NodeId replica) {
  protocol::Packet packet = bench.header_of(replica);
  packet.header.type = PacketType::mfstart;
  return packet;
}

TEST(FailoverCommand, SendsMfstartToMaster) {
  Bench a1(A1);
  EXPECT_EQ(a1.answer("CLUSTER FAILOVER"), "OK");
  ASSERT_EQ(a1.sent_to(A).size(), 1u);
  EXPECT_EQ(a1.sent_to(A).front().header.type, PacketType::mfstart);
  EXPECT_TRUE(a1.state.memory.manual.running);
  EXPECT_FALSE(a1.state.memory.manual.can_start);
}

TEST(FailoverCommand, RestartsTimeoutWhenRepeated) {
  Bench a1(A1);
  a1.run("CLUSTER FAILOVER");
  a1.run("CLUSTER FAILOVER");
  EXPECT_EQ(a1.effects.rearmed, std::vector<sim::StepCode>{make_step(StepKind::manual_ends)});
}

TEST(FailoverCommand, MatchesServerErrors) {
  Bench a(A);
  EXPECT_EQ(a.answer("CLUSTER FAILOVER"), "ERR You should send CLUSTER FAILOVER to a replica");
  EXPECT_EQ(a.answer("CLUSTER FAILOVER BOGUS"), "ERR syntax error");
  Bench old(A, failing_lab("redis-3.0"));
  EXPECT_EQ(old.answer("CLUSTER FAILOVER"), "ERR You should send CLUSTER FAILOVER to a slave");
  Bench a1(A1);
  a1.act([](Context& context) { suspect(context, A); });
  EXPECT_EQ(a1.answer("CLUSTER FAILOVER"),
            "ERR Master is down or failed, please use CLUSTER FAILOVER FORCE");
  a1.mine().master = kNoNode;
  EXPECT_EQ(a1.answer("CLUSTER FAILOVER"), "ERR I'm a replica but my master is unknown to me");
}

TEST(Mfstart, PausesMasterAndRepliesWithOffset) {
  Bench a(A);
  a.state.memory.offset = 9;
  a.hears(mfstart_of(a, A1));
  EXPECT_TRUE(writes_are_paused(a.state));
  EXPECT_EQ(a.state.memory.manual.replica, A1);
  ASSERT_EQ(a.sent_to(A1).size(), 1u);
  EXPECT_EQ(a.sent_to(A1).front().header.type, PacketType::heartbeat);
  EXPECT_TRUE(a.sent_to(A1).front().header.paused);
  EXPECT_EQ(a.sent_to(A1).front().header.offset, 9u);
}

TEST(Mfstart, RecordsReasonWhenIgnored) {
  Bench a(A);
  a.hears(mfstart_of(a, B1));
  EXPECT_TRUE(a.noted("MFSTART ignored: not from a replica of this node"));
  Bench b1(B1);
  b1.hears(mfstart_of(b1, A1));
  EXPECT_TRUE(b1.noted("MFSTART ignored: this node is a replica"));
}

TEST(ManualFailover, StartsElectionImmediatelyWhenCaughtUp) {
  Bench a1(A1);
  a1.state.memory.offset = 9;
  ASSERT_EQ(a1.answer("CLUSTER FAILOVER"), "OK");
  protocol::Packet paused = a1.header_of(A);
  a1.hears(paused);  // not yet paused
  EXPECT_FALSE(a1.state.memory.manual.offset_known);
  paused.header.paused = true;
  paused.header.offset = 9;
  a1.hears(paused);
  EXPECT_EQ(a1.packets_of(PacketType::auth_request), 4u);
  EXPECT_TRUE(a1.sent_to(B).back().header.force_ack);
  EXPECT_EQ(a1.config().current_epoch, 4u);
}

TEST(ManualFailover, WaitsWhileReplicaLags) {
  Bench a1(A1);
  a1.state.memory.offset = 8;
  ASSERT_EQ(a1.answer("CLUSTER FAILOVER"), "OK");
  protocol::Packet paused = a1.header_of(A);
  paused.header.paused = true;
  paused.header.offset = 9;
  a1.hears(paused);
  EXPECT_TRUE(a1.noted("manual failover: behind the master's offset"));
  EXPECT_EQ(a1.offered(make_step(StepKind::election_scheduled)), nullptr);
  a1.state.memory.offset = 9;
  ASSERT_NE(a1.offered(make_step(StepKind::election_scheduled)), nullptr);
  a1.take(make_step(StepKind::election_scheduled));
  EXPECT_EQ(a1.packets_of(PacketType::auth_request), 4u);
}

TEST(PausedHeader, RecordsReasonWhenIgnored) {
  Bench a1(A1);
  protocol::Packet paused = a1.header_of(A);
  paused.header.paused = true;
  a1.hears(paused);
  EXPECT_TRUE(a1.noted("pause ignored: no manual failover in progress"));
  ASSERT_EQ(a1.answer("CLUSTER FAILOVER"), "OK");
  protocol::Packet other = a1.header_of(B);
  other.header.paused = true;
  a1.hears(other);
  EXPECT_TRUE(a1.noted("pause ignored: not from this node's master"));
  paused.header.offset = 9;
  a1.hears(paused);
  a1.hears(paused);
  EXPECT_TRUE(a1.noted("pause ignored: the offset is already known"));
}

TEST(ManualFailover, RequiresCompletedFullSync) {
  Bench a1(A1);
  a1.state.memory.replicating_from = kNoNode;
  ASSERT_EQ(a1.answer("CLUSTER FAILOVER"), "OK");
  protocol::Packet paused = a1.header_of(A);
  paused.header.paused = true;
  a1.hears(paused);
  EXPECT_TRUE(a1.noted("manual failover: behind the master's offset"));
}

TEST(ManualFailover, ContinuesOnNextTimerInRedis30) {
  Bench a1(A1, failing_lab("redis-3.0"));
  ASSERT_EQ(a1.answer("CLUSTER FAILOVER"), "OK");
  protocol::Packet paused = a1.header_of(A);
  paused.header.paused = true;
  a1.hears(paused);
  EXPECT_EQ(a1.packets_of(PacketType::auth_request), 0u);
  const sim::StepCode timer = make_step(StepKind::election_scheduled);
  std::size_t steps = 0;
  while (a1.packets_of(PacketType::auth_request) == 0) {
    ASSERT_NE(a1.offered(timer), nullptr);
    ASSERT_LT(++steps, 4u);
    a1.take(timer);
  }
}

TEST(ManualFailover, TimeoutUnpausesMaster) {
  Bench a(A);
  a.hears(mfstart_of(a, A1));
  ASSERT_NE(a.offered(make_step(StepKind::manual_ends)), nullptr);
  EXPECT_EQ(a.offered(make_step(StepKind::manual_ends))->delay_min, sim::seconds(5));
  a.take(make_step(StepKind::manual_ends));
  EXPECT_FALSE(writes_are_paused(a.state));
  EXPECT_EQ(a.state.memory.manual, ManualFailover{});
}

TEST(Pause, BlocksWritesButNotReads) {
  Bench a(A);
  a.hears(mfstart_of(a, A1));
  const auto run = [&](Context& context, const char* text) {
    protocol::Command command;
    std::istringstream in{std::string(text)};
    for (std::string word; in >> word;) command.words.push_back(word);
    row_of(command).receive(context, {.actor = sim::ActorId{100}}, command);
  };
  const auto replies = [&] {
    return std::ranges::count_if(a.effects.outputs, [](const sim::Output& output) {
      return dynamic_cast<const protocol::ReplyMessage*>(output.message.get()) != nullptr;
    });
  };
  a.act([&](Context& context) { run(context, "DBSIZE"); });
  EXPECT_EQ(replies(), 1);
  a.act([&](Context& context) { run(context, "SET 41432 new"); });
  EXPECT_EQ(replies(), 0);
  a.act([&](Context& context) { run(context, "DBSIZE"); });  // queued behind the SET
  EXPECT_EQ(replies(), 0);
  ASSERT_EQ(a.state.memory.waiting.size(), 2u);
  a.act([&](Context& context) {
    manual_failover_times_out(context);
    run_waiting(context);
  });
  EXPECT_EQ(replies(), 2);
  EXPECT_TRUE(a.state.memory.waiting.empty());
}

// Without timed guards the master cannot infer that the replica has timed out, so the replica
// notifies it.
TEST(Pause, EndsWhenReplicaAborts) {
  Bench a1(A1);
  ASSERT_EQ(a1.answer("CLUSTER FAILOVER"), "OK");
  EXPECT_TRUE(a1.sent_to(A).front().header.force_ack);
  const protocol::Packet asks = a1.sent_to(A).front();
  a1.take(make_step(StepKind::manual_ends));
  ASSERT_EQ(a1.sent_to(A).size(), 1u);
  Bench a(A);
  a.hears(asks);
  EXPECT_TRUE(writes_are_paused(a.state));
  EXPECT_EQ(a.offered(make_step(StepKind::manual_ends))->guard, sim::Guard::unreachable);
  a.hears(a1.sent_to(A).front());
  EXPECT_FALSE(writes_are_paused(a.state));
}

TEST(Force, NeedsVotesButNoPause) {
  Bench a1(A1);
  a1.act([](Context& context) { on_fail_packet(context, C, A); });
  ASSERT_EQ(a1.answer("CLUSTER FAILOVER FORCE"), "OK");
  EXPECT_TRUE(a1.effects.outputs.empty());
  a1.take(make_step(StepKind::election_scheduled));
  EXPECT_EQ(a1.packets_of(PacketType::auth_request), 4u);
  EXPECT_TRUE(a1.mine().replica);
}

TEST(Takeover, RequiresNoVotes) {
  Bench a1(A1);
  ASSERT_EQ(a1.answer("CLUSTER FAILOVER TAKEOVER"), "OK");
  EXPECT_FALSE(a1.mine().replica);
  EXPECT_EQ(a1.mine().config_epoch, 4u);
  EXPECT_EQ(a1.owner(kSeven), A1);
  EXPECT_EQ(a1.state.memory.manual, ManualFailover{});
  EXPECT_EQ(a1.state.memory.replicating_from, kNoNode);
  EXPECT_EQ(a1.packets_of(PacketType::heartbeat), 4u);
}

}  // namespace
}  // namespace slotlab::node
