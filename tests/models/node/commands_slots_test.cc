// Tests the CLUSTER subcommands for slots and epochs: validation order, error messages and
// resulting state. Slots 1, 2, 3, 7 and 8 exist, and A owns slot 7.
#include <gtest/gtest.h>

#include "models/protocol/key_slot.h"
#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace commands_slots_test {

using protocol::Reply;

TEST(Addslots, AssignsSlotWithoutEpochBumpOrBroadcast) {
  Harness b(B);
  b.config().owner[kSlot7] = kNoNode;
  b.config().importing_from[kSlot7] = A;
  EXPECT_EQ(b.run_text("CLUSTER ADDSLOTS 7"), "OK");
  EXPECT_EQ(b.owner(kSlot7), B);
  EXPECT_EQ(b.config().importing_from[kSlot7], kNoNode);
  EXPECT_EQ(b.myself().config_epoch, 2u);
  EXPECT_TRUE(b.todo.save);
  EXPECT_FALSE(b.todo.fsync);
  EXPECT_TRUE(b.effects.outputs.empty());
}

TEST(Addslots, MatchesServerErrors) {
  Harness a(A);
  a.config().owner[kSlot8] = kNoNode;
  EXPECT_EQ(a.run_text("CLUSTER ADDSLOTS 7"), "ERR Slot 7 is already busy");
  EXPECT_EQ(a.run_text("CLUSTER ADDSLOTS 16384"), "ERR Invalid or out of range slot");
  EXPECT_EQ(a.run_text("CLUSTER ADDSLOTS x"), "ERR Invalid or out of range slot");
  EXPECT_EQ(a.run_text("CLUSTER ADDSLOTS -1"), "ERR Invalid or out of range slot");
  EXPECT_EQ(a.run_text("CLUSTER ADDSLOTS 8 8"), "ERR Slot 8 specified multiple times");
  EXPECT_EQ(a.run_text("CLUSTER ADDSLOTS 8 7"), "ERR Slot 7 is already busy");
  EXPECT_EQ(a.owner(kSlot8), kNoNode);
}

TEST(Addslots, ValidatesSlotBySlotInRedis30) {
  for (const std::string dialect : {"redis-3.0", "redis-7.0"}) {
    Harness a(A, failover_options(dialect));
    EXPECT_EQ(a.run_text("CLUSTER ADDSLOTS 7 x"), dialect == "redis-3.0"
                                                      ? "ERR Slot 7 is already busy"
                                                      : "ERR Invalid or out of range slot");
  }
}

TEST(Delslots, UnassignsSlotRegardlessOfOwner) {
  Harness a(A);
  a.put_key(kSlot7);
  EXPECT_EQ(a.run_text("CLUSTER DELSLOTS 7 2"), "OK");
  EXPECT_EQ(a.owner(kSlot7), kNoNode);
  EXPECT_EQ(a.owner(kAnchorB), kNoNode);
  EXPECT_FALSE(a.state.memory.state_ok);
  EXPECT_EQ(a.run_text("CLUSTER DELSLOTS 7"), "ERR Slot 7 is already unassigned");
  EXPECT_EQ(a.run_text("CLUSTER DELSLOTS 1 1"), "ERR Slot 1 specified multiple times");
  EXPECT_EQ(a.run_text("CLUSTER DELSLOTS 100"), "ERR Slot 100 is already unassigned");
}

TEST(Ranges, ValidatesBoundsBeforeSlots) {
  Harness a(A);
  EXPECT_EQ(a.run_text("CLUSTER DELSLOTSRANGE 7 8"), "OK");
  EXPECT_EQ(a.run_text("CLUSTER ADDSLOTSRANGE 8 7"),
            "ERR start slot number 8 is greater than end slot number 7");
  EXPECT_EQ(a.run_text("CLUSTER ADDSLOTSRANGE 3 7"), "ERR Slot 3 is already busy");
  EXPECT_EQ(a.run_text("CLUSTER ADDSLOTSRANGE 7 16384"), "ERR Invalid or out of range slot");
  EXPECT_EQ(a.run_text("CLUSTER ADDSLOTSRANGE 7 7 7 8"), "ERR Slot 7 specified multiple times");
  EXPECT_EQ(a.run_text("CLUSTER ADDSLOTSRANGE 7 8 9"),
            "ERR wrong number of arguments for 'cluster|addslotsrange' command");
  EXPECT_EQ(a.run_text("CLUSTER ADDSLOTSRANGE 7 8"), "OK");
  EXPECT_EQ(a.owner(kSlot7), A);
  EXPECT_EQ(a.owner(kSlot8), A);
}

TEST(Ranges, AreUnsupportedInRedis30) {
  Harness a(A, failover_options("redis-3.0"));
  EXPECT_EQ(a.run_text("CLUSTER DELSLOTSRANGE 7 8"),
            "ERR Wrong CLUSTER subcommand or number of arguments");
}

TEST(Delslots, RejectsPartOfSlotClass) {
  Harness a(A);
  auto changed = std::make_shared<NodeSettings>(*a.settings);
  const std::vector<protocol::SlotRange> slots = {{1, 2}, {3, 3}, {5, 5}, {7, 7}, {8, 8}};
  changed->slots = protocol::SlotClasses::partition(slots, slots);
  a.settings = changed;
  EXPECT_EQ(a.run_text("CLUSTER DELSLOTS 1"),
            "ERR slots 1-2 are one class in this scenario and change together");
  EXPECT_EQ(a.run_text("CLUSTER DELSLOTS 1 2"), "OK");
}

TEST(Flushslots, RequiresEmptyDatabaseAndKeepsOpenSlots) {
  Harness a(A);
  ASSERT_EQ(a.setslot("7 MIGRATING B").text, "OK");
  a.put_key(kAnchorA);
  EXPECT_EQ(a.run_text("CLUSTER FLUSHSLOTS"),
            "ERR DB must be empty to perform CLUSTER FLUSHSLOTS.");
  a.state.keys.assign(kAnchorA, {});
  EXPECT_EQ(a.run_text("CLUSTER FLUSHSLOTS"), "OK");
  EXPECT_EQ(a.owner(kSlot7), kNoNode);
  EXPECT_EQ(a.owner(kAnchorB), B);
  EXPECT_EQ(a.config().migrating_to[kSlot7], B);
}

TEST(KeysInSlot, CountsKeysRegardlessOfOwner) {
  Harness b(B);
  b.put_key(kSlot7, "k1");
  b.put_key(kSlot7, "k2");
  EXPECT_EQ(b.run("CLUSTER COUNTKEYSINSLOT 7"), Reply::integer(2));
  EXPECT_EQ(b.run("CLUSTER COUNTKEYSINSLOT 9"), Reply::integer(0));
  EXPECT_EQ(b.run_text("CLUSTER COUNTKEYSINSLOT 16384"), "ERR Invalid slot");
  EXPECT_EQ(b.run_text("CLUSTER COUNTKEYSINSLOT x"), "ERR value is not an integer or out of range");
  EXPECT_EQ(b.run("CLUSTER GETKEYSINSLOT 7 10"),
            Reply::array({Reply::bulk("k1"), Reply::bulk("k2")}));
  EXPECT_EQ(b.run("CLUSTER GETKEYSINSLOT 7 1").items.size(), 1u);
  EXPECT_TRUE(b.run("CLUSTER GETKEYSINSLOT 7 0").items.empty());
  EXPECT_EQ(b.run_text("CLUSTER GETKEYSINSLOT 7 -1"), "ERR Invalid slot or number of keys");
  EXPECT_EQ(b.run_text("CLUSTER GETKEYSINSLOT 16384 1"), "ERR Invalid slot or number of keys");
  EXPECT_EQ(b.run_text("CLUSTER GETKEYSINSLOT 7 x"), "ERR value is not an integer or out of range");
}

TEST(KeysInSlot, FiltersByHashWithinSlotClass) {
  Harness b(B);
  const std::vector<protocol::SlotRange> slots = {{1, 1}, {2, 2}, {3, 3}, {7, 8}, {9, 9}};
  auto settings = std::make_shared<NodeSettings>(*b.settings);
  settings->slots = protocol::SlotClasses::partition(slots, slots);
  b.settings = settings;
  b.put_key(kSlot7, "41432");
  b.put_key(kSlot7, "46920");  // hashes to slot 8
  EXPECT_EQ(b.run("CLUSTER COUNTKEYSINSLOT 7"), Reply::integer(1));
  EXPECT_EQ(b.run("CLUSTER GETKEYSINSLOT 8 10"), Reply::array({Reply::bulk("46920")}));
}

TEST(Keyslot, HonorsHashTags) {
  Harness a(A);
  const std::vector<std::pair<std::string, std::int64_t>> known = {
      {"foo", 12182},   {"{foo}", 12182},     {"x{foo}y", 12182},   {"{foo}{bar}", 12182},
      {"{}foo", 9500},  {"foo{}{bar}", 8363}, {"foo{{bar}}", 4015}, {"{{foo}", 13308},
      {"foo{", 7673},   {"foo}", 15679},      {"}{foo}", 12182},    {"123456789", 12739},
      {"{t0}1", 13006}, {"{b}1", 3300}};
  for (const auto& [key, slot] : known) {
    EXPECT_EQ(a.run("CLUSTER KEYSLOT " + key), Reply::integer(slot)) << key;
  }
  EXPECT_EQ(protocol::key_slot(""), 0);
  EXPECT_EQ(protocol::crc16("123456789"), 0x31c3);
  EXPECT_EQ(protocol::key_slot("\xff\xfe"), 3374);
}

TEST(Bumpepoch, BumpsUnlessEpochIsGreatest) {
  Harness a(A);
  EXPECT_EQ(a.run("CLUSTER BUMPEPOCH"), Reply::status("BUMPED 4"));
  EXPECT_TRUE(a.todo.fsync);
  EXPECT_EQ(a.run("CLUSTER BUMPEPOCH"), Reply::status("STILL 4"));
  EXPECT_TRUE(a.effects.outputs.empty());
  EXPECT_EQ(a.run_text("CLUSTER BUMPEPOCH x"),
            "ERR wrong number of arguments for 'cluster|bumpepoch' command");
  EXPECT_EQ(a.run_text("CLUSTER SETSLOT 7"),
            "ERR wrong number of arguments for 'cluster|setslot' command");
}

TEST(SetConfigEpoch, RequiresFreshIsolatedNode) {
  Harness a(A);
  EXPECT_EQ(a.run_text("CLUSTER SET-CONFIG-EPOCH x"),
            "ERR value is not an integer or out of range");
  EXPECT_EQ(a.run_text("CLUSTER SET-CONFIG-EPOCH -9"), "ERR Invalid config epoch specified: -9");
  EXPECT_EQ(a.run_text("CLUSTER SET-CONFIG-EPOCH 9"),
            "ERR The user can assign a config epoch only when the node does not know any other "
            "node.");
  erase_if(a.config().nodes, [](const auto& entry) { return entry.first != A; });
  EXPECT_EQ(a.run_text("CLUSTER SET-CONFIG-EPOCH 9"), "ERR Node config epoch is already non-zero");
  a.myself().config_epoch = 0;
  EXPECT_EQ(a.run_text("CLUSTER SET-CONFIG-EPOCH 0"), "OK");
  EXPECT_EQ(a.run_text("CLUSTER SET-CONFIG-EPOCH 7"), "OK");
  EXPECT_EQ(a.myself().config_epoch, 7u);
  EXPECT_EQ(a.config().current_epoch, 7u);
  EXPECT_EQ(a.state.written->nodes.at(A).config_epoch, 7u);
}

TEST(Expiry, ReplicaDoesNotDeleteExpiredKey) {
  for (const NodeId node : {A, A1}) {
    Harness harness(node);
    harness.put_key(kSlot7, "41432");
    harness.state.expires["41432"] = {.ttl_ms = 5, .expired = true};
    harness.run("READONLY");
    EXPECT_EQ(harness.run("GET 41432"), protocol::Reply::nil());
    EXPECT_EQ(harness.state.keys[kSlot7].size(), node == A ? 0u : 1u);
  }
}

TEST(Expiry, KeepsOneMillisecondTtl) {
  Harness a(A);
  EXPECT_EQ(a.run_text("SET 41432 new PX 1"), "OK");
  EXPECT_EQ(a.run("PTTL 41432").number, 1);
}

TEST(ResetCommand, DiscardsTransaction) {
  Harness a(A);
  EXPECT_EQ(a.run_text("MULTI"), "OK");
  EXPECT_EQ(a.run_text("DBSIZE"), "QUEUED");
  EXPECT_EQ(a.run_text("RESET"), "RESET");
  EXPECT_EQ(a.run("DBSIZE"), protocol::Reply::integer(0));
}

TEST(Auth, RejectsUsernameInRedis30) {
  Harness a(A, failover_options("redis-3.0"));
  EXPECT_EQ(a.run_text("AUTH x"), "ERR Client sent AUTH, but no password is set");
  EXPECT_EQ(a.run_text("AUTH default x"), "ERR wrong number of arguments for 'auth' command");
}

}  // namespace commands_slots_test
}  // namespace slotlab::node
