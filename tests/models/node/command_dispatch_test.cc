// Tests the checks that precede a command, and the command table. Server functions are those of
// Redis 7.0.15 unless a test names another version.
#include <gtest/gtest.h>

#include <any>
#include <string>
#include <utility>
#include <vector>

#include "models/node/served_settings.h"
#include "tests/models/node/event_harness.h"

namespace slotlab::node {
namespace command_dispatch_test {

const std::string kMoved = "-MOVED 7 127.0.0.1:7001";
const std::string kOutOfMemory = "OOM command not allowed when used memory > 'maxmemory'.";
const std::string kNoAuth = "-NOAUTH Authentication required.";

// genericGetKeys, xreadGetKeys and migrateGetKeys. Any other key would cause CROSSSLOT.
TEST(MovableKeys, DetermineRedirection) {
  for (const char* command :
       {"ZUNION 1 KEY", "ZUNION 1 KEY WITHSCORES", "EVAL script 1 KEY arg",
        "XREAD COUNT 1 STREAMS KEY 0", "XREADGROUP GROUP streams streams STREAMS KEY 0",
        "MIGRATE host 1 '' 0 0 AUTH keys KEYS KEY"}) {
    EXPECT_EQ(EventHarness(B).send(command), kMoved) << command;
  }
}

// genericGetKeys.
TEST(MovableKeys, InvalidCountYieldsNoKeys) {
  for (const std::string count : {"x", "0", "-1", "2"})
    EXPECT_TRUE(EventHarness(B).send("ZUNIONSTORE KEY " + count + " KEY").starts_with("-ERR"))
        << count;
}

// The tests of this suite expect the replies of Redis 7.0.12.
TEST(CommandTableQueries, GetkeysListsDestinationFirst) {
  EXPECT_EQ(Harness(A).run("COMMAND GETKEYS ZUNIONSTORE d 2 a b"),
            Reply::array({Reply::bulk("d"), Reply::bulk("a"), Reply::bulk("b")}));
}

TEST(CommandTableQueries, ShardChannelIsNotKey) {
  EXPECT_EQ(Harness(A).run_text("COMMAND GETKEYS SPUBLISH a b"),
            "ERR The command has no key arguments");
}

TEST(CommandTableQueries, FullNameOfSubcommandIsNotCommand) {
  EXPECT_EQ(Harness(A).run_text("cluster|myid x"),
            "ERR unknown command 'cluster|myid', with args beginning with: 'x' ");
}

std::vector<Reply> read_info(const std::string& name, const std::string& dialect = "redis-7.0") {
  return EventHarness(A, dialect).run("COMMAND INFO " + name).items.at(0).items;
}

TEST(CommandTableQueries, InfoGivesFirstKeyOnlyIfItsPositionIsFixed) {
  EXPECT_EQ(read_info("migrate").at(3), Reply::integer(3));
  EXPECT_EQ(read_info("zunion").at(3), Reply::integer(0));
}

TEST(CommandTableQueries, KeySpecsGiveAccessMode) {
  EXPECT_EQ(read_info("get").at(8).items.at(0).items.at(1).items.at(0).text, "RO");
  EXPECT_EQ(read_info("set").at(8).items.at(0).items.at(1).items.at(0).text, "RW");
  EXPECT_TRUE(read_info("ping").at(8).items.empty());
}

// "since" in cluster-myshardid.json of Redis 7.4.1.
TEST(CommandTableVersions, InfoOmitsLaterSubcommands) {
  for (const std::string dialect : {"redis-7.0", "redis-7.2"}) {
    const Reply subcommands = read_info("cluster", dialect).at(9);
    bool is_listed = false;
    for (const Reply& each : subcommands.items)
      is_listed |= each.items.at(0).text == "cluster|myshardid";
    EXPECT_EQ(is_listed, dialect == "redis-7.2");
  }
}

// Redis 3.0.7, processCommand.
TEST(CommandChecks, ClusterDownPrecedesCrossslotInRedis30) {
  EXPECT_EQ(EventHarness(A, "redis-3.0").send_all({"CLUSTER DELSLOTS 1", "MGET KEY other"}),
            "-CLUSTERDOWN The cluster is down");
}

// The replies of Redis 8.8.0 and Valkey 9.1.0.
TEST(CommandChecks, Valkey9QueuesCommandForMissingKeyOfMigratingSlot) {
  for (const std::string dialect : {"redis-8", "valkey-9"}) {
    EventHarness a(A, dialect);
    a.config().migrating_to[kSlot7] = B;
    EXPECT_EQ(a.send_all({"MULTI", "GET KEY"}),
              dialect == "valkey-9" ? "+QUEUED" : "-ASK 7 127.0.0.1:7002");
  }
}

// processCommand.
TEST(CommandChecks, ReplicaRefusesWriteWithoutKeys) {
  EXPECT_EQ(EventHarness(A1).send("FLUSHALL"),
            "-READONLY You can't write against a read only replica.");
}

// The replies of Redis 8.8.0.
TEST(CommandChecks, FullMasterRefusesOnlyCommandsThatAddData) {
  EventHarness a(A, "redis-8");
  a.state.memory.is_out_of_memory = true;
  EXPECT_EQ(a.send("SET KEY v"), "-" + kOutOfMemory);
  EXPECT_EQ(a.send("DEL KEY"), "(integer) 0");
  EXPECT_EQ(a.send_all({"MULTI", "GET KEY", "EXEC"}), to_text(Reply::array({Reply::nil()})));
}

// processCommand and execCommandAbort.
TEST(CommandChecks, FullMasterRefusesExecButNotDiscardOfQueuedWrite) {
  for (const std::string command : {"EXEC", "DISCARD"}) {
    EventHarness a(A);
    a.send_all({"MULTI", "SET KEY v"});
    a.state.memory.is_out_of_memory = true;
    EXPECT_EQ(a.send(command),
              command == "DISCARD"
                  ? "+OK"
                  : "-EXECABORT Transaction discarded because of: " + kOutOfMemory);
  }
}

// isSafeToPerformEvictions. In Valkey, a replica has the open slots of its master.
TEST(CommandChecks, ReplicaIgnoresMaxmemory) {
  EventHarness b1(B1, "valkey-8.0");
  b1.config().importing_from[kSlot7] = A;
  b1.state.memory.is_out_of_memory = true;
  EXPECT_EQ(b1.send_all({"READONLY", "ASKING", "SET KEY v"}),
            "-READONLY You can't write against a read only replica.");
}

// queueMultiCommand drops the commands of a transaction that is bound to fail.
TEST(CommandChecks, FailedTransactionIsNotRedirectedForLaterCommands) {
  for (const bool watches : {false, true}) {
    EventHarness a(A);
    a.send_all(watches ? Lines{"WATCH KEY", "SET KEY v", "DEL KEY", "MULTI"}
                       : Lines{"MULTI", "GET"});
    EXPECT_EQ(a.send("GET KEY"), "+QUEUED");
    a.setslot("7 NODE B");
    EXPECT_EQ(a.send("EXEC"), watches
                                  ? to_text(Reply::nil())
                                  : "-EXECABORT Transaction discarded because of previous errors.");
  }
}

// processCommand and authRequired.
TEST(PasswordCheck, RefusesCommandsUntilAuth) {
  EventHarness a(A);
  a.start_serving().password = "secret";
  EXPECT_EQ(a.send("PING"), kNoAuth);
  EXPECT_EQ(a.send("AUTH secret"), "+OK");
  EXPECT_EQ(a.send("PING"), "+PONG");
}

// clientSetDefaultAuth.
TEST(PasswordCheck, EarlierConnectionStaysAuthenticated) {
  EventHarness a(A);
  a.start_serving();
  EXPECT_EQ(a.send("PING"), "+PONG");
  a.start_serving().password = "secret";
  EXPECT_EQ(a.send("PING"), "+PONG");
}

// Model only: Command::external.
TEST(PasswordCheck, ExemptsInternalCommandOnSameConnection) {
  EventHarness a(A);
  a.start_serving().password = "secret";
  EXPECT_EQ(a.send("PING"), kNoAuth);
  EXPECT_EQ(a.deliver(a.make_command("PING")), "+PONG");
}

// migrateCommand is synchronous.
TEST(DispatchDuringMigrate, OtherClientsWait) {
  EventHarness a(A);
  a.send_all({"SET KEY v", "MIGRATE 127.0.0.1 7002 KEY 0 10"});
  EXPECT_EQ(a.send("EXISTS KEY", 1), "");
  EXPECT_EQ(a.complete_migrate(), "+OK; (integer) 0");
}

// execCommand.
TEST(DispatchDuringMigrate, TransactionContinuesOnItsConnection) {
  EventHarness a(A);
  a.send_all(
      {"SET KEY v", "MULTI", "MIGRATE 127.0.0.1 7002 KEY 0 10", "CLIENT SETNAME me", "EXEC"});
  a.complete_migrate();
  EXPECT_EQ(a.run_text("CLIENT GETNAME"), "me");
}

// Model only: VolatileState::connections.
TEST(DispatchDuringMigrate, DefaultConnectionIsNotStored) {
  EventHarness a(A);
  a.put_key(kSlot7, "41432");
  a.send_all({"MULTI", "MIGRATE 127.0.0.1 7002 KEY 0 10 COPY", "EXEC"});
  a.complete_migrate();
  EXPECT_TRUE(a.state.memory.connections.empty());
}

// Model only: Caller::is_node. A source never sends WAIT, so it needs no write offset.
TEST(DispatchDuringMigrate, TargetRepliesOverLinkAndStoresNoConnection) {
  EventHarness a(A);
  a.deliver(a.make_command("SET KEY v"), to_actor(B), protocol::kData);
  const auto replies = a.sent<protocol::ReplyMessage>(B);
  ASSERT_EQ(replies.size(), 1u);
  EXPECT_EQ(to_text(replies[0].reply), "+OK");
  EXPECT_EQ(a.effects.outputs.back().kind, sim::Output::Kind::send);
  EXPECT_TRUE(a.state.memory.connections.empty());
}

// Model only: Reason::command.
TEST(CommandReasons, NameTheCommand) {
  const std::pair<const char*, const char*> cases[] = {{"SET KEY v", "SET"},
                                                       {"DEL KEY", "DEL"},
                                                       {"CLUSTER DELSLOTS 7", "DELSLOTS"},
                                                       {"CLUSTER ADDSLOTS 7", "ADDSLOTS"},
                                                       {"CLUSTER FLUSHSLOTS", "FLUSHSLOTS"},
                                                       {"CLUSTER RESET", "CLUSTER RESET"}};
  EventHarness a(A);
  for (const auto& [command, name] : cases) {
    a.send(command);
    EXPECT_EQ(std::any_cast<protocol::Reason>(a.effects.notes.at(0).value).command, name);
  }
}

}  // namespace command_dispatch_test
}  // namespace slotlab::node
