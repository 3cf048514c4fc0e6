// Tests which state survives a crash or power loss, and how startup handles keys in slots that the
// node does not own.
#include "models/node/persistence/persistence.h"

#include <gtest/gtest.h>

#include "tests/models/node/test_node.h"

namespace slotlab::node {
namespace persistence_test {

using protocol::Rule;
using sim::CrashKind;

TEST(ProcessKill, KeepsSavedConfig) {
  TestNode b(B);
  b.setslot("7 IMPORTING A");
  b.crash();
  b.restart();
  EXPECT_EQ(b.config().importing_from[kSlot7], A);
  EXPECT_EQ(b.myself().config_epoch, 2u);
}

TEST(ProcessKill, LosesCurrentEpochLearnedFromGossip) {
  TestNode c(C);
  protocol::Packet packet = c.heartbeat_from(A);
  packet.header.current_epoch = 8;
  c.receive(packet);
  ASSERT_EQ(c.config().current_epoch, 8u);
  c.crash();
  c.restart();
  EXPECT_EQ(c.config().current_epoch, 3u);  // the greatest config epoch in the file
}

TEST(ProcessKill, LosesVolatileState) {
  TestNode c(C);
  c.state.memory.not_claiming.add(kSlot7);
  c.state.memory.blacklist.insert(D);
  c.crash();
  EXPECT_EQ(c.state.memory, VolatileState{});
}

TEST(ProcessKill, InitialClusterSizeDependsOnDialect) {
  TestNode old(C);
  old.crash();
  EXPECT_EQ(old.state.memory.size, 1u);
  TestNode recent(C, {.dialect = "redis-7.2"});
  recent.crash();
  EXPECT_EQ(recent.state.memory.size, 0u);
}

TEST(PowerLoss, DiscardsUnsyncedConfig) {
  TestNode b(B, {.power_loss = true});
  b.setslot("7 IMPORTING A");  // saved without fsync
  b.crash(CrashKind::power_loss);
  b.restart();
  EXPECT_EQ(b.config().importing_from[kSlot7], kNoNode);
}

TEST(ProcessKill, TreatsWrittenConfigAsSynced) {
  TestNode b(B, {.power_loss = true});
  b.setslot("7 IMPORTING A");  // saved without fsync
  b.crash();
  EXPECT_EQ(*b.state.synced, *b.state.written);
}

TEST(PowerLoss, KeepsSyncedConfig) {
  TestNode b(B, {.power_loss = true});
  b.setslot("7 IMPORTING A");
  b.setslot("7 NODE B");  // bumps the epoch, which requires fsync
  b.crash(CrashKind::power_loss);
  b.restart();
  EXPECT_EQ(b.owner(kSlot7), B);
  EXPECT_EQ(b.myself().config_epoch, 4u);
}

TEST(SavedConfig, MigratingStateHidesImportingState) {
  TestNode a(A);
  a.config().importing_from[kSlot7] = a.config().importing_from[kSlot8] = C;
  a.setslot("7 MIGRATING B");
  a.crash();
  a.restart();
  EXPECT_EQ(a.config().migrating_to[kSlot7], B);
  EXPECT_EQ(a.config().importing_from[kSlot7], kNoNode);
  EXPECT_EQ(a.config().importing_from[kSlot8], C);  // other slots are unaffected
}

TEST(SavedConfig, RestoresReplicaEpochOnlyInRedis30) {
  for (const auto& [dialect, epoch] : {std::pair{"redis-3.0", 7u}, std::pair{"redis-7.0", 0u}}) {
    TestNode c(C, {.dialect = dialect, .replicas = true});
    c.record(A1).config_epoch = 7;
    c.setslot("7 IMPORTING A");  // triggers a save
    c.crash();
    c.restart();
    EXPECT_EQ(c.record(A1).config_epoch, epoch) << dialect;
  }
}

TEST(SavedConfig, OmitsHandshakeNodes) {
  TestNode c(C);
  c.config().nodes[D].handshake = true;
  c.setslot("7 IMPORTING A");
  c.crash();
  EXPECT_EQ(c.config().nodes.count(D), 0u);
}

TEST(SavedConfig, OmitsCurrentEpochImpliedByConfigEpochs) {
  TestNode c(C);
  EXPECT_EQ(to_saved_config(c.state.config, *c.settings).current_epoch, 0u);
  c.config().current_epoch = 9;
  EXPECT_EQ(to_saved_config(c.state.config, *c.settings).current_epoch, 9u);
}

TEST(Vote, SurvivesRestartExceptInRedis30) {
  for (const auto& [dialect, voted] : {std::pair{"redis-3.0", 0u}, std::pair{"redis-7.0", 4u}}) {
    TestNode c(C, {.dialect = dialect, .replicas = true, .failure_detection = true});
    c.record(A).fail = true;
    protocol::Packet request = c.heartbeat_from(A1);
    request.header.type = protocol::PacketType::auth_request;
    request.header.current_epoch = 4;
    c.receive(request);
    ASSERT_EQ(c.config().last_vote_epoch, 4u) << dialect;
    c.crash();
    c.restart();
    EXPECT_EQ(c.config().last_vote_epoch, voted) << dialect;
  }
}

TEST(Startup, SetsImportingForKeysInUnownedSlot) {
  TestNode b(B);
  b.put_key(kSlot7);
  b.crash();
  b.restart();
  EXPECT_EQ(b.config().importing_from[kSlot7], A);
  EXPECT_FALSE(b.state.keys[kSlot7].empty());
  EXPECT_TRUE(b.has_reason("start-import/stored-keys"));
  EXPECT_EQ(b.state.written->importing_from[kSlot7], A);  // saved immediately
}

TEST(Startup, DeletesKeysInUnownedSlotInValkey) {
  TestNode b(B, {.dialect = "valkey-8.0"});
  b.put_key(kSlot7);
  b.crash();
  b.restart();
  EXPECT_EQ(b.config().importing_from[kSlot7], kNoNode);
  EXPECT_TRUE(b.state.keys[kSlot7].empty());
  EXPECT_TRUE(b.has_reason("remove-key/stored-keys"));
}

TEST(Startup, KeepsKeysInImportingSlot) {
  for (const char* dialect : {"redis-7.0", "valkey-8.0"}) {
    TestNode b(B, {.dialect = dialect});
    b.setslot("7 IMPORTING A");
    b.put_key(kSlot7);
    b.crash();
    b.restart();
    EXPECT_FALSE(b.state.keys[kSlot7].empty()) << dialect;
  }
}

TEST(Startup, ClaimsUnassignedSlotWithKeysWithoutEpochBump) {
  TestNode a(A, {.slots_a = {kAnchorA}});
  a.put_key(kSlot7);
  a.crash();
  a.restart();
  EXPECT_EQ(a.owner(kSlot7), A);
  EXPECT_EQ(a.myself().config_epoch, 1u);
  EXPECT_TRUE(a.has_reason("take-slot/stored-keys"));
}

TEST(Startup, ReplicaKeepsKeys) {
  TestNode b1(B1, {.replicas = true});
  b1.put_key(kSlot7);
  b1.crash();
  b1.restart();
  EXPECT_EQ(b1.config().importing_from[kSlot7], kNoNode);
  EXPECT_FALSE(b1.state.keys[kSlot7].empty());
}

TEST(Startup, LosesKeysWithoutAof) {
  TestNode a(A, {.persist_keys = false});
  a.put_key(kSlot7);
  a.crash();
  EXPECT_TRUE(a.state.keys[kSlot7].empty());
}

TEST(ProcessKill, FailsAllPendingClientCalls) {
  TestNode a(A);
  const std::set<sim::ActorId> clients = {sim::ActorId{100}, sim::ActorId{101}, sim::ActorId{102}};
  a.state.memory.pending.emplace_back().caller.actor = sim::ActorId{100};
  a.state.memory.waiting = {
      {.caller = {.actor = sim::ActorId{101}}, .args = {"GET", "k"}},
      {.caller = {.actor = to_actor(B), .is_node = true}, .args = {"RESTORE"}}};
  a.state.memory.migration.emplace().caller.actor = sim::ActorId{102};
  a.crash();
  EXPECT_EQ(a.state.interrupted_clients, clients);
}

TEST(ProcessKill, RestoresKeysWhoseDeletionIsNotInAof) {
  for (const bool kept : {true, false}) {
    TestNode a(A, {.persist_keys = kept});
    a.state.unlogged["lost"] = {.slot = kSlot7, .stored = {.value = "v", .ttl_ms = 1}};
    Migration& migration = a.state.memory.migration.emplace();
    migration.slot = kAnchorA;
    migration.deleted_keys["sent"].value = "w";
    a.crash();
    EXPECT_EQ(a.state.keys[kSlot7].count("lost"), kept ? 1u : 0u);
    EXPECT_EQ(a.state.keys[kAnchorA].count("sent"), kept ? 1u : 0u);
    EXPECT_EQ(a.state.expires.size(), kept ? 1u : 0u);  // only one key has a TTL
    EXPECT_EQ(a.state.unlogged.empty(), kept);
  }
}

TEST(ProcessKill, KeepsOnlyValkeyImportsAndClearsTheirEndpoints) {
  for (const AtomicMigration mode : {AtomicMigration::by_source, AtomicMigration::by_target}) {
    for (const bool persist : {true, false}) {
      TestNode b(B, {.persist_keys = persist});
      auto settings = std::make_shared<NodeSettings>(*b.settings);
      settings->migrations = mode;
      b.settings = settings;
      Job job;
      job.source = A;
      job.target = B;
      b.state.jobs.list = {job, job, job};
      b.state.jobs.list[0].is_import = b.state.jobs.list[1].is_import = true;
      b.state.jobs.list[1].phase = JobPhase::done;
      b.state.jobs.debug_flags.drop_packets = true;
      b.state.jobs.pending_trims.add(kSlot7);
      b.crash();
      EXPECT_EQ(b.state.jobs.debug_flags, DebugFlags{});
      EXPECT_FALSE(b.state.jobs.pending_trims.has(kSlot7));
      if (mode != AtomicMigration::by_source || !persist) {
        EXPECT_TRUE(b.state.jobs.list.empty());
        continue;
      }
      ASSERT_EQ(b.state.jobs.list.size(), 2u);
      EXPECT_EQ(b.state.jobs.list[0].phase, JobPhase::replicated);
      EXPECT_EQ(b.state.jobs.list[1].phase, JobPhase::done);
      EXPECT_EQ(b.state.jobs.list[0].source, kNoNode);
      EXPECT_EQ(b.state.jobs.list[0].target, kNoNode);
    }
  }
}

TEST(SavedConfig, IsNotModelledWithoutCrashes) {
  TestNode b(B);
  auto settings = std::make_shared<NodeSettings>(*b.settings);
  settings->can_crash = false;
  b.settings = settings;
  const DurableState before = *b.state.written;
  b.setslot("7 IMPORTING A");
  EXPECT_EQ(*b.state.written, before);
}

TEST(SavedConfig, RequiresFsyncOnlyWithPowerLoss) {
  for (const bool power_loss : {true, false}) {
    TestNode b(B, {.power_loss = power_loss});
    b.setslot("7 IMPORTING A");
    EXPECT_EQ(b.state.written->importing_from[kSlot7], A);
    EXPECT_EQ(b.state.synced->importing_from[kSlot7], power_loss ? kNoNode : A);
  }
}

// nodes.conf stores the master's epoch on a replica's line, unless the master is unknown.
TEST(SavedConfig, KeepsEpochOfReplicaWithUnknownMaster) {
  TestNode c(C, {.replicas = true});
  c.record(A1).config_epoch = c.record(B1).config_epoch = 7;
  c.record(B1).master = kNoNode;
  const DurableState file = to_saved_config(c.state.config, *c.settings);
  EXPECT_EQ(file.nodes.at(A1).config_epoch, 0u);
  EXPECT_EQ(file.nodes.at(B1).config_epoch, 7u);
}

}  // namespace persistence_test
}  // namespace slotlab::node
