// Tests server binaries under the scheduler. SLOTLAB_SERVER selects one; the default is on PATH.
#include "tools/servers/process/process_cluster.h"
#include "tests/main.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <ranges>
#include <set>

#include "models/scenario/assumptions.h"
#include "models/scenario/build.h"
#include "models/scenario/write.h"
#include "sim/os/memory.h"
#include "sim/os/pinned_workers.h"
#include "tests/tools/cluster/two_masters.h"
#include "tools/cluster/steps/directed_run.h"
#include "tools/cluster/workload/workload.h"
#include "tools/servers/process/reference_run.h"
#include "tools/servers/replay/replay.h"
#include "tools/servers/run/reason_recorder.h"

namespace slotlab::cluster {
namespace process_cluster_test {

using protocol::Args;
using protocol::Reply;
using sim::FaultKind;
using sim::seconds;
using testing::IsSubstring;

// Key "b" is in slot 3300.
const std::string kTwoMasters =
    "cluster: {A: {slots: [0-8191], keys: {3300: [b]}}, B: {slots: [8192-16383]}}\n";
const std::string kWithReplica =
    "cluster: {A: {slots: [0-16383], keys: {3300: [b]}}, A1: {replica-of: A}}\n";
const Args kMigrateToB = {"MIGRATE", "127.0.0.1", "7002", "b", "0", "5000"};

const ServerBinary& server() {
  const char* const selected = std::getenv("SLOTLAB_SERVER");
  static const ServerBinary binary = identify_server(selected ? selected : "redis-server");
  return binary;
}

scenario::Scenario parse(const std::string& text) {
  return scenario::load_text(
      text + "\ntitle: t\ncheck: {always: [one-owner]}\nexpect: {one-owner: holds}\n", "t.yaml");
}

ProcessCluster start(const std::string& text) {
  return {parse(text), {.binaries = {{"", server()}}}};
}

std::string capture_error(const std::function<void()>& action) {
  try {
    action();
  } catch (const InputError& error) {
    return error.what();
  }
  return "no error";
}

std::string call(ProcessCluster& cluster, const std::string& node, const Args& args) {
  const std::optional<Reply> reply = cluster.send(node, args);
  if (!reply) return "no reply";
  return reply->type == Reply::Type::integer ? std::to_string(reply->number) : reply->text;
}

void open_slot(ProcessCluster& cluster) {
  EXPECT_EQ(
      call(cluster, "B", {"CLUSTER", "SETSLOT", "3300", "IMPORTING", cluster.initial_id("A")}),
      "OK");
  EXPECT_EQ(
      call(cluster, "A", {"CLUSTER", "SETSLOT", "3300", "MIGRATING", cluster.initial_id("B")}),
      "OK");
}

// The two runs of a seed are concurrent, in different threads.
void expect_determinism(std::uint64_t seeds) {
  std::set<std::uint64_t> digests;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    ReferenceRun runs[2];
    os::run_pinned_workers(
        2, [&](unsigned i) { runs[i] = execute_reference_run(server(), {.seed = seed}); });
    EXPECT_TRUE(runs[0].completed) << "seed " << seed << " " << runs[0].failure;
    EXPECT_EQ(runs[0].digest, runs[1].digest) << "seed " << seed;
    digests.insert(runs[0].digest);
  }
  EXPECT_EQ(digests.size(), seeds);
}

TEST(Binaries, AreDeterministic) { expect_determinism(2); }

TEST(Binaries, AreValidated) {
  ProcessCluster cluster = start(kTwoMasters);
  const ServerBinary binary = validate_server(server().path);
  EXPECT_PRED_FORMAT2(IsSubstring, binary.product + "_version:" + binary.version(),
                      call(cluster, "A", {"INFO"}));
  const std::pair<std::string, const char*> rejected[] = {
      {"true", "not a Redis or Valkey server"},
      {server().cli_path, "not a Redis or Valkey server"},
      {"no-such-server", "is not in PATH"},
      {"/", "not a regular file"},
      {"./dev", "not a script"}};
  for (const auto& each : rejected) {
    EXPECT_PRED_FORMAT2(IsSubstring, each.second,
                        capture_error([&] { validate_server(each.first); }));
  }
}

TEST(Binaries, ThatReadTheRealClockAreRejected) {
  EXPECT_PRED_FORMAT2(IsSubstring, "two runs with the same seed differ",
                      capture_error([] { validate_server(test_guest_path()); }));
}

// The model does not run scripts, so it lacks this PUBLISH. Only its header can tell B the epoch.
TEST(Binaries, GetUnmodelledPacketsInAReplay) {
  const scenario::Scenario cluster = steps::load_run_cluster(
      kTwoMasters + "views: {A: {current-epoch: 9}}\nfaults: [{partition: [A, B]}]");
  const std::string publish = "A> EVAL \"redis.call('publish', 'c', 'x')\" 0";
  const auto find_arrival = [&](const std::string& script) -> std::size_t {
    const steps::DirectedRun run = steps::resolve_steps(
        cluster, steps::parse_directed_steps(script, cluster), server().dialect);
    const replay::ReplayResult result = replay::replay_on_servers(
        run.scenario, *run.system, run.actions, server(), {.observes = true});
    EXPECT_TRUE(std::ranges::any_of(result.observations, [](const replay::ObservedValue& each) {
      return each.field.name == "packets sent to B" && each.value.starts_with("type 4");
    }));
    const auto* epoch = find_first_if(result.observations, [](const replay::ObservedValue& each) {
      return each.node == "B" && each.field == replay::kCurrentEpochField && each.value == "9";
    });
    return epoch == nullptr ? 0 : epoch->event;
  };
  EXPECT_EQ(find_arrival(publish), 1u);
  EXPECT_EQ(find_arrival("partition A B; " + publish + "; B> PING; heal A B"), 4u);
  // It does not overtake a heartbeat that is still in flight.
  EXPECT_EQ(find_arrival("take step A: heartbeat B; " + publish + "; B> PING"), 0u);
}

TEST(Binaries, StartInTheScenariosState) {
  ProcessCluster cluster = start(R"(
cluster:
  A: {epoch: 5, slots: [3300, 7], keys: {3300: [b]}}
  B: {epoch: 5, slots: [anchor], keys: {3300: ["{b}2"]}, options: {hz: 20}}
  C: {epoch: 2, slots: [anchor], keys: {3300: ["{b}3"]}}
  A1: {replica-of: A}
views:
  A: {migrating: {3300: B}}
  B: {importing: {3300: A}}
  C: {owners: {7: none}}
servers: {node-timeout-ms: 1000, options: {hz: 15}})");
  const auto nodes = cluster.snapshot({3300}).nodes;
  EXPECT_EQ(nodes[0].view.value().config_epoch, 5u);
  EXPECT_EQ(nodes[1].view.value().config_epoch, 5u);
  EXPECT_EQ(nodes[0].view->myself().migrating.at(0).id, cluster.initial_id("B"));
  EXPECT_EQ(nodes[1].view->myself().importing.at(0).id, cluster.initial_id("A"));
  EXPECT_EQ(nodes[2].view.value().find_owner(7), nullptr);
  EXPECT_TRUE(nodes[2].view->myself().importing.empty());
  EXPECT_EQ(nodes[3].in_sync, true);
  for (const auto& node : nodes) EXPECT_EQ(call(cluster, node.name, {"DBSIZE"}), "1") << node.name;
  EXPECT_EQ(call(cluster, "A", {"GET", "b"}), "v0");
  EXPECT_EQ(cluster.query("A", {"CONFIG", "GET", "hz"}).value().items.at(1).text, "15");
  EXPECT_EQ(cluster.query("B", {"CONFIG", "GET", "hz"}).value().items.at(1).text, "20");
  ASSERT_TRUE(cluster.wait_until_stable(seconds(30)));
  EXPECT_EQ(cluster.snapshot_node("A").view.value().config_epoch, 6u);  // it has the smaller ID
}

// Describes each node's view and replication state, with ports in place of the random IDs.
std::string describe_views(ProcessCluster& cluster) {
  std::string text;
  for (const properties::NodeSnapshot& node : cluster.snapshot().nodes) {
    const properties::LocalView& view = node.view.value();
    text += fmt::format("{}: ok {}, in sync {}, current epoch {}, config epoch {}\n", node.name,
                        view.state_ok, node.in_sync.value(), view.current_epoch, view.config_epoch);
    std::set<std::string> lines;
    for (const protocol::NodeLine& line : view.nodes) {
      const protocol::NodeLine* const master = view.find_node(line.master_id);
      std::string entry =
          fmt::format("  {}@{} master {} of {}, epoch {}, connected {}, fail {}", line.port,
                      line.bus_port, line.master, master ? master->port : 0, line.epoch,
                      line.connected, line.fail || line.pfail);
      for (const auto range : line.slots) entry += fmt::format(" {}-{}", range.first, range.last);
      lines.insert(entry + "\n");
    }
    for (const std::string& line : lines) text += line;
    const Reply shards = cluster.query(node.name, {"CLUSTER", "SHARDS"}).value();
    text += fmt::format("  {} shards\n", shards.items.size());
  }
  // A replica shows its own config epoch only once it is a master.
  for (const char* replica : {"D", "E", "F"}) {
    cluster.query(replica, {"CLUSTER", "RESET", "SOFT"});
    text += fmt::format("own epoch {}\n", cluster.snapshot_node(replica).view.value().config_epoch);
  }
  return text;
}

TEST(Binaries, StartLikeACreatedCluster) {
  std::string empty = "cluster:\n";
  for (const char name : std::string("ABCDEF"))
    empty += fmt::format("  {}: {{joined: false}}\n", name);
  ProcessCluster created(parse(empty),
                         {.binaries = {{"", server()}}, .starts_without_files = true});
  Args args = {"--cluster", "create", "--cluster-replicas", "1", "--cluster-yes"};
  for (const Endpoint& node : created.endpoints() | std::views::reverse) {
    args.insert(args.begin() + 2, node.address());
  }
  created.start_tool("cli", args);
  created.advance(seconds(40));
  ASSERT_EQ(created.exit_status("cli"), 0) << created.log("cli");

  std::string text =
      "script: []\ncluster:\n  A: {slots: [0-5460]}\n  B: {slots: [5461-10922]}\n"
      "  C: {slots: [10923-16383]}\n";
  for (const char* replica : {"D", "E", "F"}) {  // the tool chooses their masters at random
    const std::string id = created.snapshot_node(replica).view.value().myself().master_id;
    for (const char* master : {"A", "B", "C"}) {
      if (created.initial_id(master) != id) continue;
      text += fmt::format("  {}: {{replica-of: {}}}\n", replica, master);
    }
  }
  scenario::Scenario scenario = parse(text);
  scenario.script.reset();
  ProcessCluster prepared(scenario, {.binaries = {{"", server()}}});
  EXPECT_EQ(describe_views(prepared), describe_views(created));
}

TEST(Binaries, RejectUnsafeAndUnknownSettings) {
  const std::pair<const char*, const char*> rejected[] = {
      {"options: {loadmodule: x.so}", "t.yaml:1:25: server option 'loadmodule' is not supported"},
      {"options: {LoadModule: x.so}", "in lower case"},
      {"options: {hz: \"1\\nloadmodule x.so\"}", "one line"},
      {"options: {io-threads: 4}", "not supported"},
      {"options: {no-such-option: 1}", "no-such-option"},
      {"options: {hz: fast}", "hz fast"},
      {"binary: /bin/sh", "a name that --server NAME=PATH binds"},
      {"binary: sh", "t.yaml:1:23: unknown binary 'sh'; add --server sh=PATH"}};
  for (const auto& [setting, message] : rejected) {
    const std::string text = std::string("cluster: {A: {") + setting + ", slots: [7]}}";
    EXPECT_PRED_FORMAT2(IsSubstring, message, capture_error([&] { start(text); }));
  }
}

TEST(ServerOnlySettings, AreWrittenBackAndListedAsAssumptions) {
  const scenario::Scenario loaded = parse(R"(
cluster: {A: {slots: [7], binary: old, options: {save: ""}}, B: {}, C: {}}
servers: {options: {hz: 15}}
faults: [{delay: [[A, B], C], max-delay-ms: 5}, {reset: [A, B]}, {crash: A, restart-binary: old}]
)");
  EXPECT_TRUE(scenario::load_text(scenario::to_yaml(loaded), "copy.yaml") == loaded);
  EXPECT_EQ(scenario::build(loaded).system->spec().faults.size(), 1u);
  const std::vector<scenario::Assumption> list = scenario::assumptions(loaded, "");
  const auto ignored = std::ranges::find(list, "server-only", &scenario::Assumption::name);
  ASSERT_NE(ignored, list.end());
  EXPECT_EQ(ignored->text,
            "ignored by the model: binary old, connection reset between A and B, "
            "delay between A+B and C, option hz, option save");
}

TEST(Binaries, CannotReachTheRealMachine) {
  ProcessCluster cluster =
      start(kTwoMasters +
            (server().major < 7 ? "" : "servers: {options: {enable-protected-configs: yes}}"));
  EXPECT_PRED_FORMAT2(IsSubstring, "No such file",
                      call(cluster, "A", {"CONFIG", "SET", "dir", testing::TempDir()}));
  EXPECT_TRUE(cluster.send("A", {"MODULE", "UNLOAD", "x"}).value().is_error());
  EXPECT_PRED_FORMAT2(IsSubstring, "IOERR",
                      call(cluster, "A", {"MIGRATE", "192.0.2.1", "7002", "b", "0", "100"}));
}

TEST(Binaries, ReplicateAndPersistAllTypesAndLargeValues) {
  for (const char* diskless : {"yes", "no"}) {
    ProcessCluster cluster =
        start(kWithReplica +
              "servers: {persist-keys: true, options: {rdbcompression: no, repl-diskless-sync: " +
              diskless + "}}");
    const std::string large(3 << 20, 'x');
    const Args commands[] = {
        {"SET", "s", large},
        {"HSET", "h", "f", "1"},
        {"RPUSH", "l", "1"},
        {"SADD", "t", "a"},
        {"ZADD", "z", "1", "a"},
        {"XADD", "x", "*", "f", "1"},
        {"PFADD", "p", "a"},
        {"EVAL", "return redis.call('SET', KEYS[1], cjson.encode({1}))", "1", "e"},
        {"BGREWRITEAOF"}};
    for (const Args& command : commands)
      EXPECT_FALSE(cluster.send("A", command).value().is_error()) << command[0];
    cluster.advance(seconds(1));
    EXPECT_PRED_FORMAT2(IsSubstring, "AOF rewrite finished successfully", cluster.log("A"));
    const std::string digest = call(cluster, "A", {"DEBUG", "DIGEST"});
    EXPECT_EQ(call(cluster, "A1", {"DEBUG", "DIGEST"}), digest);
    cluster.inject({.actor = "A", .power_loss = true});
    cluster.inject(kRestartA);
    cluster.advance(seconds(5));
    EXPECT_TRUE(call(cluster, "A", {"GET", "s"}) == large);
    EXPECT_EQ(cluster.snapshot_node("A1").in_sync, true);
    EXPECT_EQ(call(cluster, "A1", {"DEBUG", "DIGEST"}), digest);
  }
}

TEST(Binaries, LoseUnsyncedWritesOnlyInAPowerLoss) {
  for (const bool power_loss : {false, true}) {
    ProcessCluster cluster =
        start(kTwoMasters + "servers: {persist-keys: true, options: {appendfsync: no}}");
    EXPECT_EQ(call(cluster, "A", {"SET", "b", "v1"}), "OK");
    cluster.inject({.actor = "A", .power_loss = power_loss});
    cluster.inject(kRestartA);
    cluster.advance(seconds(3));
    EXPECT_EQ(call(cluster, "A", {"GET", "b"}), power_loss ? "v0" : "v1");
  }
}

TEST(Binaries, SufferNetworkFaults) {
  ProcessCluster cluster = start(kTwoMasters);
  open_slot(cluster);
  const auto saved = cluster.save();
  const auto migrate_after = [&](const sim::Fault& fault) {
    cluster.restore(*saved);
    cluster.inject(fault);
    const std::string reply = call(cluster, "A", kMigrateToB);
    return reply.substr(0, reply.find(' ')) + " " + call(cluster, "B", {"DBSIZE"});
  };
  EXPECT_EQ(migrate_after({FaultKind::partition, "A", "B"}), "IOERR 0");
  EXPECT_EQ(
      migrate_after({.kind = FaultKind::delay, .actor = "A", .peer = "B", .delay = seconds(1)}),
      "OK 1");
  EXPECT_GT(cluster.now().us, seconds(6).us);  // the setup and two round trips
  EXPECT_EQ(migrate_after({FaultKind::drop_reply, "B", "A"}), "ERR 1");  // the retry gets BUSYKEY
  EXPECT_EQ(migrate_after({FaultKind::drop_reply, "A"}), "no 1");

  cluster.restore(*saved);
  cluster.inject({.kind = FaultKind::partition, .actor = "A", .one_way = true});
  const CallId write = cluster.send_async("A", {"SET", "b", "v1"});
  EXPECT_FALSE(cluster.advance(seconds(1), [&] { return cluster.poll(write).complete; }));
  EXPECT_EQ(cluster.query("A", {"GET", "b"}), Reply::bulk("v1"));
  cluster.inject({FaultKind::reset, "A"});
  EXPECT_TRUE(cluster.poll(write).complete);
  EXPECT_EQ(cluster.poll(write).reply, std::nullopt);
}

TEST(Binaries, HaveAnUnknownViewWhileBlocked) {
  ProcessCluster cluster = start(kTwoMasters);
  cluster.send_async("A", {"DEBUG", "SLEEP", "2"});
  cluster.advance(seconds(1));
  EXPECT_FALSE(cluster.snapshot_node("A").view);
  cluster.advance(seconds(2));
  EXPECT_EQ(cluster.query("A", {"PING"}), Reply::status("PONG"));
}

TEST(Binaries, ContinueFromASnapshotLikeTheOriginal) {
  const auto finish = [](ProcessCluster& cluster, std::uint64_t seed) {
    cluster.simulation().reseed(seed);
    cluster.send("A", {"SET", "b", "v1"});
    cluster.advance(seconds(1));
    cluster.inject(kCrashA);
    cluster.inject(kRestartA);
    cluster.advance(seconds(3));
    return cluster.simulation().digest();
  };
  ProcessCluster original = start(kWithReplica), copy = start(kWithReplica);
  for (ProcessCluster* each : {&original, &copy}) each->query("A", {"BGSAVE"});  // a child exists
  const auto saved = copy.save();
  const std::uint64_t expected = finish(original, 1);
  EXPECT_NE(finish(copy, 2), expected);
  copy.restore(*saved);
  EXPECT_EQ(finish(copy, 1), expected);
}

struct PromotionCounter final : ClusterListener {
  int count = 0;
  void on_fault(const sim::Fault&) override {}
  void on_event(const NodeEvent& event) override {
    count += event.kind == NodeEvent::Kind::promotion;
  }
};

// These run on the default server only: Valkey 9.1 prefixes and cuts what a script logs.
TEST(RedisLogs, ReportEventsAfterTheLogShrinks) {
  ProcessCluster cluster = start(kTwoMasters);
  PromotionCounter promotions;
  cluster.set_listener(&promotions);
  const auto saved = cluster.save();
  const std::string line = "Taking over the master" + std::string(30'000, '.');
  const auto log_promotion = [&] {
    EXPECT_TRUE(cluster.query("A", {"EVAL", "redis.log(redis.LOG_WARNING, ARGV[1])", "0", line}));
    cluster.advance(sim::milliseconds(1));
  };
  for (int i = 0; i < 300; ++i) log_promotion();
  EXPECT_LT(cluster.log("A").size(), 300 * line.size());
  EXPECT_EQ(promotions.count, 300);
  cluster.restore(*saved);
  log_promotion();
  EXPECT_EQ(promotions.count, 301);
}

TEST(RedisLogs, TimelineMissesNoLineWhenTheLogShrinks) {
  ProcessCluster cluster = start(kTwoMasters);
  const std::vector<std::string> keys;
  run::ReasonRecorder recorder(cluster, parse(kTwoMasters), keys);
  const std::string line = "== CRITICAL ==" + std::string(30'000, '.');
  for (int i = 0; i < 300; ++i) {
    cluster.query("A", {"EVAL", "redis.log(redis.LOG_WARNING, ARGV[1])", "0", line});
    recorder.update();
  }
  EXPECT_LT(cluster.log("A").size(), 300 * line.size());
  EXPECT_EQ(std::ranges::count(recorder.changes(), line, &run::RecordedReason::message), 300);
}

TEST(Binaries, WorkloadReportsADuplicatedElementOnceAndAnExpiry) {
  ProcessCluster cluster = start(kTwoMasters);
  EventLoop loop(cluster);
  Workload workload(loop, {.types = {scenario::DataType::list}, .tags = {"b"}}, "", sim::Random(1));
  bool is_done = false;
  workload.start([&] { is_done = true; });
  ASSERT_TRUE(loop.run(seconds(10), [&] { return is_done; }));
  cluster.send("A", {"RPUSH", "{b}list", "1"});
  EXPECT_EQ(workload.check_values().anomalies.size(), 1u);
  cluster.send("A", {"EXPIRE", "{b}list", "999"});
  EXPECT_EQ(workload.check_values().anomalies.size(), 2u);
}

TEST(Binaries, ReportFailuresAsValues) {
  using Kind = ServerFailure::Kind;
  // A server that reaches this limit replies BUSY, and then does not hang.
  ProcessCluster cluster = start(kTwoMasters + "servers: {options: {lua-time-limit: 3600000}}");
  const std::tuple<Args, Kind, const char*> cases[] = {
      {{"DEBUG", "ASSERT"}, Kind::assertion, "'1 == 2' is not true"},
      {{"DEBUG", "PANIC"}, Kind::assertion, "panic: DEBUG PANIC"},
      {{"DEBUG", "SEGFAULT"}, Kind::crash, "crashed with SIGSEGV in debugCommand"},
      {{"EVAL", "while true do end", "0"}, Kind::hang, "endless loop"}};
  for (const auto& [command, kind, summary] : cases) {
    EXPECT_EQ(call(cluster, "A", command), "no reply");
    cluster.inject(kRestartA);
    cluster.advance(seconds(1));
    ASSERT_FALSE(cluster.failures().empty());
    EXPECT_EQ(cluster.failures().back().kind, kind);
    EXPECT_PRED_FORMAT2(IsSubstring, summary, cluster.failures().back().summary);
    EXPECT_EQ(std::ranges::count(cluster.failures().back().stack, "processCommand"), 1);
  }
  EXPECT_EQ(call(cluster, "A", {"SHUTDOWN"}), "no reply");
  EXPECT_EQ(cluster.failures().size(), std::size(cases));
}

TEST(Binaries, ChangeAtARestart) {
  ServerBinary broken = server();
  broken.path = "/bin/false";
  ProcessCluster cluster(parse(kTwoMasters), {.binaries = {{"", server()}, {"new", broken}}});
  cluster.inject(kCrashA);
  EXPECT_THROW(cluster.inject({.actor = "A", .recovery = true, .binary = "x"}), FaultError);
  cluster.inject({.actor = "A", .recovery = true, .binary = "new"});
  EXPECT_EQ(cluster.failures().at(0).kind, ServerFailure::Kind::exit);
  cluster.inject({.actor = "A", .recovery = true, .binary = "default"});
  cluster.advance(seconds(1));
  EXPECT_EQ(call(cluster, "A", {"DBSIZE"}), "1");
}

TEST(Binaries, AreManagedByTheirOwnTool) {
  ProcessCluster cluster = start(
      "cluster: {A: {slots: [3300-16383], keys: {3300: [b]}}, B: {slots: [0-3299]}, "
      "C: {joined: false, epoch: 0}}");
  const auto run_tool = [&](const Args& args) {
    cluster.start_tool("cli", args, "yes\n");
    cluster.advance(seconds(30), [&] { return cluster.status("cli") == sim::Status::down; });
    EXPECT_EQ(cluster.exit_status("cli"), 0) << cluster.log("cli");
    EXPECT_TRUE(cluster.wait_until_stable(seconds(30)));
  };
  const std::string seed = cluster.endpoints()[0].address();
  run_tool({"--cluster", "add-node", cluster.endpoint("C").address(), seed});
  cluster.advance(seconds(5));  // C was in a minority, so it waits for the rejoin delay
  run_tool({"--cluster", "reshard", seed, "--cluster-from", cluster.initial_id("A"), "--cluster-to",
            cluster.initial_id("C"), "--cluster-slots", "3"});
  run_tool({"--cluster", "fix", seed});
  EXPECT_EQ(call(cluster, "C", {"GET", "b"}), "v0");
}

TEST(Binaries, FailOverAmongThirtyNodes) {
  std::string text = "servers: {node-timeout-ms: 3000}\ncluster:\n";
  for (char name = 'A'; name < 'A' + 15; ++name) {
    text += std::string("  ") + name + ": {slots: [anchor]}\n  " + name +
            "1: {replica-of: " + name + "}\n";
  }
  os::run_pinned_workers(1, [&](unsigned) {
    ProcessCluster cluster = start(text);
    cluster.inject(kCrashA);
    cluster.advance(seconds(8));
    EXPECT_TRUE(
        cluster.snapshot_node("O1").view.value().find_node(cluster.initial_id("A1"))->master);
  });
}

TEST(Soak, HundredSeedsAreDeterministic) { expect_determinism(100); }

TEST(Soak, MemoryIsFlatOverTenThousandRuns) {
  os::run_pinned_workers(1, [](unsigned) {
    ProcessCluster cluster = start(kTwoMasters);
    const auto saved = cluster.save();
    std::uint64_t early = 0;
    for (std::uint64_t run = 0; run < 10'000; ++run) {
      cluster.restore(*saved);
      cluster.simulation().reseed(run);
      open_slot(cluster);
      ASSERT_EQ(call(cluster, "A", kMigrateToB), "OK");
      if (run % 20 != 0) continue;
      cluster.inject(kCrashA);
      cluster.inject(kRestartA);
      cluster.save();
      if (run == 200) early = os::resident_bytes();
    }
    EXPECT_LT(os::resident_bytes(), early + (256 << 10));
  });
}

}  // namespace process_cluster_test
}  // namespace slotlab::cluster
