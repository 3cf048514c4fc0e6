// Tests the options of commands on keys, channels and the whole data set. Expected replies are
// those of Redis 7.0.12 unless a test names another oracle.
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "tests/models/node/client_harness.h"

namespace slotlab::node {
namespace data_commands_test {

constexpr const char* kSyntaxError = "-ERR syntax error";
constexpr const char* kBadPayload = "-ERR DUMP payload version or checksum are wrong";

TEST(DataCommands, SetUsesLastOfRepeatedTtls) {
  ClientHarness().expect_replies({{"SET gve v EX 5 EX 7", "+OK"}, {"TTL gve", "(integer) 7"}});
}

// A server accepts this TTL until the year 2100, when the deadline would overflow.
TEST(DataCommands, AcceptsVeryLongTtl) {
  ClientHarness().expect_replies({{"SET gve v PX 9223367934409975807", "+OK"},
                                  {"PEXPIRE gve 9223367934409975807", "(integer) 1"}});
}

TEST(DataCommands, SetAcceptsAbsoluteDeadline) {
  ClientHarness a;
  a.start_serving();
  a.expect_replies({{"SET gve v EXAT 1700000005", "+OK"},
                    {"PTTL gve", "(integer) 5000"},
                    {"SET gve v PXAT 1", "+OK"},
                    {"EXISTS gve", "(integer) 0"}});
}

// setCommand, restoreCommand and the command table of Redis 3.0.7.
TEST(DataCommands, Redis30LacksNewerOptions) {
  ClientHarness(A, "redis-3.0")
      .expect_replies({{"SET gve v GET", kSyntaxError},
                       {"SET gve v KEEPTTL", kSyntaxError},
                       {"SET gve v EXAT 5", kSyntaxError},
                       {"RESTORE gve 0 dump:v IDLETIME 1", kSyntaxError},
                       {"EXPIRE gve 5", "(integer) 0"}});
}

TEST(DataCommands, CopyRejectsUnknownOption) {
  EXPECT_EQ(ClientHarness().send("COPY gve vtu TO 0"), kSyntaxError);
}

// Model only: dump.h defines the payload.
TEST(DataCommands, RestoreAcceptsOnlyPayloadOfDump) {
  ClientHarness().expect_replies({{"SET gve v", "+OK"},
                                  {"DUMP gve", "'dump:v'"},
                                  {"RESTORE vtu 0 dump", kBadPayload},
                                  {"RESTORE vtu 0 junk:v", kBadPayload},
                                  {"RESTORE vtu 0 dumpx:v", kBadPayload},
                                  {"RESTORE vtu 0 dump:v", "+OK"}});
}

// restoreCommand limits only FREQ to 255.
TEST(DataCommands, RestoreAcceptsLongIdleTime) {
  EXPECT_EQ(ClientHarness().send("RESTORE gve 0 dump:v IDLETIME 256"), "+OK");
}

// verifyDumpPayload. RDB_VERSION is 10 in Redis 7.0 and 12 in 7.4.
TEST(DataCommands, RestoreRejectsNewerRdbVersion) {
  ClientHarness older(A, "redis-7.0"), newer(A, "redis-7.4");
  for (ClientHarness* each : {&older, &newer}) {
    each->configure().mixed_versions = true;
    each->send("SET gve v");
  }
  EXPECT_EQ(older.send("RESTORE vtu 0 " + newer.run_text("DUMP gve")), kBadPayload);
  EXPECT_EQ(newer.send("RESTORE vtu 0 " + older.run_text("DUMP gve")), "+OK");
}

// scanGenericCommand stops after COUNT keys. The cursor and the order are unspecified.
TEST(DataCommands, ScanContinuesAtCursor) {
  ClientHarness a;
  a.send("SET emj v");
  a.send("SET gve v");
  const Reply first = a.run("SCAN 0 COUNT 1");
  const Reply rest = a.run("SCAN " + first.items.at(0).text);
  EXPECT_EQ(first.items.at(1).items.size(), 1u);
  EXPECT_EQ(rest.items.at(1).items.size(), 1u);
  EXPECT_NE(first.items.at(1), rest.items.at(1));
  EXPECT_EQ(rest.items.at(0).text, "0");
}

TEST(DataCommands, ScriptFlushChecksMode) {
  ClientHarness().expect_replies(
      {{"SCRIPT FLUSH ASYNC", "+OK"},
       {"SCRIPT FLUSH NOW", "-ERR SCRIPT FLUSH only support SYNC|ASYNC option"}});
}

// genRedisInfoString.
TEST(DataCommands, InfoAllSeparatesSectionsWithEmptyLine) {
  EXPECT_TRUE(Harness(A)
                  .run_text("INFO all")
                  .ends_with("\r\n\r\n# Cluster\r\ncluster_enabled:1\r\n\r\n# Keyspace\r\n"));
}

// roleCommand tests masterhost, which clusterCron sets only if the master is known.
TEST(DataCommands, ReplicaThatStartsWithoutMasterReportsMasterRole) {
  Harness a1(A1);
  DurableState file = *a1.state.written;
  file.nodes.at(A1).master = kNoNode;
  a1.state.written = file;
  a1.crash();
  a1.restart();
  EXPECT_EQ(a1.run("ROLE").items.at(0).text, "master");
}

// Model only: Reply::is_unmodelled. A node that is not served has no clock.
TEST(DataCommands, NamesWhatIsNotModelled) {
  const std::string cases[][2] = {{"hget gve f", "HGET"},
                                  {"client list", "CLIENT LIST"},
                                  {"SET gve v EXAT 5", "an absolute expiry time"},
                                  {"RESTORE gve 5 dump:v ABSTTL", "ABSTTL"}};
  for (const auto& [command, feature] : cases) {
    const Reply reply = Harness(A).run(command);
    EXPECT_TRUE(reply.is_unmodelled) << command;
    EXPECT_TRUE(reply.text.starts_with("ERR " + feature + " is not modelled")) << reply.text;
  }
}

TEST(Subscriptions, ChannelNameIsNoPattern) {
  ClientHarness a;
  a.send("SUBSCRIBE a*", 1);
  EXPECT_EQ(a.send("PUBLISH ab m"), "(integer) 0");
}

TEST(Subscriptions, ConfirmsOnlyGivenChannels) {
  ClientHarness().expect_replies({{"SUBSCRIBE a", "['subscribe', 'a', (integer) 1]"},
                                  {"SUBSCRIBE b", "['subscribe', 'b', (integer) 2]"}});
}

TEST(Subscriptions, PingEchoesArgument) {
  ClientHarness a;
  a.send("SUBSCRIBE a");
  EXPECT_EQ(a.send("PING hi"), "['pong', 'hi']");
}

TEST(Subscriptions, DeletingSlotEndsOnlyItsShardedSubscriptions) {
  ClientHarness a;
  for (const char* command : {"SUBSCRIBE gve", "SSUBSCRIBE gve", "SSUBSCRIBE emj"})
    a.send(command, 1);
  EXPECT_EQ(a.send("CLUSTER DELSLOTS 7"), "['sunsubscribe', 'gve', (integer) 1]; +OK");
}

// clusterBroadcastMessage skips a node in handshake, and one without an address has no link.
TEST(Subscriptions, PublishSkipsUnconnectedNodes) {
  Harness a(A, {});
  a.run("CLUSTER MEET 127.0.0.1 7006");
  ASSERT_TRUE(a.record(D).handshake);
  a.record(C).no_addr = true;
  a.run("PUBLISH a m");
  ASSERT_EQ(a.effects.outputs.size(), 1u);
  EXPECT_EQ(a.effects.outputs[0].to, to_actor(B));
}

// Model only: a search merges states with equal encodings, and a replay finds a message by its
// identity.
TEST(Subscriptions, DifferentMessagesHaveDifferentEncodingsAndIdentities) {
  std::set<std::string> encodings;
  std::set<EventArgs> identities;
  for (const char* command :
       {"PUBLISH gve m", "PUBLISH gve n", "PUBLISH vtu m", "SPUBLISH gve m"}) {
    Harness a(A);
    a.run(command);
    const sim::Message& message = *a.effects.outputs.at(0).message;
    sim::Encoder out;
    message.encode(out);
    EXPECT_TRUE(encodings.insert(out.str()).second) << command;
    EXPECT_TRUE(identities.insert(find_handler(message).identify(*a.settings, message)).second)
        << command;
  }
}

}  // namespace data_commands_test
}  // namespace slotlab::node
