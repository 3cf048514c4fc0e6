// Tests the replication stream, gap detection and full synchronization.
#include "models/node/replication.h"

#include <gtest/gtest.h>

#include "models/node/modules.h"
#include "models/node/ownership/slot_table.h"
#include "tests/models/node/test_node.h"

namespace slotlab::node {
namespace replication_test {

using protocol::ReplicatedCommand;

// Runs `handler` on the node and stores its effects in `test_node.effects`.
template <class Handler>
auto run_on(TestNode& test_node, Handler handler) {
  test_node.effects = {};
  Context context{test_node.state, *test_node.settings, test_node.effects};
  return handler(context);
}

void deliver_message(TestNode& test_node, NodeId from, const sim::Message& message) {
  run_on(test_node, [&](Context& context) {
    find_handler(message).receive(context, {.actor = to_actor(from)}, message);
  });
}

void send_sync_request(TestNode& master, NodeId replica) {
  protocol::SyncRequest request;
  request.replica = replica;
  request.executes_setslot = true;
  request.master = master.state.config.me;
  deliver_message(master, replica, request);
}

ReplicatedCommand make_write(const std::string& key, std::uint64_t offset, NodeId master = A) {
  ReplicatedCommand command;
  command.master = master;
  command.offset = offset;
  command.slot = kSlot7;
  command.key = key;
  command.value = "v";
  return command;
}

TEST(Replication, PropagatesWriteWithNextOffset) {
  TestNode a(A, {.replicas = true});
  run_on(a, [](Context& context) { propagate_set(context, kSlot7, "apple", {.value = "red"}, 0); });
  ASSERT_EQ(a.effects.outputs.size(), 1u);
  EXPECT_EQ(a.effects.outputs[0].to, to_actor(A1));
  EXPECT_EQ(a.effects.outputs[0].stream, protocol::kReplication);
  EXPECT_EQ(a.state.memory.offset, 1u);
}

TEST(Replication, PropagationIsNoOpWithoutReplicas) {
  TestNode a(A);
  const NodeState before = a.state;
  run_on(a, [](Context& context) { propagate_set(context, kSlot7, "apple", {.value = "red"}, 0); });
  EXPECT_TRUE(a.effects.outputs.empty());
  EXPECT_EQ(a.state, before);
}

TEST(Replication, AppliesWritesInOrder) {
  TestNode a1(A1, {.replicas = true});
  EXPECT_EQ(run_on(a1, [](Context& c) { return apply_replicated(c, make_write("apple", 1)); }),
            ApplyResult::applied);
  EXPECT_EQ(a1.state.keys[kSlot7].count("apple"), 1u);
  ReplicatedCommand removal = make_write("apple", 2);
  removal.kind = ReplicatedCommand::Kind::remove;
  run_on(a1, [&](Context& c) { return apply_replicated(c, removal); });
  EXPECT_TRUE(a1.state.keys[kSlot7].empty());
  EXPECT_EQ(a1.state.memory.offset, 2u);
}

TEST(Replication, OffsetGapRequiresFullSync) {
  TestNode a1(A1, {.replicas = true});
  EXPECT_EQ(run_on(a1, [](Context& c) { return apply_replicated(c, make_write("apple", 2)); }),
            ApplyResult::ignored);
  EXPECT_TRUE(a1.has_reason("end-stream/lost"));
  EXPECT_TRUE(needs_full_sync(a1.state));
  EXPECT_TRUE(a1.state.keys[kSlot7].empty());
}

TEST(Replication, IgnoresFormerMaster) {
  TestNode a1(A1, {.replicas = true});
  EXPECT_EQ(run_on(a1, [](Context& c) { return apply_replicated(c, make_write("apple", 1, B)); }),
            ApplyResult::ignored);
  EXPECT_TRUE(a1.has_reason("ignore/sender-role"));
  EXPECT_TRUE(a1.state.keys[kSlot7].empty());
}

TEST(Replication, NotifiesFormerMasterOnSwitch) {
  TestNode a1(A1, {.replicas = true});
  run_on(a1, [](Context& context) { set_my_master(context, {.master = B}); });
  ASSERT_EQ(a1.effects.outputs.size(), 1u);
  EXPECT_EQ(a1.effects.outputs[0].to, to_actor(A));
  EXPECT_EQ(a1.effects.outputs[0].stream, protocol::kReplication);
  EXPECT_TRUE(needs_full_sync(a1.state));

  TestNode a(A, {.replicas = true});
  protocol::ReplicaDetach detached;
  detached.replica = A1;
  deliver_message(a, A1, detached);
  EXPECT_TRUE(a.state.memory.attached.empty());
  EXPECT_TRUE(a.has_reason("end-stream"));
}

TEST(Replication, DemotedMasterDetachesReplicas) {
  TestNode a(A, {.replicas = true, .slots_a = {}});
  run_on(a, [](Context& context) { set_my_master(context, {.master = B}); });
  EXPECT_TRUE(a.state.memory.attached.empty());
}

TEST(FullSync, ReplacesReplicaKeys) {
  TestNode a(A, {.replicas = true});
  a.put_key(kSlot7, "apple");
  a.state.memory.offset = 4;
  a.state.memory.attached.clear();
  send_sync_request(a, A1);
  EXPECT_EQ(a.state.memory.attached, NodeSet{A1});
  ASSERT_EQ(a.effects.outputs.size(), 1u);
  const auto data =
      std::dynamic_pointer_cast<const protocol::SyncData>(a.effects.outputs[0].message);
  ASSERT_NE(data, nullptr);

  TestNode a1(A1, {.replicas = true});
  a1.put_key(kSlot7, "41432");
  a1.state.expires["apple"] = {.ttl_ms = 5};
  a1.state.unlogged["gone"] = {.slot = kSlot7, .stored = {}};  // a full sync rewrites the AOF
  a1.state.memory.replicating_from = kNoNode;
  Connection& client = a1.state.memory.connections[{.actor = sim::ActorId{100}}];
  client.watched = {"41432"};
  deliver_message(a1, A, *data);
  EXPECT_TRUE(client.dirty_cas);
  EXPECT_EQ(a1.state.keys[kSlot7], a.state.keys[kSlot7]);
  EXPECT_TRUE(a1.state.expires.empty() && a1.state.unlogged.empty());
  EXPECT_EQ(a1.state.memory.offset, 4u);
  EXPECT_FALSE(needs_full_sync(a1.state));
}

TEST(FullSync, IsRejectedByReplica) {
  TestNode a1(A1, {.replicas = true});
  send_sync_request(a1, B1);
  EXPECT_TRUE(a1.has_reason("refuse-sync"));
  EXPECT_TRUE(a1.effects.outputs.empty());
}

TEST(FullSync, IgnoresSnapshotFromFormerMaster) {
  TestNode a1(A1, {.replicas = true});
  protocol::SyncData data;
  data.master = B;
  data.keys = DataSet(a1.state.keys.size());
  deliver_message(a1, B, data);
  EXPECT_TRUE(a1.has_reason("ignore/sender-role"));
  EXPECT_EQ(a1.state.memory.replicating_from, A);
}

// SOURCE: Valkey 8.0.1, num_eligible_replicas in clusterCommandSetSlot.
TEST(FullSync, SetslotDoesNotWaitForAnOldReplica) {
  TestNode a(A, {.dialect = "valkey-8.0", .replicas = true});
  protocol::SyncRequest request;
  request.replica = A1;
  request.master = A;
  deliver_message(a, A1, request);
  a.state.memory.syncing.clear();
  EXPECT_EQ(count_setslot_replicas(a.state), 0u);
}

void load_snapshot(TestNode& replica) {
  const sim::StepCode step = make_step(StepKind::load_snapshot);
  run_on(replica, [&](Context& context) { find_handler(step).fire(context, step); });
}

// Valkey's SETSLOT waits only for online replicas, and loading the snapshot takes time.
TEST(FullSync, ReplicaIsOnlineOnlyAfterLoading) {
  for (const auto& [dialect, models_loading] :
       {std::pair{"redis-7.2", false}, std::pair{"valkey-8.0", true}}) {
    TestNode a(A, {.dialect = dialect, .replicas = true});
    EXPECT_EQ(count_setslot_replicas(a.state), 1u) << dialect;
    send_sync_request(a, A1);
    EXPECT_EQ(count_setslot_replicas(a.state), models_loading ? 0u : 1u) << dialect;
    const auto data =
        std::dynamic_pointer_cast<const protocol::SyncData>(a.effects.outputs[0].message);
    TestNode a1(A1, {.dialect = dialect, .replicas = true});
    deliver_message(a1, A, *data);
    EXPECT_EQ(a1.state.memory.loading, models_loading) << dialect;
    if (!models_loading) continue;
    load_snapshot(a1);
    ASSERT_EQ(a1.effects.outputs.size(), 1u);
    deliver_message(a, A1, *a1.effects.outputs[0].message);
    EXPECT_EQ(count_setslot_replicas(a.state), 1u);
  }
}

TEST(FullSync, TransfersOpenSlotsOnlyInValkey) {
  for (const auto& [dialect, transferred] :
       {std::pair{"redis-7.2", false}, std::pair{"valkey-8.0", true}}) {
    TestNode a(A, {.dialect = dialect, .replicas = true});
    a.config().migrating_to[kSlot7] = B;
    send_sync_request(a, A1);
    TestNode a1(A1, {.dialect = dialect, .replicas = true});
    const auto data =
        std::dynamic_pointer_cast<const protocol::SyncData>(a.effects.outputs[0].message);
    deliver_message(a1, A, *data);
    if (a1.state.memory.loading) load_snapshot(a1);
    EXPECT_EQ(a1.config().migrating_to[kSlot7] == B, transferred) << dialect;
  }
}

TEST(FullSync, RejectsRequestForFormerNodeId) {
  TestNode a(A, {.replicas = true});
  protocol::SyncRequest request;
  request.replica = A1;
  request.master = D;
  deliver_message(a, A1, request);
  EXPECT_TRUE(a.has_reason("refuse-sync"));
}

TEST(FullSync, RequiresKnownMaster) {
  TestNode a1(A1, {.replicas = true});
  a1.state.memory.replicating_from = C;
  EXPECT_TRUE(needs_full_sync(a1.state));
  a1.myself().master = kNoNode;
  EXPECT_FALSE(needs_full_sync(a1.state));
}

TEST(FullSync, AddsUnknownNodeOfOpenSlot) {
  TestNode a(A, {.dialect = "valkey-8.0", .replicas = true});
  a.config().migrating_to[kSlot7] = B;
  send_sync_request(a, A1);
  TestNode a1(A1, {.dialect = "valkey-8.0", .replicas = true});
  a1.config().nodes.erase(B);
  deliver_message(a1, A, *a.effects.outputs[0].message);
  load_snapshot(a1);
  EXPECT_TRUE(a1.config().nodes.contains(B));
}

}  // namespace replication_test
}  // namespace slotlab::node
