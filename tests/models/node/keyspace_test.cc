// Tests how changes to keys reach the replicas, the AOF and WATCH, when keys expire, and which keys
// a node reports. Server functions are those of Redis 7.0.15 unless a test names another version.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "models/node/serving/keyspace.h"
#include "models/protocol/replication.h"
#include "tests/models/node/client_harness.h"

namespace slotlab::node {
namespace keyspace_test {

// Returns the number of keys in each deletion that the last event has sent to the replica.
std::vector<std::size_t> list_deletion_sizes(const Harness& master) {
  std::vector<std::size_t> sizes;
  for (const sim::Output& output : master.effects.outputs) {
    const auto* command = dynamic_cast<const protocol::ReplicatedCommand*>(output.message.get());
    if (command != nullptr && command->kind == protocol::ReplicatedCommand::Kind::remove)
      sizes.push_back(1 + command->args.size());
  }
  return sizes;
}

void delete_slot_7(Harness& harness, Trigger trigger = Trigger::lost_slot) {
  harness.run_handler([&](Context& context) { delete_keys_in_slot(context, kSlot7, trigger); });
}

// call() propagates a command that has changed the data set.
TEST(Keyspace, DeletionsReachReplica) {
  for (const char* command : {"DEL gve", "FLUSHALL"}) {
    ClientHarness a;
    a.send("SET gve v");
    a.send(command);
    EXPECT_EQ(list_deletion_sizes(a).size(), 1u) << command;
  }
}

// Redis 8 writes one TRIMSLOTS after an atomic migration. delKeysInSlot of Redis 7.4.1 and Valkey
// propagates each key.
TEST(Keyspace, OnlyRedisTrimReplicatesAsOneCommand) {
  for (const bool is_redis : {true, false}) {
    for (const Trigger trigger : {Trigger::atomic, Trigger::lost_slot}) {
      ClientHarness a(A, is_redis ? "redis-8" : "valkey-9");
      a.configure().migrations = is_redis ? AtomicMigration::by_target : AtomicMigration::by_source;
      a.send("MSET gve v vtu v");
      delete_slot_7(a, trigger);
      using Sizes = std::vector<std::size_t>;
      EXPECT_EQ(list_deletion_sizes(a),
                (is_redis && trigger == Trigger::atomic ? Sizes{2} : Sizes{1, 1}));
    }
  }
}

// delKeysInSlot writes nothing to the AOF, but a later write does.
TEST(Keyspace, RestartRestoresKeyOfLostSlotUnlessOverwritten) {
  const std::pair<const char*, Keys> cases[] = {
      {"PING", {{"gve", "old"}}}, {"SET gve new", {{"gve", "new"}}}, {"FLUSHALL", {}}};
  for (const auto& [command, keys] : cases) {
    ClientHarness a;
    a.send("SET gve old");
    delete_slot_7(a);
    a.send(command);
    a.crash();
    a.restart();
    EXPECT_EQ(a.state.keys[kSlot7], keys) << command;
  }
}

// Model only: NodeState::unlogged.
TEST(Keyspace, DeletedKeysAddNoStateWithoutAof) {
  Harness a(A, {.persist_keys = false});
  a.run("SET gve v");
  delete_slot_7(a);
  EXPECT_TRUE(a.state.unlogged.empty());
}

// setKey calls signalModifiedKey.
TEST(Keyspace, WriteInvalidatesWatch) {
  ClientHarness().expect_replies(
      {{"WATCH gve", "+OK"}, {"SET gve v", "+OK"}, {"MULTI", "+OK"}, {"EXEC", "(nil)"}});
}

// emptyDbStructure also empties db->expires.
TEST(Keyspace, FlushallRemovesTtls) {
  ClientHarness().expect_replies({{"SET gve v EX 5", "+OK"},
                                  {"FLUSHALL", "+OK"},
                                  {"INCR gve", "(integer) 1"},
                                  {"TTL gve", "(integer) -1"}});
}

// The replies of Redis 7.0.12 without active expiry.
TEST(Keyspace, ServedKeyExpiresByClock) {
  ClientHarness a;
  a.start_serving();
  a.send("SET gve v PX 100");
  a.advance_clock(40);
  EXPECT_EQ(a.send("PTTL gve"), "(integer) 60");
  a.advance_clock(61);
  a.expect_replies({{"SCAN 0", "['0', []]"}, {"PERSIST gve", "(integer) 0"}});
}

// activeExpireCycleTryExpire reads the current deadline.
TEST(Keyspace, ActiveExpiryHonorsRenewedTtl) {
  const sim::StepCode expires = make_step(StepKind::key_expiry, 0u, kKeyExpires);
  ClientHarness a;
  a.start_serving();
  a.send("SET gve v PX 100");
  a.send("PEXPIRE gve 101");
  a.advance_clock(100);
  a.fire(expires);
  EXPECT_EQ(a.send("GET gve"), "'v'");
  a.advance_clock(2);
  a.fire(expires);
  EXPECT_EQ(format_timers(expiry_steps(), a), Lines{"deletes expired key gve: 0 to 100 ms"});
}

// The replies of Redis 8.6.2, here and in the next test.
TEST(Keyspace, Redis8MasterCountsKeysOfAbandonedImportOnlyInDbsize) {
  ClientHarness b(B, "redis-8");
  b.setslot("7 IMPORTING A");
  b.expect_replies({{"ASKING", "+OK"},
                    {"SET gve v", "+OK"},
                    {"CLUSTER COUNTKEYSINSLOT 7", "(integer) 1"},
                    {"CLUSTER SETSLOT 7 STABLE", "+OK"},
                    {"CLUSTER COUNTKEYSINSLOT 7", "(integer) 0"},
                    {"DBSIZE", "(integer) 1"}});
}

TEST(Keyspace, Redis8ReplicaHidesKeysOfOtherShards) {
  ClientHarness b1(B1, "redis-8");
  b1.put_key(kSlot7, "gve");
  EXPECT_EQ(b1.send("KEYS *"), "[]");
}

// Model only: keyspace.h and protocol::Reason, here and in the next test.
TEST(Keyspace, RecordsOnlyDifferencesOfReplacedDataSet) {
  ClientHarness a1(A1);
  auto before = a1.state.keys, after = before;
  before.assign(kSlot7, {{"changed", "1"}, {"deleted", "1"}, {"kept", "1"}});
  after.assign(kSlot7, {{"added", "1"}, {"changed", "2"}, {"kept", "1"}});
  a1.run_handler(
      [&](Context& context) { record_replaced_keys(context, before, after, Trigger::sync); });
  EXPECT_EQ(a1.reasons(),
            (Lines{"remove-key/sync deleted", "store-key/sync added", "store-key/sync changed"}));
}

TEST(Keyspace, RecordsWriteOfClientAsCommand) {
  ClientHarness a;
  a.send("SET gve v");
  EXPECT_TRUE(a.has_reason("store-key/command"));
}

}  // namespace keyspace_test
}  // namespace slotlab::node
