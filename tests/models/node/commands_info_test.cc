// Tests the reply formats of CLUSTER NODES, SLOTS, SHARDS, INFO and related commands.
#include <gtest/gtest.h>

#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace commands_info_test {

using protocol::Reply;

Reply make_slots_entry(NodeId node, std::int64_t port) {
  return Reply::array({Reply::bulk("127.0.0.1"), Reply::integer(port), Reply::bulk(hex_id(node)),
                       Reply::array({})});
}

TEST(Slots, ListsRangesWithOwnerAndReplicas) {
  Harness a(A);
  const Reply slots = a.run("CLUSTER SLOTS");
  ASSERT_EQ(slots.items.size(), 5u);
  EXPECT_EQ(slots.items[0], Reply::array({Reply::integer(1), Reply::integer(1),
                                          make_slots_entry(A, 7001), make_slots_entry(A1, 7004)}));
  EXPECT_EQ(slots.items[3].items[0], Reply::integer(7));
  a.config().owner[kAnchorB] = A;
  a.config().owner[kSlot7] = kNoNode;
  a.record(A1).fail = true;
  const Reply changed = a.run("CLUSTER SLOTS");
  ASSERT_EQ(changed.items.size(), 3u);
  EXPECT_EQ(changed.items[0],
            Reply::array({Reply::integer(1), Reply::integer(2), make_slots_entry(A, 7001)}));
}

TEST(Slots, GroupsByNodeAndOmitsIdsInRedis30) {
  TestOptions options = failover_options("redis-3.0");
  options.replicas = false;
  Harness a(A, options);
  a.record(B).replica = true;  // slots of a replica are not listed
  const Reply slots = a.run("CLUSTER SLOTS");
  ASSERT_EQ(slots.items.size(), 4u);
  EXPECT_EQ(slots.items[1],
            Reply::array({Reply::integer(7), Reply::integer(7),
                          Reply::array({Reply::bulk("127.0.0.1"), Reply::integer(7001)})}));
}

TEST(Shards, ListsMasterAndReplicas) {
  for (const std::string dialect : {"redis-7.0", "redis-7.2"}) {
    Harness a(A, failover_options(dialect));
    a.record(B).fail = true;
    const Reply shards = a.run("CLUSTER SHARDS");
    ASSERT_EQ(shards.items.size(), 3u) << dialect;
    const Reply& first = shards.items[0];
    EXPECT_EQ(first.items[0], Reply::bulk("slots"));
    EXPECT_EQ(first.items[1], Reply::array({Reply::integer(1), Reply::integer(1), Reply::integer(7),
                                            Reply::integer(7)}));
    ASSERT_EQ(first.items[3].items.size(), 2u);
    EXPECT_EQ(first.items[3].items[1],
              Reply::array({Reply::bulk("id"), Reply::bulk(hex_id(A1)), Reply::bulk("port"),
                            Reply::integer(7004), Reply::bulk("ip"), Reply::bulk("127.0.0.1"),
                            Reply::bulk("endpoint"), Reply::bulk("127.0.0.1"), Reply::bulk("role"),
                            Reply::bulk("replica"), Reply::bulk("replication-offset"),
                            Reply::integer(0), Reply::bulk("health"), Reply::bulk("online")}));
    EXPECT_EQ(shards.items[1].items[3].items[0].items.back(), Reply::bulk("fail"));
  }
}

TEST(Shards, ShowsOwnOffsetAndOmitsHandshakeNodes) {
  Harness a(A, failover_options("redis-7.2"));
  a.state.memory.offset = 5;
  a.record(C).handshake = true;
  const Reply shards = a.run("CLUSTER SHARDS");
  ASSERT_EQ(shards.items.size(), 2u);
  EXPECT_EQ(shards.items[0].items[3].items[0].items.at(11), Reply::integer(5));
  EXPECT_EQ(shards.items[0].items[3].items[1].items.at(11), Reply::integer(0));
}

TEST(Shards, ReportsLoadingReplica) {
  for (const bool synced : {true, false}) {
    Harness a1(A1);
    a1.state.memory.replicating_from = synced ? A : kNoNode;
    const Reply shards = a1.run("CLUSTER SHARDS");
    const std::vector<Reply>& nodes = shards.items[0].items[3].items;
    EXPECT_EQ(nodes.at(0).items.back(), Reply::bulk("online"));
    EXPECT_EQ(nodes.at(1).items.back(), Reply::bulk(synced ? "online" : "loading"));
    EXPECT_EQ(a1.run("ROLE").items.at(3), Reply::bulk(synced ? "connected" : "connect"));
    EXPECT_NE(a1.run_text("INFO replication").find(synced ? "status:up" : "status:down"),
              std::string::npos);
  }
}

TEST(Info, CountsSlotsByOwnerState) {
  Harness a(A);
  a.record(B).pfail = true;
  a.record(C).fail = true;
  a.config().owner[kSlot7] = kNoNode;
  EXPECT_EQ(a.run("CLUSTER INFO").text,
            "cluster_state:ok\r\ncluster_slots_assigned:4\r\ncluster_slots_ok:1\r\n"
            "cluster_slots_pfail:1\r\ncluster_slots_fail:2\r\ncluster_known_nodes:5\r\n"
            "cluster_size:3\r\ncluster_current_epoch:3\r\ncluster_my_epoch:1\r\n"
            "cluster_stats_messages_sent:0\r\ncluster_stats_messages_received:0\r\n"
            "total_cluster_links_buffer_limit_exceeded:0\r\n");
}

TEST(Info, ShowsMasterEpochOnReplica) {
  Harness b1(B1, failover_options("redis-3.0"));
  const std::string text = b1.run_text("CLUSTER INFO");
  EXPECT_NE(text.find("cluster_my_epoch:2\r\n"), std::string::npos);
  EXPECT_EQ(text.find("buffer_limit"), std::string::npos);
}

TEST(Replicas, ReturnsClusterNodesLines) {
  Harness a(A);
  EXPECT_EQ(a.run("CLUSTER REPLICAS A"),
            Reply::array({Reply::bulk(hex_id(A1) + " 127.0.0.1:7004@17004 slave " + hex_id(A) +
                                      " 0 0 1 connected")}));
  EXPECT_EQ(a.run("CLUSTER SLAVES B").items.size(), 1u);
  EXPECT_EQ(a.run_text("CLUSTER REPLICAS B1"), "ERR The specified node is not a master");
  EXPECT_EQ(a.run_text("CLUSTER REPLICAS D"), "ERR Unknown node " + hex_id(D));
}

TEST(Nodes, ReturnsOneBulkString) {
  Harness a(A);
  const Reply reply = a.run("CLUSTER NODES");
  EXPECT_EQ(reply.type, Reply::Type::bulk);
  EXPECT_EQ(reply.text.substr(0, reply.text.find('\n')),
            hex_id(A) + " 127.0.0.1:7001@17001 myself,master - 0 0 1 connected 1 7");
}

TEST(Ids, ReturnsNodeIdAndShardId) {
  Harness a1(A1, failover_options("redis-7.2"));
  EXPECT_EQ(a1.run("CLUSTER MYID"), Reply::bulk(hex_id(A1)));
  EXPECT_EQ(a1.run("CLUSTER MYSHARDID"), Reply::bulk(hex_id(A)));
  Harness no_shard_ids(A1, failover_options("redis-7.2-shard-ids"));
  EXPECT_EQ(no_shard_ids.run("CLUSTER MYSHARDID"), Reply::bulk(hex_id(A1)));
}

}  // namespace commands_info_test
}  // namespace slotlab::node
