// Tests the commands that start, cancel and list atomic slot migrations.
#include <gtest/gtest.h>

#include "models/node/migration/jobs.h"
#include "tests/models/node/migration_harness.h"

namespace slotlab::node {
namespace migration_commands_test {

using Kind = JobMessage::Kind;

// Each row gives the server's state names for a phase on the source and on the target.
TEST(MigrationCommands, ReportsServerStateNames) {
  struct Row {
    JobPhase phase;
    std::string source, target;
  };
  const Row valkey[] = {
      {JobPhase::handshake, "reading-establish-response", "reading-establish-response"},
      {JobPhase::streaming, "waiting-to-pause", "waiting-for-paused"},
      {JobPhase::paused, "failover-paused", "failover-requested"},
      {JobPhase::granted, "failover-granted", "failover-granted"},
      {JobPhase::replicated, "occurring-on-primary", "occurring-on-primary"},
      {JobPhase::done, "success", "success"},
      {JobPhase::failed, "failed", "failed"},
      {JobPhase::cancelled, "cancelled", "cancelled"}};
  const Row redis[] = {{JobPhase::pending, "none", "none"},
                       {JobPhase::handshake, "send-bulk-and-stream", "send-syncslots"},
                       {JobPhase::streaming, "send-stream", "wait-stream-eof"},
                       {JobPhase::granted, "stream-eof", "wait-stream-eof"},
                       {JobPhase::done, "completed", "completed"},
                       {JobPhase::retry_pending, "failed", "failed"},
                       {JobPhase::cancelled, "canceled", "canceled"}};
  const auto expect_names = [](AtomicMigration mode, const Row& row) {
    Job job{.id = kJob, .phase = row.phase};
    EXPECT_EQ(state_name(mode, job), row.source);
    job.is_import = true;
    EXPECT_EQ(state_name(mode, job), row.target);
  };
  for (const Row& row : valkey) expect_names(AtomicMigration::by_source, row);
  for (const Row& row : redis) expect_names(AtomicMigration::by_target, row);
  EXPECT_EQ(state_name(AtomicMigration::by_target,
                       {.id = kJob, .phase = JobPhase::pending, .attempt = 1}),
            "send-syncslots");
}

// ID selects one task. A finished task cannot be cancelled.
TEST(MigrationCommands, SelectsOneTaskOrAllInRedis) {
  MigrationHarness b(B, "redis-8");
  b.set_phase(JobPhase::streaming);
  const std::string id = protocol::format_job_id(kJob),
                    other = protocol::format_job_id({.initiator = C});
  EXPECT_TRUE(b.run("CLUSTER MIGRATION STATUS ID " + other).items.empty());
  EXPECT_EQ(b.run("CLUSTER MIGRATION STATUS ID " + id).items.size(), 1u);
  EXPECT_EQ(b.run("CLUSTER MIGRATION CANCEL ID " + other), protocol::Reply::integer(0));
  EXPECT_EQ(b.job().phase, JobPhase::streaming);
  EXPECT_EQ(b.run("CLUSTER MIGRATION CANCEL ID " + id), protocol::Reply::integer(1));
  EXPECT_EQ(b.job().phase, JobPhase::cancelled);
  EXPECT_EQ(b.run("CLUSTER MIGRATION CANCEL ALL"), protocol::Reply::integer(0));
  EXPECT_EQ(b.run("CLUSTER MIGRATION STATUS ALL").items.size(), 1u);
}

TEST(MigrationCommands, ReportsWhetherTaskStartedInRedis) {
  for (const std::uint8_t attempt : {std::uint8_t{0}, std::uint8_t{1}}) {
    MigrationHarness b(B, "redis-8");
    b.set_phase(JobPhase::pending).attempt = attempt;
    const protocol::Reply status = b.run("CLUSTER MIGRATION STATUS ALL");
    EXPECT_EQ(status.items.at(0).items.at(19), protocol::Reply::integer(attempt == 0 ? -1 : 1));
  }
}

TEST(MigrationCommands, NewImportCancelsFailedImport) {
  MigrationHarness b(B, "redis-8");
  b.set_phase(JobPhase::retry_pending);
  b.state.jobs.list.back().has_snapshot = true;
  EXPECT_EQ(b.run_text("CLUSTER MIGRATION IMPORT 1 1"),
            protocol::format_job_id({.initiator = B, .number = 1}));
  ASSERT_EQ(b.state.jobs.list.size(), 2u);
  EXPECT_EQ(b.state.jobs.list.back().phase, JobPhase::cancelled);
  EXPECT_EQ(b.state.jobs.list.back().last_error,
            "Cancelled due to new import requested (state: failed, rdb_channel_state: completed)");
}

TEST(MigrationCommands, SyncslotsValidatesArguments) {
  MigrationHarness b(B, "valkey-9");
  for (const char* const args : {"SOURCE", "SOURCE A NAME", "NAME n SLOTSRANGE 7 7"}) {
    EXPECT_EQ(b.run_text(std::string("CLUSTER SYNCSLOTS ESTABLISH ") + args), "ERR syntax error");
  }
  EXPECT_EQ(b.run_text("CLUSTER SYNCSLOTS ESTABLISH SOURCE B"),
            "ERR Source node is target node itself");
  EXPECT_EQ(b.run_text("CLUSTER SYNCSLOTS CAPA any"), "OK");  // the argument is ignored
}

TEST(MigrationCommands, ListsJobFieldsInValkey) {
  MigrationHarness a(A, "valkey-9");
  a.set_phase(JobPhase::streaming);
  std::string field_names;
  const protocol::Reply jobs = a.run("CLUSTER GETSLOTMIGRATIONS");
  const std::vector<protocol::Reply>& fields = jobs.items.at(0).items;
  for (std::size_t i = 0; i < fields.size(); i += 2) field_names += fields[i].text + " ";
  EXPECT_EQ(field_names,
            "name operation slot_ranges target_node source_node create_time last_update_time "
            "last_ack_time state message cow_size remaining_repl_size ");
}

TEST(MigrationCommands, TrimslotsDeletesOnlyUnownedSlots) {
  MigrationHarness b(B, "redis-8");
  b.put_key(kSlot7);
  const std::pair<std::string, std::string> cases[] = {
      {"SLOTS 1 7 7", "ERR missing ranges argument"},
      {"RANGES 0 7 7", "ERR invalid number of ranges"},
      {"RANGES 2 7 7", "ERR invalid number of ranges"},
      {"RANGES 1 7 x", "ERR Invalid or out of range slot"},
      {"RANGES 1 2 2", "ERR the slot 2 is served by this node"}};
  for (const auto& [args, error] : cases) EXPECT_EQ(b.run_text("TRIMSLOTS " + args), error);
  EXPECT_FALSE(b.state.keys[kSlot7].empty());
  EXPECT_EQ(b.run_text("TRIMSLOTS RANGES 1 7 7"), "OK");
  EXPECT_TRUE(b.state.keys[kSlot7].empty());
}

TEST(MigrationCommands, DebugValidatesArguments) {
  MigrationHarness a(A, "redis-8");
  for (const char* const arg : {"SLOTMIGRATION", "DROP-CLUSTER-PACKET-FILTER"}) {
    EXPECT_EQ(a.run_text(std::string("DEBUG ") + arg),
              "ERR this form of DEBUG is not modelled; run Slotlab with --server PATH to use a "
              "real server");
  }
  EXPECT_EQ(a.run_text("DEBUG DROP-CLUSTER-PACKET-FILTER 5"),
            "ERR a filter other than -1 and -2 is not modelled; run Slotlab with --server PATH to "
            "use a real server");
}

TEST(MigrationCommands, MigrateslotsReportsFirstError) {
  MigrationHarness a(A, "valkey-9");
  const std::string prefix = "CLUSTER MIGRATESLOTS SLOTSRANGE ";
  const std::pair<std::string, std::string> cases[] = {
      {"7 7 NODE A", "ERR Target node can not be this node."},
      {"7 7 NODE short", "ERR Invalid node name: short"},
      {"7 7 NODE D", "ERR Unknown node name: " + hex_id(D)},
      {"7 7 NODE", "ERR syntax error"},
      {"7 7 TO B", "ERR syntax error"},
      {"7 7 NODE B SLOTSRANGE 7 7 NODE C", "ERR Slot ranges in migrations overlap"},
      {"7 7 7 7 NODE B", "ERR Slot range 7-7 overlaps with previous range 7-7."},
      {"7 1 NODE B", "ERR Start slot number 7 is greater than end slot number 1."},
      {"7 NODE B", "ERR Invalid or out of range slot"},
      {"7", "ERR No end slot for final slot range"},
      {"16384 16384 NODE B", "ERR Invalid or out of range slot"},
      {"NODE B", "ERR No slot ranges specified"},
      {"2 2 NODE B", "ERR Slots are not served by this node."},
      {"1 3 NODE B", "ERR Requested slots span multiple shards"}};
  for (const auto& [args, error] : cases) EXPECT_EQ(a.run_text(prefix + args), error) << args;
  EXPECT_TRUE(a.state.jobs.list.empty());
  EXPECT_EQ(a.run_text(prefix + "7 7 1 1 NODE B"), "OK");
  EXPECT_EQ(a.sent_kinds(B), std::vector{Kind::snapshot});
  EXPECT_EQ(a.run_text(prefix + "7 7 NODE B"), "ERR I am already migrating slot 7.");
  EXPECT_EQ(a.run_text("CLUSTER CANCELSLOTMIGRATIONS"), "OK");
  EXPECT_EQ(a.sent_kinds(B), std::vector{Kind::close});
  EXPECT_EQ(a.run_text("CLUSTER CANCELSLOTMIGRATIONS"), "ERR No migrations ongoing");
}

// SOURCE: the reply of Redis 8.6.2.
TEST(MigrationCommands, TrimslotsKeepsTheKeysOfAnImportingSlot) {
  MigrationHarness b(B, "redis-8");
  b.setslot("7 IMPORTING A");
  b.put_key(kSlot7);
  EXPECT_EQ(b.run_text("TRIMSLOTS RANGES 1 7 7"), "ERR the slot 7 is served by this node");
  EXPECT_EQ(b.state.keys[kSlot7].size(), 1u);
}

}  // namespace migration_commands_test
}  // namespace slotlab::node
