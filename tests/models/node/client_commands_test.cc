// Tests connection commands, transactions, expiry, MIGRATE, COMMAND and Pub/Sub. Expected replies
// are from Redis 7.0.15 unless a test names another version.
#include <gtest/gtest.h>

#include "models/node/node.h"
#include "models/node/serving/keyspace.h"
#include "tests/models/node/timer_lines.h"

namespace slotlab::node {
namespace client_commands_test {

using protocol::Reply;

const std::string kSlot7Key = "41432";  // hashes to slot 7

TEST(Sessions, HelloAuthenticatesAndSetsName) {
  Harness a(A);
  EXPECT_EQ(a.run("HELLO 2 AUTH default any SETNAME me").items.size(), 14u);
  EXPECT_EQ(a.run_text("CLIENT GETNAME"), "me");
  EXPECT_EQ(a.run_text("HELLO 2 AUTH unknown any").substr(0, 9), "WRONGPASS");
  EXPECT_EQ(a.run_text("CLIENT SETNAME ~"), "OK");
  EXPECT_EQ(a.run_text("CLIENT SETNAME a\x7f"),
            "ERR Client names cannot contain spaces, newlines or special characters.");
}

TEST(Sessions, RejectsUnsupportedProtocol) {
  EXPECT_EQ(Harness(A).run_text(""), "ERR empty command");
  Harness a(A);
  EXPECT_EQ(a.run("HELLO 2").items.size(), 14u);
  EXPECT_EQ(a.run_text("HELLO x"), "ERR Protocol version is not an integer or out of range");
  EXPECT_EQ(a.run_text("HELLO 4"), "NOPROTO unsupported protocol version");
}

TEST(Sessions, AcceptsClientSetinfoSinceRedis72) {
  Harness a(A, failover_options("redis-7.2"));
  EXPECT_EQ(a.run_text("CLIENT SETINFO LIB-NAME any"), "OK");
  EXPECT_EQ(a.run_text("CLIENT SETINFO LIB-VER 1"), "OK");
  EXPECT_EQ(a.run_text("CLIENT SETINFO COLOUR red"), "ERR Unrecognized option 'COLOUR'");
}

TEST(Transactions, InvalidExecAbortsTransaction) {
  Harness a(A);
  a.run("MULTI");
  EXPECT_EQ(a.run_text("EXEC now").substr(0, 9), "EXECABORT");
  EXPECT_EQ(a.run_text("PING"), "PONG");  // not queued: the transaction has ended
}

TEST(Transactions, ValidatesQueuedSubcommandExceptInRedis30) {
  for (const std::string dialect : {"redis-3.0", "redis-7.0"}) {
    Harness a(A, failover_options(dialect));
    a.run("MULTI");
    EXPECT_EQ(a.run_text("CLUSTER NOSUCH") == "QUEUED", dialect == "redis-3.0");
  }
}

TEST(Roles, ReportsMasterOrReplica) {
  EXPECT_EQ(Harness(A).run("ROLE"),
            Reply::array({Reply::bulk("master"), Reply::integer(0),
                          Reply::array({Reply::array({Reply::bulk("127.0.0.1"), Reply::bulk("7004"),
                                                      Reply::bulk("0")})})}));
  EXPECT_EQ(Harness(A1).run("ROLE").items.at(0), Reply::bulk("slave"));
  EXPECT_EQ(Harness(A).run("HELLO").items.at(11), Reply::bulk("master"));
  EXPECT_EQ(Harness(A1).run("HELLO").items.at(11), Reply::bulk("replica"));
}

TEST(Expiry, AcceptsSecondsAndMilliseconds) {
  Harness a(A);
  a.run("SET " + kSlot7Key + " v PX 5000");
  EXPECT_EQ(a.run("PTTL " + kSlot7Key), Reply::integer(5000));
  a.run("SET " + kSlot7Key + " v EX 5");
  EXPECT_EQ(a.run("PTTL " + kSlot7Key), Reply::integer(5000));
  EXPECT_EQ(Harness(A, failover_options("redis-3.0")).run_text("EXPIRE " + kSlot7Key + " 1 NX"),
            "ERR wrong number of arguments for 'expire' command");
}

// The first column is the previous TTL in milliseconds, or 0 for none.
TEST(Expiry, HonorsNxXxGtLt) {
  const std::tuple<std::uint64_t, std::string, bool> cases[] = {
      {1, "5 NX", false}, {0, "5 NX", true}, {1, "5 XX", true},  {0, "5 XX", false},
      {5, "5 GT", false}, {5, "6 GT", true}, {0, "5 GT", false}, {1, "2 GT", true},
      {5, "5 LT", false}, {5, "4 LT", true}, {0, "5 LT", true},  {1, "5 LT", false}};
  for (const auto& [before, args, changes] : cases) {
    Harness a(A);
    a.run("SET " + kSlot7Key + " v");
    if (before != 0) a.run("PEXPIRE " + kSlot7Key + " " + std::to_string(before));
    EXPECT_EQ(a.run("PEXPIRE " + kSlot7Key + " " + args), Reply::integer(changes))
        << before << ", " << args;
  }
}

TEST(Expiry, EnablesAtMost256Timers) {
  Harness a(A);
  for (int i = 0; i < 300; ++i) a.state.expires[std::to_string(i)] = {.ttl_ms = 1};
  std::vector<sim::EnabledStep> steps;
  for (const TimerHandler& handler : expiry_steps())
    handler.append_enabled(a.state, *a.settings, steps);
  EXPECT_EQ(steps.size(), 256u);
}

// The key expires on both master and replica, but only the master deletes it.
TEST(Expiry, InvalidatesWatch) {
  for (const NodeId node : {A, A1}) {
    Harness harness(node);
    harness.put_key(kSlot7, kSlot7Key);
    harness.state.expires[kSlot7Key] = {.ttl_ms = 5};
    for (const char* const command : {"READONLY", "WATCH 41432", "MULTI"}) harness.run(command);
    EXPECT_EQ(format_timers(expiry_steps(), harness),
              Lines{"reaches the expiry time of key 41432: 5 to 5 ms"});
    harness.take(make_step(StepKind::key_expiry, 0, 0));
    EXPECT_EQ(harness.run("EXEC").type, Reply::Type::nil);
    const Lines deleted{"deletes expired key 41432: 0 to 100 ms"};
    EXPECT_EQ(format_timers(expiry_steps(), harness), node == A ? deleted : Lines{});
    if (node == A) harness.take(make_step(StepKind::key_expiry, 0, 1));
    EXPECT_EQ(harness.state.keys[kSlot7].empty(), node == A);
    EXPECT_EQ(harness.state.expires.empty(), node == A);
  }
}

TEST(Migrate, UsesGivenTimeoutOrDefault) {
  for (const auto& [timeout_arg, expected_ms] :
       {std::pair("5000", 5000u), std::pair("1", 1u), std::pair("0", 1000u)}) {
    Harness a(A);
    a.run("SET " + kSlot7Key + " v");
    a.run("MIGRATE 127.0.0.1 7002 " + kSlot7Key + " 0 " + timeout_arg);
    ASSERT_TRUE(a.state.memory.migration);
    EXPECT_EQ(a.state.memory.migration->timeout_ms, expected_ms);
  }
}

// Node A during a MIGRATE of three keys to B.
class MigrateHarness : public Harness {
 public:
  explicit MigrateHarness(const std::string& dialect = "redis-7.0",
                          const std::vector<std::string>& options = {})
      : Harness(A, failover_options(dialect)) {
    run("SET " + keys[0] + " v PX 5000");
    run("SET " + keys[1] + " v PX 1");
    run("SET " + keys[2] + " v");
    run_handler([&](Context& context) {
      context.caller = {.actor = sim::ActorId{100}};
      std::vector<std::string> args = {"MIGRATE", "127.0.0.1", "7002", "", "0", "5000"};
      args.insert(args.end(), options.begin(), options.end());
      args.insert(args.end(), {"KEYS", keys[0], keys[1], keys[2]});
      serve(context, args);
    });
  }
  std::string fail_with(StepKind kind) {
    std::string text;
    run_handler([&](Context& context) {
      find_handler(make_step(kind)).fire(context, make_step(kind));
      if (context.migrate_reply) text = context.migrate_reply->text;
    });
    return text;
  }
  void receive_reply(const Reply& reply) {
    protocol::ReplyMessage message;
    message.reply = reply;
    message.connection = state.memory.data_connection;
    run_handler([&](Context& context) {
      find_handler(message).receive(context, {.actor = to_actor(B)}, message);
    });
  }
  const std::string keys[3] = {kSlot7Key, "{" + kSlot7Key + "}2", "{" + kSlot7Key + "}3"};
};

TEST(Migrate, SendsEachKeyWithTtl) {
  for (const std::string dialect : {"redis-3.0", "redis-7.0"}) {
    MigrateHarness a(dialect);
    a.take(make_step(StepKind::migrate_connect));
    std::vector<std::string> ttls;
    for (const sim::Output& output : a.effects.outputs) {
      const auto* command = dynamic_cast<const protocol::Command*>(output.message.get());
      if (command != nullptr) ttls.push_back(command->args.at(2));
    }
    // In Redis 3.0, a key without a TTL inherits the TTL of the previous key.
    EXPECT_EQ(ttls, (std::vector<std::string>{"5000", "1", dialect == "redis-3.0" ? "1" : "0"}));
  }
}

TEST(Migrate, ReportsPhaseOfIoError) {
  const std::string error = "IOERR error or timeout ";
  EXPECT_EQ(MigrateHarness().fail_with(StepKind::migrate_connect_timeout),
            error + "connecting to the client");
  EXPECT_EQ(MigrateHarness().fail_with(StepKind::migrate_refused),
            error + "writing to target instance");
  EXPECT_EQ(MigrateHarness().fail_with(StepKind::migrate_read_timeout),
            error + "reading to target instance");
}

TEST(Migrate, KeepsUnacknowledgedKeys) {
  MigrateHarness a;
  a.take(make_step(StepKind::migrate_connect));
  a.receive_reply(Reply::ok());
  EXPECT_EQ(a.fail_with(StepKind::migrate_reset),
            "IOERR error or timeout reading to target instance");
  EXPECT_EQ(a.state.keys[kSlot7].size(), 2u);
  a.state.memory.migration.reset();
  a.receive_reply(Reply::ok());
  EXPECT_TRUE(a.has_reason("ignore/late"));
  EXPECT_EQ(a.state.keys[kSlot7].size(), 2u);
}

TEST(Migrate, PrefersTargetErrorToLaterDisconnect) {
  MigrateHarness a;
  a.take(make_step(StepKind::migrate_connect));
  a.receive_reply(Reply::error("BUSYKEY Target key name already exists."));
  EXPECT_EQ(a.fail_with(StepKind::migrate_reset),
            "ERR Target instance replied with error: BUSYKEY Target key name already exists.");
  MigrateHarness with_auth("redis-7.0", {"AUTH", "word"});  // only AUTH gets a reply
  with_auth.take(make_step(StepKind::migrate_connect));
  with_auth.receive_reply(Reply::error("WRONGPASS"));
  EXPECT_EQ(with_auth.fail_with(StepKind::migrate_read_timeout),
            "IOERR error or timeout reading to target instance");
}

TEST(Migrate, AuthenticatesAgainOnRetry) {
  MigrateHarness a("redis-7.0", {"AUTH", "word"});
  for (const bool breaks : {true, false}) {
    a.take(make_step(StepKind::migrate_connect));
    a.receive_reply(Reply::ok());  // the reply to AUTH
    if (breaks) a.take(make_step(StepKind::migrate_reset));
  }
  EXPECT_EQ(a.state.keys[kSlot7].size(), 3u);
  a.receive_reply(Reply::ok());
  EXPECT_EQ(a.state.keys[kSlot7].size(), 2u);
}

TEST(Migrate, ExecRepliesAfterLastMigrate) {
  Harness a(A);
  const std::string other = "{" + kSlot7Key + "}2";
  for (const std::string& key : {kSlot7Key, other}) a.run("SET " + key + " v");
  a.run("MULTI");
  for (const std::string& key : {kSlot7Key, other}) {
    a.run("MIGRATE 127.0.0.1 7002 " + key + " 0 5000");
  }
  a.run("EXEC");
  Node node(a.settings, a.state);
  for (const std::size_t reply_count : {0u, 1u}) {
    sim::Effects effects;
    node.take(make_step(StepKind::migrate_connect_timeout), effects);
    EXPECT_EQ(effects.outputs.size(), reply_count);
  }
}

TEST(Migrate, RetriesOnceAfterDisconnect) {
  Harness a(A);
  a.run("SET " + kSlot7Key + " v");
  a.run("MIGRATE 127.0.0.1 7002 " + kSlot7Key + " 0 5000");
  for (const bool retries : {true, false}) {
    a.take(make_step(StepKind::migrate_connect));
    a.take(make_step(StepKind::migrate_reset));
    EXPECT_EQ(a.has_reason("retry/migrate"), retries);
  }
}

TEST(ServerInfo, ReturnsRequestedSections) {
  Harness a(A);
  const std::string all = a.run_text("INFO");
  EXPECT_EQ(a.run_text("INFO default"), all);
  EXPECT_EQ(a.run_text("INFO everything"), all);
  EXPECT_EQ(a.run_text("INFO cluster"), "# Cluster\r\ncluster_enabled:1\r\n");
}

TEST(Objects, EncodingDependsOnValue) {
  for (const auto& [dialect, embedded] :
       {std::pair("redis-7.0", 44u), std::pair("redis-3.0", 39u)}) {
    Harness a(A, failover_options(dialect));
    const auto encoding = [&](const std::string& value) {
      a.run("SET " + kSlot7Key + " " + value);
      return a.run_text("OBJECT ENCODING " + kSlot7Key);
    };
    EXPECT_EQ(encoding("12"), "int");
    EXPECT_EQ(encoding(std::string(embedded, 'v')), "embstr") << dialect;
    EXPECT_EQ(encoding(std::string(embedded + 1, 'v')), "raw") << dialect;
  }
  EXPECT_EQ(Harness(A).run_text("OBJECT ENCODING " + kSlot7Key + " more"),
            "ERR wrong number of arguments for 'object|encoding' command");
}

TEST(CommandTable, ReportsKeyPositionsAndSubcommands) {
  Harness a(A);
  const Reply reply = a.run("COMMAND INFO get cluster");
  ASSERT_EQ(reply.items.size(), 2u);
  const Reply& get = reply.items[0];
  ASSERT_EQ(get.items.size(), 10u);
  const std::vector<Reply> positions(get.items.begin() + 3, get.items.begin() + 6);
  EXPECT_EQ(positions, std::vector(3, Reply::integer(1)));
  ASSERT_EQ(get.items[8].items.size(), 1u);
  EXPECT_EQ(get.items[8].items[0].items.size(), 6u);  // three name-value pairs
  EXPECT_TRUE(get.items[9].items.empty());
  const std::vector<Reply>& subcommands = reply.items[1].items.at(9).items;
  EXPECT_TRUE(std::ranges::any_of(subcommands, [](const Reply& entry) {
    return entry.items.front() == Reply::bulk("cluster|setslot");
  }));
  EXPECT_TRUE(std::ranges::all_of(subcommands, [](const Reply& entry) {
    return entry.items.front().text.starts_with("cluster|");
  }));
}

TEST(CommandTable, ReportsMovableKeys) {
  const Reply migrate = Harness(A).run("COMMAND INFO migrate");
  EXPECT_EQ(migrate.items.at(0).items.at(2).items.back(), Reply::status("movablekeys"));
  EXPECT_EQ(Harness(A).run("COMMAND INFO"), Harness(A).run("COMMAND"));
}

TEST(CommandTable, ReportsLastKeyRelativeToFirstKeyOrEnd) {
  const Reply reply = Harness(A).run("COMMAND INFO get mget");
  for (const auto& [at, last] : {std::pair(0u, 0), std::pair(1u, -1)}) {
    const Reply& find_keys = reply.items.at(at).items.at(8).items.at(0).items.at(5);
    EXPECT_EQ(find_keys.items.at(3).items.at(1), Reply::integer(last));
  }
}

TEST(CommandTable, ReportsRoutingFlags) {
  const Reply reply = Harness(A).run("COMMAND INFO set get publish restore-asking");
  const std::vector<std::vector<std::string>> flags = {
      {"write"}, {"readonly"}, {"pubsub"}, {"write", "asking"}};
  for (std::size_t i = 0; i < flags.size(); ++i) {
    std::vector<std::string> found;
    for (const Reply& flag : reply.items.at(i).items.at(2).items) found.push_back(flag.text);
    EXPECT_EQ(found, flags[i]);
  }
}

TEST(CommandTable, DependsOnServerVersion) {
  for (const std::string dialect : {"redis-3.0", "redis-7.0"}) {
    const bool old = dialect == "redis-3.0";
    Harness a(A, failover_options(dialect));
    const Reply all = a.run("COMMAND");
    EXPECT_EQ(a.run("COMMAND COUNT").number, static_cast<std::int64_t>(all.items.size()));
    const auto has = [&](const std::string& name) {
      return std::ranges::any_of(
          all.items, [&](const Reply& entry) { return entry.items.front() == Reply::bulk(name); });
    };
    EXPECT_TRUE(has("get") && !has("cluster|slots") && has("blpop"));
    EXPECT_EQ(has("getdel"), !old);
    EXPECT_EQ(all.items.front().items.size(), old ? 6u : 10u);
  }
}

TEST(CommandTable, FindsKeys) {
  Harness a(A);
  EXPECT_EQ(a.run("COMMAND GETKEYS MSET k 1 l 2"),
            Reply::array({Reply::bulk("k"), Reply::bulk("l")}));
  EXPECT_EQ(a.run_text("COMMAND GETKEYS GET k l"),
            "ERR Invalid number of arguments specified for command");
  EXPECT_EQ(a.run_text("COMMAND GETKEYS GET"),
            "ERR wrong number of arguments for 'command|getkeys' command");
}

// Returns the nodes to which the last event sent a message that formats as `text`.
std::vector<NodeId> recipients(const Harness& harness, const std::string& text) {
  std::vector<NodeId> nodes;
  for (const sim::Output& output : harness.effects.outputs) {
    if (find_handler(*output.message).text(*harness.settings, *output.message) != text) continue;
    for (const NodeId node : {A, B, C, A1, B1}) {
      if (to_actor(node) == output.to) nodes.push_back(node);
    }
  }
  return nodes;
}

TEST(Channels, PublishReachesClusterAndSpublishReachesShard) {
  Harness a(A);
  a.run("PUBLISH notices hi");
  EXPECT_EQ(recipients(a, "PUBLISH notices hi"), (std::vector{B, C, A1, B1}));
  a.run("SPUBLISH " + kSlot7Key + " hi");
  EXPECT_EQ(recipients(a, "SPUBLISH " + kSlot7Key + " hi"), std::vector{A1});
  Harness a1(A1);
  a1.run("SPUBLISH " + kSlot7Key + " hi");
  EXPECT_EQ(recipients(a1, "SPUBLISH " + kSlot7Key + " hi"), std::vector{A});
}

TEST(Channels, DeliversOnlyToSubscribers) {
  Harness a(A);
  const auto subscribe = [&](std::uint32_t client, const std::string& channel) {
    a.run_handler([&](Context& context) {
      context.caller = {.actor = sim::ActorId{static_cast<std::uint8_t>(client)}};
      serve(context, {"SUBSCRIBE", "both", channel});
    });
    EXPECT_EQ(a.effects.outputs.size(), 1u);  // the return value confirms the second channel
  };
  subscribe(101, "notices");
  subscribe(102, "other");
  EXPECT_EQ(a.run("PUBLISH notices hi"), Reply::integer(1));
  EXPECT_EQ(a.run("PUBLISH both hi"), Reply::integer(2));
}

// Clients 101 to 104 subscribe on B, and a client publishes on A.
TEST(Channels, MatchesByNameOrPattern) {
  const auto deliveries = [](const std::string& publish) {
    Harness a(A), b(B);
    std::uint8_t client = 101;
    for (const Args& args : {Args{"SUBSCRIBE", "notices"}, Args{"PSUBSCRIBE", "n*"},
                             Args{"PSUBSCRIBE", "o*"}, Args{"SSUBSCRIBE", "2"}}) {
      Connection& connection =
          b.state.memory.connections[{.actor = sim::ActorId{client++}, .connection = 9}];
      const auto kind = args[0] == "SUBSCRIBE"    ? Subscription::Kind::channel
                        : args[0] == "PSUBSCRIBE" ? Subscription::Kind::pattern
                                                  : Subscription::Kind::sharded;
      connection.subscriptions.insert({.kind = kind, .name = args[1]});
    }
    a.run(publish);
    for (const sim::Output& output : std::vector(a.effects.outputs)) {
      if (output.to != to_actor(B)) continue;
      b.run_handler([&](Context& context) {
        find_handler(*output.message).receive(context, {.actor = to_actor(A)}, *output.message);
      });
    }
    std::string text;
    for (const sim::Output& output : b.effects.outputs) {
      const auto& message = dynamic_cast<const protocol::ReplyMessage&>(*output.message);
      EXPECT_TRUE(message.connection == 9 && !message.solicited);
      text += std::to_string(sim::index(output.to)) + ":";
      for (const Reply& item : message.reply.items) text += " " + item.text;
      text += "; ";
    }
    return text;
  };
  EXPECT_EQ(deliveries("PUBLISH notices hi"),
            "101: message notices hi; 102: pmessage n* notices hi; ");
  EXPECT_EQ(deliveries("PUBLISH 2 hi"), "");  // shard channels are a separate namespace
}

TEST(Channels, PingReturnsArrayToResp2Subscriber) {
  for (const bool resp3 : {false, true}) {
    Harness a(A);
    a.run(resp3 ? "HELLO 3" : "HELLO 2");
    a.run("SUBSCRIBE notices");
    const Reply pong = Reply::array({Reply::bulk("pong"), Reply::bulk("")});
    EXPECT_EQ(a.run("PING"), resp3 ? Reply::status("PONG") : pong);
    EXPECT_EQ(a.run("DBSIZE").is_error(), !resp3);
  }
}

// Shard channels are counted separately.
TEST(Channels, UnsubscribeWithoutArgumentsAffectsOneKind) {
  Harness a(A);
  for (const std::string command : {"SUBSCRIBE notices", "PSUBSCRIBE n*", "SSUBSCRIBE 41432"}) {
    a.run(command);
  }
  const auto unsubscribe = [&](const std::string& command) {
    const Reply reply = a.run(command);
    return reply.items.at(1).text + " " + std::to_string(reply.items.at(2).number);
  };
  EXPECT_EQ(unsubscribe("UNSUBSCRIBE"), "notices 1");
  EXPECT_EQ(unsubscribe("PUNSUBSCRIBE"), "n* 0");
  EXPECT_EQ(unsubscribe("SUNSUBSCRIBE"), "41432 0");
  EXPECT_EQ(a.run_text("PING"), "PONG");  // the client has left subscriber mode
}

// Blocked commands of other connections stay queued.
TEST(Clients, DisconnectDropsBlockedCommands) {
  Harness a(A);
  const auto block_command = [&](std::uint32_t connection) {
    WaitingCommand waiting;
    waiting.caller = {.actor = sim::ActorId{100}, .connection = connection};
    waiting.args = {"SET", kSlot7Key, "v"};
    a.state.memory.waiting.push_back(waiting);
  };
  block_command(1);
  block_command(2);
  a.state.memory.manual.running = true;  // pauses writes
  a.state.memory.connections[a.state.memory.waiting.front().caller].readonly = true;
  protocol::ConnectionClosed disconnect;
  disconnect.connection = 1;
  a.run_handler([&](Context& context) {
    find_handler(disconnect).receive(context, {.actor = sim::ActorId{100}}, disconnect);
  });
  ASSERT_EQ(a.state.memory.waiting.size(), 1u);
  EXPECT_EQ(a.state.memory.waiting.front().caller.connection, 2u);
  EXPECT_TRUE(a.state.memory.connections.empty());
}

}  // namespace client_commands_test
}  // namespace slotlab::node
