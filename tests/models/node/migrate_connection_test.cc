// Tests the connection of MIGRATE: its address, timeouts, retries and late replies. The oracle is
// migrateCommand of Redis 7.0.15 unless a test names another.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "models/node/serving/migrate.h"
#include "models/protocol/replication.h"
#include "tests/models/node/client_harness.h"

namespace slotlab::node {
namespace migrate_connection_test {

using protocol::Command;

const std::string kMigrate = "MIGRATE 127.0.0.1 7002 gve 0 50";
const std::string kReadError = "-IOERR error or timeout reading to target instance";

// Node A with two keys in slot 7.
struct Source : ClientHarness {
  explicit Source(const std::string& dialect = "redis-7.0") : ClientHarness(A, dialect) {
    put_key(kSlot7, "gve");
    put_key(kSlot7, "vtu");
  }
  // Returns the commands that it sends to the target.
  std::vector<Command> connect() {
    fire(make_step(StepKind::migrate_connect));
    std::vector<Command> commands;
    for (const sim::Output& output : effects.outputs)
      commands.push_back(dynamic_cast<const Command&>(*output.message));
    return commands;
  }
  std::vector<Command> start(const std::string& command = kMigrate) {
    EXPECT_EQ(send(command), "");
    return connect();
  }
  std::string answer(const Command& command, const Reply& reply = Reply::ok(), NodeId from = B) {
    protocol::ReplyMessage message;
    message.reply = reply;
    message.connection = command.connection;
    return deliver(message, to_actor(from), protocol::kDataReplies);
  }
  std::string time_out() { return fire(make_step(StepKind::migrate_read_timeout)); }
  Lines timers() const { return format_timers(migrate_steps(), *this); }
};

// A1 or B1 acknowledges the whole replication stream of its master.
std::string acknowledge(ClientHarness& master) {
  return master.receive_ack(master.config().me == A ? A1 : B1, master.state.memory.offset);
}

TEST(MigrateConnection, Auth2SendsUserAndPassword) {
  EXPECT_EQ(to_text(Source().start(kMigrate + " AUTH2 me secret").at(0)), "AUTH me secret");
}

// migrateCommand of Redis 3.0.7 knows only COPY, REPLACE and KEYS.
TEST(MigrateConnection, Redis30HasNoAuthOptions) {
  for (const char* option : {" AUTH secret", " AUTH2 me secret"})
    EXPECT_EQ(Source("redis-3.0").send(kMigrate + option), "-ERR syntax error");
}

// migrateGetSocket resolves the host. A trace names the node, or else repeats the address.
TEST(MigrateConnection, FindsTargetByAddressOrHostname) {
  const char* const cases[][2] = {{"localhost 7002", "connects to B "},
                                  {"c.example 7003", "connects to C "},
                                  {"c.example 7002", "fails to connect to c.example:7002 "},
                                  {"127.0.0.2 7002", "fails to connect to 127.0.0.2:7002 "},
                                  {"127.0.0.1 x", "fails to connect to 127.0.0.1:x "},
                                  {"'' 7002", "fails to connect to :7002 "}};
  for (const auto& [address, label] : cases) {
    Source a;
    a.configure().directory.identities[protocol::index(C)].hostname = "c.example";
    a.send(std::string("MIGRATE ") + address + " gve 0 50");
    EnabledSteps steps;
    append_enabled_steps(a.state, *a.settings, steps);
    const std::string text = Node(a.settings, a.state).describe_step(steps.at(0).code).description;
    EXPECT_TRUE(text.starts_with(label)) << text;
  }
}

// Model only: NodeSettings::migrate_timeout_budget.
TEST(MigrateConnection, OnlyTimeoutOfReachableTargetIsBudgeted) {
  Source a;
  a.configure().migrate_timeout_budget = 0;
  a.start();
  EXPECT_EQ(a.timers(),
            (Lines{"times out waiting for B: 50 to 50 ms, B partitioned",
                   "times out waiting for B, although it is reachable: 50 to 50 ms, B reachable, "
                   "budgeted",
                   "loses its connection to B: 1 to 1 ms, B dead"}));
}

// A timeout closes the socket (migrateCloseSocket).
TEST(MigrateConnection, IgnoresReplyToCommandThatTimedOut) {
  Source a;
  const Command first = a.start().at(0);
  EXPECT_EQ(a.time_out(), kReadError);
  const Command second = a.start().at(0);
  EXPECT_EQ(a.answer(first), "");
  EXPECT_EQ(a.answer(second), "+OK");
}

TEST(MigrateConnection, ReadsOnlyFromTargetAndOnlyAfterWriting) {
  Source a;
  a.send(kMigrate);
  EXPECT_EQ(a.answer(Command()), "");
  const Command restore = a.connect().at(0);
  EXPECT_EQ(a.answer(restore, Reply::ok(), C), "");
  EXPECT_EQ(a.answer(restore), "+OK");
}

TEST(MigrateConnection, MigrateToItselfTimesOutAndClosesConnection) {
  Source a;
  a.send("MIGRATE 127.0.0.1 7001 gve 0 50");
  EXPECT_EQ(a.timers(), Lines{"times out waiting for A: 50 to 50 ms"});
  EXPECT_EQ(a.time_out(), kReadError);
  EXPECT_NE(a.start().at(0).connection, Source().start().at(0).connection);
}

TEST(MigrateConnection, RefusedConnectionChangesNothing) {
  Source a;
  const NodeState before = a.state;
  a.send(kMigrate);
  a.fire(make_step(StepKind::migrate_refused));
  EXPECT_TRUE(a.state == before);
}

// Model only: connection IDs wrap around, which keeps a search finite. Under `handover`, a reply
// waits for the target's shard, so it can outlast any number of attempts.
TEST(MigrateConnection, ReusesConnectionIdsExceptUnderHandover) {
  for (const std::string dialect : {"redis-7.0", "handover"}) {
    Source a(dialect);
    const Command first = a.start().at(0);
    bool is_reused = false;
    for (int attempt = 0; attempt < 16; ++attempt) {
      a.time_out();
      is_reused |= a.start().at(0).connection == first.connection;
    }
    EXPECT_EQ(is_reused, dialect != "handover");
  }
}

// The reply to AUTH is examined only with the reply for a key, and a retry reads it again.
TEST(MigrateConnection, RetryForgetsRepliesOfResetConnection) {
  Source a;
  const auto first = a.start(kMigrate + " AUTH secret");
  a.answer(first.at(0), Reply::error("WRONGPASS"));
  EXPECT_EQ(a.lose_link(B), "");
  const auto second = a.connect();
  EXPECT_NE(second.at(0).connection, first.at(0).connection);
  a.answer(second.at(0));
  EXPECT_EQ(a.answer(second.at(1)), "+OK");
  EXPECT_EQ(a.send("GET gve"), "(nil)");
}

TEST(MigrateConnection, OnlyResetOfOpenConnectionUsesUpRetry) {
  Source a;
  a.start();
  a.lose_link(C);
  EXPECT_FALSE(a.has_reason("retry/migrate"));
  EXPECT_EQ(a.lose_link(B), "");
  EXPECT_EQ(a.lose_link(B), "");  // it has not reconnected yet
  a.connect();
  EXPECT_EQ(a.lose_link(B), kReadError);
}

// replicationHandleMasterDisconnection.
TEST(MigrateConnection, DisconnectAlsoClosesReplicationLink) {
  ClientHarness a1(A1);
  EXPECT_EQ(a1.run("ROLE").items.at(3).text, "connected");
  a1.lose_link(A);
  EXPECT_NE(a1.run("ROLE").items.at(3).text, "connected");
}

// Model only: Command::external.
TEST(MigrateConnection, NeedsPasswordOnlyOnBehalfOfExternalClient) {
  Source plain, named, served;
  named.send("CLIENT SETNAME operator");
  served.start_serving();
  EXPECT_FALSE(plain.start().at(0).external);
  EXPECT_FALSE(named.start().at(0).external);
  EXPECT_TRUE(served.start().at(0).external);
}

// Model only: Caller::is_node.
TEST(MigrateConnection, TargetRepliesOverLinkOnSameConnection) {
  Command restore = Source().start().at(0);
  restore.connection = 3;
  ClientHarness b(B);
  b.setslot("7 IMPORTING A");
  b.deliver(restore, to_actor(A), protocol::kData);
  EXPECT_TRUE(b.has_reason("store-key/migrate"));
  ASSERT_FALSE(b.effects.outputs.empty());
  const sim::Output& output = b.effects.outputs.back();
  EXPECT_TRUE(output.kind == sim::Output::Kind::send && output.stream == protocol::kDataReplies);
  EXPECT_EQ(dynamic_cast<const protocol::ReplyMessage&>(*output.message).connection, 3u);
}

// Model only: Effect::fail_migrate.
TEST(MigrateConnection, RecordsFailureWithItsError) {
  Source a;
  a.start();
  a.time_out();
  EXPECT_TRUE(a.has_reason("fail-migrate", kReadError.substr(1)));
  a.answer(a.start().at(0));
  EXPECT_EQ(a.reasons(), Lines{"remove-key/migrate gve"});
}

// call() of Redis 7.4.1 advances the client's woff if the command has propagated something.
TEST(MigrateConnection, WaitCoversDeletionOfMigratedKeys) {
  Source a("redis-7.4");
  a.configure().uses_wait = true;
  a.answer(a.start().at(0));
  EXPECT_EQ(a.send("WAIT 1 0"), "");
  EXPECT_EQ(acknowledge(a), "(integer) 1");
}

// Model only: the remaining tests follow docs/handover.md and handover_hooks.h.
TEST(HandoverMigrate, RedirectsOnlyAfterReplicaHasDeletedKey) {
  Source a("handover");
  a.configure().uses_wait = true;
  a.setslot("7 MIGRATING B");
  acknowledge(a);
  a.answer(a.start().at(0));
  EXPECT_TRUE(a.send("GET gve").starts_with("-TRYAGAIN"));
  acknowledge(a);
  EXPECT_EQ(a.send("GET gve"), "-ASK 7 127.0.0.1:7002");
}

// The error may be that of the second key, because the reply for the first waits for the shard.
TEST(HandoverMigrate, KeepsAllKeysAfterError) {
  Source a("handover");
  const auto commands = a.start("MIGRATE 127.0.0.1 7002 '' 0 50 KEYS gve vtu");
  a.answer(commands.at(1), Reply::error("BUSYKEY"));
  a.answer(commands.at(0));
  EXPECT_EQ(a.send("EXISTS gve vtu"), "(integer) 2");
}

TEST(HandoverMigrate, TargetAcceptsOnlyKeysThatMigrateToIt) {
  for (const std::string target : {"B", "C"}) {
    Source a("handover");
    a.setslot("7 MIGRATING " + target);
    acknowledge(a);
    ClientHarness b(B, "handover");
    b.setslot("7 IMPORTING A");
    acknowledge(b);
    b.deliver(a.start().at(0), to_actor(A), protocol::kData);
    EXPECT_EQ(b.state.keys[kSlot7].contains("gve"), target == "B");
  }
}

TEST(HandoverMigrate, RestoreAskingOfClientHasNoRecord) {
  EXPECT_EQ(ClientHarness(A, "handover").send("RESTORE-ASKING gve 0 dump:v"), "+OK");
}

TEST(HandoverMigrate, RefusesFlushallDuringImport) {
  ClientHarness b(B, "handover");
  EXPECT_EQ(b.send("FLUSHALL"), "+OK");
  b.setslot("7 IMPORTING A");
  acknowledge(b);
  EXPECT_TRUE(b.send("FLUSHALL").starts_with("-ERR"));
}

}  // namespace migrate_connection_test
}  // namespace slotlab::node
