// Tests formatting and parsing of CLUSTER NODES and nodes.conf, including version differences and
// parse errors.
#include "models/protocol/nodes_text.h"
#include "models/node/persistence/nodes_format.h"

#include <gtest/gtest.h>

#include "sim/base/input_error.h"
#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace nodes_text_test {

using protocol::NodeLine;
using protocol::NodesText;
using protocol::OpenSlot;
using protocol::parse_nodes_text;

std::string format_test_line(const Harness& harness, NodeId node) {
  return format_node_line(harness.state.config, *harness.settings, node);
}

TEST(NodeLine, MatchesServerColumns) {
  Harness a(A);
  EXPECT_EQ(format_test_line(a, A),
            hex_id(A) + " 127.0.0.1:7001@17001 myself,master - 0 0 1 connected 1 7");
  a.record(B1).config_epoch = 0;  // the master's epoch is shown instead
  EXPECT_EQ(format_test_line(a, B1),
            hex_id(B1) + " 127.0.0.1:7005@17005 slave " + hex_id(B) + " 0 0 2 connected");
  a.record(B1).fail = true;
  a.record(B1).no_failover = true;
  EXPECT_EQ(format_test_line(a, B1), hex_id(B1) + " 127.0.0.1:7005@17005 slave,fail,nofailover " +
                                         hex_id(B) + " 0 0 2 disconnected");
  a.record(C).no_addr = true;
  a.record(C).pfail = true;
  EXPECT_EQ(format_test_line(a, C),
            hex_id(C) + " :0@0 master,fail?,noaddr - 0 0 3 disconnected 3 8");
}

TEST(NodeLine, OmitsBusPortAndShowsReplicaEpochInRedis30) {
  Harness a(A, failover_options("redis-3.0"));
  a.record(B1).config_epoch = 0;
  EXPECT_EQ(format_test_line(a, B1),
            hex_id(B1) + " 127.0.0.1:7005 slave " + hex_id(B) + " 0 0 0 connected");
}

TEST(NodeLine, ShowsOwnOpenSlotsAndPrefersMigrating) {
  Harness a(A);
  a.config().migrating_to[kSlot7] = B;
  a.config().importing_from[kSlot7] = C;
  a.config().importing_from[kSlot8] = C;
  EXPECT_EQ(format_test_line(a, A),
            hex_id(A) + " 127.0.0.1:7001@17001 myself,master - 0 0 1 connected 1 7 [7->-" +
                hex_id(B) + "] [8-<-" + hex_id(C) + "]");
}

TEST(NodeLine, JoinsAdjacentSlots) {
  Harness a(A);
  a.config().owner.assign(a.config().owner.size(), A);
  EXPECT_TRUE(format_test_line(a, A).ends_with("connected 1-3 7-8"));
}

TEST(NodesConf, EndsWithEpochsAndOmitsHandshakeNodes) {
  Harness a(A);
  ASSERT_EQ(a.run_text("CLUSTER MEET 127.0.0.1 7006"), "OK");
  EXPECT_NE(format_nodes(a.state.config, *a.settings).find(" handshake "), std::string::npos);
  const std::string file = format_nodes_conf(a.state.config, *a.settings);
  EXPECT_EQ(file.find("handshake"), std::string::npos);
  EXPECT_TRUE(file.ends_with("vars currentEpoch 3 lastVoteEpoch 0\n"));
}

TEST(NodesConf, IncludesShardIdSinceRedis72) {
  for (const std::string dialect : {"redis-7.0", "redis-7.2"}) {
    Harness a(A, failover_options(dialect));
    const std::string shard = dialect == "redis-7.0" ? "" : ",,tls-port=0,shard-id=" + hex_id(B);
    EXPECT_NE(format_nodes_conf(a.state.config, *a.settings)
                  .find("127.0.0.1:7005@17005" + shard + " slave"),
              std::string::npos);
  }
}

std::string nodes_parse_error(const std::string& text) {
  try {
    parse_nodes_text(text, "f");
  } catch (const InputError& error) {
    return error.what();
  }
  return "read without error";
}

TEST(NodesText, ReportsParseErrors) {
  const std::string id(40, 'a'),
      good = id + " 127.0.0.1:7001@17001 myself,master - 0 0 1 connected";
  EXPECT_EQ(nodes_parse_error(good + " 1 7\r\nvars currentEpoch 3 lastVoteEpoch 2\r\n"),
            "read without error");
  EXPECT_EQ(nodes_parse_error(""), "f: expected at least one node, found none");
  EXPECT_EQ(nodes_parse_error("abc"), "f:1:1: expected at least 8 columns, found 1");
  EXPECT_EQ(nodes_parse_error(good + "\nx 127.0.0.1:1 master - 0 0 1 connected"),
            "f:2:1: expected a node id of 40 letters and digits, found 'x'");
  EXPECT_EQ(
      nodes_parse_error(std::string(40, 'A') + " 127.0.0.1:1 master - 0 0 1 connected"),
      "f:1:1: expected a node id of 40 letters and digits, found '" + std::string(40, 'A') + "'");
  EXPECT_EQ(nodes_parse_error(id + " 127.0.0.1 myself,master - 0 0 1 connected"),
            "f:1:1: expected an address ip:port, found '127.0.0.1'");
  EXPECT_EQ(nodes_parse_error(id + " 127.0.0.1:1 myself,king - 0 0 1 connected"),
            "f:1:1: expected a flag, found 'king'");
  EXPECT_EQ(nodes_parse_error(id + " 127.0.0.1:1 myself,slave B 0 0 1 connected"),
            "f:1:1: expected '-' or a master's id, found 'B'");
  EXPECT_EQ(nodes_parse_error(id + " 127.0.0.1:1 myself - 0 0 -1 connected"),
            "f:1:1: expected a config epoch, found '-1'");
  EXPECT_EQ(nodes_parse_error(good + " 7-6"),
            "f:1:1: expected a slot or a range of slots within 0-16383, found '7-6'");
  EXPECT_EQ(nodes_parse_error(good + " [7->-B]"),
            "f:1:1: expected an open slot [slot->-id] or [slot-<-id]");
  EXPECT_TRUE(nodes_parse_error(good + "\n" + id + " 127.0.0.1:1,h\xf6me slave")
                  .starts_with("f:2:55: byte 0xf6 is not UTF-8"));
  EXPECT_EQ(nodes_parse_error(good + "\n" + id + " 127.0.0.1:1,\x1b[7m slave"),
            "f:2:54: control character 0x1b; expected plain text");
  EXPECT_EQ(nodes_parse_error(good + "\nvars currentEpoch x"),
            "f:2:1: expected a number after 'currentEpoch'");
}

TEST(NodesText, ParsesArbitraryCluster) {
  const NodesText text = parse_nodes_text(
      "07c37dfeb235213a872192d90877d0cd55635b91 10.0.0.1:30004@31004,host-1 slave "
      "e7d1eecce10fd6bb5eb35b9f99a514335d9ba9ca 0 1426238317239 4 connected\n"
      "e7d1eecce10fd6bb5eb35b9f99a514335d9ba9ca 10.0.0.2:30001@31001,,tls-port=0,shard-id=abc "
      "myself,master,fail? - 0 0 1 disconnected 0-5460 5999 "
      "[93->-07c37dfeb235213a872192d90877d0cd55635b91]\n",
      "f");
  ASSERT_EQ(text.nodes.size(), 2u);
  EXPECT_EQ(text.nodes[0].master_id, "e7d1eecce10fd6bb5eb35b9f99a514335d9ba9ca");
  EXPECT_EQ(text.nodes[0].bus_port, 31004);
  EXPECT_EQ(text.nodes[1].shard_id, "abc");
  EXPECT_TRUE(text.nodes[1].pfail);
  EXPECT_FALSE(text.nodes[1].connected);
  EXPECT_EQ(text.nodes[1].slots, (std::vector<protocol::SlotRange>{{0, 5460}, {5999, 5999}}));
  ASSERT_EQ(text.nodes[1].migrating.size(), 1u);
  EXPECT_EQ(text.nodes[1].migrating[0].slot, 93);
  EXPECT_FALSE(text.current_epoch.has_value());
}

TEST(NodesText, ParsesOpenSlotsAndDerivesBusPortIfInRange) {
  const std::string id(40, 'a');
  const auto read = [&](const std::string& address, const std::string& slots) {
    return parse_nodes_text(id + " " + address + " myself,master - 0 0 1 connected " + slots, "f")
        .nodes.at(0);
  };
  const NodeLine line = read("10.0.0.1:7001", "[7->-" + id + "] [8-<-" + id + "]");
  EXPECT_EQ(line.bus_port, 17001);
  EXPECT_EQ(line.epoch, 1u);
  ASSERT_EQ(line.importing.size(), 1u);
  EXPECT_EQ(line.importing[0].slot, 8);
  EXPECT_EQ(line.migrating.size(), 1u);
  EXPECT_EQ(read("10.0.0.1:1", "1").bus_port, 10001);
  EXPECT_EQ(read("10.0.0.1:55535", "1").bus_port, 65535);
  EXPECT_EQ(read("10.0.0.1:55537", "1").bus_port, 0);
  EXPECT_EQ(read(":0", "1").bus_port, 0);
  const std::vector<std::string> invalid_slots = {"[7-]", "[7]", "[x->-" + id + "]",
                                                  "[7-=-" + id + "]"};
  for (const std::string& invalid : invalid_slots) {
    EXPECT_THROW(read("10.0.0.1:7001", invalid), InputError) << invalid;
  }
}

TEST(NodesText, ParsesEachFlag) {
  const std::string id(40, '0');
  const std::pair<const char*, bool NodeLine::*> flags[] = {
      {"myself", &NodeLine::myself},    {"master", &NodeLine::master},
      {"slave", &NodeLine::replica},    {"fail?", &NodeLine::pfail},
      {"fail", &NodeLine::fail},        {"handshake", &NodeLine::handshake},
      {"noaddr", &NodeLine::no_addr},   {"nofailover", &NodeLine::no_failover},
      {"noflags", &NodeLine::connected}};  // `connected` comes from another column
  for (const auto& [name, flag] : flags) {
    const NodeLine line =
        parse_nodes_text(id + " h:1 " + name + " - 0 0 1 connected", "f").nodes.at(0);
    for (const auto& [other, read] : flags) {
      const bool expected = read == flag || read == &NodeLine::connected;
      EXPECT_EQ(line.*read, expected) << name << " " << other;
    }
  }
}

TEST(NodesText, ReportsInvalidColumn) {
  const std::string id(40, 'z');
  const auto error = [](const std::string& line) { return nodes_parse_error(line).substr(16); };
  EXPECT_EQ(error(id + " h:1@x master - 0 0 1 connected"), "a bus port after '@', found 'h:1@x'");
  EXPECT_EQ(error(id + " h:x master - 0 0 1 connected"), "a port after ':', found 'h:x'");
  EXPECT_EQ(error(id + " h:1 master - x 0 1 connected"), "a time in milliseconds, found 'x'");
  EXPECT_EQ(error(id + " h:1 master - 0 y 1 connected"), "a time in milliseconds, found 'y'");
  EXPECT_EQ(error(id + " h:1 master - 0 0 1 perhaps"),
            "'connected' or 'disconnected', found 'perhaps'");
  for (const char outside : {'/', ':', '`', '{'}) {
    const std::string invalid(40, outside);
    EXPECT_EQ(error(invalid + " h:1 master - 0 0 1 connected"),
              "a node id of 40 letters and digits, found '" + invalid + "'");
  }
  EXPECT_EQ(error(id + "z h:1 master - 0 0 1 connected").substr(0, 9), "a node id");
}

TEST(NodesText, ParsesEpochsAndLineNumbers) {
  const std::string id(40, '9');
  const NodesText text = parse_nodes_text(
      "\n" + id +
          " h:1,host,shard-id=s noflags - 0 0 1 connected\nvars currentEpoch 3 lastVoteEpoch 2",
      "f");
  EXPECT_EQ(text.current_epoch, 3u);
  EXPECT_EQ(text.last_vote_epoch, 2u);
  EXPECT_EQ(text.nodes.at(0).line, 2u);
  EXPECT_EQ(text.nodes.at(0).ip, "h");
  EXPECT_EQ(text.nodes.at(0).port, 1);
  EXPECT_EQ(text.nodes.at(0).shard_id, "s");
  EXPECT_EQ(text.nodes.at(0).master_id, "");
}

TEST(NodesConf, IncludesShardIdForEveryNode) {
  Harness a(A, failover_options("redis-7.2"));
  a.record(C).shard = kNoNode;  // the shard id has not been received yet
  const std::string text = format_nodes_conf(a.config(), *a.settings);
  EXPECT_NE(text.find("shard-id=" + hex_id(C)), std::string::npos);
}

TEST(NodesConf, ParsesEpochsInAnyOrder) {
  const NodesText text =
      parse_nodes_text(hex_id(A) +
                           " 127.0.0.1:7001@17001 myself,master - 0 0 1 connected\n"
                           "vars lastVoteEpoch 2 currentEpoch 3\n",
                       "nodes.conf");
  EXPECT_EQ(text.last_vote_epoch, 2u);
  EXPECT_EQ(text.current_epoch, 3u);
}

}  // namespace nodes_text_test
}  // namespace slotlab::node
