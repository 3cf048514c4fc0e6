// Tests which state survives a crash or power loss, and how startup handles keys in slots that the
// node does not own.
#include "models/node/persistence/persistence.h"

#include <gtest/gtest.h>

#include "tests/models/node/test_node.h"

namespace slotlab::node {
namespace {

using protocol::Rule;
using sim::CrashKind;

TEST(ProcessKill, KeepsSavedConfig) {
  Lab b(B);
  b.setslot("7 IMPORTING A");
  b.dies();
  b.starts();
  EXPECT_EQ(b.config().importing_from[kSeven], A);
  EXPECT_EQ(b.mine().config_epoch, 2u);
}

TEST(ProcessKill, LosesCurrentEpochLearnedFromGossip) {
  Lab c(C);
  protocol::Packet packet = c.header_of(A);
  packet.header.current_epoch = 8;
  c.hears(packet);
  ASSERT_EQ(c.config().current_epoch, 8u);
  c.dies();
  c.starts();
  EXPECT_EQ(c.config().current_epoch, 3u);  // the greatest config epoch in the file
}

TEST(ProcessKill, LosesVolatileState) {
  Lab c(C);
  c.state.memory.not_claiming.add(kSeven);
  c.state.memory.blacklist.insert(D);
  c.dies();
  EXPECT_EQ(c.state.memory, Volatile{});
}

TEST(ProcessKill, InitialClusterSizeDependsOnDialect) {
  Lab old(C);
  old.dies();
  EXPECT_EQ(old.state.memory.size, 1u);
  Lab recent(C, {.dialect = "redis-7.2"});
  recent.dies();
  EXPECT_EQ(recent.state.memory.size, 0u);
}

TEST(PowerLoss, DiscardsUnsyncedConfig) {
  Lab b(B, {.power_loss = true});
  b.setslot("7 IMPORTING A");  // saved without fsync
  b.dies(CrashKind::power_loss);
  b.starts();
  EXPECT_EQ(b.config().importing_from[kSeven], kNoNode);
}

TEST(ProcessKill, TreatsWrittenConfigAsSynced) {
  Lab b(B, {.power_loss = true});
  b.setslot("7 IMPORTING A");  // saved without fsync
  b.dies();
  EXPECT_EQ(b.state.synced, b.state.written);
}

TEST(PowerLoss, KeepsSyncedConfig) {
  Lab b(B, {.power_loss = true});
  b.setslot("7 IMPORTING A");
  b.setslot("7 NODE B");  // bumps the epoch, which requires fsync
  b.dies(CrashKind::power_loss);
  b.starts();
  EXPECT_EQ(b.owner(kSeven), B);
  EXPECT_EQ(b.mine().config_epoch, 4u);
}

TEST(SavedConfig, MigratingStateHidesImportingState) {
  Lab a(A);
  a.config().importing_from[kSeven] = a.config().importing_from[kEight] = C;
  a.setslot("7 MIGRATING B");
  a.dies();
  a.starts();
  EXPECT_EQ(a.config().migrating_to[kSeven], B);
  EXPECT_EQ(a.config().importing_from[kSeven], kNoNode);
  EXPECT_EQ(a.config().importing_from[kEight], C);  // other slots are unaffected
}

TEST(SavedConfig, RestoresReplicaEpochOnlyInRedis30) {
  for (const auto& [dialect, epoch] : {std::pair{"redis-3.0", 7u}, std::pair{"redis-7.0", 0u}}) {
    Lab c(C, {.dialect = dialect, .replicas = true});
    c.record(A1).config_epoch = 7;
    c.setslot("7 IMPORTING A");  // triggers a save
    c.dies();
    c.starts();
    EXPECT_EQ(c.record(A1).config_epoch, epoch) << dialect;
  }
}

TEST(SavedConfig, OmitsHandshakeNodes) {
  Lab c(C);
  c.config().nodes[D].handshake = true;
  c.setslot("7 IMPORTING A");
  c.dies();
  EXPECT_EQ(c.config().nodes.count(D), 0u);
}

TEST(SavedConfig, OmitsCurrentEpochImpliedByConfigEpochs) {
  Lab c(C);
  EXPECT_EQ(as_saved(c.state.config, *c.settings).current_epoch, 0u);
  c.config().current_epoch = 9;
  EXPECT_EQ(as_saved(c.state.config, *c.settings).current_epoch, 9u);
}

TEST(Vote, SurvivesRestartExceptInRedis30) {
  for (const auto& [dialect, voted] : {std::pair{"redis-3.0", 0u}, std::pair{"redis-7.0", 4u}}) {
    Lab c(C, {.dialect = dialect, .replicas = true, .failure_detection = true});
    c.record(A).fail = true;
    protocol::Packet request = c.header_of(A1);
    request.header.type = protocol::PacketType::auth_request;
    request.header.current_epoch = 4;
    c.hears(request);
    ASSERT_EQ(c.config().last_vote_epoch, 4u) << dialect;
    c.dies();
    c.starts();
    EXPECT_EQ(c.config().last_vote_epoch, voted) << dialect;
  }
}

TEST(Startup, SetsImportingForKeysInUnownedSlot) {
  Lab b(B);
  b.put_key(kSeven);
  b.dies();
  b.starts();
  EXPECT_EQ(b.config().importing_from[kSeven], A);
  EXPECT_FALSE(b.state.keys[kSeven].empty());
  EXPECT_TRUE(b.noted("keys of another node's slot: marked importing"));
  EXPECT_EQ(b.state.written.importing_from[kSeven], A);  // saved immediately
}

TEST(Startup, DeletesKeysInUnownedSlotInValkey) {
  Lab b(B, {.dialect = "valkey-8.0"});
  b.put_key(kSeven);
  b.dies();
  b.starts();
  EXPECT_EQ(b.config().importing_from[kSeven], kNoNode);
  EXPECT_TRUE(b.state.keys[kSeven].empty());
  EXPECT_TRUE(b.noted("keys of another node's slot: deleted"));
}

TEST(Startup, KeepsKeysInImportingSlot) {
  for (const char* dialect : {"redis-7.0", "valkey-8.0"}) {
    Lab b(B, {.dialect = dialect});
    b.setslot("7 IMPORTING A");
    b.put_key(kSeven);
    b.dies();
    b.starts();
    EXPECT_FALSE(b.state.keys[kSeven].empty()) << dialect;
  }
}

TEST(Startup, ClaimsUnassignedSlotWithKeysWithoutEpochBump) {
  Lab a(A, {.of_a = {kHomeA}});
  a.put_key(kSeven);
  a.dies();
  a.starts();
  EXPECT_EQ(a.owner(kSeven), A);
  EXPECT_EQ(a.mine().config_epoch, 1u);
  EXPECT_TRUE(a.noted("keys in an unassigned slot: slot claimed"));
}

TEST(Startup, ReplicaKeepsKeys) {
  Lab b1(B1, {.replicas = true});
  b1.put_key(kSeven);
  b1.dies();
  b1.starts();
  EXPECT_EQ(b1.config().importing_from[kSeven], kNoNode);
  EXPECT_FALSE(b1.state.keys[kSeven].empty());
}

TEST(Startup, LosesKeysWithoutAof) {
  Lab a(A, {.persist_keys = false});
  a.put_key(kSeven);
  a.dies();
  EXPECT_TRUE(a.state.keys[kSeven].empty());
}

TEST(ProcessKill, FailsAllPendingClientCalls) {
  Lab a(A);
  const std::set<sim::ActorId> clients = {sim::ActorId{100}, sim::ActorId{101}, sim::ActorId{102}};
  a.state.memory.pending.emplace_back().caller = sim::ActorId{100};
  a.state.memory.waiting = {{.caller = {.actor = sim::ActorId{101}}, .words = {"GET", "k"}},
                            {.caller = {.actor = actor_of(B), .node = true}, .words = {"RESTORE"}}};
  a.state.memory.migration.emplace().caller.actor = sim::ActorId{102};
  a.dies();
  EXPECT_EQ(a.state.unanswered, clients);
}

TEST(ProcessKill, RestoresKeysWhoseDeletionIsNotInAof) {
  for (const bool kept : {true, false}) {
    Lab a(A, {.persist_keys = kept});
    a.state.unlogged["lost"] = {.slot = kSeven, .stored = {.value = "v", .ttl_ms = 1}};
    Migration& migration = a.state.memory.migration.emplace();
    migration.slot = kHomeA;
    migration.gone["sent"].value = "w";
    a.dies();
    EXPECT_EQ(a.state.keys[kSeven].count("lost"), kept ? 1u : 0u);
    EXPECT_EQ(a.state.keys[kHomeA].count("sent"), kept ? 1u : 0u);
    EXPECT_EQ(a.state.expires.size(), kept ? 1u : 0u);  // only one key has a TTL
    EXPECT_EQ(a.state.unlogged.empty(), kept);
  }
}

TEST(ProcessKill, KeepsOnlyValkeyImportsAndClearsTheirEndpoints) {
  for (const Migrations driven : {Migrations::by_source, Migrations::by_target}) {
    for (const bool persist : {true, false}) {
      Lab b(B, {.persist_keys = persist});
      auto settings = std::make_shared<NodeSettings>(*b.settings);
      settings->migrations = driven;
      b.settings = settings;
      Job job;
      job.source = A;
      job.target = B;
      b.state.jobs.list = {job, job, job};
      b.state.jobs.list[0].imports = b.state.jobs.list[1].imports = true;
      b.state.jobs.list[1].phase = JobPhase::done;
      b.state.jobs.holds.bus = true;
      b.state.jobs.trims.add(kSeven);
      b.dies();
      EXPECT_EQ(b.state.jobs.holds, Holds{});
      EXPECT_FALSE(b.state.jobs.trims.has(kSeven));
      if (driven != Migrations::by_source || !persist) {
        EXPECT_TRUE(b.state.jobs.list.empty());
        continue;
      }
      ASSERT_EQ(b.state.jobs.list.size(), 2u);
      EXPECT_EQ(b.state.jobs.list[0].phase, JobPhase::followed);
      EXPECT_EQ(b.state.jobs.list[1].phase, JobPhase::done);
      EXPECT_EQ(b.state.jobs.list[0].source, kNoNode);
      EXPECT_EQ(b.state.jobs.list[0].target, kNoNode);
    }
  }
}

TEST(SavedConfig, IsNotModelledWithoutCrashes) {
  Lab b(B);
  auto settings = std::make_shared<NodeSettings>(*b.settings);
  settings->can_crash = false;
  b.settings = settings;
  const Durable before = b.state.written;
  b.setslot("7 IMPORTING A");
  EXPECT_EQ(b.state.written, before);
}

TEST(SavedConfig, RequiresFsyncOnlyWithPowerLoss) {
  for (const bool power_loss : {true, false}) {
    Lab b(B, {.power_loss = power_loss});
    b.setslot("7 IMPORTING A");
    EXPECT_EQ(b.state.written.importing_from[kSeven], A);
    EXPECT_EQ(b.state.synced.importing_from[kSeven], power_loss ? kNoNode : A);
  }
}

// nodes.conf stores the master's epoch on a replica's line, unless the master is unknown.
TEST(SavedConfig, KeepsEpochOfReplicaWithUnknownMaster) {
  Lab c(C, {.replicas = true});
  c.record(A1).config_epoch = c.record(B1).config_epoch = 7;
  c.record(B1).master = kNoNode;
  const Durable file = as_saved(c.state.config, *c.settings);
  EXPECT_EQ(file.nodes.at(A1).config_epoch, 0u);
  EXPECT_EQ(file.nodes.at(B1).config_epoch, 7u);
}

}  // namespace
}  // namespace slotlab::node
