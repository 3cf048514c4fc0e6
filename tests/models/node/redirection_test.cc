// Tests redirections on replicas, in transactions and for blocked clients. The oracle is
// getNodeByQuery of the dialect's server unless a test names another.
#include <gtest/gtest.h>

#include <string>

#include "tests/models/node/client_harness.h"

namespace slotlab::node {
namespace redirection_test {

constexpr const char* kMovedToA = "-MOVED 7 127.0.0.1:7001";
constexpr const char* kAskB = "-ASK 7 127.0.0.1:7002";

// A Valkey replica gets open slots from its master. A Redis replica can load them from nodes.conf.
ClientHarness make_migrating_replica(const std::string& dialect) {
  ClientHarness a1(A1, dialect);
  a1.config().migrating_to[kSlot7] = B;
  return a1;
}

TEST(Redirection, ValkeyReplicaRepliesAskOnlyAfterReadonly) {
  make_migrating_replica("valkey-8.0")
      .expect_replies({{"GET gve", kMovedToA}, {"READONLY", "+OK"}, {"GET gve", kAskB}});
}

TEST(Redirection, RedisReplicaNeverRepliesAsk) {
  make_migrating_replica("redis-7.0").expect_replies({{"READONLY", "+OK"}, {"GET gve", "(nil)"}});
}

TEST(Redirection, ValkeyReplicaRedirectsMigrate) {
  make_migrating_replica("valkey-8.0")
      .expect_replies({{"READONLY", "+OK"}, {"MIGRATE 127.0.0.1 7002 gve 0 50", kAskB}});
}

// MIGRATE passes the routing, and processCommand then rejects it as a write.
TEST(Redirection, RedisRoutesImportingSlotRegardlessOfRole) {
  ClientHarness b1(B1);
  b1.config().importing_from[kSlot7] = A;
  b1.expect_replies({{"ASKING", "+OK"},
                     {"GET gve", "(nil)"},
                     {"MIGRATE 127.0.0.1 7001 gve 0 50",
                      "-READONLY You can't write against a read only replica."}});
}

TEST(Redirection, ImportingFlagAlsoAppliesToOwner) {
  ClientHarness a;
  a.config().importing_from[kSlot7] = B;
  a.send("ASKING");
  EXPECT_EQ(a.send("MGET gve vtu"), "-TRYAGAIN Multiple keys request during rehashing of slot");
}

// In Redis 3.0.7, EVAL has neither the readonly flag nor the write flag.
TEST(Redirection, Redis30ReplicaServesOnlyReadonlyCommands) {
  ClientHarness(A1, "redis-3.0")
      .expect_replies(
          {{"READONLY", "+OK"}, {"GET gve", "(nil)"}, {"EVAL return 1 gve", kMovedToA}});
}

// The replies of Valkey 9.1.0.
TEST(Redirection, Valkey9ChecksPresenceOfQueuedKeysAtExec) {
  ClientHarness a(A, "valkey-9");
  a.config().migrating_to[kSlot7] = B;
  a.expect_replies({{"MULTI", "+OK"}, {"GET gve", "+QUEUED"}, {"EXEC", kAskB}});
}

TEST(Redirection, DemotedMasterRedirectsQueuedWrites) {
  ClientHarness a;
  a.expect_replies({{"READONLY", "+OK"}, {"MULTI", "+OK"}, {"SET gve v", "+QUEUED"}});
  a.setslot("1 NODE B");
  a.setslot("7 NODE B");
  ASSERT_EQ(a.myself().master, B);
  EXPECT_EQ(a.send("EXEC"), "-MOVED 7 127.0.0.1:7002");
}

// Model only: protocol::Reason.
TEST(Redirection, ReasonNamesSlotAndOwner) {
  ClientHarness b(B);
  b.send("GET gve");
  EXPECT_EQ(b.effects.notes.at(0).text, "replies MOVED, because it lists A as the owner of slot 7");
}

// clusterRedirectBlockedClientIfNeeded of Redis 7.0.15, here and below.
TEST(Redirection, BlockedClientGetsClusterdownForUnassignedSlot) {
  for (const bool full_coverage : {true, false}) {
    ClientHarness a;
    a.configure().full_coverage = full_coverage;
    EXPECT_EQ(a.send("BLPOP gve 0", 1), "");
    EXPECT_EQ(a.send("CLUSTER DELSLOTS 7"), full_coverage
                                                ? "+OK; -CLUSTERDOWN The cluster is down"
                                                : "+OK; -CLUSTERDOWN Hash slot not served");
  }
}

TEST(Redirection, BlockedClientWaitsWhileSlotIsImporting) {
  ClientHarness b(B);
  b.setslot("7 IMPORTING A");
  b.expect_replies({{"ASKING", "+OK"}, {"BLPOP gve 0", ""}});
  EXPECT_EQ(b.send("CLUSTER SETSLOT 7 STABLE", 1), std::string("+OK; ") + kMovedToA);
}

}  // namespace redirection_test
}  // namespace slotlab::node
