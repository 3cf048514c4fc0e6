// Tests one side of an atomic slot migration: the timers of each phase, the ways a job ends, and
// the messages it sends. The asm-* transcripts cover complete migrations.
#include <gtest/gtest.h>

#include "models/node/failover/manual.h"
#include "models/node/migration/reconcile.h"
#include "tests/models/node/migration_harness.h"

namespace slotlab::node {
namespace migration_test {

using Kind = JobMessage::Kind;

const std::string kAdvanceTimer = "resumes the migration of 7: 0 to 100 ms";
const std::string kPauseTimer = "times out in the write pause for the migration of 7: ";
std::string disconnect_timer(const std::string& peer) {
  return "loses the connection for the migration of 7: 2 to 10 ms, " + peer + " dead";
}
std::string idle_timer(const std::string& peer) {
  return "times out on the connection for the migration of 7: 60000 to 61000 ms, " + peer +
         " partitioned";
}

TEST(MigrationTimers, SourceTimersPerPhase) {
  MigrationHarness a(A, "valkey-9");
  a.set_phase(JobPhase::handshake);
  EXPECT_EQ(a.timers(), (Lines{disconnect_timer("B"), idle_timer("B")}));
  a.set_phase(JobPhase::streaming);
  EXPECT_EQ(a.timers(), (Lines{kAdvanceTimer, disconnect_timer("B"), idle_timer("B")}));
  a.state.jobs.debug_flags.prevent_pause = true;
  EXPECT_EQ(a.timers(), (Lines{disconnect_timer("B"), idle_timer("B")}));
  a.set_phase(JobPhase::paused);
  EXPECT_EQ(a.timers(), (Lines{kPauseTimer + "10000 to 10100 ms, B unreachable",
                               disconnect_timer("B"), idle_timer("B")}));
  a.set_phase(JobPhase::granted);
  EXPECT_EQ(a.timers(), Lines{kPauseTimer + "10000 to 10100 ms, B unreachable"});
  a.job().target_disconnected = true;
  EXPECT_EQ(a.timers(), Lines{kPauseTimer + "10000 to 10100 ms"});
  for (const JobPhase phase : {JobPhase::replicated, JobPhase::done, JobPhase::failed}) {
    a.set_phase(phase);
    EXPECT_EQ(a.timers(), Lines{});
  }
}

TEST(MigrationTimers, SourceTimersWithTimedGuards) {
  MigrationHarness a(A, "valkey-9", true);
  a.edit_settings([](NodeSettings& settings) { settings.write_pause_timeout = sim::seconds(1); });
  a.set_phase(JobPhase::granted);  // the timeout is at least 2 s in this phase
  EXPECT_EQ(a.timers(), Lines{kPauseTimer + "2000 to 2100 ms"});
  a.set_phase(JobPhase::paused);
  EXPECT_EQ(a.timers().front(), kPauseTimer + "1000 to 1100 ms");
}

TEST(MigrationTimers, TargetTimersPerPhase) {
  MigrationHarness b(B, "redis-8");
  b.set_phase(JobPhase::pending);
  EXPECT_EQ(b.timers(), Lines{"begins the import of 7: 0 to 1000 ms, A reachable"});
  b.set_phase(JobPhase::retry_pending);
  EXPECT_EQ(b.timers(), Lines{"begins the import of 7: 900 to 1000 ms, A reachable"});
  b.config().owner[kSlot7] = B;  // the step still runs and finds nothing to import
  EXPECT_EQ(b.timers(), Lines{"begins the import of 7: 900 to 1000 ms"});
  b.config().owner[kSlot7] = A;
  b.state.jobs.pending_trims.add(kAnchorC);  // On Redis 8.6.2, only its own slots delay an import.
  EXPECT_EQ(b.timers().size(), 1u);
  b.state.jobs.pending_trims.add(kSlot7);
  EXPECT_EQ(b.timers(), Lines{});
  b.state.jobs = {};
  b.set_phase(JobPhase::streaming);
  EXPECT_EQ(b.timers(), (Lines{disconnect_timer("A"), idle_timer("A")}));
  b.set_phase(JobPhase::granted);
  EXPECT_EQ(b.timers(), (Lines{kAdvanceTimer, disconnect_timer("A"), idle_timer("A")}));
  b.state.jobs.debug_flags.prevent_takeover = true;
  EXPECT_EQ(b.timers(), (Lines{disconnect_timer("A"), idle_timer("A")}));
}

TEST(MigrationTimers, NothingStartsWhileWritesArePaused) {
  MigrationHarness b(B, "redis-8");
  b.set_phase(JobPhase::pending);
  b.state.jobs.pending_trims.add(kAnchorC);
  b.state.memory.manual.running = true;
  EXPECT_EQ(b.timers(), Lines{});
  b.state.jobs.pending_trims = {};
  EXPECT_EQ(b.timers(), Lines{});
}

// In Valkey the source sends PAUSED, the target requests the slots, and the source grants them.
TEST(Migration, ValkeyPausesRequestsAndGrants) {
  MigrationHarness a(A, "valkey-9");
  a.set_phase(JobPhase::handshake);
  a.receive_job_message(Kind::ready, B);
  EXPECT_EQ(a.job().phase, JobPhase::paused);
  EXPECT_EQ(a.sent_kinds(B), std::vector{Kind::paused});
  EXPECT_TRUE(pauses_writes(a.state.jobs));
  a.receive_job_message(Kind::request, B);
  EXPECT_EQ(a.job().phase, JobPhase::granted);
  EXPECT_EQ(a.sent_kinds(B), std::vector{Kind::grant});
  EXPECT_EQ(a.owner(kSlot7), A);  // until A receives the new owner's claim

  MigrationHarness b(B, "valkey-9");
  b.set_phase(JobPhase::streaming);
  b.receive_job_message(Kind::paused, A);
  EXPECT_EQ(b.job().phase, JobPhase::paused);
  EXPECT_EQ(b.sent_kinds(A), std::vector{Kind::request});
  b.receive_job_message(Kind::grant, A);
  EXPECT_EQ(b.job().phase, JobPhase::done);
  EXPECT_EQ(b.owner(kSlot7), B);
  EXPECT_EQ(b.myself().config_epoch, 4u);
  EXPECT_TRUE(b.state.written->owner[kSlot7] == B && b.state.memory.state_ok);
  EXPECT_EQ(b.count_packets(protocol::PacketType::heartbeat), 4u);
}

TEST(Migration, RedisGrantsImmediately) {
  MigrationHarness a(A, "redis-8");
  a.set_phase(JobPhase::handshake);
  a.receive_job_message(Kind::ready, B);
  EXPECT_EQ(a.job().phase, JobPhase::granted);
  EXPECT_EQ(a.sent_kinds(B), std::vector{Kind::grant});
  MigrationHarness b(B, "redis-8");
  b.set_phase(JobPhase::handshake);
  b.receive_job_message(Kind::snapshot, A, [](JobMessage& message) {
    message.writes = {{.slot = kSlot7, .key = "k", .value = "v"}};
  });
  EXPECT_EQ(b.job().phase, JobPhase::streaming);
  EXPECT_EQ(b.sent_kinds(A), std::vector{Kind::ready});
  EXPECT_EQ(b.state.keys[kSlot7].count("k"), 1u);
  b.receive_job_message(Kind::write, A, [](JobMessage& message) {
    message.writes = {{.slot = kSlot7, .removed = true, .key = "k"}};
  });
  EXPECT_EQ(b.state.keys[kSlot7].count("k"), 0u);
  b.receive_job_message(Kind::grant, A);
  EXPECT_EQ(b.owner(kSlot7), B);
}

TEST(Migration, FailsOnUnexpectedMessage) {
  for (const Kind kind : {Kind::request, Kind::paused, Kind::write, Kind::ready, Kind::reject}) {
    MigrationHarness a(A, "valkey-9");
    a.set_phase(JobPhase::granted);
    a.receive_job_message(kind, B);
    EXPECT_EQ(a.job().phase, JobPhase::failed);
    EXPECT_EQ(a.job().last_error, "Unexpected state machine transition");
    EXPECT_EQ(a.sent_kinds(B), std::vector{Kind::close});
  }
}

TEST(Migration, IgnoresMessagesForFinishedJobOrOtherAttempt) {
  MigrationHarness a(A, "valkey-9");
  a.set_phase(JobPhase::cancelled);
  a.receive_job_message(Kind::ready, B);
  EXPECT_TRUE(a.has_reason("ignore/late"));
  a.set_phase(JobPhase::handshake);
  a.receive_job_message(Kind::ready, B, [](JobMessage& message) { message.attempt = 2; });
  EXPECT_TRUE(a.has_reason("ignore/late"));
  EXPECT_EQ(a.job().phase, JobPhase::handshake);
}

TEST(Migration, SourceSurvivesDisconnectAfterGrant) {
  MigrationHarness a(A, "valkey-9");
  a.set_phase(JobPhase::granted);
  a.receive_job_message(Kind::close, B);
  EXPECT_EQ(a.job().phase, JobPhase::granted);
  EXPECT_TRUE(a.job().target_disconnected);
  a.set_phase(JobPhase::paused);
  a.receive_job_message(Kind::close, B);
  EXPECT_EQ(a.job().phase, JobPhase::failed);
  EXPECT_EQ(a.job().last_error,
            "Connection lost to target. Check CLUSTER GETSLOTMIGRATIONS on the target node for "
            "more information.");
  EXPECT_EQ(a.sent_kinds(B), std::vector<Kind>{});  // the peer closed it and needs no notice
}

TEST(Migration, MatchesServerErrorsOnDisconnect) {
  const std::string valkey =
      "Connection lost to {0}. Check CLUSTER GETSLOTMIGRATIONS on the {0} "
      "node for more information.";
  const auto reason = [](NodeId me, const std::string& dialect) {
    MigrationHarness node(me, dialect);
    node.set_phase(JobPhase::streaming);
    node.take(make_step(StepKind::job_disconnect, kJob.initiator, kJob.number));
    EXPECT_EQ(node.sent_kinds(me == A ? B : A), std::vector{Kind::close});
    return node.job().last_error.substr(0, node.job().last_error.find(" (state"));
  };
  EXPECT_EQ(reason(A, "valkey-9"), fmt::format(fmt::runtime(valkey), "target"));
  EXPECT_EQ(reason(B, "valkey-9"), fmt::format(fmt::runtime(valkey), "source"));
  EXPECT_EQ(reason(A, "redis-8"), "Main and RDB channel clients are disconnected.");
  EXPECT_EQ(reason(B, "redis-8"), "Main channel - Connection is closed");
}

TEST(Migration, FailsOnIdleTimeout) {
  MigrationHarness b(B, "valkey-9");
  b.set_phase(JobPhase::streaming);
  b.take(make_step(StepKind::job_timeout, kJob.initiator, kJob.number));
  EXPECT_EQ(b.job().phase, JobPhase::failed);
  EXPECT_EQ(b.job().last_error, "Timed out after too long with no interaction");
  EXPECT_EQ(b.sent_kinds(A), std::vector{Kind::close});
}

TEST(Migration, FailsWhenPeerRestarts) {
  const auto notify_restart = [](MigrationHarness& node, NodeId peer) {
    node.receive_job_message(Kind::close, peer, [](JobMessage& message) { message.job = {}; });
  };
  MigrationHarness b(B, "valkey-9");
  b.set_phase(JobPhase::streaming);
  notify_restart(b, C);
  EXPECT_EQ(b.job().phase, JobPhase::streaming);
  notify_restart(b, A);
  EXPECT_EQ(b.job().phase, JobPhase::failed);
}

// If the slot changes owner during a migration, the new owner determines the outcome.
TEST(Migration, OutcomeDependsOnSlotOwner) {
  const auto resulting_phase = [](NodeId me, const std::string& dialect, JobPhase phase,
                                  NodeId owner) {
    MigrationHarness node(me, dialect);
    node.set_phase(phase);
    node.config().owner[kSlot7] = owner;
    node.run_handler([](Context& context) {
      context.schedule_job_reconciliation();
      context.todo.check_imports = context.todo.check_exports = true;  // as after a claim
    });
    return node.state.jobs.list.empty() ? JobPhase::pending : node.job().phase;
  };
  EXPECT_EQ(resulting_phase(A, "valkey-9", JobPhase::granted, A), JobPhase::granted);
  EXPECT_EQ(resulting_phase(A, "valkey-9", JobPhase::granted, B), JobPhase::done);
  EXPECT_EQ(resulting_phase(A, "valkey-9", JobPhase::granted, C), JobPhase::failed);
  EXPECT_EQ(resulting_phase(B, "valkey-9", JobPhase::streaming, A), JobPhase::streaming);
  EXPECT_EQ(resulting_phase(B, "valkey-9", JobPhase::streaming, B), JobPhase::failed);
  EXPECT_EQ(resulting_phase(B, "valkey-9", JobPhase::streaming, C), JobPhase::failed);
  EXPECT_EQ(resulting_phase(A, "redis-8", JobPhase::granted, A), JobPhase::granted);
  EXPECT_EQ(resulting_phase(A, "redis-8", JobPhase::granted, B), JobPhase::done);
  EXPECT_EQ(resulting_phase(A, "redis-8", JobPhase::streaming, B), JobPhase::cancelled);
  EXPECT_EQ(resulting_phase(B, "redis-8", JobPhase::streaming, A), JobPhase::streaming);
  EXPECT_EQ(resulting_phase(B, "redis-8", JobPhase::streaming, B), JobPhase::cancelled);
}

TEST(Migration, EndsWhenTargetBecomesReplica) {
  MigrationHarness b(B, "valkey-9");
  b.set_phase(JobPhase::streaming);
  b.myself().replica = true;
  b.myself().master = C;
  b.run_handler([](Context& context) { context.schedule_job_reconciliation(); });
  EXPECT_EQ(b.job().phase, JobPhase::replicated);
  EXPECT_EQ(b.job().peer(), kNoNode);
  EXPECT_EQ(b.sent_kinds(A), std::vector{Kind::close});
  b.myself().replica = false;  // B is promoted again
  b.run_handler([](Context& context) { context.schedule_job_reconciliation(); });
  EXPECT_TRUE(b.state.jobs.list.empty() || b.job().phase == JobPhase::failed);
}

TEST(Migration, FailsOnWritePauseTimeout) {
  const auto reason = [](const std::string& dialect, JobPhase phase) {
    MigrationHarness a(A, dialect);
    a.set_phase(phase);
    a.take(make_step(StepKind::job_pause_timeout, kJob.initiator, kJob.number));
    return a.job().last_error.substr(0, a.job().last_error.find(" (state"));
  };
  EXPECT_EQ(reason("valkey-9", JobPhase::paused), "Timed out before streaming completed");
  EXPECT_EQ(reason("valkey-9", JobPhase::granted),
            "Unpaused before migration completed (migration may have succeeded with lost writes)");
  EXPECT_EQ(reason("redis-8", JobPhase::granted), "Server paused timeout");
}

// Each case pairs a state of the target with the error that it returns to the source.
TEST(Migration, TargetRejectsWhenPreconditionFails) {
  using Change = std::function<void(MigrationHarness&)>;
  const std::pair<Change, std::string> cases[] = {
      {[](MigrationHarness& b) { b.myself().replica = true; },
       "Slot migration can only be used on primary nodes."},
      {[](MigrationHarness& b) { b.config().importing_from[kSlot8] = C; },
       "Slots are being manually imported"},
      {[](MigrationHarness& b) { b.config().migrating_to[kAnchorB] = C; },
       "Slots are being manually migrated"},
      {[](MigrationHarness& b) { b.config().nodes.erase(A); },
       "Target node does not know the source node"},
      {[](MigrationHarness& b) { b.config().owner[kSlot7] = C; },
       "Target node does not agree about current slot ownership"}};
  for (const auto& [change, reason] : cases) {
    MigrationHarness b(B, "valkey-9");
    change(b);
    b.receive_job_message(Kind::snapshot, A,
                          [](JobMessage& message) { message.slots.add(kSlot7); });
    ASSERT_EQ(b.sent_kinds(A), std::vector{Kind::reject}) << reason;
    const auto& refusal = dynamic_cast<const JobMessage&>(*b.effects.outputs.front().message);
    EXPECT_EQ(refusal.text, "-ERR " + reason);
  }
}

TEST(Migration, ReplicaTracksEachJobSeparately) {
  MigrationHarness b1(B1, "valkey-9");
  const auto replicate = [&](std::uint8_t number, JobPhase phase) {
    protocol::ReplicatedJob message;
    message.master = B;
    message.offset = b1.state.memory.offset + 1;
    message.job = {.initiator = A, .number = number};
    message.imports = true;
    message.phase = static_cast<std::uint8_t>(phase);
    b1.run_handler([&](Context& context) {
      find_handler(message).receive(context, {.actor = to_actor(B)}, message);
    });
  };
  replicate(1, JobPhase::replicated);
  replicate(2, JobPhase::replicated);
  replicate(1, JobPhase::done);
  ASSERT_EQ(b1.state.jobs.list.size(), 2u);
  EXPECT_EQ(b1.state.jobs.list[0].phase, JobPhase::replicated);
  EXPECT_EQ(b1.state.jobs.list[1].phase, JobPhase::done);
}

TEST(Migration, FailsAfterRestart) {
  MigrationHarness b(B, "valkey-9");
  b.set_phase(JobPhase::replicated);
  b.run_handler([](Context& context) { recover_jobs(context); });
  EXPECT_EQ(b.job().phase, JobPhase::failed);
  EXPECT_EQ(b.job().last_error, "Process restarted");
  for (const NodeId peer : {A, C, A1, B1}) EXPECT_EQ(b.sent_kinds(peer), std::vector{Kind::close});
  EXPECT_EQ(b.sent_kinds(B), std::vector<Kind>{});
}

// Redis deletes the keys of a failed import immediately, unless writes are paused or a debug
// setting delays the trim.
TEST(Migration, TrimsKeysOfFailedImport) {
  MigrationHarness b(B, "redis-8");
  b.set_phase(JobPhase::streaming);
  b.put_key(kSlot7);
  b.receive_job_message(Kind::close, A);
  EXPECT_EQ(b.job().phase, JobPhase::retry_pending);
  EXPECT_TRUE(b.state.keys[kSlot7].empty());
  b.set_phase(JobPhase::streaming);
  b.put_key(kSlot7);
  b.state.jobs.debug_flags.prevent_trim = true;
  b.receive_job_message(Kind::close, A);
  EXPECT_FALSE(b.state.keys[kSlot7].empty());
  EXPECT_TRUE(b.state.jobs.pending_trims.has(kSlot7));
  b.state.jobs.debug_flags.prevent_trim = false;
  b.run_handler([](Context&) {});
  EXPECT_TRUE(b.state.keys[kSlot7].empty());
  EXPECT_FALSE(b.state.jobs.pending_trims.has(kSlot7));
}

TEST(Migration, PauseDefersTrimOfEmptySlots) {
  MigrationHarness b(B, "redis-8");
  b.run_handler([](Context& context) { on_mfstart(context, B1); });
  ASSERT_FALSE(b.run("CLUSTER MIGRATION IMPORT 7 7").is_error());
  EXPECT_TRUE(b.state.jobs.pending_trims.empty());
  ASSERT_FALSE(b.run("CLUSTER MIGRATION CANCEL ALL").is_error());
  EXPECT_TRUE(b.run_text("CLUSTER SETSLOT 7 STABLE").starts_with("ERR There is a pending trim"));
  ASSERT_FALSE(b.run("CLUSTER MIGRATION IMPORT 7 7").is_error());
  EXPECT_EQ(b.sent_kinds(A), std::vector<Kind>{});
  b.take(make_step(StepKind::manual_failover_timeout));
  EXPECT_TRUE(b.state.jobs.pending_trims.empty());
  EXPECT_EQ(b.sent_kinds(A), std::vector{Kind::start});
}

TEST(Migration, SourceRejectsRetryAfterGrant) {
  MigrationHarness a(A, "redis-8");
  for (const JobPhase phase : {JobPhase::retry_pending, JobPhase::granted}) {
    a.set_phase(phase);
    a.receive_job_message(Kind::start, B, [](JobMessage& message) { message.slots.add(kSlot7); });
    EXPECT_EQ(a.job().phase, phase == JobPhase::granted ? phase : JobPhase::handshake);
  }
  EXPECT_EQ(a.sent_kinds(B), std::vector{Kind::reject});
}

// In Redis, the replica that is promoted must not miss the writes that end a migration.
TEST(Migration, ManualFailoverCancelsOnlyInRedis) {
  for (const std::string dialect : {"redis-8", "valkey-9"}) {
    MigrationHarness a(A, dialect);
    a.set_phase(JobPhase::streaming);
    EXPECT_FALSE(writes_are_paused(a.state));
    a.run_handler([](Context& context) { on_mfstart(context, A1); });
    EXPECT_TRUE(writes_are_paused(a.state));
    EXPECT_EQ(a.job().phase, dialect == "redis-8" ? JobPhase::cancelled : JobPhase::streaming);
  }
}

TEST(Migration, PausesSourceWritesDuringHandover) {
  for (const JobPhase phase : {JobPhase::streaming, JobPhase::paused, JobPhase::granted}) {
    MigrationHarness a(A, "valkey-9");
    a.set_phase(phase);
    EXPECT_EQ(writes_are_paused(a.state), phase != JobPhase::streaming);
    MigrationHarness b(B, "valkey-9");
    b.set_phase(phase);
    EXPECT_FALSE(writes_are_paused(b.state));
  }
}

// This applies to CLUSTER DELSLOTS and ADDSLOTS.
TEST(Migration, DelslotsCancelsImmediatelyOnlyInRedis) {
  for (const std::string dialect : {"redis-8", "valkey-9"}) {
    MigrationHarness a(A, dialect);
    a.set_phase(JobPhase::streaming);
    ASSERT_EQ(a.run_text("CLUSTER DELSLOTS 7"), "OK");
    EXPECT_EQ(a.job().phase, dialect == "redis-8" ? JobPhase::cancelled : JobPhase::streaming);
  }
}

TEST(Migration, DoesNotStartIfTargetHasKeys) {
  for (const bool with_keys : {false, true}) {
    MigrationHarness b(B, "valkey-9");
    if (with_keys) b.put_key(kSlot7);
    b.receive_job_message(Kind::snapshot, A,
                          [](JobMessage& message) { message.slots.add(kSlot7); });
    EXPECT_EQ(b.sent_kinds(A), std::vector{with_keys ? Kind::close : Kind::ready});
  }
}

// A source runs one migration at a time, but accepts a repeated request for the same job.
TEST(Migration, SourceRejectsIfBusyOrNotOwner) {
  const auto replies_after = [](const std::function<void(MigrationHarness&)>& change) {
    MigrationHarness a(A, "redis-8");
    change(a);
    a.receive_job_message(Kind::start, B, [](JobMessage& message) {
      message.job.initiator = B;  // the target
      message.slots.add(kSlot7);
    });
    return a.sent_kinds(B);
  };
  const auto with_job = [](JobPhase phase, std::uint8_t number) {
    return [=](MigrationHarness& a) { a.set_phase(phase).id = {.initiator = B, .number = number}; };
  };
  EXPECT_EQ(replies_after([](MigrationHarness&) {}), std::vector{Kind::snapshot});
  EXPECT_EQ(replies_after(with_job(JobPhase::streaming, 1)), std::vector{Kind::snapshot});
  EXPECT_EQ(replies_after(with_job(JobPhase::streaming, 2)), std::vector{Kind::reject});
  EXPECT_EQ(replies_after(with_job(JobPhase::pending, 2)), std::vector{Kind::reject});
  EXPECT_EQ(replies_after([](MigrationHarness& a) { a.myself().replica = true; }),
            std::vector{Kind::reject});
  EXPECT_EQ(replies_after([](MigrationHarness& a) { a.config().owner[kSlot7] = C; }),
            std::vector{Kind::reject});
}

TEST(Import, StartsOnlyIfAnotherMasterOwnsAllSlots) {
  for (const auto& [owner, phase] :
       {std::pair(A, JobPhase::handshake), std::pair(B, JobPhase::cancelled),
        std::pair(kNoNode, JobPhase::cancelled)}) {
    MigrationHarness b(B, "redis-8");
    b.set_phase(JobPhase::pending);
    b.config().owner[kSlot7] = owner;
    b.take(make_step(StepKind::job_start, kJob.initiator, kJob.number));
    EXPECT_EQ(b.job().phase, phase);
  }
}

}  // namespace migration_test
}  // namespace slotlab::node
