// Tests CONFIG and passwords. Expected replies are those of Redis 7.0.12 unless a test names
// another oracle.
#include <gtest/gtest.h>

#include <string>

#include "tests/models/node/client_harness.h"

namespace slotlab::node {
namespace config_commands_test {

struct Served : ClientHarness {
  Served() { start_serving(); }
};

std::string get_option(Harness& harness, const std::string& name) {
  return harness.run("CONFIG GET " + name).items.at(1).text;
}

TEST(ConfigCommands, GetReturnsValueThatWasSet) {
  const std::string cases[][2] = {{"repl-timeout", "1"},
                                  {"cluster-node-timeout", "86400000"},
                                  {"cluster-replica-validity-factor", "3"},
                                  {"maxmemory-policy", "noeviction"},
                                  {"maxmemory", "1"},
                                  {"maxmemory", "0"},
                                  {"requirepass", "secret"}};
  Served a;
  for (const auto& [name, value] : cases) {
    EXPECT_EQ(a.send("CONFIG SET " + name + " " + value), "+OK") << name;
    EXPECT_EQ(get_option(a, name), value) << name;
  }
}

// Model only: NodeSettings::persist_keys and ServedSettings::prefer_hostnames.
TEST(ConfigCommands, GetReportsSettingsOfScenario) {
  ClientHarness a;
  EXPECT_EQ(get_option(a, "appendonly"), "yes");
  EXPECT_EQ(get_option(a, "cluster-preferred-endpoint-type"), "ip");
  a.start_serving().prefer_hostnames = true;
  EXPECT_EQ(get_option(a, "cluster-preferred-endpoint-type"), "hostname");
}

// The second reply is that of Valkey 9.1.0.
TEST(ConfigCommands, OptionsDependOnRelease) {
  const char* const command = "CONFIG GET cluster-databases";
  EXPECT_EQ(ClientHarness().send(command), "[]");
  EXPECT_EQ(ClientHarness(A, "valkey-9").send(command), "['cluster-databases', '1']");
}

TEST(ConfigCommands, SetRejectsMalformedArguments) {
  Served().expect_replies({{"CONFIG SET maxmemory 0 timeout", "-ERR syntax error"},
                           {"CONFIG SET repl-timeout x",
                            "-ERR CONFIG SET failed (possibly related to argument 'repl-timeout') "
                            "- argument couldn't be parsed into an integer"}});
}

// Model only: a server accepts these. See Reply::is_unmodelled.
TEST(ConfigCommands, SetReportsWhatIsNotModelled) {
  EXPECT_TRUE(
      Served().send("CONFIG SET hz 20").starts_with("-ERR CONFIG SET 'hz' is not modelled"));
  for (const std::string option :
       {"maxmemory 100", "maxmemory-policy allkeys-lru", "cluster-replica-validity-factor 65536",
        "cluster-node-timeout 0", "cluster-node-timeout 86400001"}) {
    EXPECT_TRUE(Served().run("CONFIG SET " + option).is_unmodelled) << option;
  }
}

// Model only (config.h): the settings are not part of the state, so they are constant in a search.
TEST(ConfigCommands, SearchedNodeChangesOnlyOptionsInItsState) {
  ClientHarness a;
  a.expect_replies({{"CONFIG SET maxmemory 1", "+OK"},
                    {"SET gve v", "-OOM command not allowed when used memory > 'maxmemory'."}});
  EXPECT_TRUE(a.run("CONFIG SET repl-timeout 5").is_unmodelled);
  EXPECT_TRUE(a.run("CONFIG REWRITE").is_unmodelled);
}

TEST(ConfigCommands, TransactionSeesItsOwnChange) {
  Served().expect_replies({{"MULTI", "+OK"},
                           {"CONFIG SET repl-timeout 5", "+QUEUED"},
                           {"CONFIG GET repl-timeout", "+QUEUED"},
                           {"EXEC", "[+OK, ['repl-timeout', '5']]"}});
}

// clusterUpdateMyselfFlags of Redis 7.0.15.
TEST(ConfigCommands, SavesNodesConfOnlyIfNoFailoverChanges) {
  Harness a1(A1);
  a1.run("CONFIG SET cluster-replica-no-failover yes");
  EXPECT_TRUE(a1.state.written->nodes.at(A1).no_failover);
  a1.run("CONFIG SET cluster-replica-no-failover yes");
  EXPECT_FALSE(a1.todo.save);
}

// configRewriteCommand writes the current options to the configuration file. CONFIG SET does not.
TEST(ConfigCommands, RestartRestoresOptionsOfLastRewrite) {
  Served a;
  a.expect_replies({{"CONFIG SET repl-timeout 5", "+OK"},
                    {"CONFIG REWRITE", "+OK"},
                    {"CONFIG SET repl-timeout 6", "+OK"},
                    {"CONFIG SET repl-timeout 7", "+OK"}});
  a.reboot();
  EXPECT_EQ(get_option(a, "repl-timeout"), "5");
}

TEST(ConfigCommands, RewritePersistsNoFailover) {
  Served a;
  for (const std::string value : {"yes", "no"}) {
    a.send("CONFIG SET cluster-replica-no-failover " + value);
    a.send("CONFIG REWRITE");
    a.reboot();
    EXPECT_EQ(get_option(a, "cluster-replica-no-failover"), value);
  }
}

TEST(Passwords, CommandsRequireCorrectPassword) {
  for (const std::string auth : {"AUTH ", "AUTH default "}) {
    ClientHarness a;
    a.start_serving().password = "secret";
    EXPECT_TRUE(a.send("HELLO 2").starts_with("-NOAUTH HELLO must be called"));
    EXPECT_EQ(a.send(auth + "wrong"),
              "-WRONGPASS invalid username-password pair or user is disabled.");
    EXPECT_EQ(a.send("PING"), "-NOAUTH Authentication required.");
    EXPECT_EQ(a.send(auth + "secret"), "+OK");
    EXPECT_EQ(a.send("PING"), "+PONG");
  }
}

// Model only: Connection, which is stored only while it differs from a new one.
TEST(Passwords, AuthWithoutRequirepassAddsNoState) {
  ClientHarness a;
  EXPECT_EQ(a.send("AUTH default any"), "+OK");
  EXPECT_TRUE(a.state.memory.connections.empty());
}

}  // namespace config_commands_test
}  // namespace slotlab::node
