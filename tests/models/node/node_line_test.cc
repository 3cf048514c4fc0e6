// Tests the address, link state and order of the lines of CLUSTER NODES.
#include <gtest/gtest.h>

#include <sstream>
#include <string>

#include "models/node/persistence/nodes_format.h"
#include "tests/models/node/replication_harness.h"

namespace slotlab::node {
namespace node_line_test {

using namespace replication_harness;

std::string describe(const Server& server, NodeId node) {
  return format_node_line(server.state.config, *server.settings, node);
}

// Redis 7.4.1, clusterGenNodeDescription writes the auxiliary fields only to nodes.conf.
TEST(NodeLineFormat, ReplyHasTheHostnameButNoAuxiliaryFields) {
  Server a(A, "redis-7.4");
  a.configure().directory.identities[protocol::index(B)].hostname = "b.example";
  EXPECT_NE(describe(a, B).find(":7002@17002,b.example master "), std::string::npos);
}

// clusterGenNodeDescription: a node is connected if it has a link or is this node. There is no link
// to a stopped process, or without an address.
TEST(NodeLineFormat, OnlyAPeerCanBeDisconnected) {
  for (const auto flag : {&NodeRecord::pfail, &NodeRecord::no_addr}) {
    Server a1(A1);
    a1.myself().*flag = a1.record(B1).*flag = true;
    EXPECT_TRUE(describe(a1, A1).ends_with(" connected"));
    EXPECT_TRUE(describe(a1, B1).ends_with(" disconnected"));
  }
}

// clusterGenNodesDescription iterates over a hash table, whose key is random in each process.
TEST(NodeLineFormat, ServedOrderDependsOnTheNodeAndTheSeed) {
  const auto list_ids = [](NodeId me, std::uint64_t seed) {
    Server server(me);
    server.start_serving().seed = seed;
    std::istringstream in(format_nodes(server.config(), *server.settings));
    std::string ids;
    for (std::string line; std::getline(in, line);) ids += line.substr(0, 40);
    return ids;
  };
  EXPECT_NE(list_ids(A, 1), list_ids(B, 1));
  EXPECT_NE(list_ids(A, 1), list_ids(A, 2));
}

}  // namespace node_line_test
}  // namespace slotlab::node
