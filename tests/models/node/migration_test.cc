// Tests one side of an atomic slot migration: the timers of each phase, the ways a job ends, and
// the messages it sends. The asm-* transcripts cover complete migrations.
#include <gtest/gtest.h>

#include "models/node/failover/manual.h"
#include "models/node/migration/reconcile.h"
#include "tests/models/node/migration_harness.h"

namespace slotlab::node {
namespace {

using Kind = JobMessage::Kind;

const std::string kGoesOn = "resumes the migration of 7: 0 to 100 ms";
const std::string kPauseEnds = "write pause for the migration of 7 times out: ";
std::string closed(const std::string& peer) {
  return "loses the connection for the migration of 7: 2 to 10 ms, " + peer + " dead";
}
std::string silent(const std::string& peer) {
  return "connection for the migration of 7 times out: 60000 to 61000 ms, " + peer +
         " partitioned";
}

TEST(MigrationTimers, SourceTimersPerPhase) {
  Mover a(A, "valkey-9");
  a.is_in(JobPhase::asks);
  EXPECT_EQ(a.waits_for(), (Lines{closed("B"), silent("B")}));
  a.is_in(JobPhase::streams);
  EXPECT_EQ(a.waits_for(), (Lines{kGoesOn, closed("B"), silent("B")}));
  a.state.jobs.holds.pause = true;
  EXPECT_EQ(a.waits_for(), (Lines{closed("B"), silent("B")}));
  a.is_in(JobPhase::paused);
  EXPECT_EQ(a.waits_for(),
            (Lines{kPauseEnds + "10000 to 10100 ms, B unreachable", closed("B"), silent("B")}));
  a.is_in(JobPhase::granted);
  EXPECT_EQ(a.waits_for(), Lines{kPauseEnds + "10000 to 10100 ms, B unreachable"});
  a.job().deserted = true;
  EXPECT_EQ(a.waits_for(), Lines{kPauseEnds + "10000 to 10100 ms"});
  for (const JobPhase over : {JobPhase::followed, JobPhase::done, JobPhase::failed}) {
    a.is_in(over);
    EXPECT_EQ(a.waits_for(), Lines{});
  }
}

TEST(MigrationTimers, SourceTimersWithTimedGuards) {
  Mover a(A, "valkey-9", true);
  a.change([](NodeSettings& settings) { settings.writers_wait = sim::seconds(1); });
  a.is_in(JobPhase::granted);  // the timeout is at least 2 s in this phase
  EXPECT_EQ(a.waits_for(), Lines{kPauseEnds + "2000 to 2100 ms"});
  a.is_in(JobPhase::paused);
  EXPECT_EQ(a.waits_for().front(), kPauseEnds + "1000 to 1100 ms");
}

TEST(MigrationTimers, TargetTimersPerPhase) {
  Mover b(B, "redis-8");
  b.is_in(JobPhase::waits);
  EXPECT_EQ(b.waits_for(), Lines{"begins the import of 7: 0 to 1000 ms, A reachable"});
  b.is_in(JobPhase::broken);
  EXPECT_EQ(b.waits_for(), Lines{"begins the import of 7: 900 to 1000 ms, A reachable"});
  b.config().owner[kSeven] = B;  // the step still runs and finds nothing to import
  EXPECT_EQ(b.waits_for(), Lines{"begins the import of 7: 900 to 1000 ms"});
  b.config().owner[kSeven] = A;
  b.state.jobs.trims.add(kHomeC);
  EXPECT_EQ(b.waits_for(), Lines{"deletes the keys of 3: 0 to 100 ms"});
  b.state.jobs.holds.trim = true;
  EXPECT_EQ(b.waits_for(), Lines{});
  b.state.jobs = {};
  b.is_in(JobPhase::streams);
  EXPECT_EQ(b.waits_for(), (Lines{closed("A"), silent("A")}));
  b.is_in(JobPhase::granted);
  EXPECT_EQ(b.waits_for(), (Lines{kGoesOn, closed("A"), silent("A")}));
  b.state.jobs.holds.takeover = true;
  EXPECT_EQ(b.waits_for(), (Lines{closed("A"), silent("A")}));
}

TEST(MigrationTimers, NothingStartsWhileWritesArePaused) {
  Mover b(B, "redis-8");
  b.is_in(JobPhase::waits);
  b.state.jobs.trims.add(kHomeC);
  b.state.memory.manual.running = true;
  EXPECT_EQ(b.waits_for(), Lines{});
  b.state.jobs.trims = {};
  EXPECT_EQ(b.waits_for(), Lines{});
}

// In Valkey the source sends PAUSED, the target requests the slots, and the source grants them.
TEST(Migration, ValkeyPausesRequestsAndGrants) {
  Mover a(A, "valkey-9");
  a.is_in(JobPhase::asks);
  a.hears_of_job(Kind::ready, B);
  EXPECT_EQ(a.job().phase, JobPhase::paused);
  EXPECT_EQ(a.told(B), std::vector{Kind::paused});
  EXPECT_TRUE(pauses_writers(a.state.jobs));
  a.hears_of_job(Kind::request, B);
  EXPECT_EQ(a.job().phase, JobPhase::granted);
  EXPECT_EQ(a.told(B), std::vector{Kind::grant});
  EXPECT_EQ(a.owner(kSeven), A);  // until A receives the new owner's claim

  Mover b(B, "valkey-9");
  b.is_in(JobPhase::streams);
  b.hears_of_job(Kind::paused, A);
  EXPECT_EQ(b.job().phase, JobPhase::paused);
  EXPECT_EQ(b.told(A), std::vector{Kind::request});
  b.hears_of_job(Kind::grant, A);
  EXPECT_EQ(b.job().phase, JobPhase::done);
  EXPECT_EQ(b.owner(kSeven), B);
  EXPECT_EQ(b.mine().config_epoch, 4u);
  EXPECT_TRUE(b.state.written.owner[kSeven] == B && b.state.memory.state_ok);
  EXPECT_EQ(b.packets_of(protocol::PacketType::heartbeat), 4u);
}

TEST(Migration, RedisGrantsImmediately) {
  Mover a(A, "redis-8");
  a.is_in(JobPhase::asks);
  a.hears_of_job(Kind::ready, B);
  EXPECT_EQ(a.job().phase, JobPhase::granted);
  EXPECT_EQ(a.told(B), std::vector{Kind::grant});
  Mover b(B, "redis-8");
  b.is_in(JobPhase::asks);
  b.hears_of_job(Kind::copy, A, [](JobMessage& message) {
    message.writes = {{.slot = kSeven, .key = "k", .value = "v"}};
  });
  EXPECT_EQ(b.job().phase, JobPhase::streams);
  EXPECT_EQ(b.told(A), std::vector{Kind::ready});
  EXPECT_EQ(b.state.keys[kSeven].count("k"), 1u);
  b.hears_of_job(Kind::write, A, [](JobMessage& message) {
    message.writes = {{.slot = kSeven, .removed = true, .key = "k"}};
  });
  EXPECT_EQ(b.state.keys[kSeven].count("k"), 0u);
  b.hears_of_job(Kind::grant, A);
  EXPECT_EQ(b.owner(kSeven), B);
}

TEST(Migration, FailsOnUnexpectedMessage) {
  for (const Kind kind : {Kind::request, Kind::paused, Kind::write, Kind::ready, Kind::refuse}) {
    Mover a(A, "valkey-9");
    a.is_in(JobPhase::granted);
    a.hears_of_job(kind, B);
    EXPECT_EQ(a.job().phase, JobPhase::failed);
    EXPECT_EQ(a.job().why, "Unexpected state machine transition");
    EXPECT_EQ(a.told(B), std::vector{Kind::close});
  }
}

TEST(Migration, IgnoresMessagesForFinishedJobOrOtherAttempt) {
  Mover a(A, "valkey-9");
  a.is_in(JobPhase::cancelled);
  a.hears_of_job(Kind::ready, B);
  EXPECT_TRUE(a.noted("message ignored: the migration has ended"));
  a.is_in(JobPhase::asks);
  a.hears_of_job(Kind::ready, B, [](JobMessage& message) { message.attempt = 2; });
  EXPECT_TRUE(a.noted("message ignored: the migration has ended"));
  EXPECT_EQ(a.job().phase, JobPhase::asks);
}

TEST(Migration, SourceSurvivesDisconnectAfterGrant) {
  Mover a(A, "valkey-9");
  a.is_in(JobPhase::granted);
  a.hears_of_job(Kind::close, B);
  EXPECT_EQ(a.job().phase, JobPhase::granted);
  EXPECT_TRUE(a.job().deserted);
  a.is_in(JobPhase::paused);
  a.hears_of_job(Kind::close, B);
  EXPECT_EQ(a.job().phase, JobPhase::failed);
  EXPECT_EQ(a.job().why,
            "Connection lost to target. Check CLUSTER GETSLOTMIGRATIONS on the target node for "
            "more information.");
  EXPECT_EQ(a.told(B), std::vector<Kind>{});  // the peer closed it and needs no notice
}

TEST(Migration, MatchesServerErrorsOnDisconnect) {
  const std::string valkey =
      "Connection lost to {0}. Check CLUSTER GETSLOTMIGRATIONS on the {0} "
      "node for more information.";
  const auto why = [](NodeId me, const std::string& dialect) {
    Mover node(me, dialect);
    node.is_in(JobPhase::streams);
    node.take(make_step(StepKind::job_breaks, kJob.maker, kJob.number));
    EXPECT_EQ(node.told(me == A ? B : A), std::vector{Kind::close});
    return node.job().why.substr(0, node.job().why.find(" (state"));
  };
  EXPECT_EQ(why(A, "valkey-9"), fmt::format(fmt::runtime(valkey), "target"));
  EXPECT_EQ(why(B, "valkey-9"), fmt::format(fmt::runtime(valkey), "source"));
  EXPECT_EQ(why(A, "redis-8"), "Main and RDB channel clients are disconnected.");
  EXPECT_EQ(why(B, "redis-8"), "Main channel - Connection is closed");
}

TEST(Migration, FailsOnIdleTimeout) {
  Mover b(B, "valkey-9");
  b.is_in(JobPhase::streams);
  b.take(make_step(StepKind::job_falls_silent, kJob.maker, kJob.number));
  EXPECT_EQ(b.job().phase, JobPhase::failed);
  EXPECT_EQ(b.job().why, "Timed out after too long with no interaction");
  EXPECT_EQ(b.told(A), std::vector{Kind::close});
}

TEST(Migration, FailsWhenPeerRestarts) {
  const auto restarts = [](Mover& node, NodeId peer) {
    node.hears_of_job(Kind::close, peer, [](JobMessage& message) { message.job = {}; });
  };
  Mover b(B, "valkey-9");
  b.is_in(JobPhase::streams);
  restarts(b, C);
  EXPECT_EQ(b.job().phase, JobPhase::streams);
  restarts(b, A);
  EXPECT_EQ(b.job().phase, JobPhase::failed);
}

// If the slot changes owner during a migration, the new owner determines the outcome.
TEST(Migration, OutcomeDependsOnSlotOwner) {
  const auto settles = [](NodeId me, const std::string& dialect, JobPhase phase, NodeId owner) {
    Mover node(me, dialect);
    node.is_in(phase);
    node.config().owner[kSeven] = owner;
    node.act([](Context& context) { context.look_at_jobs(); });
    return node.state.jobs.list.empty() ? JobPhase::waits : node.job().phase;
  };
  EXPECT_EQ(settles(A, "valkey-9", JobPhase::granted, A), JobPhase::granted);
  EXPECT_EQ(settles(A, "valkey-9", JobPhase::granted, B), JobPhase::done);
  EXPECT_EQ(settles(A, "valkey-9", JobPhase::granted, C), JobPhase::failed);
  EXPECT_EQ(settles(B, "valkey-9", JobPhase::streams, A), JobPhase::streams);
  EXPECT_EQ(settles(B, "valkey-9", JobPhase::streams, B), JobPhase::failed);
  EXPECT_EQ(settles(B, "valkey-9", JobPhase::streams, C), JobPhase::failed);
  EXPECT_EQ(settles(A, "redis-8", JobPhase::granted, A), JobPhase::granted);
  EXPECT_EQ(settles(A, "redis-8", JobPhase::granted, B), JobPhase::done);
  EXPECT_EQ(settles(A, "redis-8", JobPhase::streams, B), JobPhase::cancelled);
  EXPECT_EQ(settles(B, "redis-8", JobPhase::streams, A), JobPhase::streams);
  EXPECT_EQ(settles(B, "redis-8", JobPhase::streams, B), JobPhase::cancelled);
}

TEST(Migration, EndsWhenTargetBecomesReplica) {
  Mover b(B, "valkey-9");
  b.is_in(JobPhase::streams);
  b.mine().replica = true;
  b.mine().master = C;
  b.act([](Context& context) { context.look_at_jobs(); });
  EXPECT_EQ(b.job().phase, JobPhase::followed);
  EXPECT_EQ(b.job().peer(), kNoNode);
  EXPECT_EQ(b.told(A), std::vector{Kind::close});
  b.mine().replica = false;  // B is promoted again
  b.act([](Context& context) { context.look_at_jobs(); });
  EXPECT_TRUE(b.state.jobs.list.empty() || b.job().phase == JobPhase::failed);
}

TEST(Migration, FailsOnWritePauseTimeout) {
  const auto why = [](const std::string& dialect, JobPhase phase) {
    Mover a(A, dialect);
    a.is_in(phase);
    a.take(make_step(StepKind::job_pause_ends, kJob.maker, kJob.number));
    return a.job().why.substr(0, a.job().why.find(" (state"));
  };
  EXPECT_EQ(why("valkey-9", JobPhase::paused), "Timed out before streaming completed");
  EXPECT_EQ(why("valkey-9", JobPhase::granted),
            "Unpaused before migration completed (migration may have succeeded with lost writes)");
  EXPECT_EQ(why("redis-8", JobPhase::granted), "Server paused timeout");
}

// Each case pairs a state of the target with the error that it returns to the source.
TEST(Migration, TargetRejectsWhenPreconditionFails) {
  using Change = std::function<void(Mover&)>;
  const std::pair<Change, std::string> cases[] = {
      {[](Mover& b) { b.mine().replica = true; },
       "Slot migration can only be used on primary nodes."},
      {[](Mover& b) { b.config().importing_from[kEight] = C; },
       "Slots are being manually imported"},
      {[](Mover& b) { b.config().migrating_to[kHomeB] = C; }, "Slots are being manually migrated"},
      {[](Mover& b) { b.config().nodes.erase(A); }, "Target node does not know the source node"},
      {[](Mover& b) { b.config().owner[kSeven] = C; },
       "Target node does not agree about current slot ownership"}};
  for (const auto& [change, why] : cases) {
    Mover b(B, "valkey-9");
    change(b);
    b.hears_of_job(Kind::copy, A, [](JobMessage& message) { message.slots.add(kSeven); });
    ASSERT_EQ(b.told(A), std::vector{Kind::refuse}) << why;
    const auto& refusal = dynamic_cast<const JobMessage&>(*b.effects.outputs.front().message);
    EXPECT_EQ(refusal.text, "-ERR " + why);
  }
}

TEST(Migration, ReplicaTracksEachJobSeparately) {
  Mover b1(B1, "valkey-9");
  const auto hears = [&](std::uint8_t number, JobPhase phase) {
    protocol::ReplicatedJob told;
    told.master = B;
    told.offset = b1.state.memory.offset + 1;
    told.job = {.maker = A, .number = number};
    told.imports = true;
    told.phase = static_cast<std::uint8_t>(phase);
    b1.act([&](Context& context) { row_of(told).receive(context, {.actor = actor_of(B)}, told); });
  };
  hears(1, JobPhase::followed);
  hears(2, JobPhase::followed);
  hears(1, JobPhase::done);
  ASSERT_EQ(b1.state.jobs.list.size(), 2u);
  EXPECT_EQ(b1.state.jobs.list[0].phase, JobPhase::followed);
  EXPECT_EQ(b1.state.jobs.list[1].phase, JobPhase::done);
}

TEST(Migration, FailsAfterRestart) {
  Mover b(B, "valkey-9");
  b.is_in(JobPhase::followed);
  b.act([](Context& context) { revive_jobs(context); });
  EXPECT_EQ(b.job().phase, JobPhase::failed);
  EXPECT_EQ(b.job().why, "Process restarted");
  for (const NodeId peer : {A, C, A1, B1}) EXPECT_EQ(b.told(peer), std::vector{Kind::close});
  EXPECT_EQ(b.told(B), std::vector<Kind>{});
}

// Redis deletes the keys of a failed import immediately, unless writes are paused or a debug
// setting delays the trim.
TEST(Migration, TrimsKeysOfFailedImport) {
  Mover b(B, "redis-8");
  b.is_in(JobPhase::streams);
  b.put_key(kSeven);
  b.hears_of_job(Kind::close, A);
  EXPECT_EQ(b.job().phase, JobPhase::broken);
  EXPECT_TRUE(b.state.keys[kSeven].empty());
  b.is_in(JobPhase::streams);
  b.put_key(kSeven);
  b.state.jobs.holds.trim = true;
  b.hears_of_job(Kind::close, A);
  EXPECT_FALSE(b.state.keys[kSeven].empty());
  EXPECT_TRUE(b.state.jobs.trims.has(kSeven));
  b.state.jobs.holds.trim = false;
  b.take(make_step(StepKind::trims_slots));
  EXPECT_TRUE(b.state.keys[kSeven].empty());
  EXPECT_FALSE(b.state.jobs.trims.has(kSeven));
}

// In Redis, the replica that is promoted must not miss the writes that end a migration.
TEST(Migration, ManualFailoverCancelsOnlyInRedis) {
  for (const std::string dialect : {"redis-8", "valkey-9"}) {
    Mover a(A, dialect);
    a.is_in(JobPhase::streams);
    EXPECT_FALSE(writes_are_paused(a.state));
    a.act([](Context& context) { on_mfstart(context, A1); });
    EXPECT_TRUE(writes_are_paused(a.state));
    EXPECT_EQ(a.job().phase, dialect == "redis-8" ? JobPhase::cancelled : JobPhase::streams);
  }
}

TEST(Migration, PausesSourceWritesDuringHandover) {
  for (const JobPhase phase : {JobPhase::streams, JobPhase::paused, JobPhase::granted}) {
    Mover a(A, "valkey-9");
    a.is_in(phase);
    EXPECT_EQ(writes_are_paused(a.state), phase != JobPhase::streams);
    Mover b(B, "valkey-9");
    b.is_in(phase);
    EXPECT_FALSE(writes_are_paused(b.state));
  }
}

// This applies to CLUSTER DELSLOTS and ADDSLOTS.
TEST(Migration, DelslotsCancelsImmediatelyOnlyInRedis) {
  for (const std::string dialect : {"redis-8", "valkey-9"}) {
    Mover a(A, dialect);
    a.is_in(JobPhase::streams);
    ASSERT_EQ(a.answer("CLUSTER DELSLOTS 7"), "OK");
    EXPECT_EQ(a.job().phase, dialect == "redis-8" ? JobPhase::cancelled : JobPhase::streams);
  }
}

TEST(Migration, DoesNotStartIfTargetHasKeys) {
  for (const bool any : {false, true}) {
    Mover b(B, "valkey-9");
    if (any) b.put_key(kSeven);
    b.hears_of_job(Kind::copy, A, [](JobMessage& message) { message.slots.add(kSeven); });
    EXPECT_EQ(b.told(A), std::vector{any ? Kind::close : Kind::ready});
  }
}

// A source runs one migration at a time, but accepts a repeated request for the same job.
TEST(Migration, SourceRejectsIfBusyOrNotOwner) {
  const auto answer = [](const std::function<void(Mover&)>& change) {
    Mover a(A, "redis-8");
    change(a);
    a.hears_of_job(Kind::ask, B, [](JobMessage& message) {
      message.job.maker = B;  // the target
      message.slots.add(kSeven);
    });
    return a.told(B);
  };
  const auto is_in = [](JobPhase phase, std::uint8_t number) {
    return [=](Mover& a) { a.is_in(phase).id = {.maker = B, .number = number}; };
  };
  EXPECT_EQ(answer([](Mover&) {}), std::vector{Kind::copy});
  EXPECT_EQ(answer(is_in(JobPhase::streams, 1)), std::vector{Kind::copy});
  EXPECT_EQ(answer(is_in(JobPhase::streams, 2)), std::vector{Kind::refuse});
  EXPECT_EQ(answer(is_in(JobPhase::waits, 2)), std::vector{Kind::refuse});
  EXPECT_EQ(answer([](Mover& a) { a.mine().replica = true; }), std::vector{Kind::refuse});
  EXPECT_EQ(answer([](Mover& a) { a.config().owner[kSeven] = C; }), std::vector{Kind::refuse});
}

TEST(Import, StartsOnlyIfAnotherMasterOwnsAllSlots) {
  for (const auto& [owner, phase] :
       {std::pair(A, JobPhase::asks), std::pair(B, JobPhase::cancelled),
        std::pair(kNoNode, JobPhase::cancelled)}) {
    Mover b(B, "redis-8");
    b.is_in(JobPhase::waits);
    b.config().owner[kSeven] = owner;
    b.take(make_step(StepKind::job_begins, kJob.maker, kJob.number));
    EXPECT_EQ(b.job().phase, phase);
  }
}

}  // namespace
}  // namespace slotlab::node
