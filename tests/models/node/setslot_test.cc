// Tests CLUSTER SETSLOT on one node: preconditions, error messages and state changes. A owns slot
// 7.
#include <gtest/gtest.h>

#include "models/protocol/rules.h"
#include "tests/models/node/test_node.h"

namespace slotlab::node {
namespace setslot_test {

using protocol::PacketType;
using protocol::Rule;

TEST(SetslotMigrating, SetsStateWithoutBroadcast) {
  TestNode a(A);
  EXPECT_EQ(a.setslot("7 MIGRATING B").text, "OK");
  EXPECT_EQ(a.config().migrating_to[kSlot7], B);
  EXPECT_TRUE(a.effects.outputs.empty());
  EXPECT_TRUE(a.todo.save);
  EXPECT_FALSE(a.todo.fsync);
}

TEST(SetslotMigrating, RequiresOwnership) {
  TestNode b(B);
  EXPECT_EQ(b.setslot("7 MIGRATING C").text, "ERR I'm not the owner of hash slot 7");
  EXPECT_EQ(b.config().migrating_to[kSlot7], kNoNode);
}

TEST(SetslotMigrating, RejectsUnknownTarget) {
  TestNode a(A);
  EXPECT_EQ(a.setslot("7 MIGRATING D").text, "ERR I don't know about node " + hex_id(D));
  EXPECT_EQ(a.setslot("7 MIGRATING x").text, "ERR I don't know about node x");
}

TEST(SetslotMigrating, AcceptsSelfAsTarget) {
  TestNode a(A);
  EXPECT_EQ(a.setslot("7 migrating A").text, "OK");
  EXPECT_EQ(a.config().migrating_to[kSlot7], A);
}

TEST(SetslotImporting, AcceptsSourceThatIsNotOwner) {
  TestNode b(B);
  EXPECT_EQ(b.setslot("7 IMPORTING C").text, "OK");  // A owns slot 7, but that is not checked
  EXPECT_EQ(b.config().importing_from[kSlot7], C);
  EXPECT_EQ(b.owner(kSlot7), A);
}

TEST(SetslotImporting, IsRejectedByOwner) {
  TestNode a(A);
  EXPECT_EQ(a.setslot("7 IMPORTING B").text, "ERR I'm already the owner of hash slot 7");
}

TEST(SetslotImporting, UnknownSourceErrorQuotesIdOrKeywordInRedis30) {
  EXPECT_EQ(TestNode(B).setslot("7 Importing bogus").text, "ERR I don't know about node bogus");
  EXPECT_EQ(TestNode(B, {.dialect = "redis-3.0"}).setslot("7 Importing bogus").text,
            "ERR I don't know about node Importing");
}

TEST(Setslot, RejectsReplicaTargetExceptInRedis30) {
  const TestOptions with_replicas{.replicas = true};
  EXPECT_EQ(TestNode(A, with_replicas).setslot("7 MIGRATING B1").text,
            "ERR Target node is not a master");
  EXPECT_EQ(TestNode(B, with_replicas).setslot("7 IMPORTING A1").text,
            "ERR Target node is not a master");
  EXPECT_EQ(TestNode(C, with_replicas).setslot("7 NODE B1").text,
            "ERR Target node is not a master");
  TestNode redis30(A, {.dialect = "redis-3.0", .replicas = true});
  EXPECT_EQ(redis30.setslot("7 NODE B1").text, "OK");
  EXPECT_EQ(redis30.owner(kSlot7), B1);
}

TEST(Setslot, ReplicaRejectsBeforeParsingSlot) {
  TestNode a1(A1, {.replicas = true});
  EXPECT_EQ(a1.setslot("99999 STABLE").text, "ERR Please use SETSLOT only with masters.");
}

TEST(Setslot, RejectsInvalidSlots) {
  // Redis 7.0.15 rejects leading zeros, as in 0100, in all commands.
  for (const char* slot : {"16384", "-1", "x", "7x", "+7", "07", "0100", "-0"}) {
    EXPECT_EQ(TestNode(A).setslot(std::string(slot) + " STABLE").text,
              "ERR Invalid or out of range slot")
        << slot;
  }
}

TEST(Setslot, RejectsInvalidActionOrArity) {
  const std::string text =
      "ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP";
  for (const char* args : {"7 MOVING B", "7 MIGRATING", "7 IMPORTING", "7 IMPORTING B C",
                           "7 STABLE now", "7 NODE B C"}) {
    EXPECT_EQ(TestNode(A).setslot(args).text, text) << args;
  }
  EXPECT_EQ(TestNode(A, {.dialect = "redis-3.0"}).setslot("7 MOVING B").text,
            "ERR Invalid CLUSTER SETSLOT action or number of arguments");
}

TEST(Setslot, RejectsSlotNotModelledIndividually) {
  EXPECT_EQ(TestNode(A).setslot("9 STABLE").text,
            "ERR slot 9 is not modelled individually in this scenario");
}

TEST(SetslotStable, ClearsMigratingAndImportingAndKeepsOwner) {
  TestNode b(B);
  b.setslot("7 IMPORTING A");
  b.config().migrating_to[kSlot7] = C;
  EXPECT_EQ(b.setslot("7 STABLE").text, "OK");
  EXPECT_EQ(b.config().importing_from[kSlot7], kNoNode);
  EXPECT_EQ(b.config().migrating_to[kSlot7], kNoNode);
  EXPECT_EQ(b.owner(kSlot7), A);
}

TEST(SetslotNode, RejectsUnknownNode) {
  EXPECT_EQ(TestNode(A).setslot("7 NODE D").text, "ERR Unknown node " + hex_id(D));
}

TEST(SetslotNode, RejectsNodeInHandshake) {
  TestNode a(A);
  a.record(C).handshake = true;
  EXPECT_EQ(a.setslot("7 NODE C").text, "ERR Unknown node " + hex_id(C));
}

TEST(SetslotNode, IsRejectedBySourceWithKeys) {
  TestNode a(A);
  a.put_key(kSlot7);
  EXPECT_EQ(a.setslot("7 NODE B").text,
            "ERR Can't assign hashslot 7 to a different node while I still hold keys for this hash "
            "slot.");
  EXPECT_EQ(a.setslot("7 NODE A").text, "OK");  // assigning the slot to itself is allowed
}

TEST(SetslotNode, DestinationBumpsEpochAndBroadcasts) {
  TestNode b(B);  // B has epoch 2, C has epoch 3
  b.setslot("7 IMPORTING A");
  EXPECT_EQ(b.setslot("7 NODE B").text, "OK");
  EXPECT_EQ(b.owner(kSlot7), B);
  EXPECT_EQ(b.myself().config_epoch, 4u);
  EXPECT_EQ(b.config().current_epoch, 4u);
  EXPECT_EQ(b.config().importing_from[kSlot7], kNoNode);
  EXPECT_TRUE(b.todo.fsync);
  // The broadcast is built after the change.
  ASSERT_EQ(b.sent_to(A).size(), 1u);
  EXPECT_TRUE(b.sent_to(A)[0].header.slots.has(kSlot7));
  EXPECT_EQ(b.sent_to(A)[0].header.config_epoch, 4u);
  EXPECT_EQ(b.sent_to(C).size(), 1u);
}

TEST(SetslotNode, DestinationWithGreatestEpochSkipsBumpAndFsync) {
  TestNode b(B, {.epoch_b = 9});
  b.setslot("7 IMPORTING A");
  b.setslot("7 NODE B");
  EXPECT_EQ(b.myself().config_epoch, 9u);
  EXPECT_TRUE(b.has_reason("keep-epoch/greatest"));
  EXPECT_TRUE(b.todo.save);
  EXPECT_FALSE(b.todo.fsync);
}

TEST(SetslotNode, NonImportingDestinationSkipsBumpAndBroadcast) {
  TestNode b(B);
  b.setslot("7 NODE B");
  EXPECT_EQ(b.owner(kSlot7), B);
  EXPECT_EQ(b.myself().config_epoch, 2u);
  EXPECT_TRUE(b.effects.outputs.empty());
}

TEST(SetslotNode, AssigningThirdNodeKeepsImportingState) {
  TestNode b(B);
  b.setslot("7 IMPORTING A");
  b.setslot("7 NODE C");
  EXPECT_EQ(b.config().importing_from[kSlot7], A);
  EXPECT_EQ(b.owner(kSlot7), C);
}

TEST(SetslotNode, SourceClearsMigratingState) {
  TestNode a(A);
  a.setslot("7 MIGRATING B");
  EXPECT_EQ(a.setslot("7 NODE B").text, "OK");
  EXPECT_EQ(a.config().migrating_to[kSlot7], kNoNode);
  EXPECT_EQ(a.owner(kSlot7), B);
  EXPECT_FALSE(a.myself().replica);  // A still owns its anchor slot
}

TEST(SetslotNode, KeepsMigratingStateWhileKeysRemain) {
  TestNode a(A);
  a.setslot("7 MIGRATING B");
  a.put_key(kSlot7);
  a.setslot("7 NODE A");
  EXPECT_EQ(a.config().migrating_to[kSlot7], B);
}

TEST(SetslotNode, LosingLastSlotDemotesSource) {
  TestNode a(A, {.slots_a = {kSlot7}});
  a.config().importing_from[kAnchorC] = C;
  EXPECT_EQ(a.setslot("7 NODE B").text, "OK");
  EXPECT_TRUE(a.myself().replica);
  EXPECT_EQ(a.myself().master, B);
  EXPECT_EQ(a.config().importing_from[kAnchorC], kNoNode);  // all open slots are closed
  EXPECT_TRUE(a.todo.fsync);
}

TEST(SetslotNode, EmptySourceStaysMasterInRedis30OrWithoutReplicaMigration) {
  TestNode redis30(A, {.dialect = "redis-3.0", .slots_a = {kSlot7}});
  redis30.setslot("7 NODE B");
  EXPECT_FALSE(redis30.myself().replica);
  TestNode off(A, {.slots_a = {kSlot7}, .replica_migration = false});
  off.setslot("7 NODE B");
  EXPECT_FALSE(off.myself().replica);
}

TEST(SetslotNode, BumpAndBroadcastCanBeDisabled) {
  TestNode no_broadcast(B, {.rules = {{Rule::broadcast_after_import, false}}});
  no_broadcast.setslot("7 IMPORTING A");
  no_broadcast.setslot("7 NODE B");
  EXPECT_EQ(no_broadcast.myself().config_epoch, 4u);
  EXPECT_TRUE(no_broadcast.effects.outputs.empty());

  TestNode no_bump(B, {.rules = {{Rule::bump_on_import, false}}});
  no_bump.setslot("7 IMPORTING A");
  no_bump.setslot("7 NODE B");
  EXPECT_EQ(no_bump.myself().config_epoch, 2u);
  EXPECT_EQ(no_bump.sent_to(A).size(), 1u);
}

TEST(SetslotNode, BroadcastsPongInPingPongMode) {
  TestNode b(B, {.heartbeats = Heartbeats::ping_pong});
  b.setslot("7 IMPORTING A");
  b.setslot("7 NODE B");
  ASSERT_EQ(b.sent_to(A).size(), 1u);
  EXPECT_EQ(b.sent_to(A)[0].header.type, PacketType::pong);
}

TEST(SetslotNode, ClearsNotClaimingFlagSinceRedis72) {
  for (const auto& [dialect, kept] :
       {std::pair{"redis-7.0", true}, std::pair{"redis-7.2", false}}) {
    TestNode c(C, {.dialect = dialect});
    c.state.memory.not_claiming.add(kSlot7);
    c.setslot("7 NODE B");
    EXPECT_EQ(c.state.memory.not_claiming.has(kSlot7), kept) << dialect;
  }
}

TEST(SetslotValkey, IgnoresExtraArgumentsAndParsesTimeout) {
  const TestOptions valkey{.dialect = "valkey-8.0"};
  EXPECT_EQ(TestNode(A, valkey).setslot("7 STABLE please").text, "OK");
  EXPECT_EQ(TestNode(A, valkey).setslot("7 MIGRATING B TIMEOUT 100").text, "OK");
  EXPECT_EQ(TestNode(A, valkey).setslot("7 MIGRATING B timeout").text, "ERR Missing timeout value");
  EXPECT_EQ(TestNode(A, valkey).setslot("7 STABLE TIMEOUT x").text,
            "ERR timeout is not an integer or out of range");
  EXPECT_EQ(TestNode(A, valkey).setslot("7 STABLE TIMEOUT -1").text, "ERR timeout is negative");
  EXPECT_EQ(TestNode(A, valkey).setslot("7 STABLE TIMEOUT 9223372036854775807").text,
            "ERR timeout is out of range");
  EXPECT_EQ(TestNode(A, valkey).setslot("7 MIGRATING D TIMEOUT").text,
            "ERR I don't know about node " + hex_id(D));  // the node is validated first
}

}  // namespace setslot_test
}  // namespace slotlab::node
