// Tests the replication stream, gap detection and full synchronization.
#include "models/node/replication.h"

#include <gtest/gtest.h>

#include "models/node/ownership/slot_table.h"
#include "models/node/modules.h"
#include "tests/models/node/test_node.h"

namespace slotlab::node {
namespace {

using protocol::Replicated;

// Runs `handler` on the node and stores its effects in `test_node.effects`.
template <class Handler>
auto at(Lab& lab, Handler handler) {
  lab.effects = {};
  Context context{lab.state, *lab.settings, lab.effects};
  return handler(context);
}

void hears(Lab& lab, NodeId from, const sim::Message& message) {
  at(lab, [&](Context& context) {
    row_of(message).receive(context, {.actor = actor_of(from)}, message);
  });
}

void asks_for_copy(Lab& master, NodeId replica) {
  protocol::SyncRequest request;
  request.replica = replica;
  request.master = master.state.config.me;
  hears(master, replica, request);
}

Replicated write(const std::string& key, std::uint64_t offset, NodeId master = A) {
  Replicated command;
  command.master = master;
  command.offset = offset;
  command.slot = kSeven;
  command.key = key;
  command.value = "v";
  return command;
}

TEST(Replication, PropagatesWriteWithNextOffset) {
  Lab a(A, {.replicas = true});
  at(a, [](Context& context) { propagate_set(context, kSeven, "apple", {.value = "red"}); });
  ASSERT_EQ(a.effects.outputs.size(), 1u);
  EXPECT_EQ(a.effects.outputs[0].to, actor_of(A1));
  EXPECT_EQ(a.effects.outputs[0].stream, protocol::kReplication);
  EXPECT_EQ(a.state.memory.offset, 1u);
}

TEST(Replication, PropagationIsNoOpWithoutReplicas) {
  Lab a(A);
  const NodeState before = a.state;
  at(a, [](Context& context) { propagate_set(context, kSeven, "apple", {.value = "red"}); });
  EXPECT_TRUE(a.effects.outputs.empty());
  EXPECT_EQ(a.state, before);
}

TEST(Replication, AppliesWritesInOrder) {
  Lab a1(A1, {.replicas = true});
  EXPECT_EQ(at(a1, [](Context& c) { return follow(c, write("apple", 1)); }), Arrival::applied);
  EXPECT_EQ(a1.state.keys[kSeven].count("apple"), 1u);
  Replicated removal = write("apple", 2);
  removal.kind = Replicated::Kind::remove;
  at(a1, [&](Context& c) { return follow(c, removal); });
  EXPECT_TRUE(a1.state.keys[kSeven].empty());
  EXPECT_EQ(a1.state.memory.offset, 2u);
}

TEST(Replication, OffsetGapRequiresFullSync) {
  Lab a1(A1, {.replicas = true});
  EXPECT_EQ(at(a1, [](Context& c) { return follow(c, write("apple", 2)); }), Arrival::ignored);
  EXPECT_TRUE(a1.noted("replication broken: a command is missing"));
  EXPECT_TRUE(wants_copy(a1.state));
  EXPECT_TRUE(a1.state.keys[kSeven].empty());
}

TEST(Replication, IgnoresAndNotifiesFormerMaster) {
  Lab a1(A1, {.replicas = true});
  EXPECT_EQ(at(a1, [](Context& c) { return follow(c, write("apple", 1, B)); }), Arrival::ignored);
  EXPECT_TRUE(a1.noted("replicated command ignored: not from this node's master"));
  ASSERT_EQ(a1.effects.outputs.size(), 1u);
  EXPECT_EQ(a1.effects.outputs[0].to, actor_of(B));
}

TEST(Replication, NotifiesFormerMasterOnSwitch) {
  Lab a1(A1, {.replicas = true});
  at(a1, [](Context& context) { set_my_master(context, {.master = B}); });
  ASSERT_EQ(a1.effects.outputs.size(), 1u);
  EXPECT_EQ(a1.effects.outputs[0].to, actor_of(A));
  EXPECT_EQ(a1.effects.outputs[0].stream, protocol::kReplication);
  EXPECT_TRUE(wants_copy(a1.state));

  Lab a(A, {.replicas = true});
  protocol::Detached detached;
  detached.replica = A1;
  hears(a, A1, detached);
  EXPECT_TRUE(a.state.memory.attached.empty());
  EXPECT_TRUE(a.noted("a replica disconnected"));
}

TEST(Replication, DemotedMasterDetachesReplicas) {
  Lab a(A, {.replicas = true, .of_a = {}});
  at(a, [](Context& context) { set_my_master(context, {.master = B}); });
  EXPECT_TRUE(a.state.memory.attached.empty());
}

TEST(FullSync, ReplacesReplicaKeys) {
  Lab a(A, {.replicas = true});
  a.put_key(kSeven, "apple");
  a.state.memory.offset = 4;
  a.state.memory.attached.clear();
  asks_for_copy(a, A1);
  EXPECT_EQ(a.state.memory.attached, NodeSet{A1});
  ASSERT_EQ(a.effects.outputs.size(), 1u);
  const auto data =
      std::dynamic_pointer_cast<const protocol::SyncData>(a.effects.outputs[0].message);
  ASSERT_NE(data, nullptr);

  Lab a1(A1, {.replicas = true});
  a1.put_key(kSeven, "41432");
  a1.state.expires["apple"] = {.ttl_ms = 5};
  a1.state.unlogged["gone"] = {.slot = kSeven, .stored = {}};  // a full sync rewrites the AOF
  a1.state.memory.replicating_from = kNoNode;
  Connection& client = a1.state.memory.connections[{.actor = sim::ActorId{100}}];
  client.watched = {"41432"};
  hears(a1, A, *data);
  EXPECT_TRUE(client.dirty_cas);
  EXPECT_EQ(a1.state.keys[kSeven], a.state.keys[kSeven]);
  EXPECT_TRUE(a1.state.expires.empty() && a1.state.unlogged.empty());
  EXPECT_EQ(a1.state.memory.offset, 4u);
  EXPECT_FALSE(wants_copy(a1.state));
}

TEST(FullSync, IsRejectedByReplica) {
  Lab a1(A1, {.replicas = true});
  asks_for_copy(a1, B1);
  EXPECT_TRUE(a1.noted("full sync refused: not a master"));
  EXPECT_TRUE(a1.effects.outputs.empty());
}

TEST(FullSync, IgnoresSnapshotFromFormerMaster) {
  Lab a1(A1, {.replicas = true});
  protocol::SyncData data;
  data.master = B;
  data.keys.resize(a1.state.keys.size());
  hears(a1, B, data);
  EXPECT_TRUE(a1.noted("snapshot ignored: no longer a replica of the sender"));
  EXPECT_EQ(a1.state.memory.replicating_from, A);
}

// Valkey's SETSLOT waits only for online replicas, and loading the snapshot takes time.
TEST(FullSync, ReplicaIsOnlineOnlyAfterLoading) {
  for (const auto& [dialect, matters] :
       {std::pair{"redis-7.2", false}, std::pair{"valkey-8.0", true}}) {
    Lab a(A, {.dialect = dialect, .replicas = true});
    EXPECT_EQ(online_replicas(a.state), 1u) << dialect;
    asks_for_copy(a, A1);
    EXPECT_EQ(online_replicas(a.state), matters ? 0u : 1u) << dialect;
    const auto data =
        std::dynamic_pointer_cast<const protocol::SyncData>(a.effects.outputs[0].message);
    Lab a1(A1, {.dialect = dialect, .replicas = true});
    hears(a1, A, *data);
    EXPECT_EQ(a1.state.memory.loading.has_value(), matters) << dialect;
    if (!matters) continue;
    const sim::StepCode loads = make_step(StepKind::loads);
    at(a1, [&](Context& context) { row_of(loads).take(context, loads); });
    ASSERT_EQ(a1.effects.outputs.size(), 1u);
    hears(a, A1, *a1.effects.outputs[0].message);
    EXPECT_EQ(online_replicas(a.state), 1u);
  }
}

TEST(FullSync, TransfersOpenSlotsOnlyInValkey) {
  for (const auto& [dialect, travels] :
       {std::pair{"redis-7.2", false}, std::pair{"valkey-8.0", true}}) {
    Lab a(A, {.dialect = dialect, .replicas = true});
    a.config().migrating_to[kSeven] = B;
    asks_for_copy(a, A1);
    Lab a1(A1, {.dialect = dialect, .replicas = true});
    const auto data =
        std::dynamic_pointer_cast<const protocol::SyncData>(a.effects.outputs[0].message);
    hears(a1, A, *data);
    EXPECT_EQ(a1.config().migrating_to[kSeven], kNoNode);  // the snapshot is not loaded yet
    at(a1, [](Context& context) { follow(context, write("apple", 1)); });
    EXPECT_EQ(a1.config().migrating_to[kSeven] == B, travels) << dialect;
  }
}

TEST(FullSync, RejectsRequestForFormerNodeId) {
  Lab a(A, {.replicas = true});
  protocol::SyncRequest request;
  request.replica = A1;
  request.master = D;
  hears(a, A1, request);
  EXPECT_TRUE(a.noted("full sync refused: not a master"));
}

TEST(FullSync, RequiresKnownMaster) {
  Lab a1(A1, {.replicas = true});
  a1.state.memory.replicating_from = C;
  EXPECT_TRUE(wants_copy(a1.state));
  a1.mine().master = kNoNode;
  EXPECT_FALSE(wants_copy(a1.state));
}

TEST(FullSync, PromotionDuringLoadKeepsOpenSlots) {
  for (const bool promoted : {true, false}) {
    Lab a1(A1, {.dialect = "valkey-8.0", .replicas = true});
    protocol::SlotMap marks = a1.config().migrating_to;
    marks[kSeven] = B;
    a1.state.memory.loading = {marks, a1.config().importing_from};
    a1.mine().replica = !promoted;
    at(a1, [](Context& context) { end_following(context); });
    EXPECT_EQ(a1.config().migrating_to[kSeven], promoted ? B : kNoNode);
    EXPECT_FALSE(a1.state.memory.loading);
  }
}

}  // namespace
}  // namespace slotlab::node
