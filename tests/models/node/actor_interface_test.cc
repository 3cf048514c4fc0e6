// Tests the parts of the Node actor that drivers rely on: encoding, step caching, labels and
// omissions. Unless a comment names a server, the contracts are those of sim/system/actor.h and
// modules.h.
// Model only, except for the tests that name a server.
#include <gtest/gtest.h>

#include "tests/models/node/replication_harness.h"

namespace slotlab::node {
namespace actor_interface_test {

using namespace replication_harness;

using Change = void (*)(Server&);

std::string encode_node(const Server& server) {
  sim::Encoder out;
  server.actor().encode(out);
  return out.str();
}

TEST(ActorInterface, EncodingCoversAllThatAffectsLaterEvents) {
  const Change changes[] = {[](Server& a) { a.put_key(kSlot7); },
                            [](Server& a) { a.set_phase(JobPhase::streaming); },
                            [](Server& a) {
                              DurableState file = *a.state.written;
                              file.last_vote_epoch = 1;
                              a.state.written = file;
                            },
                            [](Server& a) { a.state.dump.offset = 1; },
                            [](Server& a) { a.configure().upgrade = test_settings({}); }};
  for (const Change& change : changes) {
    Server a(A, "valkey-9");
    a.configure().persist_keys = false;
    a.configure().mixed_versions = true;
    const std::string before = encode_node(a);
    change(a);
    EXPECT_TRUE(encode_node(a) != before) << "change " << &change - changes;
  }
}

TEST(ActorInterface, CacheKeyCoversAllThatTimersRead) {
  const Change changes[] = {[](Server& a) { a.call({"BLPOP", kKey, "1"}); },
                            [](Server& a) { a.run("CLIENT PAUSE 1000"); },
                            [](Server& a) { a.configure().node_timeout = sim::seconds(1); },
                            [](Server& a) { a.configure().replication_timeout = sim::seconds(1); },
                            [](Server& a) { a.configure().replica_validity_factor = 1; },
                            [](Server& a) { a.configure().allow_replica_migration = false; },
                            [](Server& a) { a.memory().peers[B1].fail_reports.insert(C); }};
  for (const Change& change : changes) {
    Server a(A);
    a.configure().timed_guards = true;
    a.memory().peers[B1].fail_reports.insert(B);
    std::vector<std::uint64_t> before, after;
    a.actor().append_enabled_cache_key(before);
    change(a);
    a.actor().append_enabled_cache_key(after);
    EXPECT_TRUE(after != before) << "change " << &change - changes;
  }
}

TEST(ActorInterface, LabelsIdentifyStepsAndSummarizeHeartbeats) {
  Server a1(A1);
  a1.lose_link(A);
  const auto heartbeat = a1.actor().describe_step(make_step(StepKind::heartbeat, B));
  const auto sync = a1.actor().describe_step(make_step(StepKind::full_sync, A));
  EXPECT_EQ(heartbeat.summary, "sends B a heartbeat");
  EXPECT_EQ(sync.summary, "");
  EXPECT_TRUE(heartbeat.id.args != sync.id.args);
}

// Redis 7.0.15, migrateCommand reads only from the target's socket.
TEST(ActorInterface, MigrateAcceptsOnlyReplies) {
  const Node a = Server(A).actor();
  EXPECT_TRUE(a.accepts_while_blocked(to_actor(B), protocol::kDataReplies));
  EXPECT_FALSE(a.accepts_while_blocked(to_actor(B), protocol::kOutbound));
}

// Redis 7.0.15, unblockPostponedClients.
TEST(ActorInterface, EndOfAPauseRunsPostponedCommands) {
  Server a(A);
  a.run("CLIENT PAUSE 1000");
  a.write();
  EXPECT_FALSE(a.has_key());
  a.fire(make_step(StepKind::unpause));
  EXPECT_EQ(a.last_reply().text, "OK");
}

// Redis 7.0.15, clusterCron calls clusterUpdateState while the state is FAIL.
TEST(ActorInterface, ConfigSetCanEndClusterDown) {
  Server a(A);
  a.start_serving();
  a.run("CLUSTER DELSLOTS 8");
  EXPECT_FALSE(a.memory().state_ok);
  a.call({"CONFIG", "SET", "cluster-require-full-coverage", "no"});
  EXPECT_TRUE(a.memory().state_ok);
}

// Redis 7.0.15, clusterHandleManualFailover compares offsets, even those of unrelated streams.
TEST(ActorInterface, ReportsAManualFailoverThatOffsetsCannotDecide) {
  const struct {
    const char* name;
    bool is_omitted;
    Change change;
  } cases[] = {
      {"unrelated streams", true, [](Server&) {}},
      {"no offset yet", false, [](Server& s) { s.memory().manual.offset_known = false; }},
      {"already started", false, [](Server& s) { s.memory().manual.can_start = true; }},
      {"no writers", false, [](Server& s) { s.configure().has_writers = false; }},
      {"Valkey", false, [](Server& s) { s.settings = Server(A1, "valkey-8.0").settings; }},
      {"cached master", false,
       [](Server& s) {
         s.memory().history.id.creator = B;
         s.memory().manual.master_offset = 2;
       }},
      {"dump.rdb", true, [](Server& s) { s.memory().history = {.id = {B}, .from_disk = true}; }},
      {"only the replica at 0", false, [](Server& s) { s.memory().offset = 0; }},
      {"no commands", true,
       [](Server& s) { s.memory().offset = s.memory().manual.master_offset = 0; }},
      {"no streams", false, [](Server& s) {
         s.memory().offset = s.memory().manual.master_offset = 0;
         s.memory().manual.master_has_no_stream = true;
       }}};
  for (const auto& each : cases) {
    Server a1(A1);
    a1.run("CLUSTER REPLICATE B");
    a1.memory().manual = {.running = true, .offset_known = true, .master_offset = 1};
    each.change(a1);
    EXPECT_EQ(!a1.actor().describe_omission().empty(), each.is_omitted) << each.name;
  }
}

}  // namespace actor_interface_test
}  // namespace slotlab::node
