// Tests CLUSTER subcommand dispatch and the subcommands that manage cluster membership.
#include <gtest/gtest.h>

#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace commands_nodes_test {

using protocol::PacketType;
using protocol::Reply;

TEST(Dispatch, ChecksSubcommandArity) {
  Harness a(A);
  const auto arity_error = [](const std::string& name) {
    return "ERR wrong number of arguments for 'cluster|" + name + "' command";
  };
  EXPECT_EQ(a.run_text("CLUSTER ADDSLOTS"), arity_error("addslots"));
  EXPECT_EQ(a.run_text("cluster Setslot 7"), arity_error("setslot"));
  EXPECT_EQ(a.run_text("CLUSTER COUNTKEYSINSLOT"), arity_error("countkeysinslot"));
  EXPECT_EQ(a.run_text("CLUSTER GETKEYSINSLOT 7"), arity_error("getkeysinslot"));
  EXPECT_EQ(a.run_text("CLUSTER KEYSLOT"), arity_error("keyslot"));
  EXPECT_EQ(a.run_text("CLUSTER FORGET"), arity_error("forget"));
  EXPECT_EQ(a.run_text("CLUSTER MEET 127.0.0.1"), arity_error("meet"));
  EXPECT_EQ(a.run_text("CLUSTER NODES x"), arity_error("nodes"));
  EXPECT_EQ(a.run_text("CLUSTER SET-CONFIG-EPOCH"), arity_error("set-config-epoch"));
  EXPECT_EQ(a.run_text("CLUSTER"), "ERR wrong number of arguments for 'cluster' command");
}

TEST(Dispatch, RejectsUnknownCommands) {
  Harness a(A);
  EXPECT_EQ(a.run_text("CLUSTER Bogus 1"), "ERR unknown subcommand 'Bogus'. Try CLUSTER HELP.");
  EXPECT_EQ(a.run_text("CLUSTER MYSHARDID"),
            "ERR unknown subcommand 'MYSHARDID'. Try CLUSTER HELP.");
  EXPECT_EQ(a.run_text("CLUSTER RESET HARD now"),
            "ERR unknown subcommand 'RESET'. Try CLUSTER HELP.");
  EXPECT_EQ(a.run_text("FOO bar 1"),
            "ERR unknown command 'FOO', with args beginning with: 'bar' '1' ");
}

TEST(Dispatch, UsesOneGenericErrorInRedis30) {
  Harness a(A, failover_options("redis-3.0"));
  for (const char* text : {"CLUSTER ADDSLOTS", "CLUSTER BOGUS", "CLUSTER SHARDS",
                           "CLUSTER REPLICAS A", "CLUSTER BUMPEPOCH x"}) {
    EXPECT_EQ(a.run_text(text), "ERR Wrong CLUSTER subcommand or number of arguments") << text;
  }
}

TEST(Forget, MatchesServerErrors) {
  Harness a1(A1);
  EXPECT_EQ(a1.run_text("CLUSTER FORGET D"), "ERR Unknown node " + hex_id(D));
  EXPECT_EQ(a1.run_text("CLUSTER FORGET A1"), "ERR I tried hard but I can't forget myself...");
  EXPECT_EQ(a1.run_text("CLUSTER FORGET A"), "ERR Can't forget my master!");
}

TEST(Forget, UnassignsSlotsOfForgottenNode) {
  Harness a(A);
  ASSERT_EQ(a.setslot("7 MIGRATING B").text, "OK");
  EXPECT_EQ(a.run_text("CLUSTER FORGET B"), "OK");
  EXPECT_EQ(a.config().nodes.count(B), 0u);
  EXPECT_EQ(a.owner(kAnchorB), kNoNode);
  EXPECT_EQ(a.config().migrating_to[kSlot7], kNoNode);
  EXPECT_EQ(a.record(B1).master, kNoNode);
  EXPECT_EQ(a.run_text("CLUSTER FORGET B"), "ERR Unknown node " + hex_id(B));
}

TEST(Forget, IsIdempotentSinceRedis72) {
  Harness a(A, failover_options("redis-7.2"));
  EXPECT_EQ(a.run_text("CLUSTER FORGET B"), "OK");
  EXPECT_EQ(a.run_text("CLUSTER FORGET B"), "OK");
  EXPECT_EQ(a.run_text("CLUSTER FORGET D"), "ERR Unknown node " + hex_id(D));
}

TEST(Forget, SpreadsByGossipSinceRedis72) {
  Harness a(A, failover_options("redis-7.2"));
  protocol::Packet packet = a.heartbeat_from(C);
  packet.forgotten = {A, B};
  a.receive(packet);
  EXPECT_EQ(a.config().nodes.count(B), 0u);
  EXPECT_TRUE(a.has_reason("ignore-gossip/myself"));
  EXPECT_EQ(a.state.memory.blacklist, NodeSet{B});
  Harness b1(B1, failover_options("redis-7.2"));
  b1.receive(packet);
  EXPECT_TRUE(b1.has_reason("ignore-gossip/replica"));
}

TEST(Replicate, MatchesServerErrors) {
  Harness c(C);
  EXPECT_EQ(c.run_text("CLUSTER REPLICATE D"), "ERR Unknown node " + hex_id(D));
  EXPECT_EQ(c.run_text("CLUSTER REPLICATE C"), "ERR Can't replicate myself");
  EXPECT_EQ(c.run_text("CLUSTER REPLICATE B1"),
            "ERR I can only replicate a master, not a replica.");
  EXPECT_EQ(c.run_text("CLUSTER REPLICATE A"),
            "ERR To set a master the node must be empty and without assigned slots.");
  c.config().owner.replace(C, A);
  c.put_key(kSlot8);
  EXPECT_EQ(c.run_text("CLUSTER REPLICATE A"),
            "ERR To set a master the node must be empty and without assigned slots.");
  Harness redis30(C, failover_options("redis-3.0"));
  EXPECT_EQ(redis30.run_text("CLUSTER REPLICATE B1"),
            "ERR I can only replicate a master, not a slave.");
}

TEST(Replicate, SwitchesReplicaToAnotherMaster) {
  Harness a1(A1);
  EXPECT_EQ(a1.run_text("CLUSTER REPLICATE C"), "OK");
  EXPECT_EQ(a1.myself().master, C);
  EXPECT_NE(a1.state.memory.replicating_from, C);  // the full sync is still pending
  EXPECT_TRUE(a1.todo.save && a1.todo.update_state);
}

TEST(Replicate, IsNoOpForCurrentMasterInValkey) {
  for (const std::string dialect : {"redis-7.2", "valkey-8.0"}) {
    Harness a1(A1, failover_options(dialect));
    EXPECT_EQ(a1.run_text("CLUSTER REPLICATE A"), "OK");
    EXPECT_EQ(a1.todo.save, dialect == "redis-7.2") << dialect;
    EXPECT_EQ(a1.run_text("CLUSTER REPLICATE C"), "OK");
    EXPECT_EQ(a1.count_packets(PacketType::heartbeat), dialect == "redis-7.2" ? 0u : 4u) << dialect;
  }
}

TEST(Reset, MatchesServerErrors) {
  Harness a(A);
  a.put_key(kSlot7);
  EXPECT_EQ(a.run_text("CLUSTER RESET BOGUS"), "ERR syntax error");
  EXPECT_EQ(a.run_text("CLUSTER RESET"),
            "ERR CLUSTER RESET can't be called with master nodes containing keys");
}

TEST(Reset, SoftKeepsIdAndEpochs) {
  Harness a(A);
  a.config().last_vote_epoch = 2;
  ASSERT_EQ(a.setslot("7 MIGRATING B").text, "OK");
  ASSERT_EQ(a.setslot("8 IMPORTING C").text, "OK");
  EXPECT_EQ(a.run_text("CLUSTER RESET SOFT"), "OK");
  EXPECT_EQ(a.config().nodes.size(), 1u);
  EXPECT_EQ(a.config().me, A);
  EXPECT_EQ(a.myself().config_epoch, 1u);
  EXPECT_EQ(a.config().current_epoch, 3u);
  EXPECT_EQ(a.config().last_vote_epoch, 2u);
  EXPECT_TRUE(a.config().owner.is_all(kNoNode));
  EXPECT_EQ(a.config().migrating_to[kSlot7], kNoNode);
  EXPECT_EQ(a.config().importing_from[kSlot8], kNoNode);
  EXPECT_TRUE(a.todo.fsync);
}

TEST(Reset, HardAssignsNewIdAndClearsEpochs) {
  Harness c(C);
  c.config().last_vote_epoch = 2;
  EXPECT_EQ(c.run_text("CLUSTER RESET HARD"), "OK");
  EXPECT_EQ(c.config().last_vote_epoch, 0u);
  EXPECT_EQ(c.config().me, D);
  EXPECT_EQ(c.myself().config_epoch, 0u);
  EXPECT_EQ(c.config().current_epoch, 0u);
  EXPECT_EQ(c.config().nodes.size(), 1u);
  EXPECT_EQ(c.run_text("CLUSTER MYID"), hex_id(D));
  EXPECT_EQ(c.run_text("CLUSTER RESET HARD"),
            "ERR this scenario has no further identity for a hard reset of this node");
  EXPECT_EQ(c.myself().shard, kNoNode);
  Harness redis72(C, failover_options("redis-7.2"));
  redis72.run("CLUSTER RESET HARD");
  EXPECT_EQ(redis72.run_text("CLUSTER MYSHARDID"), hex_id(D));
}

TEST(Reset, TurnsReplicaWithKeysIntoEmptyMaster) {
  Harness a1(A1);
  a1.put_key(kSlot7);
  EXPECT_EQ(a1.run_text("CLUSTER RESET"), "OK");
  EXPECT_FALSE(a1.myself().replica);
  EXPECT_TRUE(a1.state.keys[kSlot7].empty());
  EXPECT_EQ(a1.config().nodes.size(), 1u);
}

TEST(Meet, MatchesServerErrorsPerVersion) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"redis-3.0", "ERR Invalid TCP port specified: x"},
      {"redis-7.0", "ERR Invalid TCP base port specified: x"},
      {"redis-7.2", "ERR Invalid base port specified: x"},
      {"valkey-8.0", "ERR Invalid base port specified: x"}};
  for (const auto& [dialect, text] : cases) {
    Harness a(A, failover_options(dialect));
    EXPECT_EQ(a.run_text("CLUSTER MEET 127.0.0.1 x"), text) << dialect;
  }
  Harness a(A);
  EXPECT_EQ(a.run_text("CLUSTER MEET 127.0.0.1 7001 x"), "ERR Invalid TCP bus port specified: x");
  EXPECT_EQ(a.run_text("CLUSTER MEET 127.0.0.x 7001"),
            "ERR Invalid node address specified: 127.0.0.x:7001");
  EXPECT_EQ(a.run_text("CLUSTER MEET 127.0.0.1 9223372036854775807"),
            "ERR Invalid node address specified: 127.0.0.1:9223372036854775807");
  EXPECT_EQ(a.run_text("CLUSTER MEET a:zz 7001"), "ERR Invalid node address specified: a:zz:7001");
  EXPECT_EQ(a.run_text("CLUSTER MEET 1.2.3 7001"),
            "ERR Invalid node address specified: 1.2.3:7001");
  EXPECT_EQ(a.run_text("CLUSTER MEET ::1 7001").find("Invalid node address"), std::string::npos);
  EXPECT_EQ(a.run_text("CLUSTER MEET nowhere 7001"),
            "ERR Invalid node address specified: nowhere:7001");
  EXPECT_EQ(a.run_text("CLUSTER MEET 127.0.0.1 0"),
            "ERR Invalid node address specified: 127.0.0.1:0");
  EXPECT_EQ(a.run_text("CLUSTER MEET 127.0.0.1 65530"),
            "ERR Invalid node address specified: 127.0.0.1:65530");
}

TEST(Meet, SendsMeetAndStartsHandshake) {
  Harness a(A);
  EXPECT_EQ(a.run_text("CLUSTER MEET 127.0.0.1 7006"), "OK");
  EXPECT_TRUE(a.record(D).handshake);
  ASSERT_EQ(a.sent_to(D).size(), 1u);
  EXPECT_EQ(a.sent_to(D).front().header.type, PacketType::meet);
  EXPECT_EQ(a.run_text("CLUSTER FORGET D"), "ERR Unknown node " + hex_id(D));
  EXPECT_EQ(a.state.written->nodes.count(D), 0u);
  const sim::StepCode timeout_step = make_step(StepKind::membership_timeout, D, 1);
  ASSERT_NE(a.find_step(timeout_step), nullptr);
  a.take(timeout_step);
  EXPECT_EQ(a.config().nodes.count(D), 0u);
}

TEST(Meet, IsNoOpForKnownNodeOrUnusedAddress) {
  Harness a(A);
  const DurableState before = a.config();
  EXPECT_EQ(a.run_text("CLUSTER MEET 127.0.0.1 7002"), "OK");
  EXPECT_TRUE(a.has_reason("keep-state"));
  EXPECT_EQ(a.run_text("CLUSTER MEET 127.0.0.1 7001"), "OK");
  EXPECT_TRUE(a.has_reason("ignore/myself"));
  EXPECT_EQ(a.run_text("CLUSTER MEET 127.0.0.1 9999"), "OK");
  EXPECT_TRUE(a.has_reason("handshake/no-address"));
  EXPECT_EQ(a.config(), before);
}

TEST(CountFailureReports, CountsReporters) {
  Harness a(A);
  EXPECT_EQ(a.run_text("CLUSTER COUNT-FAILURE-REPORTS D"), "ERR Unknown node " + hex_id(D));
  EXPECT_EQ(a.run("CLUSTER COUNT-FAILURE-REPORTS B"), Reply::integer(0));
  a.state.memory.peers[B].fail_reports = {C};
  EXPECT_EQ(a.run("CLUSTER COUNT-FAILURE-REPORTS B"), Reply::integer(1));
}

TEST(Saveconfig, FsyncsNodesConf) {
  Harness a(A);
  a.config().current_epoch = 9;
  EXPECT_EQ(a.run_text("CLUSTER SAVECONFIG"), "OK");
  EXPECT_EQ(a.state.synced->current_epoch, 9u);
  EXPECT_TRUE(a.todo.fsync);
}

TEST(Reset, AbortsManualFailover) {
  Harness a1(A1);
  ASSERT_EQ(a1.run_text("CLUSTER FAILOVER"), "OK");
  ASSERT_EQ(a1.run_text("CLUSTER RESET"), "OK");
  EXPECT_EQ(a1.state.memory.manual, ManualFailover{});
}

}  // namespace commands_nodes_test
}  // namespace slotlab::node
